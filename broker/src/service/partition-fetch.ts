/** One partition of a request for batches while that is being answered: what was read so far, and whether there is more. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { AbortedTransaction } from '@stratalog/proto/records'
import type { FetchedRecords } from '../partition/follower-path.ts'
import type { Partition } from '../partition/partition.ts'
import type { Isolation } from '../partition/partition-types.ts'
import type { EpochEnd, RecordRange, RecordRead } from '../partition/record-path.ts'
import { type BufferPool, PooledMemory } from '../runtime/buffer-pool.ts'
import type { ReadCharge } from '../runtime/read-charge.ts'
import type { NamedPartition } from './batch-appender.ts'

export interface BatchQuery extends NamedPartition {
  readonly offset: number
  /** The leader epoch in which the client believes the partition to be; -1 = it does not know. */
  readonly leaderEpoch: number
  /** Leader epoch of what the client read last; -1 = it does not ask whether that still holds. */
  readonly lastEpoch: number
  /** Exceeded only if the first batch of the whole answer is larger. */
  readonly maxBytes: number
  readonly isolation: Isolation
}

export interface PartitionBatches {
  readonly error: StratalogError | null
  /** Null with an error. */
  readonly range: RecordRange | null
  /** Whole batches. */
  readonly chunks: readonly Buffer[]
  /** What a reader of committed records must leave out of them, by first offset; empty for others. */
  readonly aborted: readonly AbortedTransaction[]
  /** Where the log parts from what the client has read, if it does. */
  readonly divergence: EpochEnd | null
  /** The broker from which the client should read instead; then there are no chunks. */
  readonly readReplica: number | null
  /** Nothing is left to read after the chunks. */
  readonly isCaughtUp: boolean
}

export function failedBatches(error: StratalogError): PartitionBatches {
  return { error, range: null, chunks: [], aborted: [], divergence: null, readReplica: null, isCaughtUp: false }
}

export interface FetchablePartition extends Pick<Partition, 'onAdvance' | 'traffic'> {
  readonly records: FetchedRecords
  /** The follower that should serve the client from `offset`, if any. */
  readonly selectReplica?: (offset: number) => number | null
}

/** In one answer, unless a batch is larger. */
const PARTITION_BYTES_MAX = 8 * 1024 * 1024

export class PartitionFetch {
  readonly #query: BatchQuery
  readonly #pool: BufferPool
  readonly #errorOf: (error: unknown) => StratalogError
  /** Null if it is not here. */
  readonly #partition: FetchablePartition | null
  readonly #maxBytes: number
  #error: StratalogError | null
  #divergence: EpochEnd | null = null
  readonly #readReplica: number | null
  #position: number
  #chunks: readonly Buffer[] = []
  #bytes = 0
  #allowedBytes = 0
  /** Nothing is added any more. */
  #isFull = false
  /** The last read found nothing, and nothing has changed since. */
  #isCaughtUp = false
  #aborted: readonly AbortedTransaction[] = []
  #found: RecordRead | null = null
  #memory: PooledMemory | null = null
  #charge: ReadCharge | null = null
  /** Of the chunks. */
  readonly #memories: PooledMemory[] = []

  /** @param errorOf the error for the client. */
  constructor(
    query: BatchQuery,
    found: FetchablePartition | StratalogError,
    pool: BufferPool,
    errorOf: (error: unknown) => StratalogError,
  ) {
    this.#query = query
    this.#pool = pool
    this.#errorOf = errorOf
    this.#maxBytes = Math.min(query.maxBytes, PARTITION_BYTES_MAX)
    this.#position = query.offset
    this.#partition = isStratalogError(found) ? null : found
    this.#error = isStratalogError(found) ? errorOf(found) : null
    this.#lookForFault()
    this.#readReplica = this.#error === null ? (this.#partition!.selectReplica?.(query.offset) ?? null) : null
  }

