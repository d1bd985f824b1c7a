/**
 * The state transitions of an open job: finished, released for redelivery, or condemned (marked for dead-lettering).
 *
 * Invariant: a job is redelivered or dead-lettered only after the outcome of its last delivery is saved. A failover
 * therefore forgets at most one delivery of a job, and no worker receives a dead-lettered job. The next job with the
 * same key waits for the same save.
 */
import type { AfterSave } from './after-save.ts'
import { type CrashIsolation, crashVerdict } from './crash-isolation.ts'
import type { JobPolicy } from './job-policy.ts'
import type { KeyedJobs } from './keyed-jobs.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { DeadJob, JobError, JobPosition } from './queue-types.ts'
import type { Redeliveries } from './redeliveries.ts'
import type { StagedJobs } from './staged-jobs.ts'
import { countedAttempts, SUSPECT_CRASH_COUNT } from './stored-job.ts'
import type { TrackedJob } from './waiting-workers.ts'

export interface JobTransitionsOptions {
  readonly open: OpenJobs
  readonly policy: JobPolicy
  readonly staged: StagedJobs
  readonly afterSave: AfterSave
  readonly redeliveries: Redeliveries
  readonly isolation: CrashIsolation
  /** Null unless the queue is ordered by key. */
  readonly keyed: KeyedJobs | null
}

/** Length limit of a stored error message. It bounds memory, because every waiting job may keep a message. */
const LAST_ERROR_LENGTH_MAX = 1024

export class JobTransitions {
  /** See OutcomeCounts. */
  retriedCount = 0
  readonly #options: JobTransitionsOptions
  /** The number of jobs that will be redelivered ahead of new jobs once they are saved, indexed by partition. */
  readonly #heldCounts: number[] = []
  readonly #condemned = new Set<TrackedJob>()
  #dead: DeadJob[] = []
  #discarded: DeadJob[] = []

  constructor(options: JobTransitionsOptions) {
    this.#options = options
  }

  /** Open jobs whose dead letters are not written yet. */
  get condemnedCount(): number {
    return this.#condemned.size
  }

