/** Records with a sequence number as their value, used to detect loss or duplication by a processing engine. */
import type { Client } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'

export interface StoredRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: string
  readonly value: string
}

/** Timestamp of record 0. Each later record adds TIMESTAMP_STEP_MS. */
export const FIRST_TIMESTAMP_MS = Date.UTC(2026, 0, 1)
export const TIMESTAMP_STEP_MS = 1000
const KEY_COUNT = 100

/** Writes the records from `start` up to `end`, spread over the partitions by their keys. */
export async function writeNumbered(client: Client, topic: string, start: number, end: number): Promise<void> {
  await using producer = createProducer(client)
  const records = Array.from({ length: end - start }, (_, index) => {
    const number = start + index
    return {
      topic,
      key: `key-${number % KEY_COUNT}`,
      value: String(number),
      timestamp: FIRST_TIMESTAMP_MS + number * TIMESTAMP_STEP_MS,
    }
  })
  await producer.sendBatch(records)
}

/** Reads the topic with Stratalog's own consumer. */
export async function readAll(bootstrap: string, topic: string): Promise<StoredRecord[]> {
  await using consumer = createConsumer({ bootstrap })
  const found: StoredRecord[] = []
  for await (const record of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
    const { partition, offset, timestamp, key, value } = record
    found.push({ partition, offset, timestamp: Number(timestamp), key: String(key), value: String(value) })
  }
  return found
}
