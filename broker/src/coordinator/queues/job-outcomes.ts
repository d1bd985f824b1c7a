/** Applies and counts the outcomes of jobs: worker results, transaction results, written dead letters and removals. */
import type { Marker } from '../transactions/transaction-types.ts'
import type { Backlog } from './backlog.ts'
import { DISCONNECTED } from './job-locks.ts'
import type { JobPolicy } from './job-policy.ts'
import type { JobTransitions } from './job-transitions.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { DeliveryId, JobPosition, Outcome, OutcomeCounts } from './queue-types.ts'
import type { StagedJobs } from './staged-jobs.ts'
import { awaitsDeadLetter, countedAttempts } from './stored-job.ts'
import type { TrackedJob } from './waiting-workers.ts'

export interface JobOutcomesOptions {
  readonly open: OpenJobs
  readonly policy: JobPolicy
  readonly staged: StagedJobs
  readonly transitions: JobTransitions
  readonly backlog: Backlog
  /** Returns a number in [0, 1), for backoff jitter. */
  readonly random: () => number
}

export class JobOutcomes {
  readonly #open: OpenJobs
  readonly #policy: JobPolicy
  readonly #staged: StagedJobs
  readonly #transitions: JobTransitions
  readonly #backlog: Backlog
  readonly #random: () => number
  #completedCount = 0
  #deadLetteredCount = 0

  constructor(options: JobOutcomesOptions) {
    this.#open = options.open
    this.#policy = options.policy
    this.#staged = options.staged
    this.#transitions = options.transitions
    this.#backlog = options.backlog
    this.#random = options.random
  }

  get counts(): OutcomeCounts {
    return {
      completed: this.#completedCount,
      retried: this.#transitions.retriedCount,
      deadLettered: this.#deadLetteredCount,
    }
  }

  /** Applies a worker's result. The caller has checked that the worker holds the job's lock. */
  apply(taken: TrackedJob, outcome: Exclude<Outcome, { kind: 'stage' }>, nowMs: number): void {
    if (outcome.kind === 'done') {
      this.#completedCount++
      this.#transitions.finish(taken)
    } else if (outcome.kind === 'fail') this.#transitions.markForDeadLetter(taken, outcome.reason, outcome.error)
    // A job that is given back was never started, so its delivery does not count as an attempt.
    else if (outcome.kind === 'give-back') this.#transitions.giveBack(taken)
    else if (outcome.kind === 'postpone') this.#transitions.postpone(taken, nowMs + outcome.delayMs)
    else if (outcome.kind === 'lost') this.#transitions.interrupt(taken, DISCONNECTED)
    else if (outcome.kind === 'retry') {
      const delayMs =
        outcome.delayMs ?? this.#policy.backoffMs(taken.options, countedAttempts(taken.job), this.#random())
      this.#transitions.retry(taken, nowMs + delayMs, outcome.error)
    } else {
      if (outcome.kind === 'progress') taken.progress = outcome.progress
      this.#open.ledgerOf(taken).extend(taken.job, nowMs + taken.lockMs)
    }
  }

  /**
   * Applies a transaction marker to the staged jobs, which are the jobs acknowledged in that transaction. A commit
   * finishes them; an abort discards the acknowledgements. See {@link StagedJobs.end}.
   */
  endStaged(producerId: number, markerEpoch: number, outcome: Marker['outcome']): boolean {
    const unstaged = this.#staged.end(producerId, markerEpoch, outcome)
    for (const { tracked, isDone, postponedAction } of unstaged) {
      if (isDone) this.#completedCount++
      if (isDone) this.#transitions.finish(tracked)
      else if (postponedAction !== null) postponedAction()
      else if (!tracked.job.isTaken) this.#open.ledgerOf(tracked).setNotBefore(tracked.job, 0)
    }
    return unstaged.length > 0
  }

  /** Finishes a job whose dead letter has been written. */
  deadLettered(delivery: DeliveryId): void {
    this.#deadLetteredCount++
    const tracked = this.#open.get(delivery)
    if (tracked === undefined) this.#backlog.onDeadLettered(delivery)
    else this.#transitions.finish(tracked)
  }

  /** Finishes a job without a dead letter; see {@link JobDispatch.removeJob}. */
  remove(position: JobPosition): boolean {
    const tracked = this.#open.getOrUnpark(position)
    if (tracked === undefined) return this.#open.ledgerOf(position).remove(position.offset)
    if (awaitsDeadLetter(tracked.job)) return false
    this.#drop(tracked)
    return true
  }

  /** Drops jobs below `offset`: all that are not dispatched yet, and the unfinished ones that `mayDrop` selects. */
  dropBelow(partition: number, offset: number, mayDrop: (tracked: TrackedJob) => boolean): void {
    for (const tracked of this.#open.tracked[partition]!.values()) {
      if (tracked.job.offset < offset && mayDrop(tracked)) this.#drop(tracked)
    }
    this.#open.dropUntrackedBelow(partition, offset)
    this.#open.ledgers[partition]!.skipThrough(offset - 1)
    this.#backlog.newJobs.skipTo(partition, offset)
  }

  #drop(tracked: TrackedJob): void {
    if (!tracked.isUnsent) tracked.worker?.options.onLost([this.#open.idOf(tracked)])
    this.#transitions.finish(tracked)
  }
}
