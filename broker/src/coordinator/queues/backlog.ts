/**
 * Holds the new (never delivered) jobs in memory, and drops jobs that must not be delivered: jobs for other groups,
 * removed jobs and expired jobs. An *open* job is one that was dispatched and is not finished. A partition's *ledger*
 * records the state of its jobs.
 *
 * Jobs are dropped even if no worker is connected. The first job of each partition is checked on every dispatch run,
 * and all jobs in memory are checked when the earliest one expires.
 */
import type { JobPolicy } from './job-policy.ts'
import type { JobTransitions } from './job-transitions.ts'
import { type NewJob, NewJobs } from './new-jobs.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { JobPosition, LoadedJob, WorkerOptions } from './queue-types.ts'
import type { StagedJobs } from './staged-jobs.ts'
import type { TrackedJob } from './waiting-workers.ts'

export interface BacklogOptions {
  readonly open: OpenJobs
  readonly policy: JobPolicy
  readonly transitions: JobTransitions
  /** Jobs whose acknowledgement is part of an open transaction. */
  readonly staged: StagedJobs
  /**
   * Whether jobs may expire in the background, which writes dead letters without a worker's authorization. If not, a
   * job expires only when it is about to be delivered to a worker.
   */
  readonly mayExpireInBackground: () => boolean
}

/** The minimum interval between scans for expired jobs. */
export const EXPIRY_SCAN_MS = 250
/** Limit on dead letters in flight. Above it, jobs expire only when they are about to be delivered. */
const EXPIRING_COUNT_MAX = 500
const EXPIRED_REASON = 'the job expired before a worker finished it'

export class Backlog {
  readonly newJobs: NewJobs = new NewJobs()
  readonly #options: BacklogOptions
  /** Expired jobs that are being dead-lettered out of order, ahead of earlier jobs that are still undelivered. */
  readonly #expiring = new Set<NewJob>()
  /** A lower bound on the expiry time of the jobs in memory. */
  #nextExpiryMs = Number.POSITIVE_INFINITY
  #lastScanMs = Number.NEGATIVE_INFINITY

  constructor(options: BacklogOptions) {
    this.#options = options
  }

