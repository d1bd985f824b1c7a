/** The fixture for serializer tests: a shared broker, a registry with injected faults, and sample schemas. */
import {
  type Client,
  type Deserialize,
  SchemaRegistryClient,
  type Serialize,
  type StandardSchema,
} from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { SchemasService, StratalogError } from '@stratalog/proto'
import { type ConsumerOptions, type ConsumerRecord, createConsumer } from '../../index.ts'
import { QueueFixture } from '../queue/queue-world.ts'

export interface Item {
  readonly n: number
}

export const ITEM_SCHEMA: object = recordSchema({ name: 'n', type: 'int' })

export function recordSchema(...fields: object[]): object {
  return { type: 'record', name: 'Item', fields }
}

export function items(count: number): Item[] {
  return Array.from({ length: count }, (_, n) => ({ n }))
}

/** A validator for items. An asynchronous one finishes later items first. */
export function itemValidator(isAsync: boolean): StandardSchema<Item, Item & { readonly isChecked: true }> {
  const validate = (value: unknown) => {
    const { n } = value as Item
    if (typeof n === 'number') return { value: { n, isChecked: true as const } }
    return { issues: [{ message: 'expected a number', path: [{ key: 'n' }] }] }
  }
  const validateLater = async (value: unknown) => {
    for (let turn = (value as Item).n; turn < 5; turn++) await new Promise(setImmediate)
    return validate(value)
  }
  return { '~standard': { version: 1, validate: isAsync ? validateLater : validate } }
}

/** Forwards requests to a cluster's registry, or fails them while `failure` is set. */
export class FaultyRegistry extends SchemaRegistryClient {
  failure: StratalogError | null = null
  readonly requests: string[] = []

  constructor(client: Client) {
    super(async (request, options) => {
      this.requests.push(`${request.method} ${request.path}`)
      if (this.failure !== null) throw this.failure
      return (await client.call(SchemasService.call, request, options)).body
    })
  }

  stop(): this {
    this.failure = new StratalogError('SCHEMA_REGISTRY_UNAVAILABLE', 'the test has stopped it')
    return this
  }

  start(): void {
    this.failure = null
  }
}

export class SerdeFixture extends QueueFixture {
  async createTopics(...names: string[]): Promise<void> {
    await Promise.all(names.map((name) => this.client.admin.createTopic({ name, partitionCount: 1 })))
  }

  async write<V>(topic: string, valueSerde: Serialize<V>, values: readonly (V | null)[]): Promise<void> {
    const producer = createProducer(this.client, { valueSerde })
    try {
      await producer.sendBatch(values.map((value) => ({ topic, value })))
    } finally {
      await producer.close()
    }
  }

  async records<K, V>(
    topic: string,
    options: ConsumerOptions<K, V>,
    client: Client = this.client,
  ): Promise<ConsumerRecord<K, V>[]> {
    const consumer = createConsumer(client, options)
    try {
      return await Array.fromAsync(await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
    } finally {
      await consumer.close()
    }
  }

  async read<V>(topic: string, valueSerde: Deserialize<V>, client: Client = this.client): Promise<(V | null)[]> {
    return (await this.records(topic, { valueSerde }, client)).map(({ value }) => value)
  }
}
