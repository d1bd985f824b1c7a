/** Benchmark client for `@platformatic/kafka`, which is loaded from the directory of installed third-party systems. */
import { randomUUID } from 'node:crypto'
import { partitionForKey } from '@stratalog/proto'
import { withRetries } from '../../with-retries.ts'
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import { type Client, type Reader, readByCallback } from './client.ts'
import { type PartitionedRecord, RequestWriter } from './request-writer.ts'

interface PlatformaticKafka {
  readonly Producer: new (options: object) => PlatformaticProducer
  readonly Consumer: new (options: object) => PlatformaticConsumer
}

interface PlatformaticProducer {
  metadata(options: { readonly topics: readonly string[] }): Promise<{
    readonly topics: ReadonlyMap<string, { readonly partitions: readonly { readonly leader: number }[] }>
  }>
  send(options: { readonly messages: readonly object[]; readonly compression: string }): Promise<unknown>
  close(): Promise<void>
}

interface PlatformaticConsumer {
  consume(options: object): Promise<MessageStream>
  close(force: boolean): Promise<void>
}

interface MessageStream {
  on(event: 'data', listener: (message: { readonly partition: number; readonly value: Buffer }) => void): void
  on(event: 'error', listener: (error: Error) => void): void
}

/** A request that takes longer than this is sent again. The value is the default of Kafka's own clients. */
const REQUEST_TIMEOUT_MS = 30_000
/** The default of Kafka's own clients. This library's default of one second would be added to every failover. */
const RETRY_DELAY_MS = 100
const FETCH_PARTITION_BYTES_MAX = 1024 * 1024

export const platformaticClient: Client = {
  openWriter: async ({ address, topic, partitionCount, batching }) => {
    const { Producer } = await loadLibrary()
    const producer = new Producer({ ...connectionOptions(address), idempotent: true })
    const { topics } = await producer.metadata({ topics: [topic] })
    const messageOf = ({ partition, key, value }: PartitionedRecord) =>
      key === null ? { topic, partition, value } : { topic, partition, key, value }
    return new RequestWriter({
      batching,
      leaders: (topics.get(topic)?.partitions ?? []).map(({ leader }) => leader),
      partitionOfKey: (key) => partitionForKey(key ?? Buffer.alloc(0), partitionCount),
      sendRequest: async (records) => {
        await producer.send({ messages: records.map(messageOf), compression: batching.compression })
      },
      close: () => producer.close(),
    })
  },
  openReader: ({ address, topic }) => withRetries(() => openGroupReader(address, topic)),
}

/**
 * Joins a new consumer group and returns its reader. Rejects while the group coordinator is unavailable, for example
 * while a new cluster creates its offsets topic.
 */
async function openGroupReader(address: string, topic: string): Promise<Reader> {
  const { Consumer } = await loadLibrary()
  const consumer = new Consumer({ ...connectionOptions(address), groupId: randomUUID() })
  const options = { autocommit: false, minBytes: 1, maxBytesPerPartition: FETCH_PARTITION_BYTES_MAX }
  try {
    const stream = await consumer.consume({ topics: [topic], mode: 'earliest', ...options })
    return {
      read: (onValue) =>
        readByCallback(
          onValue,
          (deliver) =>
            new Promise((_, reject) => {
              stream.on('error', reject)
              stream.on('data', ({ partition, value }) => deliver(partition, value))
            }),
        ),
      [Symbol.asyncDispose]: () => consumer.close(true),
    }
  } catch (error) {
    await consumer.close(true).catch(() => {})
    throw error
  }
}

function loadLibrary(): Promise<PlatformaticKafka> {
  return importCompetitorPackage<PlatformaticKafka>('@platformatic/kafka')
}

function connectionOptions(address: string): object {
  return {
    clientId: 'bench',
    bootstrapBrokers: address.split(','),
    timeout: REQUEST_TIMEOUT_MS,
    retryDelay: RETRY_DELAY_MS,
  }
}
