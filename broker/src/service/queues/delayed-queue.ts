/**
 * Manages one queue's delayed jobs, schedules and deduplication ids. They are kept by the broker that coordinates the
 * group named after the queue.
 *
 * A step is a task that runs exclusively. Every change to a job that may be due runs as a step, so no job is enqueued
 * after it was cancelled or replaced. Each step starts with two cleanups: it removes the jobs if their topic was
 * deleted, and it completes any work that a failed step left unfinished (recovery).
 */
import { isStratalogError, messageOf } from '@stratalog/proto'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import { expiryTimeMs } from '../../runtime/clock.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import {
  type DelayedJobImport,
  type DelayedJobPage,
  type ImportProgress,
  planImport,
  readPage,
} from './delayed-job-backup.ts'
import { REMOVAL_BATCH_SIZE, TopicBinding, type TopicBindingOptions } from './delayed-job-binding.ts'
import { assertStorable } from './delayed-job-check.ts'
import { immediateId, isMarkerId } from './delayed-job-ids.ts'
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
import { DelayedJobTable, type RemovedJob } from './delayed-job-table.ts'
import type { ReleasedId } from './id-release.ts'
import { ID_PLACEHOLDER, ID_RETENTION_MS } from './job-times.ts'

export interface DelayedQueueOptions extends JobSenderOptions, TopicBindingOptions {
  readonly warn: (error: unknown, text: string) => void
}

/** The entry of an id that a redrive has reserved. That of a put has no value. */
const REDRIVEN_ID = { ...ID_PLACEHOLDER, value: Buffer.from('redriven') }

export class DelayedQueue {
  readonly #options: DelayedQueueOptions
  readonly #table: DelayedJobTable
  /** Ties the stored jobs to the id of their topic, so that a deletion of the topic is detected. */
  readonly #binding: TopicBinding
  readonly #intake: JobIntake
  readonly #sender: JobSender
  /** The jobs whose ids are released next. */
  readonly #releasedIds: ReleasedId[] = []
  readonly #releasing = new CoalescedTask(() => this.#releaseIds())
  #lastStep: Promise<unknown> = Promise.resolve()
  /** Steps that are running or waiting. */
  #stepCount = 0
  /** Whether the last step succeeded. If not, or if there was none, the next step must run recovery. */
  #isRecovered = false
  #isEnqueuing = false
  #retryAtMs = 0
  #lastWarning = ''

