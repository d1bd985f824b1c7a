/** Builds batches from the individual records that a client program prints after a poll. */
import type { ReadBatch, TopicPartition } from './client-library.ts'

interface PolledRecord extends TopicPartition {
  readonly offset: number
  readonly leaderEpoch: number
  readonly rawValue: Buffer
}

export class PolledBatch implements ReadBatch {
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly #records: PolledRecord[]

  constructor(first: PolledRecord) {
    this.topic = first.topic
    this.partition = first.partition
    this.leaderEpoch = first.leaderEpoch
    this.#records = [first]
  }

  get firstOffset(): number {
    return this.#records[0]!.offset
  }

  get nextOffset(): number {
    return this.#records.at(-1)!.offset + 1
  }

  /** Adds the record if it belongs to this batch, and returns whether it did. */
  add(record: PolledRecord): boolean {
    const { topic, partition, leaderEpoch } = record
    if (topic !== this.topic || partition !== this.partition || leaderEpoch !== this.leaderEpoch) return false
    this.#records.push(record)
    return true
  }

  [Symbol.iterator](): Iterator<PolledRecord> {
    return this.#records.values()
  }
}

/** Parses the fields of a `record` response line. */
export function parseRecordLine([
  topic = '',
  partition,
  offset,
  leaderEpoch,
  value = '',
]: readonly string[]): PolledRecord {
  return {
    topic,
    partition: Number(partition),
    offset: Number(offset),
    leaderEpoch: Number(leaderEpoch),
    rawValue: Buffer.from(value, 'base64'),
  }
}
