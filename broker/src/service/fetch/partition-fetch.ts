/** The state of one partition in an in-flight batch fetch: the data read so far, and whether more is available. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { AbortedTransaction } from '@stratalog/proto/records'
import type { BatchRange } from '../../log/batch-range.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { FetchedRecords } from '../../partition/follower-path.ts'
import type { EpochEnd, RecordRange, RecordRead, RecordReadOptions } from '../../partition/kafka-read-path.ts'
import type { Partition } from '../../partition/partition.ts'
import type { PendingLoad, ReadSource } from '../../partition/partition-read.ts'
import type { Isolation } from '../../partition/partition-types.ts'
import { type BufferPool, PooledMemory } from '../../runtime/buffer-pool.ts'
import type { ReadCharge } from '../../runtime/read-charge.ts'
import type { NamedPartition } from '../produce/batch-appender.ts'

export interface BatchQuery extends NamedPartition {
  readonly offset: number
  /** The client's current leader epoch; -1 = unknown. */
  readonly leaderEpoch: number
  /** The leader epoch of the client's last fetched record; -1 = no divergence check. */
  readonly lastEpoch: number
  /** The byte limit for this partition. It is exceeded only if the first batch of the whole response is larger. */
  readonly maxBytes: number
  readonly isolation: Isolation
}

export interface PartitionBatches {
  readonly error: StratalogError | null
  /** Null if there is an error. */
  readonly range: RecordRange | null
  /** Whole batches. Those of an internal topic, and those for an encrypted connection, are always in buffers. */
  readonly chunks: readonly (Buffer | BatchRange)[]
  /** The aborted transactions that a read-committed client must skip, sorted by first offset; otherwise empty. */
  readonly aborted: readonly AbortedTransaction[]
  /** The point at which the log diverges from what the client has read, if any. */
  readonly divergence: EpochEnd | null
  /** The broker from which the client should read instead. If it is set, there are no chunks. */
  readonly readReplica: number | null
  /** Whether nothing is left to read after the chunks. */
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

type Read = Pick<RecordRead, 'sizeBytes' | 'nextOffset' | 'source' | 'aborted'> & Pick<PartitionBatches, 'chunks'>

/** Maximum bytes per partition in a response, unless a single batch is larger. */
const PARTITION_BYTES_MAX = 8 * 1024 * 1024

export class PartitionFetch {
  readonly #query: BatchQuery
  readonly #pool: BufferPool
  readonly #errorOf: (error: unknown) => StratalogError
  /** Null if the partition is not on this broker. */
  readonly #partition: FetchablePartition | null
  readonly #maxBytes: number
  #error: StratalogError | null
  #divergence: EpochEnd | null = null
  readonly #readReplica: number | null
  #position: number
  #chunks: PartitionBatches['chunks'] = []
  #bytes = 0
  /** The byte limit of the current read. */
  #allowedBytes = 0
  /** Whether the partition's part of the response is full. */
  #isFull = false
  /** Whether the last read found nothing, and the partition has not changed since. */
  #isCaughtUp = false
  /** The download that the last read waits for. It may end before this fetch listens for changes. */
  #pendingLoad: PendingLoad | null = null
  /** The source of the chunks. */
  #source: ReadSource | null = null
  #aborted: readonly AbortedTransaction[] = []
  /** The current read's result, buffers and memory reservation. They are kept from {@link read} to {@link accept}. */
  #readResult: Read | null = null
  #memory: PooledMemory | BatchRange | null = null
  #charge: ReadCharge | null = null
  /** The pooled memory and the open files that back the chunks. */
  readonly #memories: (PooledMemory | BatchRange)[] = []

