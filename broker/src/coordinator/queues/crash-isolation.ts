/**
 * Finds the job that crashes or blocks its worker, so that the jobs that were lost with it do not become dead letters.
 *
 * A job that is lost together with others is never dead-lettered for that. It becomes a suspect the second time, or when only one attempt
 * is left. A suspect is delivered alone (a trial), and losing it then counts in full.
 *
 * Invariant: a group has at most one trial in flight, because several workers may share a process.
 */
import type { OpenJobs } from './open-jobs.ts'
import { Redeliveries } from './redeliveries.ts'
import { countedAttempts, isCondemned, SUSPECT_CRASH_COUNT } from './stored-job.ts'
import type { Claim, KnownJob, Worker } from './waiting-workers.ts'

/** The consequence of losing a job with its worker or its lock. */
export type CrashVerdict =
  | { readonly isDead: true }
  | { readonly isDead: false; readonly isCounted: boolean; readonly crashCount: number }

interface Trial {
  readonly known: KnownJob
  readonly attempt: number
  readonly claim: Claim
  /** The worker receives no other job until then. */
  readonly aloneUntilMs: number
}

/** How long a worker is kept from other jobs before a trial, and during one: a job that it holds may wait for another job. */
export const ISOLATION_MS_MAX = 30_000

export function crashVerdict({ job, isPrefetched, hadNeighbours }: KnownJob, attemptsMax: number): CrashVerdict {
  const attempts = countedAttempts(job)
  const wasAlone = job.crashCount >= SUSPECT_CRASH_COUNT || !(hadNeighbours || isPrefetched)
  if (wasAlone && attempts >= attemptsMax) return { isDead: true }
  if (wasAlone || attemptsMax === Number.POSITIVE_INFINITY) {
    return { isDead: false, isCounted: !isPrefetched, crashCount: job.crashCount }
  }
  const isNextLast = !isPrefetched && attempts + 1 >= attemptsMax
  const crashCount = isNextLast ? SUSPECT_CRASH_COUNT : job.crashCount + 1
  return { isDead: false, isCounted: !isPrefetched && attempts < attemptsMax, crashCount }
}

export class CrashIsolation {
  readonly suspects: Redeliveries
  readonly #open: OpenJobs
  #trial: Trial | null = null
  /** A worker that finishes its jobs to receive the next trial. */
  #draining: { readonly worker: Worker; readonly untilMs: number } | null = null

  constructor(open: OpenJobs) {
    this.#open = open
    this.suspects = new Redeliveries(open)
  }

  get isActive(): boolean {
    return this.#trial !== null || this.suspects.countOf(null) > 0
  }

  /** When a worker that is held back may receive jobs again; Infinity if none is. */
  nextDeadlineMs(nowMs: number): number {
    const atMs = this.#trial?.aloneUntilMs ?? this.#draining?.untilMs ?? 0
    return atMs > nowMs ? atMs : Number.POSITIVE_INFINITY
  }

  /** Whether the claim is to receive a suspect, an ordinary job, or none. */
  decide(claim: Claim, nowMs: number): 'suspect' | 'ordinary' | 'none' {
    const { worker } = claim
    const trial = this.#trialInFlight()
    if (trial !== null) {
      const isOwn = trial.claim.isOnce ? trial.claim === claim : trial.claim.worker === worker
      return isOwn && nowMs < trial.aloneUntilMs ? 'none' : 'ordinary'
    }
    if (!this.suspects.has(null)) this.#draining = null
    if (!this.suspects.has(claim.partitions)) return 'ordinary'
    if (claim === worker.aheadClaim) return 'none'
    // A caller that requests each job decides itself what it runs concurrently.
    if (claim.isOnce || worker.taken.size === 0) return 'suspect'
    this.#draining ??= { worker, untilMs: nowMs + ISOLATION_MS_MAX }
    if (this.#draining.worker !== worker) return 'ordinary'
    return nowMs < this.#draining.untilMs ? 'none' : 'suspect'
  }

  /** A suspect was taken for the claim. */
  begin(known: KnownJob, claim: Claim, nowMs: number): void {
    this.#trial = { known, attempt: known.job.attempts, claim, aloneUntilMs: nowMs + ISOLATION_MS_MAX }
    this.#draining = null
  }

  removeWorker(worker: Worker): void {
    if (this.#draining?.worker === worker) this.#draining = null
  }

  #trialInFlight(): Trial | null {
    if (this.#trial === null) return null
    const { known, attempt } = this.#trial
    const isHeld = known.job.isTaken && known.job.attempts === attempt && !isCondemned(known.job)
    if (!isHeld || !this.#open.isOpen(known)) this.#trial = null
    return this.#trial
  }
}
