/**
 * Schedules the syncs of one file system: a bounded number of separate `fdatasync` calls, or one shared sync (`syncfs`)
 * for all waiting files. With hundreds of busy partitions, separate syncs cost more CPU time than all other work on
 * their batches.
 *
 * Linux records a write-back error in two places, on the file and on the file system, and each reports it once. The
 * lost pages count as clean, so after a failed `syncfs` the next one succeeds without writing them. Only the file's own
 * `fdatasync` still reports the loss. A shared sync that times out is *abandoned*, and is treated like a failed one.
 *
 * Invariant: a request is fulfilled by a sync that began after it.
 * Invariant: at most one shared sync is in flight, abandoned or not, so each result is known before the next one
 * begins.
 * Invariant: after a shared sync has failed or was abandoned, each descriptor must pass a separate sync before it uses
 * shared syncs again. That separate sync must begin after the shared one has ended. This includes descriptors that are
 * opened later, because their file may have been written through an earlier descriptor.
 * Invariant: only a separate sync fails a request. The error of a shared sync may belong to another program's file.
 */
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { SharedSyncPolicy } from './shared-sync-policy.ts'

export interface SyncQueueOptions {
  /** Limit on concurrent separate syncs; at least 1. */
  readonly separateCountMax: number
  /**
   * Syncs all file content and directory entries written to the file system before the call. Rejects if any write-back
   * has failed since the previous call. Resolves to false if shared syncs are not available.
   */
  readonly syncAll: () => Promise<boolean>
  readonly clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  readonly logger: Pick<EventLog, 'info' | 'warn'>
  /** Minimum number of waiting requests for a shared sync; default {@link SHARED_COUNT_MIN}. */
  readonly sharedCountMin?: number
}

/** Resolves once everything that was written to a file before the call is durable. */
export type Sync = () => Promise<void>

interface Descriptor {
  readonly syncSeparately: Sync
  /** The queue's epoch when the descriptor's last successful separate sync began; 0 before the first. */
  confirmedEpoch: number
}

interface Request {
  readonly descriptor: Descriptor
  /** Position in the order of arrival. */
  readonly sequence: number
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

type SharedOutcome = 'synced' | 'failed' | 'abandoned' | 'unavailable'

/** With fewer waiting requests, separate syncs are faster. */
export const SHARED_COUNT_MIN = 24
/** Timeout for a shared sync, which may be slow because it also writes the dirty pages of other programs. */
export const SHARED_TIMEOUT_MS = 3000

export class SyncQueue {
  readonly #options: SyncQueueOptions
  readonly #policy: SharedSyncPolicy
  /** Requests that either kind of sync can fulfil, oldest first. */
  readonly #shareable: Request[] = []
  /** Requests that need a separate sync, oldest first. */
  #needingSeparateSync: Request[] = []
  #sequence = 0
  /** Incremented when a failed or abandoned shared sync ends, which makes every descriptor need a separate sync. */
  #epoch = 0
  #separateInFlightCount = 0
  /**
   * Whether a shared sync is about to start, or is running and not abandoned. Meanwhile, shareable requests stay queued
   * instead of being synced separately.
   */
  #isSharedSyncPending = false
  /** Whether a shared sync is in flight, possibly an abandoned one. */
  #isSharedSyncInFlight = false

  constructor(options: SyncQueueOptions) {
    const { separateCountMax, sharedCountMin = SHARED_COUNT_MIN } = options
    this.#options = options
    this.#policy = new SharedSyncPolicy({ separateCountMax, sharedCountMin })
  }

