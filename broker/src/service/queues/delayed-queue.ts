/**
 * One queue's delayed jobs, schedules and deduplication ids, while this broker coordinates the group with the queue's
 * name.
 *
 * A step is a task that runs exclusively. Every change to a job that may be due runs as a step, so no job is enqueued
 * after it was cancelled or replaced. Each step first removes the jobs of a deleted topic and completes the work of a
 * failed step.
 */
import { isStratalogError, messageOf } from '@stratalog/proto'
import type { FeatureGate } from '../../config/feature-levels.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import {
  type DelayedJobImport,
  type DelayedJobPage,
  type ImportProgress,
  planImport,
  readPage,
} from './delayed-job-backup.ts'
import { TopicBinding } from './delayed-job-binding.ts'
import { assertStorable } from './delayed-job-check.ts'
import { type AddedJobs, JobIntake, type NewDelayedJob } from './delayed-job-intake.ts'
import {
  type DelayedJobList,
  type DelayedJobQuery,
  type DelayedJobStatus,
  findWaiting,
  listWaiting,
  statusOf,
} from './delayed-job-listing.ts'
import { JobSender, type JobSenderOptions, RETRY_MS } from './delayed-job-sender.ts'
import { DelayedJobTable } from './delayed-job-table.ts'

export interface DelayedQueueOptions extends JobSenderOptions {
  readonly features: FeatureGate
  readonly warn: (error: unknown, text: string) => void
}

export class DelayedQueue {
  readonly #options: DelayedQueueOptions
  readonly #table: DelayedJobTable
  readonly #binding: TopicBinding
  readonly #intake: JobIntake
  readonly #sender: JobSender
  #lastStep: Promise<unknown> = Promise.resolve()
  /** Steps that are running or waiting. */
  #stepCount = 0
  /** False until a step has succeeded, and after one has failed. */
  #isRecovered = false
  #isEnqueuing = false
  #retryAtMs = 0
  #lastWarning = ''

  constructor(queue: string, active: ActiveCoordinator, options: DelayedQueueOptions) {
    const { clock, topicView: topics } = options
    const storesSequences = (): boolean => this.#storesSequences
    const table = new DelayedJobTable(queue, active, clock, () => void this.putDue())
    const binding = new TopicBinding(table, topics, storesSequences)
    this.#options = options
    this.#table = table
    this.#binding = binding
    this.#intake = new JobIntake({
      table,
      binding,
      topics,
      clock,
      storesSequences,
      step: (task) => this.#runStep(task),
    })
    this.#sender = new JobSender(table, binding, options)
  }

  /** Whether nothing is stored or in progress, so that the object can be dropped. */
  get isUnused(): boolean {
    return this.#binding.isEmpty && this.#stepCount === 0 && this.#intake.isIdle
  }

  /** See {@link JobIntake.add}. */
  add(jobs: readonly NewDelayedJob[], requestId: string): Promise<AddedJobs> {
    return this.#intake.add(jobs, requestId)
  }

  /** @returns whether the job was still waiting. Errors: any error from the coordinator. */
  async cancel(jobId: string): Promise<boolean> {
    return await this.#runStep(async () => {
      const job = await findWaiting(this.#table, jobId)
      if (job !== null) await this.#table.save({ removed: [job] })
      return job !== null
    })
  }

  /** Counts the waiting jobs. Errors (also for `find` and `list`): StoreError, or any coordinator error. */
  async count(): Promise<number> {
    await this.#whenCurrent()
    return await this.#table.count.get()
  }

  async find(jobId: string): Promise<DelayedJobStatus | null> {
    await this.#whenCurrent()
    const job = await findWaiting(this.#table, jobId)
    return job === null ? null : statusOf(jobId, job)
  }

  async list(query: DelayedJobQuery): Promise<DelayedJobList> {
    await this.#whenCurrent()
    return await listWaiting(this.#table, query)
  }

  /**
   * Exports one page of jobs. It runs as a step, so that a job that became due is either in the page or already in the
   * queue. Errors: any error from the coordinator.
   */
  async export(afterId: string): Promise<DelayedJobPage> {
    const { active, queue } = this.#table
    return await this.#runStep(async () => {
      await this.#table.whenCurrent()
      return await readPage(active.store, queue, afterId)
    })
  }

  /** Errors: MESSAGE_TOO_LARGE, UNKNOWN_TOPIC_OR_PARTITION; any error from {@link planImport} or the coordinator. */
  async import(request: DelayedJobImport): Promise<ImportProgress> {
    const { active, queue } = this.#table
    for (const { value } of request.jobs) assertStorable(queue, value)
    const jobs = this.#storesSequences ? request.jobs : request.jobs.map(({ sequence: _, ...job }) => job)
    return await this.#runStep(async () => {
      if (jobs.length > 0) {
        // The restore has just created the topic, possibly through another broker.
        await this.#options.topicView.tryCatchUp()
        await this.#binding.bind()
      }
      await this.#table.whenCurrent()
      const plan = await planImport(active.store, queue, { ...request, jobs }, this.#options.clock.nowMs())
      await this.#table.save(plan)
      return plan.progress
    })
  }

  /** Enqueues the jobs that are due, and removes the jobs of a deleted topic. Never rejects. */
  async putDue(): Promise<void> {
    const { clock } = this.#options
    const hasWork = (): boolean =>
      !this.#binding.isCurrent || (!this.#binding.isEmpty && this.#table.nextDueMs <= clock.nowMs())
    if (this.#isEnqueuing || !hasWork() || clock.monotonicMs() < this.#retryAtMs) return
    this.#isEnqueuing = true
    try {
      while (hasWork()) await this.#runStep(() => this.#sender.sendDue(() => this.#stepCount > 1))
      this.#lastWarning = ''
    } catch (error) {
      this.#warnOnce(error)
      this.#table.nextDueMs = 0
      this.#retryAtMs = clock.monotonicMs() + RETRY_MS
    } finally {
      this.#isEnqueuing = false
    }
  }

  get #storesSequences(): boolean {
    return this.#options.features.allows('job-sequences')
  }

  /** Logs a failure that a retry will not fix, once. */
  #warnOnce(error: unknown): void {
    const isTransient = this.#table.active.isOver || (isStratalogError(error) && error.retriable)
    if (isTransient || messageOf(error) === this.#lastWarning) return
    this.#lastWarning = messageOf(error)
    this.#options.warn(error, `due jobs could not be put into the queue ${this.#table.queue}`)
  }

  /** Prepares for a query. Skips a step's recovery, which would block while the queue's partition is unavailable. */
  async #whenCurrent(): Promise<void> {
    if (!this.#binding.isCurrent) await this.#exclusively(() => this.#binding.refresh())
  }

  #runStep<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.#exclusively(async () => {
      const wasRecovered = this.#isRecovered
      this.#isRecovered = false
      await this.#binding.refresh()
      if (!wasRecovered) await this.#sender.recover()
      const result = await task()
      this.#isRecovered = true
      return result
    })
  }

  #exclusively<Result>(task: () => Promise<Result>): Promise<Result> {
    this.#stepCount++
    const run = this.#lastStep.then(task).finally(() => this.#stepCount--)
    this.#lastStep = run.catch(() => undefined)
    return run
  }
}
