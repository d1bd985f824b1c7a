/** Adapts Stratalog's own producer and consumer to the benchmark's client interface. */
import { type Consumer, createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import type { Client, ClientTarget, LoadRecord, ValueHandler, Writer } from './client.ts'

export const stratalogClient: Client = {
  openWriter: async (target) => new StratalogWriter(target),
  openReader: async (target) => {
    const consumer = createConsumer({ bootstrap: target.address })
    return { read: (onValue) => read(consumer, target, onValue), [Symbol.asyncDispose]: () => consumer.close() }
  },
}

class StratalogWriter implements Writer {
  readonly #producer: Producer
  readonly #topic: string
  #failure: Error | null = null

  constructor({ address, topic, batching }: ClientTarget) {
    const { batchBytesMax, lingerMs, inFlightMax, compression } = batching
    this.#topic = topic
    this.#producer = createProducer(
      { bootstrap: address },
      {
        batchBytesMax,
        lingerMs,
        compression,
        maxInFlight: inFlightMax,
        onError: ({ error }) => {
          this.#failure ??= error
        },
      },
    )
  }

  enqueue(record: LoadRecord): Promise<void> | undefined {
    if (this.#failure !== null) throw this.#failure
    return this.#producer.enqueue(this.#recordOf(record)) ? undefined : this.#enqueueWhenReady(record)
  }

  async flush(): Promise<void> {
    await this.#producer.flush()
    if (this.#failure !== null) throw this.#failure
  }

  async send(record: LoadRecord): Promise<void> {
    await this.#producer.send(this.#recordOf(record))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#producer.close()
  }

  #recordOf({ partition, key, value }: LoadRecord) {
    return partition === null ? { topic: this.#topic, key, value } : { topic: this.#topic, partition, key, value }
  }

  async #enqueueWhenReady(record: LoadRecord): Promise<void> {
    do await this.#producer.ready()
    while (!this.#producer.enqueue(this.#recordOf(record)))
  }
}

async function read(consumer: Consumer, { topic, group }: ClientTarget, onValue: ValueHandler): Promise<void> {
  const source = { topics: [topic], from: 'earliest' } as const
  const subscription = await (group === undefined ? consumer.assign(source) : consumer.subscribe({ ...source, group }))
  for await (const { partition, records } of subscription.batches()) {
    for (const { value } of records) {
      if (value === null || !onValue(partition, value)) return
    }
  }
}
