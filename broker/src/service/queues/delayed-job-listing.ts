/** Read-only lookups and listings of a queue's delayed jobs and schedules, in the form in which clients see them. */
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import type { DelayedJobEntry } from '../../coordinator/group-host/group-rows.ts'
import { type JobRecord, storedBytes } from './delayed-job-check.ts'
import { immediateId, publicId } from './delayed-job-ids.ts'
import type { DelayedJobTable } from './delayed-job-table.ts'
import { isSchedule, type Recurrence } from './job-times.ts'

export interface DelayedJobStatus extends JobRecord, Recurrence {
  readonly jobId: string
  /** The time of the job's next run, in ms since 1970. */
  readonly dueMs: number
  readonly priority: number
  /** For a schedule, the user whose permissions apply to its runs; empty = none. */
  readonly owner: string
}

export interface DelayedJobQuery {
  /** If true, lists schedules. If false, lists delayed jobs that run once. */
  readonly schedules: boolean
  /** The maximum number of jobs in a page. */
  readonly count: number
  /** A page ends once it reaches this size. */
  readonly bytesMax: number
  /** The `afterId` of the previous page; empty for the first page. */
  readonly afterId: string
}

export interface DelayedJobList {
  /** Sorted by id. A page may be short or empty even if more jobs follow. */
  readonly jobs: readonly DelayedJobStatus[]
  /** The stored id after which the next page starts; empty on the last page. */
  readonly afterId: string
}

/** Bounds the work for one page. Skipping an index entry costs 1, and reading a job costs READ_COST. */
const COST_MAX = 200_000
const READ_COST = 20

/**
 * Looks up a stored job by its client-visible job id, for `cancel` and `find`. Returns null if the job is already
 * enqueued or unknown.
 */
export async function findWaiting(table: DelayedJobTable, jobId: string): Promise<DueJob | null> {
  if (publicId(jobId) !== jobId) return null
  // A job without a delay is stored under `immediateId`, to keep it separate from a schedule with the same id.
  const storedIds = [jobId, immediateId(jobId)]
  const jobs = await table.findLatest(storedIds)
  return storedIds.map((storedId) => jobs.get(storedId)).find((job) => job?.value.isPut === false) ?? null
}

export async function listWaiting(table: DelayedJobTable, query: DelayedJobQuery): Promise<DelayedJobList> {
  const { schedules, count, bytesMax } = query
  await table.whenStoreCaughtUp()
  const jobs: DelayedJobStatus[] = []
  let afterId = query.afterId
  let bytes = 0
  let cost = 0
  // `isPut` means "already enqueued". Such an entry is internal, or only keeps a job's id for deduplication.
  const mayMatch = (entry: DelayedJobEntry): boolean =>
    publicId(entry.jobId) !== null && !entry.isPut && entry.isSchedule !== !schedules
  for await (const [entry, job] of table.active.store.scanDelayedJobs(table.queue, afterId, mayMatch)) {
    const jobId = publicId(entry.jobId)
    if (jobId !== null && job !== null && !job.value.isPut && isSchedule(job.value) === schedules) {
      if (jobs.length >= count || bytes >= bytesMax) return { jobs, afterId }
      jobs.push(statusOf(jobId, job))
      bytes += storedBytes(job.value)
    }
    afterId = entry.jobId
    cost += mayMatch(entry) ? READ_COST : 1
    if (cost >= COST_MAX) return { jobs, afterId }
  }
  return { jobs, afterId: '' }
}

export function statusOf(jobId: string, { dueMs, value: job }: DueJob): DelayedJobStatus {
  const { everyMs, cron, timeZone, priority, key, value, headers, owner } = job
  return { jobId, dueMs, everyMs, cron, timeZone, priority, key, value, headers, owner: owner?.user ?? '' }
}
