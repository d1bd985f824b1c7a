/**
 * Stores the jobs that clients put into a queue's table of delayed jobs, in the order in which the requests arrive.
 *
 * Each job gets a sequence number, which orders jobs with the same due time. Sequence numbers follow the clock, in
 * microseconds, so that they also grow across coordinators and restored backups.
 *
 * A request with an id is made idempotent by a *request marker*: an extra table entry that is stored together with the
 * request's jobs. A retry finds the marker, stores nothing and returns the same job ids.
 */
import { randomBytes } from 'node:crypto'
import type { DelayedJob } from '../../coordinator/consumer-groups/group-records.ts'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import { type Clock, expiryTimeMs } from '../../runtime/clock.ts'
import type { TopicBinding } from './delayed-job-binding.ts'
import { assertStorable, storedBytes } from './delayed-job-check.ts'
import { generateJobId, ID_SUFFIX_BYTES, immediateId, requestMarkerId } from './delayed-job-ids.ts'
import { JobPlan } from './delayed-job-plan.ts'
import type { JobSender } from './delayed-job-sender.ts'
import type { DelayedJobTable } from './delayed-job-table.ts'
import { ID_PLACEHOLDER, ID_RETENTION_MS, isSchedule } from './job-times.ts'
import type { TopicView } from './topic-view.ts'

export interface NewDelayedJob extends Omit<DelayedJob, 'keepsId' | 'isPut'> {
  /** ms since 1970. */
  readonly dueMs: number
  /**
   * Set if `dueMs` was computed from a delay. The coordinator then recomputes `dueMs` with its own clock, so that clock
   * skew between brokers cannot reorder jobs.
   */
  readonly delayMs?: number
  /** Null = generate an id. */
  readonly jobId: string | null
  /** If true, the job is dropped as a duplicate if a job with its id was put (enqueued) recently. */
  readonly unlessPut: boolean
}

export interface AddedJobs {
  readonly ids: readonly string[]
  /** The indexes of the jobs that were dropped as duplicates. */
  readonly duplicates: readonly number[]
  /** Whether any of the jobs is already due but has not been enqueued yet. */
  readonly isPending: boolean
}

export interface JobIntakeOptions {
  readonly table: DelayedJobTable
  /** Ties the stored jobs to the id of the queue's topic. */
  readonly binding: TopicBinding
  readonly sender: Pick<JobSender, 'sendAtOnce' | 'finish'>
  readonly topics: Pick<TopicView, 'tryCatchUp'>
  readonly clock: Pick<Clock, 'nowMs'>
  /** Runs a task exclusively, so that no job is enqueued or removed until it finishes. */
  readonly runExclusively: (task: () => Promise<void>) => Promise<void>
}

interface PutRequest {
  readonly jobs: readonly NewDelayedJob[]
  /** The id of the request marker; null if the request needs none. */
  readonly markerId: string | null
  readonly bytes: number
  readonly resolve: (added: Promise<AddedJobs>) => void
  readonly reject: (error: unknown) => void
}

/** The contents of a request marker: the seed of the request's generated ids, and its result. */
interface IdSeed {
  readonly sequence: number
  readonly suffix: string
  readonly duplicates?: number[]
}

/** Maximum time that a request waits for its due jobs to be enqueued. */
const ENQUEUE_WAIT_MS_MAX = 5000
/** Requests are saved together up to this size. */
const BATCH_BYTES_MAX = 1024 * 1024
const SEQUENCES_PER_MS = 1000

export class JobIntake {
  readonly #options: JobIntakeOptions
  readonly #waiting: PutRequest[] = []
  /** The ids of request markers that are being saved, and that a table lookup may not find yet. */
  readonly #unappliedMarkerIds = new Set<string>()
  #isDraining = false
  #nextSequence = 1

  constructor(options: JobIntakeOptions) {
    this.#options = options
  }

  get isIdle(): boolean {
    return !this.#isDraining
  }