  /** The time of the next expiry scan; Infinity = no scan is needed. */
  get nextScanMs(): number {
    return Math.max(this.#nextExpiryMs, this.#lastScanMs + EXPIRY_SCAN_MS)
  }

  add(partition: number, jobs: readonly Omit<LoadedJob, 'partition'>[]): void {
    const { open, policy } = this.#options
    const { nextOffset } = open.ledgers[partition]!
    for (const { offset, content } of jobs) {
      if (offset < nextOffset) continue
      const options = policy.optionsOf(content)
      this.newJobs.add({ partition, offset, content, options })
      this.scheduleScanBy(policy.expiryMs(content.timestampMs, options))
    }
  }

  /** Schedules a scan for expired jobs no later than `atMs`. */
  scheduleScanBy(atMs: number): void {
    if (atMs < this.#nextExpiryMs) this.#nextExpiryMs = atMs
  }

  /**
   * Skips a job just taken from {@link newJobs} if it must not be delivered to this group.
   * @returns whether the job was skipped.
   */
  skipIfUnwanted(job: NewJob): boolean {
    const { open } = this.#options
    const ledger = open.ledgerOf(job)
    const isExpiring = this.#expiring.size > 0 && this.#expiring.delete(job)
    if (!this.#isWanted(job)) ledger.skipThrough(job.offset)
    else if (isExpiring) ledger.markForDeadLetter(open.add(job, ledger.holdNew(job.offset)).job)
    else return false
    return true
  }

  /**
   * Like {@link skipIfUnwanted}, but also dead-letters an expired job.
   * @returns whether the job must not be delivered.
   */
  dropIfUndeliverable(job: NewJob, nowMs: number, mayDeadLetter: WorkerOptions['mayDeadLetter']): boolean {
    if (this.skipIfUnwanted(job)) return true
    if (nowMs < this.#expiryMs(job)) return false
    const { open } = this.#options
    this.expire(open.add(job, open.ledgerOf(job).holdNew(job.offset)), mayDeadLetter)
    return true
  }

  /** Like {@link dropIfUndeliverable}, for a waiting job whose content is in memory. */
  dropOpenIfUndeliverable(tracked: TrackedJob, nowMs: number, mayDeadLetter: WorkerOptions['mayDeadLetter']): boolean {
    const { policy, transitions } = this.#options
    const content = tracked.content!
    if (!policy.accepts(content, tracked.options)) transitions.finish(tracked)
    else if (nowMs >= policy.expiryMs(content.timestampMs, tracked.options)) this.expire(tracked, mayDeadLetter)
    else return false
    return true
  }

  /** Called when the dead letter of a job that is not open has been written. */
  onDeadLettered({ partition, offset }: JobPosition): void {
    for (const job of this.#expiring) {
      if (job.partition !== partition || job.offset !== offset) continue
      this.#expiring.delete(job)
      this.#options.open.ledgerOf(job).finishAheadOfCursor(offset)
    }
  }

  /**
   * Drops unwanted and expired jobs.
   * @returns whether the open jobs were scanned, in which case some of them may have been dead-lettered.
   */
  sweep(nowMs: number): boolean {
    for (let partition = 0; partition < this.newJobs.partitionCount; partition++) this.#sweepFront(partition, nowMs)
    if (nowMs < this.nextScanMs) return false
    this.#lastScanMs = nowMs
    this.#nextExpiryMs = Number.POSITIVE_INFINITY
    if (!this.#options.mayExpireInBackground()) return false
    this.#scanOpen(nowMs)
    for (let partition = 0; partition < this.newJobs.partitionCount; partition++) this.#scanNew(partition, nowMs)
    return true
  }

  #sweepFront(partition: number, nowMs: number): void {
    const { open, mayExpireInBackground } = this.#options
    const jobs = this.newJobs.jobsOf(partition)
    for (let job = jobs[0]; job !== undefined; job = jobs[0]) {
      if (this.#isWanted(job)) {
        const isExpired = nowMs >= this.#expiryMs(job)
        if (!isExpired || !this.mayDeadLetterMore() || !open.hasCapacity(partition) || !mayExpireInBackground()) return
      }
      this.dropIfUndeliverable(this.newJobs.shift(partition), nowMs, undefined)
    }
  }

  #scanOpen(nowMs: number): void {
    const { open, policy, staged } = this.#options
    for (const tracked of open.all()) {
      if (tracked.timestampMs === null) continue
      const expiryMs = policy.expiryMs(tracked.timestampMs, tracked.options)
      const isExpired = nowMs >= expiryMs && !tracked.job.isTaken && !staged.has(tracked)
      if (isExpired && this.mayDeadLetterMore()) this.expire(tracked, undefined)
      else this.scheduleScanBy(expiryMs)
    }
  }

  #scanNew(partition: number, nowMs: number): void {
    for (const job of this.newJobs.jobsOf(partition)) {
      const expiryMs = this.#expiryMs(job)
      if (nowMs < expiryMs || !this.mayDeadLetterMore()) this.scheduleScanBy(expiryMs)
      else if (this.#isWanted(job) && !this.#expiring.has(job)) {
        this.#expiring.add(job)
        this.#options.transitions.deadLetterNewJob(job, job.content, EXPIRED_REASON)
      }
    }
  }

  /** Dead-letters an open job that has expired. */
  expire(tracked: TrackedJob, mayDeadLetter: WorkerOptions['mayDeadLetter']): void {
    tracked.mayDeadLetter = mayDeadLetter
    const reason =
      tracked.lastError === null
        ? EXPIRED_REASON
        : `${EXPIRED_REASON}; its last attempt failed with: ${tracked.lastError}`
    this.#options.transitions.markForDeadLetter(tracked, reason)
  }

  #isWanted(job: NewJob): boolean {
    const { open, policy } = this.#options
    return !open.ledgerOf(job).isFinishedAheadOfCursor(job.offset) && policy.accepts(job.content, job.options)
  }

  mayDeadLetterMore(): boolean {
    return this.#options.transitions.pendingDeadLetterCount + this.#expiring.size < EXPIRING_COUNT_MAX
  }

  #expiryMs({ content, options }: NewJob): number {
    return this.#options.policy.expiryMs(content.timestampMs, options)
  }
}
