/**
 * The state transitions of an open (dispatched but unfinished) job: it is finished, released for redelivery, or
 * marked for dead-lettering. A *taken* job is one that is locked for a worker.
 *
 * Invariant: a job is redelivered or dead-lettered only after the outcome of its last delivery is saved. A failover
 * therefore forgets at most one delivery of a job, and no worker receives a dead-lettered job. The next job with the
 * same key waits for the same save.
 */
import type { AfterSave } from './after-save.ts'
import { type CrashIsolation, crashVerdict } from './crash-isolation.ts'
import type { JobPolicy } from './job-policy.ts'
import type { KeyTurns } from './key-turns.ts'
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
  /** Null unless the queue has fair order. */
  readonly turns: KeyTurns | null
}

/** Length limit of a stored error message. It bounds memory, because every waiting job may keep a message. */
const LAST_ERROR_LENGTH_MAX = 1024

export class JobTransitions {
  /** The number of failed or interrupted attempts that were not the job's last. */
  retriedCount = 0
  readonly #options: JobTransitionsOptions
  /** By partition, the number of jobs that wait for a save and must then be redelivered before any new job. */
  readonly #heldCounts: number[] = []
  readonly #pendingDeadLetters = new Set<TrackedJob>()
  #dead: DeadJob[] = []
  #discarded: DeadJob[] = []

  constructor(options: JobTransitionsOptions) {
    this.#options = options
  }

  /** The number of open jobs whose dead letters are not written yet. */
  get pendingDeadLetterCount(): number {
    return this.#pendingDeadLetters.size
  }