  /**
   * Resolves when the jobs are committed and the due ones are in the queue. If enqueuing takes longer than
   * {@link ENQUEUE_WAIT_MS_MAX}, it resolves with `isPending` set.
   * Errors: MESSAGE_TOO_LARGE, UNKNOWN_TOPIC_OR_PARTITION, and any error from {@link DelayedJobTable.save}.
   * @param requestId identifies the request across retries; empty if it has no id.
   */
  async add(jobs: readonly NewDelayedJob[], requestId: string): Promise<AddedJobs> {
    if (jobs.length === 0) return { ids: [], duplicates: [], isPending: false }
    for (const job of jobs) assertStorable(this.#options.table.queue, job)
    const { promise, resolve, reject } = Promise.withResolvers<AddedJobs>()
    const markerId = requestId === '' ? null : requestMarkerId(requestId)
    const bytes = jobs.reduce((sum, job) => sum + storedBytes(job), 0)
    this.#waiting.push({ jobs, markerId, bytes, resolve, reject })
    if (!this.#isDraining) void this.#drain()
    return await promise
  }

  async #drain(): Promise<void> {
    this.#isDraining = true
    while (this.#waiting.length > 0) {
      const requests = this.#takeBatch()
      await this.#processBatch(requests).catch((error: unknown) => {
        for (const { reject } of requests) reject(error)
      })
    }
    this.#isDraining = false
  }

  #takeBatch(): readonly PutRequest[] {
    let bytes = 0
    const end = this.#waiting.findIndex((request, index) => {
      bytes += request.bytes
      return index > 0 && bytes > BATCH_BYTES_MAX
    })
    return this.#waiting.splice(0, end === -1 ? this.#waiting.length : end)
  }

  async #processBatch(requests: readonly PutRequest[]): Promise<void> {
    const { binding, topics, runExclusively } = this.#options
    // The topic may just have been re-created through another broker. Catch up first, because jobs that are stored
    // for the old topic would be removed.
    await topics.tryCatchUp()
    if ((await this.#areIndependentOfStoredJobs(requests)) && binding.topicId !== null) {
      // Not awaited, so that the next batch can start. `#store` passes any failure on to each request.
      this.#store(requests, new Map(), false).catch(() => undefined)
      return
    }
    await runExclusively(async () => {
      await binding.bind()
      await this.#store(requests, await this.#storedJobsOf(requests), true)
    })
  }

  /** Whether no stored job can be affected: all ids are generated, and no request is a retry. */
  async #areIndependentOfStoredJobs(requests: readonly PutRequest[]): Promise<boolean> {
    if (requests.some(({ jobs }) => jobs.some(({ jobId }) => jobId !== null))) return false
    const markerIds = requests.flatMap(({ markerId }) => markerId ?? [])
    return (
      !markerIds.some((markerId) => this.#unappliedMarkerIds.has(markerId)) &&
      (await this.#options.table.findAll(markerIds)).length === 0
    )
  }

  async #storedJobsOf(requests: readonly PutRequest[]): Promise<ReadonlyMap<string, DueJob>> {
    const find = (ids: readonly string[]) => this.#options.table.findLatest([...ids, ...ids.map(immediateId)])
    const stored = await find(
      requests.flatMap(({ jobs, markerId }) =>
        [markerId, ...jobs.map(({ jobId }) => jobId)].filter((id) => id !== null),
      ),
    )
    // A repeated request waits for its jobs again, also for those with generated ids.
    const repeatedIds = requests.flatMap(({ jobs, markerId }) => {
      const marker = markerId === null ? undefined : stored.get(markerId)
      return marker === undefined ? [] : idsOf(jobs, seedOf(marker))
    })
    return repeatedIds.length === 0 ? stored : new Map([...stored, ...(await find(repeatedIds))])
  }

  /**
   * Saves the requests' jobs and resolves the requests.
   * @param isStep whether due jobs may go straight to the queue. Otherwise the save starts synchronously.
   */
  async #store(requests: readonly PutRequest[], stored: ReadonlyMap<string, DueJob>, isStep: boolean): Promise<void> {
    const { table, sender, clock } = this.#options
    const nowMs = clock.nowMs()
    const plan = new JobPlan(stored, nowMs, expiryTimeMs(clock))
    const results = requests.map((request) => this.#addToPlan(plan, request, nowMs))
    const markerIds = requests.flatMap(({ markerId }) => markerId ?? [])
    for (const markerId of markerIds) this.#unappliedMarkerIds.add(markerId)
    const forget = (): void => {
      for (const markerId of markerIds) this.#unappliedMarkerIds.delete(markerId)
    }
    try {
      const outcome = isStep ? await sender.sendAtOnce(plan.change) : null
      const saved = outcome === null ? table.save(plan.change) : Promise.resolve()
      for (const [index, result] of results.entries()) {
        const overdue = outcome === 'sent' ? [] : result.ids.flatMap((jobId) => plan.overdue(jobId))
        const enqueued = table.whenRemoved(overdue, ENQUEUE_WAIT_MS_MAX)
        requests[index]!.resolve(saved.then(async () => ({ ...result, isPending: !(await enqueued) })))
      }
      await (outcome === null ? saved : sender.finish(outcome))
    } finally {
      table.whenStoreCaughtUp().then(forget, forget)
    }
  }

  #addToPlan(plan: JobPlan, { jobs, markerId }: PutRequest, nowMs: number): Omit<AddedJobs, 'isPending'> {
    const marker = markerId === null ? null : plan.find(markerId)
    if (marker !== null) return { ids: idsOf(jobs, seedOf(marker)), duplicates: seedOf(marker).duplicates ?? [] }
    const { table, clock } = this.#options
    const groupId = table.queue
    const sequence = Math.max(this.#nextSequence, nowMs * SEQUENCES_PER_MS)
    this.#nextSequence = sequence + jobs.length
    const duplicates: number[] = []
    const seed: IdSeed = { sequence, suffix: randomBytes(ID_SUFFIX_BYTES).toString('hex'), duplicates }
    const ids = idsOf(jobs, seed)
    for (const [index, { jobId, dueMs, delayMs, unlessPut, ...content }] of jobs.entries()) {
      const wantedMs = delayMs === undefined || content.cron !== '' ? dueMs : nowMs + delayMs
      // A job without a delay must not wait while the time is in doubt.
      const isImmediate = (delayMs === 0 || unlessPut) && wantedMs <= nowMs && !isSchedule(content)
      const job = {
        groupId,
        jobId: ids[index]!,
        dueMs: isImmediate ? Math.min(wantedMs, expiryTimeMs(clock)) : wantedMs,
        sequence: sequence + index,
        value: { ...content, keepsId: jobId !== null, isPut: false },
      }
      if (jobId === null) plan.set(job)
      else if (!plan.put(job, { unlessPut, isRelative: delayMs !== undefined })) duplicates.push(index)
    }
    if (markerId !== null) {
      const value = { ...ID_PLACEHOLDER, value: Buffer.from(JSON.stringify(seed)) }
      plan.set({ groupId, jobId: markerId, dueMs: nowMs + ID_RETENTION_MS, value })
    }
    return { ids, duplicates }
  }
}

function seedOf(marker: DueJob): IdSeed {
  return JSON.parse(String(marker.value.value)) as IdSeed
}

function idsOf(jobs: readonly NewDelayedJob[], { sequence, suffix }: IdSeed): readonly string[] {
  return jobs.map(({ jobId }, index) => jobId ?? generateJobId(sequence + index, suffix))
}
