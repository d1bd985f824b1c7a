/**
 * Reads "plain records" (individual records instead of encoded batches, for clients without a client library) from the
 * partitions that this broker leads. Waits if no records are available.
 *
 * The partitions of a request share its limits, and the starting partition rotates so that none starves the others. A
 * large batch is read to its end before the next partition's turn, also across requests. A waiting request costs one timer, plus one listener per partition. It holds no fetch memory.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { Reservation } from '../../runtime/fetch-memory.ts'
import { ReadCharge } from '../../runtime/read-charge.ts'
import { Semaphore } from '../../runtime/semaphore.ts'
import type { FetchPosition, PartitionReader } from '../fetch/partition-reader.ts'
import type { LeaderErrorDelay } from '../leader-error-delay.ts'
import { ParkedCursors } from './parked-cursors.ts'
import { RecordCursor } from './record-cursor.ts'
import { RecordPacker } from './record-packer.ts'
import type { PartitionRecords, RecordLimits, RecordQuery, RecordRequest } from './record-types.ts'
import { MEMORY_COPIES_PER_RECORD } from './response-memory.ts'

/** Maximum bytes per log read. Reads are kept small because compressed batches may expand beyond the response limit. */
const READ_BYTES_MAX = 256 * 1024
/** Maximum concurrent timestamp searches per request, because each may read from disk. */
const CONCURRENT_SEARCHES = 8
/** Position of a reader that has none yet. */
const NO_POSITION = -1

export interface LocalRecordsOptions {
  /** Returns a reader whose position is not yet validated, or an error if the partition cannot be read here. */
  readonly openReader: (start: FetchPosition) => PartitionReader | StratalogError
  /** Converts a read error for the client, and logs unexpected ones. */
  readonly toClientError: (error: unknown) => StratalogError
  readonly errorDelay: Pick<LeaderErrorDelay, 'report'>
}

export class LocalRecords {
  readonly #options: LocalRecordsOptions
  /** Rotates the partition that is read first. */
  #rotationCount = 0
  readonly #parked: ParkedCursors

  /** @param parkedBytesMax limits the memory of partly read batches. */
  constructor(options: LocalRecordsOptions, parkedBytesMax: number) {
    this.#options = options
    this.#parked = new ParkedCursors(parkedBytesMax)
  }

