/**
 * Writes key updates to one partition. Remembers each key's last update and its offset, because compaction must keep
 * that record.
 *
 * Each value is the update's padded sequence number, so the last update of a key has the highest number.
 */
import { createProducer, type Producer } from '@stratalog/producer'

export interface KeyUpdate {
  readonly sequence: number
  /** Null for a tombstone. */
  readonly value: string | null
  /**
   * Offset of the update, or -1 if it is unknown because the first response was lost in a crash and the record was
   * resent.
   */
  readonly offset: number
}

export interface KeyWriterOptions {
  readonly bootstrap: string
  readonly topic: string
  readonly updateCount: number
  readonly keyCount: number
  readonly valueBytes: number
  /** One update in this many is a tombstone. */
  readonly tombstoneEvery: number
}

/** Records that are sent concurrently and awaited together. */
const BATCH_RECORD_COUNT = 2_000

export class KeyWriter {
  /** The last acknowledged update of each key. */
  readonly lastUpdates: Map<string, KeyUpdate> = new Map()
  writtenCount = 0
  readonly #options: KeyWriterOptions
  #batchInFlight = Promise.resolve()

  constructor(options: KeyWriterOptions) {
    this.#options = options
  }

  async run(): Promise<void> {
    const { bootstrap, updateCount } = this.#options
    await using producer = createProducer({ bootstrap }, { deliveryTimeoutMs: 120_000 })
    for (let first = 0; first < updateCount; first += BATCH_RECORD_COUNT) {
      this.#batchInFlight = this.#writeBatch(producer, first, Math.min(first + BATCH_RECORD_COUNT, updateCount))
      await this.#batchInFlight
    }
  }

  /** Resolves when every record sent so far is acknowledged and in {@link lastUpdates}. Rejects if a send failed. */
  whenAcknowledged(): Promise<void> {
    return this.#batchInFlight
  }

  async #writeBatch(producer: Producer, first: number, end: number): Promise<void> {
    const { topic, keyCount, tombstoneEvery, valueBytes } = this.#options
    const records = Array.from({ length: end - first }, (_, index) => {
      const sequence = first + index
      // Every key is updated equally often, in an order that does not repeat itself.
      const key = `key ${(sequence * 7919 + Math.floor(sequence / keyCount) * 104_729) % keyCount}`
      const value = sequence % tombstoneEvery === tombstoneEvery - 1 ? null : String(sequence).padEnd(valueBytes, '.')
      return { topic, partition: 0, key, value }
    })
    const acks = await producer.sendBatch(records)
    for (const [index, { key, value }] of records.entries()) {
      this.lastUpdates.set(key, { sequence: first + index, value, offset: acks[index]!.offset })
    }
    this.writtenCount = end
  }
}
