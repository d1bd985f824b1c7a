/** A topic with a few keys. It remembers all records, and so is also the model of its upsert table. */
import { StratalogError } from '@stratalog/proto'
import {
  encodeEmptyBatch,
  iterateBatches,
  RECOVERY_EPOCH_GAP,
  RecordBatchBuilder,
  stampBatch,
} from '@stratalog/proto/records'
import { sourceLog } from '../../../replay/ancestry/source-log.ts'
import type { ReplaySource } from '../../../replay/source.ts'
import { memorySource } from '../../../replay/test/memory-source.ts'
import type { TopicLog } from '../../writer/topic-log.ts'

export interface KeyedRecord {
  readonly partition: number
  readonly offset: number
  readonly leaderEpoch: number
  /** Unique; null for a record that deletes rows. */
  readonly id: number | null
  isCompacted: boolean
  readonly batch: Buffer
}

export const KEYED_TOPIC = { topic: 't', topicId: '00000000000000000000000000000000' } as const

export class KeyedLog {
  /** The records that concern each key, oldest first. */
  readonly histories: Map<string, KeyedRecord[]> = new Map()
  readonly envelope: 'none' | 'debezium'
  readonly #partitions: KeyedRecord[][] = [[]]
  readonly #leaderEpochs: number[] = [1]
  /** The timestamp of the last record, which is also its id and its position in the source database. */
  #recordCount = 0

  constructor(envelope: KeyedLog['envelope']) {
    this.envelope = envelope
  }

  get partitionCount(): number {
    return this.#partitions.length
  }

  /** Moves some keys to other partitions. */
  addPartition(): void {
    this.#partitions.push([])
    this.#leaderEpochs.push(1)
  }

  append(keyNumber: number, isDeletion: boolean): void {
    const key = JSON.stringify({ k: keyNumber })
    const timestamp = ++this.#recordCount
    const row = isDeletion ? null : { id: timestamp }
    const value = this.envelope === 'none' ? row : { op: row ? 'u' : 'd', after: row, source: { lsn: timestamp } }
    const record = this.#push(keyNumber % this.partitionCount, row?.id ?? null, batchOf(key, value, timestamp))
    this.histories.getOrInsert(key, []).push(record)
  }

  /** Writes Debezium's event for `TRUNCATE`, which deletes the rows of all partitions. */
  truncateSource(partition: number): void {
    const lsn = ++this.#recordCount
    const record = this.#push(partition, null, batchOf(null, { op: 't', source: { lsn } }, lsn))
    for (const history of this.histories.values()) history.push(record)
  }

  /** Loses a partition's last records, as a recovery may. The new leader begins with a batch without records. */
  loseRecords(partition: number, count: number): void {
    const lost = this.#partitions[partition]!.splice(-count)
    for (const [key, history] of this.histories)
      this.histories.set(
        key,
        history.filter((record) => !lost.includes(record)),
      )
    this.#leaderEpochs[partition]! += RECOVERY_EPOCH_GAP
    this.#push(partition, null, encodeEmptyBatch(1, false))
  }

  /** Whether a partition has lost records after it had the given leader epoch. */
  hasLostRecordsSince(leaderEpochs: readonly number[]): boolean {
    return this.#leaderEpochs.some((epoch, partition) => epoch > Math.max(leaderEpochs[partition] ?? 1, 1))
  }

  /** Removes the replaced records, and all tombstones. No key may have moved. */
  compact(): void {
    for (const history of this.histories.values()) {
      for (const record of history) record.isCompacted = record.id === null || record !== history.at(-1)
    }
  }

  /** @param delay is awaited before each request. */
  connect(delay: () => Promise<void>): { readonly source: ReplaySource; readonly log: TopicLog } {
    const partitions = this.#partitions
    const source: ReplaySource = {
      ...memorySource(KEYED_TOPIC.topic, []),
      async *read({ partition, endOffset, leaderEpochMax }, { fromOffset }) {
        await delay()
        for (let offset = fromOffset; offset < endOffset; offset++) {
          const record = partitions[partition]![offset]
          if (record === undefined) throw new StratalogError('OFFSET_NOT_AVAILABLE')
          const { id, isCompacted, batch, leaderEpoch } = record
          if (leaderEpoch > (leaderEpochMax ?? leaderEpoch)) throw new StratalogError('OFFSET_OUT_OF_RANGE')
          const bytes = isCompacted ? encodeEmptyBatch(1, id === null) : batch
          stampBatch(bytes, 0, offset, leaderEpoch)
          yield { bytes, batches: [...iterateBatches(bytes)], nextOffset: offset + 1, file: null, corrupt: null }
        }
      },
    }
    const log: TopicLog = {
      ends: async () => {
        await delay()
        return partitions.map(({ length: end }, partition) => {
          const leaderEpoch = this.#leaderEpochs[partition]!
          return { logStartOffset: 0, visibleEnd: end, stableEnd: end, highWatermark: end, leaderEpoch }
        })
      },
      measure: async (ranges) =>
        ranges.map(({ partition, startOffset, endOffset }) => {
          const records = partitions[partition]!
          if (endOffset > records.length) return new StratalogError('OFFSET_OUT_OF_RANGE')
          return { bytes: endOffset - startOffset, firstEpoch: records[startOffset]?.leaderEpoch ?? 0 }
        }),
      content: (partition, { stableEnd: endOffset }) =>
        sourceLog(source, { ...KEYED_TOPIC, partition, startOffset: 0, endOffset }, undefined),
    }
    return { source, log }
  }

  #push(partition: number, id: number | null, batch: Buffer): KeyedRecord {
    const records = this.#partitions[partition]!
    const leaderEpoch = this.#leaderEpochs[partition]!
    records.push({ partition, offset: records.length, leaderEpoch, id, isCompacted: false, batch })
    return records.at(-1)!
  }
}

function batchOf(key: string | null, value: object | null, timestamp: number): Buffer {
  const builder = new RecordBatchBuilder()
  builder.append({ key, timestamp, value: value && JSON.stringify(value) })
  return builder.buildSync()
}