  /**
   * Returns results in query order, as soon as there are records or errors, the wait times out, or `signal` aborts.
   * Does not wait for memory. If `reservation` cannot get the memory that it needs, the result may be empty.
   */
  async fetch(request: RecordRequest, reservation: Reservation, signal: AbortSignal): Promise<PartitionRecords[]> {
    const endMs = performance.now() + request.maxWaitMs
    const reads = request.queries.map((query) => new QueryRead(query, request, this.#options, this.#parked))
    const searches = new Semaphore(CONCURRENT_SEARCHES)
    await Promise.all(reads.map((read) => searches.run(() => read.seekToStart())))
    const changes = new ChangeWait(signal)
    const unsubscribes = request.maxWaitMs === 0 ? [] : reads.map(({ reader }) => reader?.onAdvance(changes.notify))
    try {
      for (;;) {
        await this.#readAll(reads, request.limits, reservation, signal)
        const remainingMs = endMs - performance.now()
        if (remainingMs <= 0 || signal.aborted || reservation.isRefused || reads.some(({ hasResult }) => hasResult))
          break
        reservation.trim()
        await changes.next(remainingMs)
        // Records that are committed in the same event loop turn go into the same response.
        await nextTurn()
      }
    } finally {
      for (const stop of unsubscribes) stop?.()
    }
    return await Promise.all(reads.map((read) => read.response()))
  }

  async #readAll(
    reads: readonly QueryRead[],
    limits: RecordLimits,
    reservation: Reservation,
    signal: AbortSignal,
  ): Promise<void> {
    const ready = reads.filter((read) => read.canRead())
    if (ready.length === 0) return
    const resumed = ready.findIndex(({ reader }) => this.#parked.has(reader!))
    const first = resumed === -1 ? this.#rotationCount++ % ready.length : resumed
    const rotated = [...ready.slice(first), ...ready.slice(0, first)]
    let remainingLimits = limits
    let bytes = 0
    for (const [index, read] of rotated.entries()) {
      if (remainingLimits.records === 0 || remainingLimits.bytes === 0 || signal.aborted) break
      const packer = await read.fill(remainingLimits, ready.length - index, bytes === 0, reservation, signal)
      bytes += packer.bytes
      if (read.isOutOfMemory || this.#parked.has(read.reader!)) break
      remainingLimits = {
        records: remainingLimits.records - packer.recordCount,
        bytes: Math.max(0, limits.bytes - bytes),
      }
    }
  }
}

/** One partition of a request: its reader, and its records or error. */
class QueryRead {
  /** Null when the partition cannot be read here. */
  readonly reader: PartitionReader | null = null
  readonly #query: RecordQuery
  readonly #parked: ParkedCursors
  readonly #options: LocalRecordsOptions
  #error: StratalogError | null = null
  #packer: RecordPacker | null = null
  /** Whether the last {@link fill} ran out of memory. */
  isOutOfMemory = false
  readonly #returnsDecodedRecords: boolean

  constructor(
    query: RecordQuery,
    { isReplay, isolation = 'committed', isDecoded = false }: RecordRequest,
    options: LocalRecordsOptions,
    parked: ParkedCursors,
  ) {
    this.#parked = parked
    this.#query = query
    this.#returnsDecodedRecords = isDecoded
    this.#options = options
    const { topic, partition, topicId, offset } = query
    const start = { topic, partition, topicId, offset: offset ?? NO_POSITION, isReplay, isolation }
    const found = options.openReader({ ...start, endOffset: 0, lastEpoch: 0, anyReplica: false })
    if (isStratalogError(found)) this.#error = found
    else this.reader = found
  }

  /** Whether there are records or an error to return. */
  get hasResult(): boolean {
    return this.#error !== null || (this.#packer?.recordCount ?? 0) > 0
  }

  /** Moves the reader to the query's start position and validates it. Never rejects. */
  async seekToStart(): Promise<void> {
    if (this.reader === null) return
    try {
      const { anchor, timestampMs, offset } = this.#query
      if (offset === null) await this.reader.seek(timestampMs ?? anchor ?? 'latest')
      this.#error = await this.reader.confirmedStartFault()
    } catch (error) {
      this.#error = this.#options.toClientError(error)
    }
  }

  canRead(): boolean {
    const { reader } = this
    if (reader === null || this.#error !== null) return false
    // Until a record is read, an `earliest` query follows the log start as retention advances it.
    if (this.#query.anchor === 'earliest' && !this.hasResult) {
      reader.position = Math.max(reader.position, reader.bounds().logStartOffset)
    }
    this.#error = reader.fault()
    return this.#error === null && reader.hasMore
  }

  /**
   * Reads until the limits are reached, the log ends or memory is refused. An error that follows some records is left
   * for the next request.
   * @param partitionCount the number of partitions that share the limits.
   * @param isResponseEmpty whether the response has no records yet.
   */
  async fill(
    responseLimits: RecordLimits,
    partitionCount: number,
    isResponseEmpty: boolean,
    reservation: Reservation,
    signal: AbortSignal,
  ): Promise<RecordPacker> {
    const reader = this.reader!
    // A memory request is either required or optional. It is required for every record of the response's first read,
    // because otherwise, under memory pressure, a batch would be re-read for each of its records.
    let isRequired = isResponseEmpty
    this.isOutOfMemory = false
    const tryReserve = (bytes: number): boolean => {
      this.isOutOfMemory = !reservation.tryAdd(MEMORY_COPIES_PER_RECORD * bytes, isRequired)
      return !this.isOutOfMemory
    }
    const options = {
      limits: partitionCount === 1 ? responseLimits : dividedLimits(responseLimits, partitionCount),
      responseLimits,
      isOversizeAllowed: isResponseEmpty,
      isDecoded: this.#returnsDecodedRecords,
      admit: tryReserve,
    }
    const packer = new RecordPacker(this.#query, reader.position, options)
    const costOf = (bytes: number): number => bytes + MEMORY_COPIES_PER_RECORD * Math.min(bytes, packer.bytesLeft)
    this.#packer = packer
    const add = async (cursor: RecordCursor): Promise<void> => {
      const isWithinLargeBatch = await packer.add(cursor)
      reader.position = packer.position
      if (isWithinLargeBatch) this.#parked.park(reader, cursor)
    }
    try {
      const parked = this.#parked.take(reader)
      if (parked !== null) await add(parked)
      while (!packer.isFull && !this.isOutOfMemory && !signal.aborted && reader.hasMore) {
        isRequired = isResponseEmpty && packer.recordCount === 0
        await reader.whenAllowed()
        const admission = new ReadCharge(reservation, isRequired, costOf)
        try {
          const bytesMax = Math.min(packer.bytesLeft, READ_BYTES_MAX, reader.readBytesMax)
          const bytes = await reader.read(Math.max(1, bytesMax), { admission })
          this.isOutOfMemory = admission.isRefused
          // The rest of the charge stays reserved for the records that are packed now.
          admission.reduceTo(bytes?.length ?? 0)
          if (bytes === null) packer.position = reader.position
          else await add(new RecordCursor(bytes, reader.position))
        } finally {
          admission.reduceTo(0)
        }
      }
    } catch (error) {
      if (packer.recordCount === 0) this.#error = this.#options.toClientError(error)
    }
    reader.position = packer.position
    return packer
  }

  async response(): Promise<PartitionRecords> {
    const { topic, partition, offset } = this.#query
    const error = this.#error
    const clientError =
      error === null ? null : await new Promise<StratalogError>((done) => this.#options.errorDelay.report(error, done))
    const { visibleEnd, highWatermark, logStartOffset, leaderEpoch } = this.reader?.bounds() ?? NO_BOUNDS
    return {
      topic,
      partition,
      nextOffset: this.reader?.position ?? offset ?? NO_POSITION,
      visibleEnd,
      highWatermark,
      logStartOffset,
      leaderEpoch,
      error: clientError,
      records: clientError === null ? (this.#packer?.pieces ?? []) : [],
      ...(this.#returnsDecodedRecords && { decoded: clientError === null ? (this.#packer?.decoded ?? []) : [] }),
    }
  }
}

const NO_BOUNDS = { visibleEnd: 0, highWatermark: 0, logStartOffset: 0, leaderEpoch: 0 }

/** Waits for a change of any of several partitions, with one timer. */
class ChangeWait {
  #hasChange = false
  #wake: (() => void) | null = null

  /** @param signal ends all waiting. */
  constructor(signal: AbortSignal) {
    whenAborted(signal, this.notify)
  }

  readonly notify = (): void => {
    this.#hasChange = true
    this.#wake?.()
  }

  /** Resolves at the next change, immediately if there was one since the last call, or after `timeoutMs`. */
  async next(timeoutMs: number): Promise<void> {
    if (!this.#hasChange) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, timeoutMs)
        this.#wake = () => {
          clearTimeout(timer)
          resolve()
        }
      })
      this.#wake = null
    }
    this.#hasChange = false
  }
}

/** Divides the remaining limits evenly among `count` partitions or brokers, and returns the next one's part. */
export function dividedLimits({ records, bytes }: RecordLimits, count: number): RecordLimits {
  return { records: Math.ceil(records / count), bytes: Math.ceil(bytes / count) }
}
