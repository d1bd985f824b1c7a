/** Benchmark client for the Kafka library `kafkajs`, loaded from the directory of installed third-party systems. */
import { randomUUID } from 'node:crypto'
import { partitionForKey } from '@stratalog/proto'
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import { type Batching, type Client, readByCallback } from './client.ts'
import { type PartitionedRecord, RequestWriter } from './request-writer.ts'

interface KafkaJs {
  readonly Kafka: new (
    options: object,
  ) => {
    admin(): KafkaJsAdmin
    producer(options: object): KafkaJsProducer
    consumer(options: object): KafkaJsConsumer
  }
  readonly logLevel: { readonly NOTHING: number }
  readonly CompressionTypes: { readonly None: number; readonly GZIP: number }
}

interface Connectable {
  connect(): Promise<void>
  disconnect(): Promise<void>
}

interface KafkaJsAdmin extends Connectable {
  fetchTopicMetadata(options: { readonly topics: readonly string[] }): Promise<{
    readonly topics: readonly {
      readonly partitions: readonly { readonly partitionId: number; readonly leader: number }[]
    }[]
  }>
}

interface KafkaJsProducer extends Connectable {
  send(options: {
    readonly topic: string
    readonly messages: readonly PartitionedRecord[]
    readonly acks: number
    readonly compression: number
  }): Promise<unknown>
}

interface KafkaJsConsumer extends Connectable {
  subscribe(options: { readonly topics: readonly string[]; readonly fromBeginning: boolean }): Promise<void>
  run(options: {
    readonly autoCommit: boolean
    readonly eachBatch: (payload: { readonly batch: Batch }) => Promise<void>
  }): Promise<void>
  readonly events: { readonly GROUP_JOIN: string }
  on(event: string, listener: () => void): unknown
}

interface Batch {
  readonly partition: number
  readonly messages: readonly { readonly value: Buffer }[]
}

const FETCH_PARTITION_BYTES_MAX = 1024 * 1024
/**
 * Maximum fetch wait. It is short because a fetch omits the partitions that are being processed, and those partitions
 * are not fetched again until that fetch returns.
 */
const FETCH_WAIT_MS = 5
/** The retry times of Kafka's own producer, which retries indefinitely when it is idempotent. */
const RETRY = { initialRetryTime: 100, maxRetryTime: 1000, retries: Number.MAX_SAFE_INTEGER }
const ACKS_ALL = -1

export const kafkajsClient: Client = {
  openWriter: async ({ address, topic, partitionCount, batching }) => {
    const { kafka, library } = await connect(address)
    const producer = kafka.producer({ idempotent: true, retry: RETRY })
    await producer.connect()
    const compression = compressionOf(library, batching)
    return new RequestWriter({
      batching,
      leaders: await leadersOf(kafka.admin(), topic),
      partitionOfKey: (key) => partitionForKey(key ?? Buffer.alloc(0), partitionCount),
      sendRequest: async (messages) => {
        await producer.send({ topic, messages, acks: ACKS_ALL, compression })
      },
      close: () => producer.disconnect(),
    })
  },
  openReader: async ({ address, topic }) => {
    const { kafka } = await connect(address)
    const fetchOptions = {
      minBytes: 1,
      maxBytesPerPartition: FETCH_PARTITION_BYTES_MAX,
      maxWaitTimeInMs: FETCH_WAIT_MS,
    }
    const consumer = kafka.consumer({ groupId: randomUUID(), ...fetchOptions })
    await consumer.connect()
    await consumer.subscribe({ topics: [topic], fromBeginning: true })
    let setBatchHandler: (onBatch: (batch: Batch) => void) => void = () => {}
    const batchHandler = new Promise<(batch: Batch) => void>((resolve) => {
      setBatchHandler = resolve
    })
    const { on, events, run } = consumer
    const joined = new Promise<void>((resolve) => void on(events.GROUP_JOIN, () => resolve()))
    // The first batch waits until `read` is called.
    await run({ autoCommit: false, eachBatch: async ({ batch }) => (await batchHandler)(batch) })
    await joined
    return {
      read: (onValue) =>
        readByCallback(onValue, async (deliver) => {
          setBatchHandler(({ partition, messages }) => {
            messages.every(({ value }) => deliver(partition, value))
          })
        }),
      [Symbol.asyncDispose]: () => consumer.disconnect(),
    }
  },
}

async function connect(address: string) {
  const library = await importCompetitorPackage<KafkaJs>('kafkajs')
  // Logging is off because the library also logs errors that it retries. Permanent failures reject the call.
  const kafka = new library.Kafka({
    clientId: 'bench',
    brokers: address.split(','),
    logLevel: library.logLevel.NOTHING,
  })
  return { kafka, library }
}

async function leadersOf(admin: KafkaJsAdmin, topic: string): Promise<number[]> {
  await admin.connect()
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
  await admin.disconnect()
  const leaders: number[] = []
  for (const { partitionId, leader } of topics[0]?.partitions ?? []) leaders[partitionId] = leader
  return leaders
}

/** Throws if the library does not support the codec. */
function compressionOf({ CompressionTypes }: KafkaJs, { compression }: Batching): number {
  if (compression === 'none') return CompressionTypes.None
  if (compression === 'gzip') return CompressionTypes.GZIP
  throw new RangeError(`kafkajs has no ${compression}: use none or gzip`)
}
