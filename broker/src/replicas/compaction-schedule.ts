/**
 * Chooses the replica to compact next: the most overdue one, else the one with the highest dirty ratio, else one with
 * expired tombstones. No I/O.
 *
 * After a failed compaction, retries of that replica back off exponentially. After a successful one, expired tombstones
 * alone do not trigger another compaction for a while, because the last one may have been unable to remove them.
 */

import { exponentialDelayMs } from '@stratalog/proto/waiting'
import { current, type Live } from '../runtime/live.ts'

export interface CompactionCandidate<Replica extends object> {
  readonly replica: Replica
  /** Fraction of the compactable bytes that are dirty, 0 to 1. */
  readonly dirtyRatio: number
  /** How long ago `max.compaction.lag.ms` was exceeded; null if it was not. */
  readonly overdueMs: number | null
  /** Whether the dirty part of the log is large enough to compact, or compaction is overdue. */
  readonly isWorthwhile: boolean
  readonly hasExpiredTombstones: boolean
  readonly deleteRetentionMs: number
}

interface ReplicaState {
  failureCount: number
  notBeforeMs: number
  /** Earliest time of a compaction that only removes tombstones, ms. */
  tombstonesNotBeforeMs: number
}

const BACKOFF_MS_MAX = 600_000
const TOMBSTONE_PAUSE_MS_MAX = 3_600_000

/** Holds replicas weakly, so closed ones need not be removed. */
export class CompactionSchedule<Replica extends object> {
  readonly #backoffMs: Live<number>
  readonly #states = new WeakMap<Replica, ReplicaState>()

  /** @param backoffMs the delay after the first failure, ms > 0. */
  constructor(backoffMs: Live<number>) {
    this.#backoffMs = backoffMs
  }

  /** Returns the replica to compact next, or null if none is due. O(n). */
  next(candidates: Iterable<CompactionCandidate<Replica>>, nowMs: number): Replica | null {
    let best: CompactionCandidate<Replica> | null = null
    for (const candidate of candidates) {
      const state = this.#states.get(candidate.replica)
      if (state !== undefined && nowMs < state.notBeforeMs) continue
      const mayDropTombstones = candidate.hasExpiredTombstones && nowMs >= (state?.tombstonesNotBeforeMs ?? 0)
      if (!candidate.isWorthwhile && !mayDropTombstones) continue
      if (best === null || rankOf(candidate) > rankOf(best)) best = candidate
    }
    return best?.replica ?? null
  }

  recordSuccess({ replica, deleteRetentionMs }: CompactionCandidate<Replica>, nowMs: number): void {
    const pauseMs = Math.max(current(this.#backoffMs), Math.min(deleteRetentionMs, TOMBSTONE_PAUSE_MS_MAX))
    this.#states.set(replica, { failureCount: 0, notBeforeMs: 0, tombstonesNotBeforeMs: nowMs + pauseMs })
  }

  recordFailure({ replica }: CompactionCandidate<Replica>, nowMs: number): void {
    const failureCount = (this.#states.get(replica)?.failureCount ?? 0) + 1
    const delayMs = exponentialDelayMs(failureCount, { initialMs: current(this.#backoffMs), maxMs: BACKOFF_MS_MAX })
    const notBeforeMs = nowMs + delayMs
    this.#states.set(replica, { failureCount, notBeforeMs, tombstonesNotBeforeMs: notBeforeMs })
  }
}

function rankOf({ isWorthwhile, dirtyRatio, overdueMs }: CompactionCandidate<object>): number {
  if (!isWorthwhile) return 0
  return overdueMs === null ? 1 + dirtyRatio : 3 + overdueMs
}