  /** Whether the new jobs of a partition wait for a redelivery. */
  holdsBack(partition: number): boolean {
    return (this.#heldCounts[partition] ?? 0) > 0
  }

  /** The jobs that have failed since the last call. */
  takeFailed(): { readonly dead: readonly DeadJob[]; readonly discarded: readonly DeadJob[] } {
    const failed = { dead: this.#dead, discarded: this.#discarded }
    this.#dead = []
    this.#discarded = []
    return failed
  }

  finish(known: TrackedJob): void {
    const { open, staged, keyed, afterSave } = this.#options
    this.#detach(known)
    staged.remove(known)
    if (this.#condemned.size > 0) this.#condemned.delete(known)
    open.delete(known)
    open.ledgerOf(known).finish(known.job)
    keyed?.finish(known, afterSave)
  }

  /** Releases a job that the worker has not started. The delivery does not count as an attempt. */
  giveBack(taken: TrackedJob): void {
    if (this.#postpone(taken, () => this.giveBack(taken))) return
    this.#detach(taken)
    this.#options.open.ledgerOf(taken).giveBack(taken.job)
    this.#holdUntilSaved(taken, true)
  }

  /** Handles a failed attempt that the worker reported. */
  retry(taken: TrackedJob, notBeforeMs: number, error: JobError | undefined): void {
    if (this.#postpone(taken, () => this.retry(taken, notBeforeMs, error))) return
    const { open, policy } = this.#options
    if (countedAttempts(taken.job) >= policy.attemptsMax(taken.options)) {
      this.condemn(taken, error?.message || 'the job has used all its attempts', error)
      return
    }
    this.retriedCount++
    taken.lastError = error?.message.slice(0, LAST_ERROR_LENGTH_MAX) || null
    this.#detach(taken)
    open.ledgerOf(taken).release(taken.job, notBeforeMs)
    this.#holdUntilSaved(taken, false)
  }

  /** Handles a job whose worker was lost or whose lock expired. */
  interrupt(taken: TrackedJob, reason: string): void {
    if (this.#postpone(taken, () => this.interrupt(taken, reason))) return
    const { open, policy } = this.#options
    const verdict = crashVerdict(taken, policy.attemptsMax(taken.options))
    if (verdict.isDead) {
      this.condemn(taken, reason)
      return
    }
    if (verdict.isCounted) this.retriedCount++
    if (verdict.isCounted) taken.lastError = reason
    this.#detach(taken)
    open.ledgerOf(taken).interrupt(taken.job, verdict.isCounted, verdict.crashCount)
    this.#holdUntilSaved(taken, true)
  }

  /** Marks a job for dead-lettering. It counts as taken until {@link finish}. */
  condemn(known: TrackedJob, reason: string, error?: JobError): void {
    if (this.#postpone(known, () => this.condemn(known, reason, error))) return
    const { open, keyed, afterSave } = this.#options
    const dead = this.#deadJob(known, reason, error)
    // Check the permission before saving. A later coordinator writes a dead letter for every condemned job it finds.
    if (known.mayDeadLetter?.() === false) {
      this.finish(known)
      afterSave.add(() => this.#discarded.push(dead))
      return
    }
    this.#detach(known)
    keyed?.withdraw(known)
    this.#condemned.add(known)
    open.ledgerOf(known).condemn(known.job)
    afterSave.add(() => {
      if (open.isOpen(known)) this.#dead.push(dead)
    })
  }

  /** Resumes dead-lettering a job that the previous coordinator condemned. */
  resumeCondemned(known: TrackedJob): void {
    this.#condemned.add(known)
    this.#dead.push(this.#deadJob(known, 'the job failed; the reason was lost when its coordinator changed'))
  }

  /** Writes a dead letter for a job that is not open. */
  condemnNew({ partition, offset }: JobPosition, content: DeadJob['content'], reason: string): void {
    this.#dead.push({ delivery: { partition, offset, attempt: 0, epoch: this.#options.open.epoch }, content, reason })
  }

  /** Offers a due job to the workers, as soon as its state is saved and its content is loaded. */
  redeliver(known: TrackedJob): void {
    const { open, keyed, isolation, redeliveries } = this.#options
    // The job becomes due again when its restored content is read, or when it becomes the first job of its key.
    if (known.timestampMs === null || keyed?.mayRedeliver(known) === false) return
    if (!known.isSaved) known.isDue = true
    else if (known.content === null) open.load(known)
    else if (known.job.crashCount >= SUSPECT_CRASH_COUNT) isolation.suspects.add(known)
    else redeliveries.add(known)
  }

  /** Returns whether the job is staged. If so, the step is deferred and runs only if its transaction aborts. */
  #postpone(taken: TrackedJob, step: () => void): boolean {
    const isStaged = this.#options.staged.postpone(taken, step)
    if (isStaged) this.#detach(taken)
    return isStaged
  }

  /**
   * Delays the redelivery until the next save.
   * @param blocksNewJobs whether new jobs wait too; false for a retry.
   */
  #holdUntilSaved(known: TrackedJob, blocksNewJobs: boolean): void {
    const { partition } = known
    known.isSaved = false
    if (blocksNewJobs) this.#heldCounts[partition] = (this.#heldCounts[partition] ?? 0) + 1
    this.#options.afterSave.add(() => {
      known.isSaved = true
      if (blocksNewJobs) this.#heldCounts[partition]!--
      if (known.isDue && this.#options.open.isWaiting(known)) this.redeliver(known)
      known.isDue = false
    })
  }

  #detach(known: TrackedJob): void {
    known.worker?.taken.delete(known)
    known.worker = null
    known.isUnsent = false
    known.progress = null
  }

  #deadJob(known: TrackedJob, reason: string, error?: JobError): DeadJob {
    const delivery = { ...this.#options.open.idOf(known), attempt: countedAttempts(known.job) }
    return { delivery, content: known.content, reason, ...(error && { error }) }
  }
}
