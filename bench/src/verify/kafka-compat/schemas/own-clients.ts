/** Writes and reads the records of a job with Stratalog's producer, consumer and serializers. */
import assert from 'node:assert/strict'
import { avro, createClient, jsonSchema, protobuf } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import {
  parseSchema,
  RecordSchema,
  readFrame,
  SCHEMA_ID_HEADERS,
  type SchemaType,
  schemaPrefix,
} from '@stratalog/registry'
import type { SchemaRegistryClient } from '@stratalog/registry/client'
import type { Job, JobRecord, Order } from './job.ts'

/** An order as the serializers take and return it. */
interface OrderValue {
  readonly id: bigint | number
  readonly customer: { readonly name: string }
  readonly placedAt: Date | string | bigint | number
  readonly total: string
  readonly note?: string
}

const SERDES = { AVRO: avro, PROTOBUF: protobuf, JSON: jsonSchema } as const
const NESTED_MESSAGE = 'shop.Archive.Entry'

export async function writeOrders(job: Job, records: readonly JobRecord[]): Promise<void> {
  const { brokers, topic, schemaType } = job
  await using client = createClient({ bootstrap: brokers })
  for (const record of records) {
    if (record.isIdInHeader) {
      await using producer = createProducer(client)
      await producer.send({ topic, ...(await encodeWithIdHeader(client.schemas, job, record)) })
      continue
    }
    const { name, subject, schema } = record.reference
    await client.schemas.register(subject, { schemaType, schema })
    const references = [{ name, subject, version: (await client.schemas.version(subject)).version }]
    const options = { schema: record.schema, references, ...(record.isNested && { message: NESTED_MESSAGE }) }
    await using producer = createProducer(client, { valueSerde: SERDES[schemaType]<OrderValue>(options) })
    await producer.send({ topic, value: orderValueOf(schemaType, record) })
  }
}

export async function readOrders({ brokers, topic, schemaType }: Job): Promise<Order[]> {
  await using client = createClient({ bootstrap: brokers })
  await using consumer = createConsumer(client, { valueSerde: SERDES[schemaType]<OrderValue>() })
  const orders: Order[] = []
  for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
    assert.ok(value !== null)
    const { id, customer, placedAt, total, note } = value
    const placedAtMs = typeof placedAt === 'string' ? Date.parse(placedAt) : Number(placedAt)
    orders.push({ id: String(id), customer: customer.name, placedAt: placedAtMs, total, ...(note && { note }) })
  }
  return orders
}

function orderValueOf(schemaType: SchemaType, { order, isNested }: JobRecord): OrderValue {
  return {
    ...order,
    id: schemaType === 'JSON' ? Number(order.id) : BigInt(order.id),
    customer: { name: order.customer },
    placedAt: schemaType === 'AVRO' || isNested ? new Date(order.placedAt) : order.placedAt,
  }
}

/** The serializers always write the id as a prefix, so this uses their codec with the subject's latest version. */
async function encodeWithIdHeader(registry: SchemaRegistryClient, { topic, schemaType }: Job, record: JobRecord) {
  const latest = await registry.version(`${topic}-value`)
  const schema = new RecordSchema(schemaType, await parseSchema(await registry.sourceOf(latest)))
  const encode = schema.encoder(latest.id, record.isNested ? NESTED_MESSAGE : undefined)
  const { messageIndexes, payload } = readFrame(encode(orderValueOf(schemaType, record)), [], 'value', schemaType)
  return { value: payload, headers: { [SCHEMA_ID_HEADERS.value]: schemaPrefix(latest.guid!, messageIndexes) } }
}