  /**
   * Registers an open file or directory, and returns a function that syncs it through this queue. Register each
   * descriptor only once.
   *
   * @param syncSeparately the descriptor's `fdatasync`. The returned function rejects only with its errors.
   */
  register(syncSeparately: Sync): Sync {
    const descriptor: Descriptor = { syncSeparately, confirmedEpoch: 0 }
    return () =>
      new Promise((resolve, reject) => {
        const waiting = descriptor.confirmedEpoch === this.#epoch ? this.#shareable : this.#needingSeparateSync
        waiting.push({ descriptor, sequence: this.#sequence++, resolve, reject })
        this.#dispatch()
      })
  }

  #dispatch(): void {
    if (!this.#isSharedSyncPending && !this.#isSharedSyncInFlight && this.#shareable.length > 0) {
      const decision = this.#policy.decide(this.#shareable.length, this.#options.clock.monotonicMs())
      this.#isSharedSyncPending = decision !== 'separate'
      if (decision === 'share') void this.#runSharedSync()
      // Wait for the microtasks that are already queued: they bring the sync requests of other batches in the same
      // network frame.
      else if (decision === 'gather') queueMicrotask(() => void this.#runSharedSync())
    }
    while (this.#separateInFlightCount < this.#options.separateCountMax) {
      const request = this.#takeForSeparateSync()
      if (request === undefined) return
      this.#syncSeparately(request)
    }
  }

  /** Removes the oldest request that does not wait for a shared sync. */
  #takeForSeparateSync(): Request | undefined {
    const shareable = this.#isSharedSyncPending ? undefined : this.#shareable[0]
    const separateSequence = this.#needingSeparateSync[0]?.sequence ?? Number.POSITIVE_INFINITY
    if (shareable !== undefined && shareable.sequence < separateSequence) return this.#shareable.shift()
    return this.#needingSeparateSync.shift()
  }

  #syncSeparately({ descriptor, resolve, reject }: Request): void {
    const { clock } = this.#options
    const epoch = this.#epoch
    const startMs = clock.monotonicMs()
    this.#separateInFlightCount++
    const end = (): void => {
      this.#separateInFlightCount--
      this.#dispatch()
    }
    descriptor.syncSeparately().then(
      () => {
        descriptor.confirmedEpoch = epoch
        this.#policy.recordSeparate(clock.monotonicMs() - startMs)
        resolve()
        end()
      },
      (error: unknown) => {
        reject(error)
        end()
      },
    )
  }

  async #runSharedSync(): Promise<void> {
    const { clock, logger } = this.#options
    const requests = this.#shareable.splice(0)
    const startMs = clock.monotonicMs()
    const outcome = await this.#syncAll()
    const nowMs = clock.monotonicMs()
    const durationMs = nowMs - startMs
    this.#isSharedSyncPending = false
    if (outcome === 'synced') for (const { resolve } of requests) resolve()
    else this.#requireSeparateSyncs(requests)
    if (outcome !== 'synced' || !this.#policy.recordShared(requests.length, durationMs, nowMs)) {
      const reason = outcome === 'synced' ? 'slower than separate syncs' : outcome
      const pauseMs = this.#policy.pause(nowMs)
      logger.info(
        { reason, durationMs: Math.round(durationMs), pauseMs },
        'syncfs is paused: files are synced separately',
      )
    }
    this.#dispatch()
  }

  /** Resolves within {@link SHARED_TIMEOUT_MS}. The result of an abandoned sync is still handled when it arrives. */
  #syncAll(): Promise<SharedOutcome> {
    const { syncAll, clock, logger } = this.#options
    return new Promise((resolve) => {
      this.#isSharedSyncInFlight = true
      let isAbandoned = false
      const cancelTimeout = clock.schedule(SHARED_TIMEOUT_MS, () => {
        isAbandoned = true
        resolve('abandoned')
      })
      const end = (outcome: SharedOutcome): void => {
        cancelTimeout()
        if (isAbandoned || outcome === 'failed') this.#beginEpoch()
        this.#isSharedSyncInFlight = false
        resolve(outcome)
      }
      syncAll().then(
        (isAvailable) => end(isAvailable ? 'synced' : 'unavailable'),
        (error: unknown) => {
          end('failed')
          logger.warn({ err: error }, 'syncfs failed: each file is synced separately to find out whether it lost data')
        },
      )
    })
  }

  /** Requires a separate sync from every descriptor, waiting or not, because any file may have lost data. */
  #beginEpoch(): void {
    this.#epoch++
    this.#requireSeparateSyncs(this.#shareable.splice(0))
  }

  #requireSeparateSyncs(requests: readonly Request[]): void {
    this.#needingSeparateSync = [...this.#needingSeparateSync, ...requests].sort(
      (left, right) => left.sequence - right.sequence,
    )
  }
}