  /** Whether it takes more than a look to tell that the client may read from its offset on. */
  get needsCheck(): boolean {
    if (this.#partition === null || this.isOver) return false
    const { start, end } = this.#partition.records.range()
    return this.#position < start || this.#position > end || this.#query.lastEpoch >= 0
  }

  /** The client must hear about it at once. */
  get isOver(): boolean {
    return this.#error !== null || this.#divergence !== null || this.#readReplica !== null
  }

  /** Whether a read may bring something. */
  get hasMore(): boolean {
    const mayRead = !this.isOver && !this.#isFull && !this.#isCaughtUp
    return mayRead && this.#partition!.records.isBehind(this.#position, this.#query.isolation)
  }

  async check(): Promise<void> {
    const { offset, lastEpoch } = this.#query
    const { records } = this.#partition!
    try {
      const fault = await records.positionFault(offset)
      if (fault !== null) throw fault
      if (lastEpoch < 0) return
      const end = await records.endOfEpoch(lastEpoch)
      // What the client read in an epoch from the future lies beyond this log, unless another broker leads by now.
      if (end === null) throw await records.positionFault(Number.MAX_SAFE_INTEGER)
      if (end.epoch < lastEpoch || end.endOffset < offset) this.#divergence = end
    } catch (error) {
      this.#error = this.#errorOf(error)
    }
  }

  /** The most that the next read may bring, as long as no batch is larger. */
  get wantedBytes(): number {
    return Math.max(0, this.#maxBytes - this.#bytes)
  }

  /** Reads from the position on; {@link accept} must follow. */
  async read(bytesMax: number, charge: ReadCharge): Promise<void> {
    this.#allowedBytes = Math.min(this.wantedBytes, bytesMax)
    this.#memory = new PooledMemory(this.#pool)
    this.#charge = charge
    const options = { isolation: this.#query.isolation, memory: this.#memory, admission: charge }
    try {
      this.#found = await this.#partition!.records.read(this.#position, this.#allowedBytes, options)
    } catch (error) {
      // What was read before is sent, and the next request gets the error.
      if (this.#bytes === 0) this.#error = this.#errorOf(error)
      this.#found = null
    }
  }

  /**
   * Adds what was found to the answer.
   * @param isFirst nothing else is in the answer: a batch may have any size. @returns its bytes; null if it does not fit or its memory was refused.
   */
  accept(isFirst: boolean): number | null {
    const found = this.#found
    const memory = this.#memory!
    const charge = this.#charge!
    this.#found = null
    this.#memory = null
    this.#charge = null
    const fits = found === null || found.sizeBytes <= this.#allowedBytes || isFirst
    if (found === null || !fits || found.sizeBytes === 0) {
      memory.release()
      charge.reduceTo(0)
    }
    if (charge.isRefused) return null
    if (found === null || !fits) {
      this.#isFull = true
      return fits ? 0 : null
    }
    this.#isCaughtUp = found.nextOffset === this.#position
    this.#position = found.nextOffset
    if (found.sizeBytes === 0) return 0
    this.#memories.push(memory)
    this.#chunks = this.#bytes === 0 ? found.chunks : [...this.#chunks, ...found.chunks]
    if (found.aborted.length > 0) this.#addAborted(found.aborted)
    this.#bytes += found.sizeBytes
    this.#partition!.traffic.read(found.sizeBytes)
    this.#isFull = this.#bytes >= this.#maxBytes
    return found.sizeBytes
  }

  /** Calls `listener` when there may be more to read, or an error. @returns how to end that. */
  onNews(listener: () => void): () => void {
    if (this.#partition === null) return () => {}
    return this.#partition.onAdvance(() => {
      this.#isCaughtUp = false
      if (this.#bytes === 0) this.#lookForFault()
      if (this.isOver || this.hasMore) listener()
    })
  }

  answer(): PartitionBatches {
    if (this.#error !== null) return failedBatches(this.#error)
    const { records } = this.#partition!
    return {
      error: null,
      range: records.range(),
      chunks: this.#chunks,
      aborted: this.#aborted,
      divergence: this.#divergence,
      readReplica: this.#readReplica,
      isCaughtUp: !records.isBehind(this.#position, this.#query.isolation),
    }
  }

  /** Nobody reads the chunks any more. */
  release(): void {
    for (const memory of this.#memories) memory.release()
  }

  /** One that was found by an earlier read of the same answer may have more records here. */
  #addAborted(found: readonly AbortedTransaction[]): void {
    const known = new Set(this.#aborted.map(({ lastOffset }) => lastOffset))
    const added = found.filter(({ lastOffset }) => !known.has(lastOffset))
    this.#aborted = [...this.#aborted, ...added].sort((left, right) => left.firstOffset - right.firstOffset)
  }

  #lookForFault(): void {
    if (this.#partition === null || this.#error !== null) return
    const fault = this.#partition.records.fault(this.#query.leaderEpoch)
    if (fault !== null) this.#error = this.#errorOf(fault)
  }
}
