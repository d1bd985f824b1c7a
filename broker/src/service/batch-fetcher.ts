/**
 * Answers clients that ask for whole batches of several partitions at once, and wait until there are enough.
 *
 * ```
 *  read, in the order of the request ── enough, an error, or time is over ──> answer
 *        ^                        └── too little ── a partition advances ──┐
 *        └─────────────────────────────────────────────────────────────────┘  what was read stays, and more is added
 * ```
 * What comes from files is read into pooled buffers, which stay in use until the answer was sent; batches that are in memory
 * are passed on. Nothing is copied. Each read is charged to the fetch memory first: a request that is refused responds with what it has, or
 * waits its turn if that is nothing.
 */
import type { StratalogError } from '@stratalog/proto'
import { BufferPool } from '../runtime/buffer-pool.ts'
import type { Clock } from '../runtime/clock.ts'
import type { FetchMemory, Reservation } from '../runtime/fetch-memory.ts'
import { ReadCharge, socketCost } from '../runtime/read-charge.ts'
import type { Interruption } from '../security/call-authorization.ts'
import type { NamedPartition } from './batch-appender.ts'
import { type BatchQuery, type FetchablePartition, type PartitionBatches, PartitionFetch } from './partition-fetch.ts'
import type { ReplayThrottle } from './replay-throttle.ts'
import type { RackClient } from './replica-selector.ts'
import type { RequestContext } from './request-context.ts'

export interface BatchRequest {
  readonly queries: readonly BatchQuery[]
  /** 0 = answer at once. */
  readonly maxWaitMs: number
  /** The answer waits for as much. */
  readonly minBytes: number
  /** Exceeded only by a larger first batch. */
  readonly maxBytes: number
  /** The client says that it is a broker which replicates the partitions. */
  readonly isFollower?: boolean | undefined
  /** Of the client; default: none. */
  readonly rack?: string | undefined
  readonly idle?: IdlePartitions | undefined
}

/** Partitions of a fetch session that had nothing new when the request arrived. They are read only if they change while it waits. */
export interface IdlePartitions {
  /** Those that have changed since the last call. */
  readonly takeDue: () => readonly BatchQuery[]
  /** @returns a function that removes the listener. */
  readonly onDue: (listener: () => void) => () => void
}

export interface BatchAnswer {
  /** In the order of the queries, followed by the idle partitions that were taken. */
  readonly partitions: readonly PartitionBatches[]
  /** To be called once, when nobody reads the chunks any more. */
  readonly release: () => void
}

export interface BatchFetcherOptions {
  readonly find: (query: NamedPartition, client: RackClient) => FetchablePartition | StratalogError
  /** The error for the client. */
  readonly errorOf: (error: unknown) => StratalogError
  readonly throttle: Pick<ReplayThrottle, 'liveBegan' | 'liveEnded'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'schedule'>
}

/** Of one answer, whatever the client allows. */
const ANSWER_BYTES_MAX = 56 * 1024 * 1024
/** A request that asks for an immediate response still waits this long for memory, so that its client does not spin. */
export const MEMORY_WAIT_MS_MIN = 100

export class BatchFetcher {
  readonly #options: BatchFetcherOptions
  readonly #pool: BufferPool
  readonly #waits = new Set<Wait>()
  #isEnding = false

  constructor(options: BatchFetcherOptions) {
    this.#options = options
    this.#pool = new BufferPool(options)
  }