  /** Whether the new jobs of a partition must wait, because another job has to be redelivered first. */
  withholdsNewJobs(partition: number): boolean {
    return (this.#heldCounts[partition] ?? 0) > 0
  }

  /**
   * Returns the jobs that have failed since the last call. `dead` jobs need a dead letter. `discarded` jobs get none,
   * because the permission to write it is missing.
   */
  takeFailed(): { readonly dead: readonly DeadJob[]; readonly discarded: readonly DeadJob[] } {
    const failed = { dead: this.#dead, discarded: this.#discarded }
    this.#dead = []
    this.#discarded = []
    return failed
  }

  finish(tracked: TrackedJob): void {
    const { open, staged, keyed, afterSave } = this.#options
    this.#detachFromWorker(tracked)
    staged.remove(tracked)
    if (this.#pendingDeadLetters.size > 0) this.#pendingDeadLetters.delete(tracked)
    open.delete(tracked)
    open.ledgerOf(tracked).finish(tracked.job)
    keyed?.finish(tracked, afterSave)
  }

  /** Releases a job that the worker has not started. The delivery does not count as an attempt. */
  giveBack(taken: TrackedJob): void {
    if (this.#deferIfStaged(taken, () => this.giveBack(taken))) return
    this.#detachFromWorker(taken)
    this.#options.open.ledgerOf(taken).releaseUnstarted(taken.job)
    this.#holdUntilSaved(taken, true)
  }

  /** Releases a job until a later time. The delivery does not count as an attempt. */
  postpone(taken: TrackedJob, notBeforeMs: number): void {
    if (this.#deferIfStaged(taken, () => this.postpone(taken, notBeforeMs))) return
    this.#detachFromWorker(taken)
    this.#options.open.ledgerOf(taken).postpone(taken.job, notBeforeMs)
    this.#holdUntilSaved(taken, false)
  }

  /** Handles a failed attempt that the worker reported. */
  retry(taken: TrackedJob, notBeforeMs: number, error: JobError | undefined): void {
    if (this.#deferIfStaged(taken, () => this.retry(taken, notBeforeMs, error))) return
    const { open, policy } = this.#options
    if (countedAttempts(taken.job) >= policy.attemptsMax(taken.options)) {
      this.markForDeadLetter(taken, error?.message || 'the job has used all its attempts', error)
      return
    }
    this.retriedCount++
    taken.lastError = error?.message.slice(0, LAST_ERROR_LENGTH_MAX) || null
    this.#detachFromWorker(taken)
    open.ledgerOf(taken).release(taken.job, notBeforeMs)
    this.#holdUntilSaved(taken, false)
  }

  /** Handles a job whose worker was lost or whose lock expired. */
  interrupt(taken: TrackedJob, reason: string): void {
    if (this.#deferIfStaged(taken, () => this.interrupt(taken, reason))) return
    const { open, policy } = this.#options
    const verdict = crashVerdict(taken, policy.attemptsMax(taken.options))
    if (verdict.isDead) {
      this.markForDeadLetter(taken, reason)
      return
    }
    if (verdict.isCounted) this.retriedCount++
    if (verdict.isCounted) taken.lastError = reason
    this.#detachFromWorker(taken)
    open.ledgerOf(taken).interrupt(taken.job, verdict.isCounted, verdict.crashCount)
    this.#holdUntilSaved(taken, true)
  }

  /** Marks a job for dead-lettering. It counts as taken until {@link finish}. */
  markForDeadLetter(tracked: TrackedJob, reason: string, error?: JobError): void {
    if (this.#deferIfStaged(tracked, () => this.markForDeadLetter(tracked, reason, error))) return
    const { open, keyed, afterSave } = this.#options
    const dead = this.#deadJob(tracked, reason, error)
    // Check the permission before the job is saved as marked, because a later coordinator would write a dead letter
    // for every marked job that it finds.
    if (tracked.mayDeadLetter?.() === false) {
      this.finish(tracked)
      afterSave.add(() => this.#discarded.push(dead))
      return
    }
    this.#detachFromWorker(tracked)
    keyed?.withdraw(tracked)
    this.#pendingDeadLetters.add(tracked)
    open.ledgerOf(tracked).markForDeadLetter(tracked.job)
    afterSave.add(() => {
      if (open.isOpen(tracked)) this.#dead.push(dead)
    })
  }

  /** Resumes dead-lettering a job that the previous coordinator marked for it. */
  resumeDeadLettering(tracked: TrackedJob): void {
    this.#pendingDeadLetters.add(tracked)
    this.#dead.push(this.#deadJob(tracked, 'the job failed; the reason was lost when its coordinator changed'))
  }

  /** Queues a dead letter for a job that is not open. */
  deadLetterNewJob({ partition, offset }: JobPosition, content: DeadJob['content'], reason: string): void {
    this.#dead.push({ delivery: { partition, offset, attempt: 0, epoch: this.#options.open.epoch }, content, reason })
  }

  /** Offers a due job to the workers, as soon as its state is saved and its content is loaded. */
  redeliver(tracked: TrackedJob): void {
    const { open, keyed, turns, isolation, redeliveries } = this.#options
    // Skip a restored job whose record has not been read yet, and a job that waits for an earlier job with its key.
    // Both become due again later.
    if (tracked.timestampMs === null || keyed?.mayRedeliver(tracked) === false) return
    const isSuspect = tracked.job.crashCount >= SUSPECT_CRASH_COUNT
    if (!tracked.isDeliveryCountSaved) tracked.isReadyOnceSaved = true
    else if (turns !== null && !isSuspect) turns.addDue(tracked)
    else if (tracked.content === null) open.load(tracked)
    else if (turns !== null) turns.addSuspect(tracked)
    else if (isSuspect) isolation.suspects.add(tracked)
    else redeliveries.add(tracked)
  }

  /**
   * Returns whether the job is staged, which means that its acknowledgement is part of an open transaction. If so,
   * `step` is deferred and runs only if that transaction aborts.
   */
  #deferIfStaged(taken: TrackedJob, step: () => void): boolean {
    const isStaged = this.#options.staged.postpone(taken, step)
    if (isStaged) this.#detachFromWorker(taken)
    return isStaged
  }

  /**
   * Delays the redelivery until the next save.
   * @param blocksNewJobs whether new jobs wait too; false for a retry.
   */
  #holdUntilSaved(tracked: TrackedJob, blocksNewJobs: boolean): void {
    const { partition } = tracked
    tracked.isDeliveryCountSaved = false
    if (blocksNewJobs) this.#heldCounts[partition] = (this.#heldCounts[partition] ?? 0) + 1
    this.#options.afterSave.add(() => {
      tracked.isDeliveryCountSaved = true
      if (blocksNewJobs) this.#heldCounts[partition]!--
      if (tracked.isReadyOnceSaved && this.#options.open.isWaiting(tracked)) this.redeliver(tracked)
      tracked.isReadyOnceSaved = false
    })
  }

  #detachFromWorker(tracked: TrackedJob): void {
    this.#options.turns?.release(tracked)
    tracked.worker?.taken.delete(tracked)
    tracked.worker = null
    tracked.isUnsent = false
    tracked.progress = null
  }

  #deadJob(tracked: TrackedJob, reason: string, error?: JobError): DeadJob {
    const delivery = { ...this.#options.open.idOf(tracked), attempt: countedAttempts(tracked.job) }
    return { delivery, content: tracked.content, reason, ...(error && { error }) }
  }
}
