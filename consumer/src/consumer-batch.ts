/** A batch as delivered to the application: its records within the requested range, which can be read repeatedly. */
import type { CompressionName } from '@stratalog/proto/records'
import type { BatchReadOptions } from './batch-section.ts'
import { type ConsumerRecord, readOptionsOf } from './consumer-record.ts'
import { RecordWalk } from './record-walk.ts'

/** Internal: returns the records of a batch from `offset` on. */
export let sliceFrom: <K, V>(batch: ConsumerBatch<K, V>, offset: number) => ConsumerBatch<K, V>

export class ConsumerBatch<K = Buffer, V = Buffer> implements Iterable<ConsumerRecord<K, V>> {
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
  /** Epoch of the leader that served the batch: `leaderEpoch` or a later one. */
  readonly servingEpoch: number
  readonly baseOffset: number
  /** The last offset within the requested range (inclusive). */
  readonly lastOffset: number
  /** The offset at which to continue after this batch: control batches and gaps that follow it are skipped. */
  readonly nextOffset: number
  /** The stored size of the batch: compressed, and including its header. */
  readonly sizeBytes: number
  readonly codec: CompressionName
  readonly #options: BatchReadOptions<K, V>

  static {
    sliceFrom = (batch, fromOffset) => new ConsumerBatch({ ...batch.#options, fromOffset })
  }

  constructor(options: BatchReadOptions<K, V>) {
    const { header } = options.section
    this.topic = options.topic
    this.partition = options.partition
    this.leaderEpoch = options.leaderEpoch
    this.servingEpoch = options.servingEpoch
    this.baseOffset = Math.max(header.baseOffset, options.fromOffset)
    this.lastOffset = Math.min(header.lastOffset, (options.endOffset ?? Number.MAX_SAFE_INTEGER) - 1)
    this.nextOffset = options.nextOffset
    this.sizeBytes = header.sizeBytes
    this.codec = header.codec
    this.#options = options
  }

  /**
   * The number of records within the requested range. If compaction left gaps, counting takes a pass over the batch.
   */
  get count(): number {
    const { header } = this.#options.section
    if (header.recordCount === header.lastOffsetDelta + 1) return this.lastOffset - this.baseOffset + 1
    let count = 0
    for (const record of this.#options.section.reader()) {
      if (record.offset >= this.baseOffset && record.offset <= this.lastOffset) count++
    }
    return count
  }

  /** False if no record has a header with this name. It is much cheaper than reading the headers of each record. */
  mayHaveHeader(name: string): boolean {
    return this.#options.section.includes(name)
  }

  /** The records within the requested range. Errors while iterating: CORRUPT_MESSAGE. */
  get records(): Iterable<ConsumerRecord<K, V>> {
    return this
  }

  *[Symbol.iterator](): Generator<ConsumerRecord<K, V>, void, undefined> {
    const walk = new RecordWalk(this.#options)
    for (let record = walk.next(); record !== null; record = walk.next()) yield record
  }
}

/** Returns a batch that contains only this record. */
export function batchOf<K, V>(record: ConsumerRecord<K, V>): ConsumerBatch<K, V> {
  const { offset: fromOffset } = record
  return new ConsumerBatch({
    ...readOptionsOf(record),
    fromOffset,
    endOffset: fromOffset + 1,
    nextOffset: fromOffset + 1,
  })
}
