/**
 * Moves due jobs into their queue, each exactly once.
 *
 * ```
 *  due ─► dispatch saved (which jobs, producer, sequence) ─► batch in the queue ─► jobs and dispatch removed
 * ```
 * A dispatch is a saved record of the batch that is about to be written. A new coordinator retries the saved dispatch,
 * and the queue's partition deduplicates it by the producer's sequence. While more jobs are due, the final save of one
 * batch is combined with the first save of the next.
 *
 * Jobs that are due when they are put travel inside their dispatch, and enter the table only if the write fails.
 *
 * Every method must run as a DelayedQueue step. Steps run one at a time, so nothing else changes the queue's delayed
 * jobs concurrently.
 */
import { type ErrorName, isStratalogError, JOB_HEADERS, StratalogError } from '@stratalog/proto'
import type { ProducerIdentity } from '../../controller/producer-ids.ts'
import type { JobDispatch } from '../../coordinator/consumer-groups/group-records.ts'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import type { JobPosition, JobStatus } from '../../coordinator/queues/queue-types.ts'
import { type Clock, expiryTimeMs, sleepOn } from '../../runtime/clock.ts'
import type { BatchAppend } from './batch-append.ts'
import { type JobBatch, nextBatch, withPriority, withPutId } from './delayed-job-batch.ts'
import type { TopicBinding } from './delayed-job-binding.ts'
import { buildJobBatch, storedBytes } from './delayed-job-check.ts'
import { publicId } from './delayed-job-ids.ts'
import type { DelayedJobChange, DelayedJobTable } from './delayed-job-table.ts'
import { formatJobPosition } from './job-messages.ts'
import { ID_PLACEHOLDER, ID_RETENTION_MS, isSchedule, nextRunMs } from './job-times.ts'
import type { ScheduleOwners } from './schedule-owners.ts'
import type { TopicView } from './topic-view.ts'

/** Looks up an unfinished job by its position or its id. Errors: as JobListing.find. */
type FindJob = (queue: string, jobId: string) => Promise<JobStatus | null>

const POSITION_COUNT_MAX = 10_000

/**
 * Finds out whether the previous run of a schedule that must not overlap is still unfinished in the queue's default
 * group, or in the groups that stand in for it. The position of the last run is only a hint: without it, the backlog is
 * searched for the schedule's id.
 */
class ScheduleRuns {
  readonly #findJob: FindJob
  /** By the schedule's id. */
  readonly #lastPositions = new Map<string, JobPosition>()

  constructor(findJob: FindJob) {
    this.#findJob = findJob
  }

