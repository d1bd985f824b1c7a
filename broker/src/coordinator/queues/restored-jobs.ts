/**
 * Restores the queue jobs that the previous coordinator left open (unfinished). Their records must be read from the log
 * again, because their keys and options are not stored with the group.
 *
 * Urgent jobs, which must be delivered before new ones, are read first. In a queue that is ordered by key, all open
 * jobs are urgent. In other queues, only the jobs that can be redelivered immediately are urgent.
 */
import type { Backlog } from './backlog.ts'
import { orderingKeyOf, sizeOf } from './job-content.ts'
import type { JobPolicy } from './job-policy.ts'
import type { JobTransitions } from './job-transitions.ts'
import type { KeyedJobs } from './keyed-jobs.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { JobContent } from './queue-types.ts'
import type { StagedJobs } from './staged-jobs.ts'
import type { TrackedJob } from './waiting-workers.ts'

export interface RestoredJobsOptions {
  readonly open: OpenJobs
  readonly policy: JobPolicy
  readonly transitions: JobTransitions
  readonly backlog: Backlog
  readonly staged: StagedJobs
  readonly keyed: KeyedJobs | null
}

export class RestoredJobs {
  readonly #options: RestoredJobsOptions
  /** The urgent jobs that are not read yet, indexed by partition. */
  readonly #urgent: readonly Set<TrackedJob>[]
  /** The jobs to read after the urgent ones, indexed by partition. */
  readonly #nonUrgent: readonly TrackedJob[][]
  #isComplete = false

  constructor(options: RestoredJobsOptions) {
    const { open, transitions, keyed } = options
    this.#options = options
    this.#urgent = open.ledgers.map(() => new Set())
    this.#nonUrgent = open.ledgers.map(() => [])
    const jobs = [...open.all()]
    const inFlightCount = jobs.filter(({ job }) => job.storedDelivery !== null).length
    for (const tracked of jobs) {
      const { isTaken, deadlineMs, storedDelivery } = tracked.job
      // A restored job is still taken only if it waits for its dead letter to be written.
      if (isTaken) transitions.resumeDeadLettering(tracked)
      tracked.isPrefetched = storedDelivery === 'prefetched'
      tracked.wasHeldWithOthers = inFlightCount > 1
      if (keyed === null && deadlineMs > 0) this.#nonUrgent[tracked.partition]!.push(tracked)
      else {
        this.#urgent[tracked.partition]!.add(tracked)
        open.load(tracked)
      }
    }
  }

  /** Whether the restore is still in progress, so that new jobs may have to wait. */
  get isReading(): boolean {
    return !this.#isComplete
  }

  /** Whether the partition's new jobs must wait, because some of its urgent jobs are not read yet. */
  withholdsNewJobs(partition: number): boolean {
    return !this.#isComplete && (this.#urgent[partition]?.size ?? 0) > 0
  }

  /** Adds the content of a restored job that is still open. */
  addContent(tracked: TrackedJob, content: JobContent): void {
    const { open, policy, transitions, backlog, keyed, staged } = this.#options
    const { job } = tracked
    tracked.timestampMs = content.timestampMs
    tracked.options = policy.optionsOf(content)
    tracked.bytes = sizeOf(content)
    if (policy.rules.perKey !== undefined) tracked.key = orderingKeyOf(content)
    open.cache(tracked, content, keyed === null && job.deadlineMs === 0 && open.hasRoomForDue(content))
    backlog.scheduleScanBy(policy.expiryMs(content.timestampMs, tracked.options))
    keyed?.restore(tracked, content)
    if (job.isTaken) return
    const ledger = open.ledgerOf(tracked)
    if (job.storedDelivery === null) ledger.setNotBefore(job, job.deadlineMs)
    else if (staged.has(tracked)) ledger.forgetDelivery(job)
    else {
      ledger.resumeDelivery(job)
      transitions.interrupt(tracked, 'the broker stopped while a worker held the job')
    }
  }

  /**
   * Starts reading a partition's non-urgent jobs once its urgent ones are read or finished. Completes the restore once
   * no partition has urgent jobs left.
   */
  advance(): void {
    if (this.#isComplete) return
    const { open, keyed } = this.#options
    for (const [partition, urgent] of this.#urgent.entries()) {
      for (const tracked of urgent) {
        if (tracked.timestampMs === null && open.isOpen(tracked)) break
        urgent.delete(tracked)
      }
      if (urgent.size === 0) for (const tracked of this.#nonUrgent[partition]!.splice(0)) open.load(tracked)
    }
    this.#isComplete = this.#urgent.every(({ size }) => size === 0) && (keyed?.endRestore() ?? true)
  }
}
