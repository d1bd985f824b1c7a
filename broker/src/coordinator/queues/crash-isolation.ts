/**
 * Isolates a poison job, which crashes or blocks its worker. A job is lost when its worker disconnects or its lock
 * expires. Isolation keeps the other jobs that are lost in the same crash from being dead-lettered.
 *
 * A job is never dead-lettered because it was lost together with others. It becomes a suspect after the second such
 * loss, or when only one attempt is left. A suspect is delivered alone (a trial), and losing it then counts as a full
 * attempt.
 *
 * Invariant: a group has at most one trial in flight, because several workers may share a process.
 */
import type { OpenJobs } from './open-jobs.ts'
import { Redeliveries } from './redeliveries.ts'
import { awaitsDeadLetter, countedAttempts, SUSPECT_CRASH_COUNT } from './stored-job.ts'
import type { Claim, TrackedJob, Worker } from './waiting-workers.ts'

/** The decision for a job whose worker disconnected or whose lock expired. */
export type CrashVerdict =
  { readonly isDead: true } | { readonly isDead: false; readonly isCounted: boolean; readonly crashCount: number }

interface Trial {
  readonly tracked: TrackedJob
  readonly attempt: number
  readonly claim: Claim
  /** The worker receives no other job until this time. */
  readonly isolatedUntilMs: number
}

/**
 * The longest time that other jobs are withheld from a worker before or during a trial. Without a limit, the worker
 * could deadlock, because a job that it holds may be waiting for a withheld job.
 */
export const ISOLATION_MS_MAX = 30_000

/** Decides whether a lost job is dead-lettered and, if not, whether the attempt counts and its new crash count. */
export function crashVerdict({ job, isPrefetched, wasHeldWithOthers }: TrackedJob, attemptsMax: number): CrashVerdict {
  const attempts = countedAttempts(job)
  const wasAlone = job.crashCount >= SUSPECT_CRASH_COUNT || !(wasHeldWithOthers || isPrefetched)
  if (wasAlone && attempts >= attemptsMax) return { isDead: true }
  if (wasAlone || attemptsMax === Number.POSITIVE_INFINITY) {
    return { isDead: false, isCounted: !isPrefetched, crashCount: job.crashCount }
  }
  const isNextAttemptLast = !isPrefetched && attempts + 1 >= attemptsMax
  const crashCount = isNextAttemptLast ? SUSPECT_CRASH_COUNT : job.crashCount + 1
  return { isDead: false, isCounted: !isPrefetched && attempts < attemptsMax, crashCount }
}

export class CrashIsolation {
  readonly suspects: Redeliveries
  readonly #openJobs: OpenJobs
  #trial: Trial | null = null
  /** The worker that receives no new jobs until it has finished its current ones, so that it can run the next trial. */
  #draining: { readonly worker: Worker; readonly untilMs: number } | null = null

  constructor(open: OpenJobs) {
    this.#openJobs = open
    this.suspects = new Redeliveries(open)
  }

  get isActive(): boolean {
    return this.#trial !== null || this.suspects.countOf(null) > 0
  }

  /** The time at which the isolated or draining worker may receive jobs again; Infinity if there is none. */
  nextDeadlineMs(nowMs: number): number {
    const atMs = this.#trial?.isolatedUntilMs ?? this.#draining?.untilMs ?? 0
    return atMs > nowMs ? atMs : Number.POSITIVE_INFINITY
  }

  /** Decides whether a worker's request for jobs (a claim) receives a suspect, an ordinary job, or nothing. */
  decide(claim: Claim, nowMs: number): 'suspect' | 'ordinary' | 'none' {
    const { worker } = claim
    const trial = this.#trialInFlight()
    if (trial !== null) {
      const isRunningTrial = trial.claim.isOneShot ? trial.claim === claim : trial.claim.worker === worker
      return isRunningTrial && nowMs < trial.isolatedUntilMs ? 'none' : 'ordinary'
    }
    if (!this.suspects.has(null)) this.#draining = null
    if (!this.suspects.has(claim.partitions)) return 'ordinary'
    if (claim === worker.prefetchClaim) return 'none'
    // A caller that requests jobs individually controls its own concurrency.
    if (claim.isOneShot || worker.taken.size === 0) return 'suspect'
    this.#draining ??= { worker, untilMs: nowMs + ISOLATION_MS_MAX }
    if (this.#draining.worker !== worker) return 'ordinary'
    return nowMs < this.#draining.untilMs ? 'none' : 'suspect'
  }

  /** Starts the trial of a suspect that was taken for the claim. */
  beginTrial(tracked: TrackedJob, claim: Claim, nowMs: number): void {
    this.#trial = { tracked, attempt: tracked.job.attempts, claim, isolatedUntilMs: nowMs + ISOLATION_MS_MAX }
    this.#draining = null
  }

  removeWorker(worker: Worker): void {
    if (this.#draining?.worker === worker) this.#draining = null
  }

  #trialInFlight(): Trial | null {
    if (this.#trial === null) return null
    const { tracked, attempt } = this.#trial
    const isHeld = tracked.job.isTaken && tracked.job.attempts === attempt && !awaitsDeadLetter(tracked.job)
    if (!isHeld || !this.#openJobs.isOpen(tracked)) this.#trial = null
    return this.#trial
  }
}