  constructor(queue: string, active: ActiveCoordinator, options: DelayedQueueOptions) {
    const { clock, topicView: topics } = options
    const table = new DelayedJobTable(queue, active, clock, () => void this.enqueueDue())
    const binding = new TopicBinding(table, options)
    this.#options = options
    this.#table = table
    this.#binding = binding
    this.#sender = new JobSender(table, binding, options)
    this.#intake = new JobIntake({
      table,
      binding,
      sender: this.#sender,
      topics,
      clock,
      runExclusively: (task) => this.#runStep(task),
    })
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
      const job = this.#binding.isSuspended ? null : await findWaiting(this.#table, jobId)
      if (job !== null) await this.#table.save({ removed: [job] })
      return job !== null
    })
  }

  /** Counts the waiting jobs. Errors (also for `find` and `list`): StoreError, or any coordinator error. */
  async count(): Promise<number> {
    await this.#prepareForQuery()
    return this.#binding.isSuspended ? 0 : await this.#table.count.get()
  }

  async find(jobId: string): Promise<DelayedJobStatus | null> {
    await this.#prepareForQuery()
    const job = this.#binding.isSuspended ? null : await findWaiting(this.#table, jobId)
    return job === null ? null : statusOf(jobId, job)
  }

  async list(query: DelayedJobQuery): Promise<DelayedJobList> {
    await this.#prepareForQuery()
    return this.#binding.isSuspended ? { jobs: [], afterId: '' } : await listWaiting(this.#table, query)
  }

  /**
   * Exports one page of jobs. It runs as a step, so that a job that became due is either in the page or already in the
   * queue. Errors: any error from the coordinator.
   */
  async export(afterId: string): Promise<DelayedJobPage> {
    const { active, queue } = this.#table
    return await this.#runStep(async () => {
      if (this.#binding.isSuspended) return { jobs: [], afterId: null }
      await this.#table.whenStoreCaughtUp()
      return await readPage(active.store, queue, afterId)
    })
  }

  /** Errors: MESSAGE_TOO_LARGE, UNKNOWN_TOPIC_OR_PARTITION; any error from {@link planImport} or the coordinator. */
  async import(request: DelayedJobImport): Promise<ImportProgress> {
    const { active, queue } = this.#table
    for (const { value } of request.jobs) assertStorable(queue, value)
    return await this.#runStep(async () => {
      if (request.jobs.length > 0) {
        // The restore has just created the topic, possibly through another broker.
        await this.#options.topicView.tryCatchUp()
        await this.#binding.bind()
      }
      await this.#table.whenStoreCaughtUp()
      const plan = await planImport(active.store, queue, request, this.#options.clock.nowMs())
      await this.#table.save(plan)
      return plan.progress
    })
  }

  /** Lets the job's id be put again. */
  releaseId(job: ReleasedId): Promise<void> {
    this.#releasedIds.push(job)
    return this.#releasing.run()
  }

  async #releaseIds(): Promise<void> {
    const released = this.#releasedIds.splice(0)
    await this.#runExclusively(async () => {
      const entries = await this.#table.findLatest(released.flatMap(({ jobId }) => [jobId, immediateId(jobId)]))
      const removed = released.flatMap(({ jobId, putAtMs, isRedriven }) =>
        [jobId, immediateId(jobId)]
          .flatMap((storedId) => entries.get(storedId) ?? [])
          .filter(({ dueMs, value }) => value.isPut && dueMs - ID_RETENTION_MS <= putAtMs)
          .filter(({ value }) => isRedriven === (value.value !== null)),
      )
      await this.#table.save({ removed: [...new Set(removed)] })
    })
  }

  /** Starts a deduplication window for each id that is not in one. */
  reserveIds(jobIds: readonly string[]): Promise<void> {
    const table = this.#table
    return this.#runStep(async () => {
      await this.#binding.bind()
      const nowMs = expiryTimeMs(this.#options.clock)
      const entries = await table.findLatest(jobIds.flatMap((jobId) => [jobId, immediateId(jobId)]))
      const isRecent = (entry: DueJob | undefined): boolean => entry?.value.isPut === true && entry.dueMs > nowMs
      const isFree = (jobId: string): boolean => {
        const entry = entries.get(immediateId(jobId))
        return entry?.value.isPut !== false && !isRecent(entry) && !isRecent(entries.get(jobId))
      }
      const storedIds = [...new Set(jobIds)].filter(isFree).map(immediateId)
      const entry = { groupId: table.queue, dueMs: this.#options.clock.nowMs() + ID_RETENTION_MS, value: REDRIVEN_ID }
      await table.save({
        removed: storedIds.flatMap((storedId) => entries.get(storedId) ?? []),
        added: storedIds.map((jobId) => ({ ...entry, jobId })),
      })
    })
  }

  /** Removes the deduplication ids of enqueued jobs, so that jobs with these ids are accepted again. */
  async forgetEnqueuedIds(): Promise<void> {
    const table = this.#table
    await this.#runExclusively(async () => {
      await table.whenStoreCaughtUp()
      const removed: RemovedJob[] = []
      for await (const { isPut, isSchedule: _, ...job } of table.active.store.delayedEntries(table.queue, '')) {
        if (isPut && !isMarkerId(job.jobId)) removed.push({ ...job, value: { isPut } })
        if (removed.length === REMOVAL_BATCH_SIZE) await table.save({ removed: removed.splice(0) })
      }
      await table.save({ removed })
    })
  }

  /** Enqueues the jobs that are due, and removes the jobs of a deleted topic. Never rejects. */
  async enqueueDue(): Promise<void> {
    const { clock } = this.#options
    const hasWork = (): boolean =>
      !this.#binding.isCurrent || (this.#binding.topicId !== null && this.#table.nextDueMs <= expiryTimeMs(clock))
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

  /** Logs a failure, unless it is transient or repeats the previous warning. */
  #warnOnce(error: unknown): void {
    const isTransient = this.#table.active.isOver || (isStratalogError(error) && error.retriable)
    if (isTransient || messageOf(error) === this.#lastWarning) return
    this.#lastWarning = messageOf(error)
    this.#options.warn(error, `due jobs could not be put into the queue ${this.#table.queue}`)
  }

  /**
   * Prepares for a query by removing the jobs of a deleted topic. Unlike a step, it does not run recovery, which would
   * block while the queue's partition is unavailable.
   */
  async #prepareForQuery(): Promise<void> {
    // The topic may just have been undeleted through another broker.
    if (this.#binding.isSuspended) await this.#options.topicView.tryCatchUp()
    if (!this.#binding.isCurrent) await this.#runExclusively(() => this.#binding.refresh())
  }

  #runStep<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.#runExclusively(async () => {
      const wasRecovered = this.#isRecovered
      this.#isRecovered = false
      await this.#binding.refresh()
      const { isSuspended } = this.#binding
      if (!wasRecovered && !isSuspended) await this.#sender.recover()
      const result = await task()
      this.#isRecovered = !isSuspended
      return result
    })
  }

  #runExclusively<Result>(task: () => Promise<Result>): Promise<Result> {
    this.#stepCount++
    const run = this.#lastStep.then(task).finally(() => this.#stepCount--)
    this.#lastStep = run.catch(() => undefined)
    return run
  }
}