  /** @param errorOf converts an error for the client. */
  constructor(
    query: BatchQuery,
    partitionOrError: FetchablePartition | StratalogError,
    pool: BufferPool,
    errorOf: (error: unknown) => StratalogError,
  ) {
    this.#query = query
    this.#pool = pool
    this.#errorOf = errorOf
    this.#maxBytes = Math.min(query.maxBytes, PARTITION_BYTES_MAX)
    this.#position = query.offset
    this.#partition = isStratalogError(partitionOrError) ? null : partitionOrError
    this.#error = isStratalogError(partitionOrError) ? errorOf(partitionOrError) : null
    this.#checkForError()
    this.#readReplica = this.#error === null ? (this.#partition!.selectReplica?.(query.offset) ?? null) : null
  }

  /** Whether validating the client's offset needs an asynchronous check. */
  get needsOffsetCheck(): boolean {
    if (this.#partition === null || this.needsImmediateResponse) return false
    const { records } = this.#partition
    const { start, end } = records.range()
    const { offset, lastEpoch } = this.#query
    return offset < start || offset > end || (lastEpoch >= 0 && !records.continuesEpoch(lastEpoch, offset))
  }

  /** Whether the partition has an error, a divergence or a redirect, so that the response must be sent immediately. */
  get needsImmediateResponse(): boolean {
    return this.#error !== null || this.#divergence !== null || this.#readReplica !== null
  }

  /** Whether a read may return data. */
  get hasMore(): boolean {
    const isWaiting = this.#isCaughtUp && this.#pendingLoad?.isDone !== true
    const mayRead = !this.needsImmediateResponse && !this.#isFull && !isWaiting
    return mayRead && this.#partition!.records.hasRecordsAt(this.#position, this.#query.isolation)
  }

  /** Validates the client's offset and last epoch, and records an error or a divergence. */
  async checkOffset(): Promise<void> {
    const { offset, lastEpoch } = this.#query
    const { records } = this.#partition!
    try {
      const fault = await records.positionError(offset)
      // As in Kafka, a client that sends its last epoch gets the point of divergence, also if it is beyond the log end.
      const isBeyondEnd = fault?.code === 'OFFSET_OUT_OF_RANGE' && offset > records.range().end
      if (fault !== null && (lastEpoch < 0 || !isBeyondEnd)) throw fault
      if (lastEpoch < 0) return
      const end = await records.endOfEpoch(lastEpoch)
      // An epoch newer than this log's is treated as a position beyond the log end. `positionError` reports that as
      // out of range, unless another broker has become the leader.
      if (end === null) throw fault ?? (await records.positionError(Number.MAX_SAFE_INTEGER))
      if (end.epoch < lastEpoch || end.endOffset < offset) this.#divergence = end
      else if (fault !== null) throw fault
    } catch (error) {
      this.#error = this.#errorOf(error)
    }
  }

  /** The maximum size of the next read, unless a single batch is larger. */
  get wantedBytes(): number {
    return Math.max(0, this.#maxBytes - this.#bytes)
  }

  /**
   * Reads from the current position. Returns null if the batches were in memory. {@link accept} must follow.
   * @param isEncrypted whether the batches must pass through this process, to be encrypted.
   */
  read(bytesMax: number, charge: ReadCharge, isEncrypted: boolean): Promise<void> | null {
    const { records } = this.#partition!
    this.#allowedBytes = Math.min(this.wantedBytes, bytesMax)
    this.#memory = new PooledMemory(this.#pool)
    this.#charge = charge
    const options = { isolation: this.#query.isolation, memory: this.#memory, admission: charge, waitsForBucket: false }
    this.#readResult = records.readCached(this.#position, this.#allowedBytes, options)
    if (this.#readResult !== null) return null
    return this.#readFromFile(options, charge, !isEncrypted && !isInternalTopic(this.#query.topic)).then(
      (result) => {
        this.#readResult = result
      },
      (error: unknown) => {
        // Data that was already read is sent, and the next request gets the error.
        if (this.#bytes === 0) this.#error = this.#errorOf(error)
      },
    )
  }

  /**
   * Adds the data that was read to the response.
   * @param isFirst whether the response is still empty, in which case a batch may have any size.
   * @returns the bytes added; null if the data does not fit, or if no memory could be reserved for it.
   */
  accept(isFirst: boolean): number | null {
    const readResult = this.#mixesSources(this.#readResult) ? null : this.#readResult
    const memory = this.#memory!
    const charge = this.#charge!
    this.#readResult = null
    this.#memory = null
    this.#charge = null
    const fits = readResult === null || readResult.sizeBytes <= this.#allowedBytes || isFirst
    if (readResult === null || !fits || readResult.sizeBytes === 0) {
      memory.release()
      charge.reduceTo(0)
    }
    if (charge.isRefused) return null
    if (readResult === null || !fits) {
      this.#isFull = true
      return fits ? 0 : null
    }
    this.#isCaughtUp = readResult.nextOffset === this.#position
    this.#pendingLoad = typeof readResult.source === 'object' ? readResult.source : null
    this.#position = readResult.nextOffset
    if (readResult.sizeBytes === 0) return 0
    this.#source = readResult.source
    this.#memories.push(memory)
    this.#chunks = this.#bytes === 0 ? readResult.chunks : [...this.#chunks, ...readResult.chunks]
    if (readResult.aborted.length > 0) this.#addAborted(readResult.aborted)
    this.#bytes += readResult.sizeBytes
    this.#partition!.traffic.recordRead(readResult.sizeBytes)
    this.#isFull = this.#bytes >= this.#maxBytes
    return readResult.sizeBytes
  }

  /**
   * Calls `listener` when there may be more to read, or an error.
   * @returns a function that removes the listener.
   */
  onChange(listener: () => void): () => void {
    if (this.#partition === null) return () => {}
    return this.#partition.onAdvance(() => {
      this.#isCaughtUp = false
      if (this.#bytes === 0) this.#checkForError()
      if (this.needsImmediateResponse || this.hasMore) listener()
    })
  }

  response(): PartitionBatches {
    if (this.#error !== null) return failedBatches(this.#error)
    const { records } = this.#partition!
    return {
      error: null,
      range: records.range(),
      chunks: this.#chunks,
      aborted: this.#aborted,
      divergence: this.#divergence,
      readReplica: this.#readReplica,
      isCaughtUp: !records.hasRecordsAt(this.#position, this.#query.isolation),
    }
  }

  /** Releases the chunks' memory once they are no longer in use. */
  release(): void {
    for (const memory of this.#memories) memory.release()
  }

  async #readFromFile(options: RecordReadOptions, charge: ReadCharge, mayUseRange: boolean): Promise<Read> {
    const { records } = this.#partition!
    const range = mayUseRange
      ? await records.findRange(this.#position, this.#allowedBytes, this.#query.isolation)
      : null
    if (range === null) return await records.read(this.#position, this.#allowedBytes, options)
    this.#memory = range
    // A range is charged like a buffer, which it becomes if its pages are evicted before they are sent.
    const sizeBytes = charge.admit(range.length) ? range.length : 0
    return { chunks: [range], sizeBytes, nextOffset: range.nextOffset, source: 'disk', aborted: [] }
  }

  /**
   * Whether the read would put batches from the disk and from the bucket into one response. The bucket has no abort
   * markers, so the aborted transactions of the former would hide committed records of the latter.
   */
  #mixesSources(read: Read | null): boolean {
    return read !== null && read.sizeBytes > 0 && this.#source !== null && read.source !== this.#source
  }

  /** Adds aborted transactions without duplicates. One transaction can span several reads of the same response. */
  #addAborted(found: readonly AbortedTransaction[]): void {
    const known = new Set(this.#aborted.map(({ lastOffset }) => lastOffset))
    const added = found.filter(({ lastOffset }) => !known.has(lastOffset))
    this.#aborted = [...this.#aborted, ...added].sort((left, right) => left.firstOffset - right.firstOffset)
  }

  #checkForError(): void {
    if (this.#partition === null || this.#error !== null) return
    const fault = this.#partition.records.fault(this.#query.leaderEpoch)
    if (fault !== null) this.#error = this.#errorOf(fault)
  }
}
