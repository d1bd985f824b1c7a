/**
 * Parks jobs that await a distant retry before they fill their partition's limit on open jobs, and unparks them shortly
 * before they are due. A parked job loses its last error, and is then treated like one after a failover.
 *
 * Queues that are ordered by key park nothing, because a waiting job must block its key.
 */
import { reportCapacity } from '../../runtime/capacities.ts'
import type { JobPolicy } from './job-policy.ts'
import { GUARANTEED_OPEN_COUNT, type OpenJobs } from './open-jobs.ts'
import type { TrackedJob } from './waiting-workers.ts'

const UNPARK_AHEAD_MS = 1000
const PARK_AHEAD_MS = 2 * UNPARK_AHEAD_MS
/** The pause after a scan that has found few jobs to park. */
const SCAN_PAUSE_MS = 250

export class JobParking {
  readonly #open: OpenJobs
  readonly #policy: JobPolicy
  readonly #parkingCount: number
  #pausedUntilMs = 0

  /** @param parkingCount parking begins at this many open jobs in a partition. */
  constructor(open: OpenJobs, policy: JobPolicy, parkingCount = 5000) {
    this.#parkingCount = parkingCount
    this.#open = open
    this.#policy = policy
  }

  /** When {@link run} has work next; Infinity if only an event can cause any. */
  get nextDeadlineMs(): number {
    let atMs = Number.POSITIVE_INFINITY
    for (const [partition, { parked }] of this.#open.ledgers.entries())
      if (parked.count > 0 && this.#mayUnpark(partition)) atMs = Math.min(atMs, parked.nextDeadlineMs - UNPARK_AHEAD_MS)
    return atMs
  }

  run(nowMs: number): void {
    const open = this.#open
    const countMin = open.budget.isTrackingExhausted ? GUARANTEED_OPEN_COUNT / 2 : this.#parkingCount
    const mayScan = nowMs >= this.#pausedUntilMs
    for (const [partition, ledger] of open.ledgers.entries()) {
      const isStopped = !open.hasCapacity(partition) && ledger.takenCount === 0
      if (ledger.openCount - ledger.takenCount >= countMin && (mayScan || isStopped)) this.#parkAll(partition, nowMs)
      while (ledger.parked.nextDeadlineMs <= nowMs + UNPARK_AHEAD_MS && this.#mayUnpark(partition))
        open.unpark(partition, ledger.parked.takeDue(nowMs + UNPARK_AHEAD_MS))
    }
  }

  /** With no room for more parked jobs, those that await a retry fill the limit, and must not hold up due ones. */
  #mayUnpark(partition: number): boolean {
    return this.#open.hasCapacity(partition, 2)
  }

  #parkAll(partition: number, nowMs: number): void {
    const open = this.#open
    const jobs = open.tracked[partition]!
    const countBefore = jobs.size
    if (open.budget.isParkingExhausted) reportCapacity('retrying-jobs', open.name)
    else for (const tracked of jobs.values()) this.#parkIfDistant(tracked, nowMs)
    if (jobs.size > countBefore / 2) this.#pausedUntilMs = nowMs + SCAN_PAUSE_MS
  }

  #parkIfDistant(tracked: TrackedJob, nowMs: number): void {
    const { job, isDeliveryCountSaved, isLoading, timestampMs, options } = tracked
    if (job.isTaken || !isDeliveryCountSaved || isLoading || timestampMs === null) return
    const expiryMs = this.#policy.expiryMs(timestampMs, options)
    const isDistant = Math.min(job.deadlineMs, expiryMs) > nowMs + PARK_AHEAD_MS && Number.isFinite(job.deadlineMs)
    if (isDistant) this.#open.park(tracked, expiryMs)
  }
}