  /** Errors are those of single partitions. @param interruption ends the wait. */
  async fetch(
    { connection, signal }: RequestContext,
    request: BatchRequest,
    interruption?: Interruption,
  ): Promise<BatchAnswer> {
    const { clock, find, errorOf } = this.#options
    const { queries, minBytes, maxWaitMs, idle, rack = '' } = request
    const { memory } = connection.fetchAccount
    const reservation = connection.fetchAccount.open()
    const costOf = socketCost(connection.isEncrypted)
    const client = { rack, connection }
    const open = (query: BatchQuery) => new PartitionFetch(query, find(query, client), this.#pool, errorOf)
    const reads = queries.map(open)
    const isEmpty = reads.length === 0 && idle === undefined
    for (const read of reads) if (read.needsCheck) await read.check()
    let wait: Wait | null = null
    let bytes = 0
    for (;;) {
      for (const read of idle?.takeDue().map(open) ?? []) {
        reads.push(read)
        wait?.watch(read)
        if (read.needsCheck) await read.check()
      }
      const bytesMax = Math.min(request.maxBytes, ANSWER_BYTES_MAX, bytes + memory.responseBytesMax)
      const read = await this.#readAll(reads, bytesMax - bytes, bytes === 0, reservation, costOf)
      bytes += read.bytes
      reservation.trim()
      const needsMemory = bytes === 0 && reservation.isRefused
      const isEnough = bytes >= Math.min(minBytes, bytesMax) || isEmpty || maxWaitMs <= 0
      // Waiting for `minBytes` must not hold memory that others need.
      const mustYield = bytes > 0 && (read.isRefused || memory.isContended)
      if ((isEnough && !needsMemory) || mustYield || this.#isEnding || wait?.isOver === true) break
      if (!needsMemory && reads.some(({ isOver }) => isOver)) break
      if (wait === null) {
        const waitMs = needsMemory ? Math.max(maxWaitMs, MEMORY_WAIT_MS_MIN) : maxWaitMs
        wait = new Wait(clock, waitMs, signal, interruption)
        for (const read of reads) wait.watch(read)
        if (idle !== undefined) wait.watchIdle(idle)
        this.#waits.add(wait)
      }
      if (!needsMemory) await wait.forNews(bytes > 0 ? memory : null)
      else if (!(await wait.forMemory(reservation))) break
    }
    reservation.markSending()
    if (wait !== null) {
      wait.end()
      this.#waits.delete(wait)
    }
    return {
      partitions: reads.map((read) => read.answer()),
      release: () => {
        for (const read of reads) read.release()
        reservation.release()
      },
    }
  }

  /** To be called when the broker stops: answers all with what there is. */
  endWaits(): void {
    this.#isEnding = true
    for (const wait of this.#waits) wait.stop()
  }

  /** Reads each partition that has more, once, as far as the bytes reach. @returns what was read, and whether memory ran out. */
  async #readAll(
    reads: readonly PartitionFetch[],
    bytesMax: number,
    isFirst: boolean,
    reservation: Reservation,
    costOf: (bytes: number) => number,
  ): Promise<{ readonly bytes: number; readonly isRefused: boolean }> {
    const { throttle } = this.#options
    let bytes = 0
    let isRefused = false
    for (let place = 0; bytes < bytesMax; ) {
      const group: PartitionFetch[] = []
      const left = bytesMax - bytes
      // Those that are read at once fit in, whatever each of them brings.
      for (let wanted = 0; place < reads.length; place++) {
        const read = reads[place]!
        if (!read.hasMore) continue
        wanted += read.wantedBytes
        if (group.length > 0 && wanted > left) break
        group.push(read)
      }
      if (group.length === 0) break
      const isEmpty = isFirst && bytes === 0
      const charges = group.map((_, index) => new ReadCharge(reservation, isEmpty && index === 0, costOf))
      throttle.liveBegan()
      await Promise.all(group.map((read, index) => read.read(left, charges[index]!)))
      throttle.liveEnded()
      isRefused = charges.some((charge) => charge.isRefused)
      let isUsedUp = false
      for (const read of group) {
        const accepted = read.accept(isFirst && bytes === 0)
        if (accepted === null) isUsedUp = true
        else bytes += accepted
      }
      if (!isUsedUp) continue
      if (bytes > 0 || !isFirst || !isRefused || reservation.isRefused) break
      // The required read found nothing, so one of the refused reads is required now.
      place = reads.indexOf(group[0]!) + 1
    }
    return { bytes, isRefused }
  }
}

/** The time that a client gives its request. */
class Wait {
  readonly #stops: Array<() => void>
  #wake: (() => void) | null = null
  #hasNews = false
  #isOver = false
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #endMs: number
  readonly #cancelTimer: () => void
  #memoryWait: AbortController | null = null

  constructor(
    clock: Pick<Clock, 'monotonicMs' | 'schedule'>,
    maxWaitMs: number,
    signal: AbortSignal,
    interruption: Interruption | undefined,
  ) {
    const stop = (): void => this.stop()
    if (signal.aborted) stop()
    signal.addEventListener('abort', stop, { once: true })
    this.#clock = clock
    this.#endMs = clock.monotonicMs() + maxWaitMs
    // A wait for memory has its own timeout, which keeps the client's position in the queue.
    this.#cancelTimer = clock.schedule(maxWaitMs, () => this.#expire())
    this.#stops = [
      () => signal.removeEventListener('abort', stop),
      ...(interruption === undefined ? [] : [interruption(stop)]),
    ]
  }

  get isOver(): boolean {
    return this.#isOver
  }

  watch(read: PartitionFetch): void {
    // Records may have arrived while other partitions were being read.
    this.#hasNews ||= read.hasMore
    this.#stops.push(read.onNews(() => this.#notify()))
  }

  watchIdle(idle: IdlePartitions): void {
    this.#stops.push(idle.onDue(() => this.#notify()))
  }

  /**
   * Resolves when a partition has had news since the last call, or the time is over.
   * @param memory if given, also resolves when another reader starts to wait for it.
   */
  async forNews(memory: FetchMemory | null): Promise<void> {
    if (!this.#hasNews) {
      const stopListening = memory?.onContention(() => this.#notify())
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
      stopListening?.()
    }
    this.#hasNews = false
  }

  /** @returns whether the refused read was admitted in time. */
  async forMemory(reservation: Reservation): Promise<boolean> {
    if (this.#isOver) return false
    this.#memoryWait ??= new AbortController()
    return await reservation.wait(Math.max(0, this.#endMs - this.#clock.monotonicMs()), this.#memoryWait.signal)
  }

  stop(): void {
    this.#memoryWait?.abort()
    this.#expire()
  }

  /** Frees timer and listeners. */
  end(): void {
    this.#cancelTimer()
    for (const stop of this.#stops) stop()
  }

  #expire(): void {
    this.#isOver = true
    this.#notify()
  }

  #notify(): void {
    this.#hasNews = true
    this.#wake?.()
    this.#wake = null
  }
}