  /** @param first the position of the first of the jobs; null if it is unknown. */
  onEnqueued(jobs: readonly DueJob[], first: JobPosition | null): void {
    if (this.#lastPositions.size >= POSITION_COUNT_MAX) this.#lastPositions.clear()
    for (const [index, job] of jobs.entries()) {
      if (first === null || !forbidsOverlap(job)) this.#lastPositions.delete(job.jobId)
      else this.#lastPositions.set(job.jobId, { partition: first.partition, offset: first.offset + index })
    }
  }

  /** Returns the due jobs that must skip this run. Errors: those of reading the queue. */
  async overlapping(due: readonly DueJob[]): Promise<DueJob[]> {
    const found: DueJob[] = []
    for (const job of due) if (forbidsOverlap(job) && (await this.#hasUnfinishedRun(job))) found.push(job)
    return found
  }

  async #hasUnfinishedRun({ groupId: queue, jobId }: DueJob): Promise<boolean> {
    const position = this.#lastPositions.get(jobId)
    const id = publicId(jobId) ?? jobId
    try {
      const run = await this.#findJob(queue, position === undefined ? id : formatJobPosition(position))
      // After a recovery, another job may have that position.
      return (
        run?.job.content.headers.some(({ key, value }) => key === JOB_HEADERS.putId && String(value) === id) ?? false
      )
    } catch (error) {
      // The backlog is too long to search.
      if (isStratalogError(error, 'REQUEST_TIMED_OUT')) return true
      throw error
    }
  }
}

export interface JobSenderOptions {
  readonly topicView: TopicView
  readonly appender: Pick<BatchAppend, 'append'>
  readonly newProducer: () => Promise<ProducerIdentity>
  /** Writes jobs that the queue rejects, such as those that are too large for it, to its dead letters. */
  readonly onJobsRejected: (queue: string, jobs: readonly DueJob[], error: StratalogError) => Promise<void>
  readonly scheduleOwners: Pick<ScheduleOwners, 'mayRun' | 'charge'>
  readonly findJob: FindJob
  readonly clock: Clock
}

export const RETRY_MS = 200
const DUE_COUNT_MAX = 2000
/** A larger job would not fit into one batch of the coordinator's log together with the rest of its change. */
const CARRIED_BYTES_MAX = 1024 * 1024
/** Errors after which the batch was not written and must be retried with a new producer id. */
const PRODUCER_ID_ERRORS: ReadonlySet<ErrorName> = new Set([
  'INVALID_PRODUCER_EPOCH',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
] as const)
const NO_CHANGE: DelayedJobChange = {}

export class JobSender {
  readonly #table: DelayedJobTable
  readonly #binding: TopicBinding
  readonly #options: JobSenderOptions
  readonly #runs: ScheduleRuns
  /** Producer ids and their next sequences, by topic id and partition. */
  readonly #producers = new Map<string, Pick<JobDispatch, 'producerId' | 'sequence'>>()
  /** Maximum jobs per batch. It drops to 1 when the queue rejects a batch, to isolate the offending job. */
  #batchJobCountMax = DUE_COUNT_MAX
  #lastBatch = { partition: -1, timestampMs: -1 }

  constructor(table: DelayedJobTable, binding: TopicBinding, options: JobSenderOptions) {
    this.#table = table
    this.#binding = binding
    this.#options = options
    this.#runs = new ScheduleRuns(options.findJob)
  }

  /** Retries the dispatch that a previous coordinator or a failure left incomplete. */
  async recover(): Promise<void> {
    const table = this.#table
    await table.whenStoreCaughtUp()
    const dispatch = await table.active.store.dispatchInProgress(table.queue)
    if (dispatch === null) return
    if (dispatch.jobs !== undefined) {
      await this.#unload(dispatch, true)
      return await this.recover()
    }
    await table.save(await this.#send(dispatch, await table.findAll(dispatch.jobIds), true))
  }

  /**
   * Saves a change, and writes its due jobs to the queue without storing them in the table. {@link finish} must follow.
   * @returns null if that is not possible, and nothing was saved; `stored` if the jobs are in the table after all.
   */
  async sendAtOnce({ removed = [], added = [] }: DelayedJobChange): Promise<'sent' | 'stored' | null> {
    const table = this.#table
    const { appender, clock, topicView } = this.#options
    const { topicId } = this.#binding
    const nowMs = expiryTimeMs(clock)
    const due = added.filter(({ dueMs, value }) => dueMs <= nowMs && !value.isPut)
    const isNew = removed.every(({ value }) => value.isPut) && due.every(({ value }) => !isSchedule(value))
    if (due.length === 0 || !isNew || topicId === null) return null
    const { partition, jobs } = nextBatch(
      due.sort((a, b) => a.dueMs - b.dueMs),
      topicView.layoutOf(table.queue),
    )
    if (jobs.length < due.length || storedBytes(jobs[0]!.value) > CARRIED_BYTES_MAX) return null
    // Earlier jobs go first.
    if (removed.length === 0 && table.nextDueMs <= nowMs) await this.sendDue(() => true)
    if (!table.hasNothingDue()) return null
    const dispatch = { ...(await this.#dispatchOf(topicId, { partition, jobs })), jobs }
    const { batch, extraBytes, timestampMs } = await this.#batchOf(dispatch, jobs)
    const carried = new Set(jobs)
    const entries = added.flatMap((job) => (carried.has(job) ? (entryAfterRun(job, nowMs, timestampMs) ?? []) : job))
    await table.save({ removed, added: entries, dispatch })
    try {
      await appender.append({ topic: table.queue, topicId, partition, extraBytes }, batch)
      this.#advanceProducer(dispatch)
      return 'sent'
    } catch (error) {
      if (!isStratalogError(error)) throw error
      await this.#unload(dispatch, error.code !== 'QUEUE_FULL')
      return 'stored'
    }
  }

  /** Completes {@link sendAtOnce}. The puts need not wait for this. */
  async finish(outcome: 'sent' | 'stored'): Promise<void> {
    await (outcome === 'sent' ? this.#table.save({ dispatch: null }) : this.recover())
  }

  /** Moves the jobs of a dispatch into the table, in place of their ids. The dispatch stays if it `mayBeWritten`. */
  async #unload({ jobs = [], ...dispatch }: JobDispatch, mayBeWritten: boolean): Promise<void> {
    const table = this.#table
    const added = jobs.map((job, index) => ({ ...job, groupId: table.queue, jobId: dispatch.jobIds[index]! }))
    await table.whenStoreCaughtUp()
    await table.save({ removed: await table.findAll(dispatch.jobIds), added, dispatch: mayBeWritten ? dispatch : null })
  }

  /** Sends batch after batch until nothing more is due, or `shouldYield` returns true. */
  async sendDue(shouldYield: () => boolean): Promise<void> {
    let change = NO_CHANGE
    do change = await this.#sendNext(change)
    while (
      this.#table.nextDueMs <= expiryTimeMs(this.#options.clock) &&
      this.#binding.topicId !== null &&
      !shouldYield()
    )
    await this.#table.save(change)
  }

  /**
   * Sends the next batch of due jobs.
   * @param unsaved the unsaved changes of the previous batch.
   * @returns the unsaved changes of this batch.
   */
  async #sendNext(unsaved: DelayedJobChange): Promise<DelayedJobChange> {
    const table = this.#table
    const { clock, topicView, scheduleOwners } = this.#options
    const due = await table.findDue(this.#batchJobCountMax, unsaved.removed ?? [])
    // An entry with `isPut` is not a job to send. It holds a deduplication id or the queue's topic id (see
    // delayed-job-binding.ts), and it expires when it is due.
    const expiredIds = due.filter(({ value }) => value.isPut)
    const waiting = due.filter(({ value }) => !value.isPut)
    const change = { ...unsaved, removed: [...(unsaved.removed ?? []), ...expiredIds] }
    const { topicId } = this.#binding
    if (waiting.length === 0) return change
    if (topicId === null) {
      table.postpone(RETRY_MS)
      return change
    }
    const denied = waiting.filter(({ value }) => !scheduleOwners.mayRun(table.queue, value))
    if (denied.length > 0) return await this.#skipRuns(change, denied)
    const overlapping = await this.#runs.overlapping(waiting)
    if (overlapping.length > 0) return await this.#skipRuns(change, overlapping)
    const batch = nextBatch(waiting, topicView.layoutOf(table.queue))
    if (batch.jobs.length < waiting.length) table.nextDueMs = expiryTimeMs(clock)
    const dispatch = await this.#dispatchOf(topicId, batch)
    await table.save({ ...change, dispatch })
    return await this.#send(dispatch, batch.jobs, false)
  }

  /** Advances schedules to their next run without writing a job. */
  async #skipRuns(unsaved: DelayedJobChange, jobs: readonly DueJob[]): Promise<DelayedJobChange> {
    await this.#table.save(unsaved)
    await this.#table.save(this.#changeAfterRun(jobs, null))
    this.#table.nextDueMs = expiryTimeMs(this.#options.clock)
    return NO_CHANGE
  }

  /**
   * Returns the change that removes the jobs that have run and stores their next runs. A schedule whose owner is over
   * quota skips runs until the owner is within quota again.
   * @param putAtMs the timestamp of the jobs in the queue; null if they were not written.
   */
  #changeAfterRun(jobs: readonly DueJob[], putAtMs: number | null): DelayedJobChange {
    const { clock, scheduleOwners } = this.#options
    const ranAtMs = expiryTimeMs(clock)
    const added = jobs
      .map((job) => entryAfterRun(job, ranAtMs + scheduleOwners.charge(job.value), putAtMs))
      .filter((job) => job !== null)
    const waitingIds = new Set(added.filter(({ value }) => !value.isPut).map(({ jobId }) => jobId))
    for (const { jobId } of jobs) if (!waitingIds.has(jobId)) this.#table.count.markEnqueued(jobId)
    return { removed: jobs, added }
  }

  async #dispatchOf(topicId: string, { partition, jobs }: JobBatch): Promise<JobDispatch> {
    const target = partitionKeyOf({ topicId, partition })
    let producer = this.#producers.get(target)
    if (producer === undefined) {
      producer = { producerId: (await this.#options.newProducer()).producerId, sequence: 0 }
      this.#producers.set(target, producer)
    }
    return { topicId, partition, ...producer, jobIds: jobs.map(({ jobId }) => jobId) }
  }

  #advanceProducer({ producerId, sequence, jobIds, ...target }: JobDispatch): void {
    this.#producers.set(partitionKeyOf(target), { producerId, sequence: (sequence + jobIds.length) % 2 ** 31 })
  }

  async #batchOf({ partition, producerId, sequence }: JobDispatch, jobs: readonly DueJob[]) {
    const layout = this.#options.topicView.layoutOf(this.#table.queue)
    const records = jobs.map((job) => withPriority(withPutId(job), layout))
    const timestampMs = await this.#timestampFor(partition)
    // The headers that the broker adds must not make a job too large.
    const extraBytes = jobs.length > 1 ? 0 : Math.max(0, storedBytes(records[0]!) - storedBytes(jobs[0]!.value))
    return { batch: buildJobBatch(records, timestampMs, producerId, sequence), extraBytes, timestampMs }
  }

  /**
   * Writes the batch of a saved dispatch to the queue, and handles a rejection.
   * @param isRetry whether the jobs may already be in the queue.
   * @returns the change to save next.
   */
  async #send(dispatch: JobDispatch, jobs: readonly DueJob[], isRetry: boolean): Promise<DelayedJobChange> {
    const table = this.#table
    const { onJobsRejected } = this.#options
    const error = jobs.length === 0 ? null : await this.#append(dispatch, jobs, isRetry)
    // The batch may have been written. Keep the dispatch, so that recovery retries it if the queue is undeleted.
    if (error !== null && this.#options.topicView.isRetained(dispatch.topicId)) {
      throw new StratalogError('LEADER_NOT_AVAILABLE', `the queue ${table.queue} is deleted`)
    }
    if (
      error !== null &&
      (['QUEUE_FULL', 'UNKNOWN_TOPIC_ID'].includes(error.code) || PRODUCER_ID_ERRORS.has(error.code))
    ) {
      if (error.code !== 'QUEUE_FULL') this.#producers.delete(partitionKeyOf(dispatch))
      table.postpone(RETRY_MS)
      return { dispatch: null }
    }
    if (error !== null && jobs.length > 1) {
      this.#batchJobCountMax = 1
      table.nextDueMs = 0
      return { dispatch: null }
    }
    this.#batchJobCountMax = Math.min(DUE_COUNT_MAX, this.#batchJobCountMax * 2)
    if (error !== null) {
      await onJobsRejected(table.queue, jobs, error)
      await table.save({ ...this.#changeAfterRun(jobs, null), dispatch: null })
      return NO_CHANGE
    }
    // A recovery may have truncated later dispatches from the coordinator's log. Their sequences must not be reused,
    // because the queue would drop the new batches as duplicates.
    if (isRetry) this.#producers.delete(partitionKeyOf(dispatch))
    else this.#advanceProducer(dispatch)
    return { ...this.#changeAfterRun(jobs, this.#lastBatch.timestampMs), dispatch: null }
  }

  /**
   * @returns null if the batch is written, by this or an earlier attempt; otherwise the error that rejected it.
   * UNKNOWN_TOPIC_ID means that its topic was deleted.
   */
  async #append(dispatch: JobDispatch, jobs: readonly DueJob[], isRetry: boolean): Promise<StratalogError | null> {
    const { appender, clock } = this.#options
    const { topicId, partition } = dispatch
    const { queue, active } = this.#table
    const isDeleted = (): boolean => this.#binding.topicId !== topicId
    if (isDeleted()) return new StratalogError('UNKNOWN_TOPIC_ID')
    const { batch, extraBytes } = await this.#batchOf(dispatch, jobs)
    this.#runs.onEnqueued(jobs, null)
    for (let mayBeWritten = isRetry; !isDeleted();) {
      try {
        const { baseOffset } = await appender.append({ topic: queue, topicId, partition, extraBytes }, batch)
        this.#runs.onEnqueued(jobs, { partition, offset: baseOffset })
        return null
      } catch (error) {
        if (!isStratalogError(error)) throw error
        if (error.code === 'DUPLICATE_SEQUENCE_NUMBER') return null
        if (!isTransient(error) || PRODUCER_ID_ERRORS.has(error.code)) return error
        // After an attempt with an unknown outcome, QUEUE_FULL is not final, because that attempt may be in flight.
        if (error.code === 'QUEUE_FULL' && !mayBeWritten) return error
        if (error.code !== 'QUEUE_FULL') mayBeWritten = true
        await sleepOn(clock, RETRY_MS)
        // The next coordinator retries the dispatch.
        if (active.isOver) throw new StratalogError('NOT_COORDINATOR')
      }
    }
    return new StratalogError('UNKNOWN_TOPIC_ID')
  }

  /**
   * Returns the next batch's timestamp. Jobs with the same key are ordered across partitions by timestamp, so this
   * waits for the clock to advance if the previous batch went to another partition.
   */
  async #timestampFor(partition: number): Promise<number> {
    const { clock } = this.#options
    const last = this.#lastBatch
    while (partition !== last.partition && clock.nowMs() === last.timestampMs) await sleepOn(clock, 1)
    this.#lastBatch = { partition, timestampMs: clock.nowMs() }
    return this.#lastBatch.timestampMs
  }
}

/**
 * Whether an append may succeed if it is retried. This includes unknown-topic errors, because the partition's leader
 * may not have a new topic's metadata yet.
 */
function isTransient({ code, retriable }: StratalogError): boolean {
  return retriable || code === 'UNKNOWN_TOPIC_ID' || code === 'UNKNOWN_TOPIC_OR_PARTITION'
}

function partitionKeyOf({ topicId, partition }: Pick<JobDispatch, 'topicId' | 'partition'>): string {
  return `${topicId}-${partition}`
}

/** The entry to store after a job has run: its next run, or its id for the deduplication window. */
function entryAfterRun({ value, ...job }: DueJob, nextRunAfterMs: number, putAtMs: number | null): DueJob | null {
  const dueMs = nextRunMs(value, job.dueMs, nextRunAfterMs)
  if (dueMs !== null) return { ...job, dueMs, value }
  return value.keepsId && putAtMs !== null ? { ...job, dueMs: putAtMs + ID_RETENTION_MS, value: ID_PLACEHOLDER } : null
}

function forbidsOverlap({ value }: DueJob): boolean {
  return (
    isSchedule(value) && value.headers.some((each) => each.key === JOB_HEADERS.overlap && String(each.value) === 'skip')
  )
}
