/**
 * Serves long-polling fetches of whole batches from several partitions.
 *
 * ```
 *  read, in request order ── enough bytes, an error, or timeout ──> response
 *        ^                └── too few bytes ── a partition advances ──┐
 *        └────────────────────────────────────────────────────────────┘  earlier reads are kept, and more is added
 * ```
 * File data is read into pooled buffers, which stay in use until the response is sent. Batches that are in memory, or
 * verified and in the page cache, are passed on without copying. Each read first reserves memory from the broker's budget for fetches. If that budget is
 * exhausted, the data read so far is returned. A request that has no data yet waits for memory.
 */
import type { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { BufferPool, type BufferPoolOptions } from '../../runtime/buffer-pool.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { FetchMemory, Reservation } from '../../runtime/fetch-memory.ts'
import { ReadCharge, socketCost } from '../../runtime/read-charge.ts'
import type { Interruption } from '../../security/call-authorization.ts'
import type { NamedPartition } from '../produce/batch-appender.ts'
import type { RequestContext } from '../request-context.ts'
import { type BatchQuery, type FetchablePartition, type PartitionBatches, PartitionFetch } from './partition-fetch.ts'
import type { ReplayThrottle } from './replay-throttle.ts'
import type { RackClient } from './replica-selector.ts'

export interface BatchRequest {
  readonly queries: readonly BatchQuery[]
  /** 0 = respond immediately. */
  readonly maxWaitMs: number
  /** The response waits until this many bytes are available. */
  readonly minBytes: number
  /** The response size limit. It is exceeded only if the first batch alone is larger. */
  readonly maxBytes: number
  /** Whether the client claims to be a replicating broker. */
  readonly isFollower?: boolean | undefined
  /** The client's rack; default: none. */
  readonly rack?: string | undefined
  readonly idle?: IdlePartitions | undefined
}

/**
 * Partitions of a fetch session that were unchanged when the request arrived. They are read only if they change while
 * it waits.
 */
export interface IdlePartitions {
  /** Returns the partitions that have changed since the last call, and so are due to be read. */
  readonly takeDue: () => readonly BatchQuery[]
  /**
   * Calls `listener` when a partition becomes due.
   * @returns a function that removes the listener.
   */
  readonly onDue: (listener: () => void) => () => void
}

export interface BatchResponse {
  /** In the order of the queries, followed by the idle partitions that were taken. */
  readonly partitions: readonly PartitionBatches[]
  /** Must be called once, when the chunks are no longer in use. */
  readonly release: () => void
}

export interface BatchFetcherOptions extends Pick<BufferPoolOptions, 'keptBytesMax'> {
  readonly find: (query: NamedPartition, client: RackClient) => FetchablePartition | StratalogError
  /** Converts an error to the form that the client receives. */
  readonly errorOf: (error: unknown) => StratalogError
  readonly throttle: Pick<ReplayThrottle, 'onLiveReadStart' | 'onLiveReadEnd'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'schedule'>
}

/** Maximum response size, regardless of the client's limit. */
const RESPONSE_BYTES_MAX = 56 * 1024 * 1024
/** A request that asks for an immediate response still waits this long for memory, so that its client does not spin. */
export const MEMORY_WAIT_MS_MIN = 100

export class BatchFetcher {
  readonly #options: BatchFetcherOptions
  readonly #pool: BufferPool
  readonly #waits = new Set<FetchWait>()
  #isStopping = false

  constructor(options: BatchFetcherOptions) {
    this.#options = options
    this.#pool = new BufferPool(options)
  }

  /**
   * Errors are reported per partition.
   * @param interruption ends the wait early, for example when the client loses its permission.
   */
  async fetch(context: RequestContext, request: BatchRequest, interruption?: Interruption): Promise<BatchResponse> {
    const { clock, find, errorOf } = this.#options
    const { queries, minBytes, maxWaitMs, idle, rack = '' } = request
    const { connection } = context
    const { memory } = connection.fetchAccount
    const reservation = connection.fetchAccount.open()
    const client = { rack, connection }
    const open = (query: BatchQuery) => new PartitionFetch(query, find(query, client), this.#pool, errorOf)
    const reads = queries.map(open)
    const isEmpty = reads.length === 0 && idle === undefined
    for (const read of reads) if (read.needsOffsetCheck) await read.checkOffset()
    let wait: FetchWait | null = null
    let bytes = 0
    for (;;) {
      for (const read of idle?.takeDue().map(open) ?? []) {
        reads.push(read)
        wait?.watch(read)
        if (read.needsOffsetCheck) await read.checkOffset()
      }
      const bytesMax = Math.min(request.maxBytes, RESPONSE_BYTES_MAX, bytes + memory.responseBytesMax)
      const read = await this.#readAll(reads, bytesMax - bytes, bytes === 0, reservation, connection.isEncrypted)
      bytes += read.bytes
      reservation.trim()
      const needsMemory = bytes === 0 && reservation.isRefused
      const isEnough = bytes >= Math.min(minBytes, bytesMax) || isEmpty || maxWaitMs <= 0
      // Waiting for `minBytes` must not hold memory that others need.
      const mustFreeMemory = bytes > 0 && (read.isRefused || memory.isContended)
      if ((isEnough && !needsMemory) || mustFreeMemory || this.#isStopping || wait?.isOver === true) break
      if (!needsMemory && reads.some(({ needsImmediateResponse }) => needsImmediateResponse)) break
      if (wait === null) {
        const waitMs = needsMemory ? Math.max(maxWaitMs, MEMORY_WAIT_MS_MIN) : maxWaitMs
        wait = new FetchWait(clock, waitMs, context.signal, interruption)
        for (const read of reads) wait.watch(read)
        if (idle !== undefined) wait.watchIdle(idle)
        this.#waits.add(wait)
      }
      if (!needsMemory) await wait.forChange(bytes > 0 ? memory : null)
      else if (!(await wait.forMemory(reservation))) break
    }
    reservation.markSending()
    if (wait !== null) {
      wait.dispose()
      this.#waits.delete(wait)
    }
    return {
      partitions: reads.map((read) => read.response()),
      release: () => {
        for (const read of reads) read.release()
        reservation.release()
      },
    }
  }

  /** Must be called when the broker stops. Completes all waiting fetches with the data that they have. */
  endWaits(): void {
    this.#isStopping = true
    for (const wait of this.#waits) wait.stop()
  }

  /**
   * Performs one read on each partition that has more data, up to the byte limit.
   * @param isResponseEmpty whether nothing has been read for the response yet.
   * @returns the number of bytes read, and whether memory ran out.
   */
  async #readAll(
    reads: readonly PartitionFetch[],
    bytesMax: number,
    isResponseEmpty: boolean,
    reservation: Reservation,
    isEncrypted: boolean,
  ): Promise<{ readonly bytes: number; readonly isRefused: boolean }> {
    const { throttle } = this.#options
    const costOf = socketCost(isEncrypted)
    let bytes = 0
    let isRefused = false
    for (let position = 0; bytes < bytesMax;) {
      const concurrentReads: PartitionFetch[] = []
      const remainingBytes = bytesMax - bytes
      // Read concurrently only as many partitions as are sure to fit within the limit.
      for (let concurrentBytes = 0; position < reads.length; position++) {
        const read = reads[position]!
        if (!read.hasMore) continue
        concurrentBytes += read.wantedBytes
        if (concurrentReads.length > 0 && concurrentBytes > remainingBytes) break
        concurrentReads.push(read)
      }
      if (concurrentReads.length === 0) break
      const isEmpty = isResponseEmpty && bytes === 0
      const charges = concurrentReads.map((_, index) => new ReadCharge(reservation, isEmpty && index === 0, costOf))
      throttle.onLiveReadStart()
      const reading = concurrentReads.flatMap(
        (read, index) => read.read(remainingBytes, charges[index]!, isEncrypted) ?? [],
      )
      if (reading.length > 0) await (reading.length === 1 ? reading[0] : Promise.all(reading))
      throttle.onLiveReadEnd()
      isRefused = charges.some((charge) => charge.isRefused)
      let isLimitReached = false
      for (const read of concurrentReads) {
        const accepted = read.accept(isResponseEmpty && bytes === 0)
        if (accepted === null) isLimitReached = true
        else bytes += accepted
      }
      if (!isLimitReached) continue
      if (bytes > 0 || !isResponseEmpty || !isRefused || reservation.isRefused) break
      // Only the first of the concurrent reads is guaranteed memory, and it found nothing. Retry from the next read.
      position = reads.indexOf(concurrentReads[0]!) + 1
    }
    return { bytes, isRefused }
  }
}

/** The wait of one request, bounded by the client's maximum wait time. */
class FetchWait {
  readonly #cleanups: Array<() => void>
  #wake: (() => void) | null = null
  #hasChange = false
  #isOver = false
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #deadlineMs: number
  readonly #cancelTimer: () => void
  #memoryWait: AbortController | null = null

  constructor(
    clock: Pick<Clock, 'monotonicMs' | 'schedule'>,
    maxWaitMs: number,
    signal: AbortSignal,
    interruption: Interruption | undefined,
  ) {
    const stop = (): void => this.stop()
    const stopListening = whenAborted(signal, stop)
    this.#clock = clock
    this.#deadlineMs = clock.monotonicMs() + maxWaitMs
    // This timer does not abort a wait for memory. That wait has its own timeout, which keeps its place in the queue.
    this.#cancelTimer = clock.schedule(maxWaitMs, () => this.#expire())
    this.#cleanups = [stopListening, ...(interruption === undefined ? [] : [interruption(stop)])]
  }

  get isOver(): boolean {
    return this.#isOver
  }

  watch(read: PartitionFetch): void {
    // Records may have arrived while other partitions were being read.
    this.#hasChange ||= read.hasMore
    this.#cleanups.push(read.onChange(() => this.#notify()))
  }

  watchIdle(idle: IdlePartitions): void {
    this.#cleanups.push(idle.onDue(() => this.#notify()))
  }

  /**
   * Resolves when a partition has changed since the last call, or the wait times out.
   * @param memory if given, the call also resolves when another reader starts to wait for this memory.
   */
  async forChange(memory: FetchMemory | null): Promise<void> {
    if (!this.#hasChange) {
      const stopListening = memory?.onContention(() => this.#notify())
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
      stopListening?.()
    }
    this.#hasChange = false
  }

  /**
   * Waits for the memory that a read was denied.
   * @returns whether the memory was granted in time.
   */
  async forMemory(reservation: Reservation): Promise<boolean> {
    if (this.#isOver) return false
    this.#memoryWait ??= new AbortController()
    return await reservation.wait(Math.max(0, this.#deadlineMs - this.#clock.monotonicMs()), this.#memoryWait.signal)
  }

  stop(): void {
    this.#memoryWait?.abort()
    this.#expire()
  }

  /** Releases the timer and the listeners. */
  dispose(): void {
    this.#cancelTimer()
    for (const stop of this.#cleanups) stop()
  }

  #expire(): void {
    this.#isOver = true
    this.#notify()
  }

  #notify(): void {
    this.#hasChange = true
    this.#wake?.()
    this.#wake = null
  }
}
