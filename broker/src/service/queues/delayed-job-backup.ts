/**
 * Exports a queue's delayed jobs page by page, and plans their import.
 *
 * An import stores the number of jobs imported so far in a "marker": an entry of the job store that is not a job, and
 * that expires after a week. Without the marker, a retried import would bring back jobs that have run or were cancelled
 * in the meantime.
 */
import type { DueJob, GroupRecordStore } from '../../coordinator/group-host/group-record-store.ts'
import { invalidField } from '../invalid-field.ts'
import { storedBytes } from './delayed-job-check.ts'
import { importMarkerId, isMarkerId } from './delayed-job-ids.ts'
import { ID_PLACEHOLDER } from './job-times.ts'

export type StoredJob = Omit<DueJob, 'groupId'>

export interface DelayedJobPage {
  readonly jobs: readonly StoredJob[]
  /** The job id after which the next page starts; null if this is the last page. */
  readonly afterId: string | null
}

export interface DelayedJobImport {
  /** Identifies the import: the whole list of jobs, together with the target topic. */
  readonly importId: string
  /** The index of `jobs[0]` in the whole list. */
  readonly firstIndex: number
  /** Whether a waiting job with the same id is replaced instead of kept. */
  readonly replacesWaiting: boolean
  readonly jobs: readonly StoredJob[]
}

export interface ImportProgress {
  readonly hasBegun: boolean
  readonly importedCount: number
}

export interface ImportPlan {
  readonly removed: readonly DueJob[]
  /** In the order in which they must be written. */
  readonly added: readonly DueJob[]
  /** The progress of the import once the change is committed. */
  readonly progress: ImportProgress
}

type JobStore = Pick<GroupRecordStore, 'delayedJob' | 'delayedJobs' | 'scanDelayedJobs'>

export const PAGE_JOBS_MAX = 1000
/** A page ends once it reaches this size. */
const PAGE_BYTES = 1024 * 1024
const MARKER_RETENTION_MS = 7 * 24 * 3_600_000

/** Reads one page of an export. No job may be rescheduled or removed while this runs. Errors: StoreError. */
export async function readPage(store: JobStore, groupId: string, afterId: string): Promise<DelayedJobPage> {
  const jobs: StoredJob[] = []
  let bytes = 0
  for await (const [{ jobId }, job] of store.scanDelayedJobs(groupId, afterId, (entry) => !isMarkerId(entry.jobId))) {
    if (job === null) continue
    const { groupId: _, ...stored } = job
    jobs.push(stored)
    bytes += jobId.length + storedBytes(job.value)
    if (jobs.length >= PAGE_JOBS_MAX || bytes >= PAGE_BYTES) return { jobs, afterId: jobId }
  }
  return { jobs, afterId: null }
}

/**
 * Plans the import of one page. The store must be current, and stay unchanged until the plan is saved.
 * Errors: INVALID_REQUEST if pages were skipped; StoreError.
 */
export async function planImport(
  store: JobStore,
  groupId: string,
  { importId, firstIndex, replacesWaiting, jobs }: DelayedJobImport,
  nowMs: number,
): Promise<ImportPlan> {
  const markerId = importMarkerId(importId)
  const marker = await store.delayedJob({ groupId, jobId: markerId })
  const previouslyImportedCount = Number(marker?.value.value?.toString() ?? 0)
  const importedCount = firstIndex + jobs.length
  if (jobs.length === 0 || importedCount <= previouslyImportedCount) {
    return { removed: [], added: [], progress: { hasBegun: marker !== null, importedCount: previouslyImportedCount } }
  }
  if (firstIndex > previouslyImportedCount) {
    throw invalidField(
      'first_index',
      `first_index is ${firstIndex}, but only ${previouslyImportedCount} jobs have been imported`,
    )
  }
  const markerWithCount = (count: number): DueJob => ({
    groupId,
    jobId: markerId,
    dueMs: marker?.dueMs ?? nowMs + MARKER_RETENTION_MS,
    value: { ...ID_PLACEHOLDER, value: Buffer.from(String(count)) },
  })
  const remaining = new Map(jobs.slice(previouslyImportedCount - firstIndex).map((job) => [job.jobId, job]))
  const stored = new Map((await store.delayedJobs(groupId, [...remaining.keys()])).map((job) => [job.jobId, job]))
  const removed: DueJob[] = []
  const added: DueJob[] = marker === null ? [markerWithCount(0)] : []
  for (const job of remaining.values()) {
    if (isMarkerId(job.jobId)) throw invalidField('id', `the id ${JSON.stringify(job.jobId)} is reserved`)
    const existing = stored.get(job.jobId) ?? null
    // Keep the existing entry, unless it is only the deduplication id of an enqueued job and the imported job is still
    // waiting. Such an id may be left from an earlier topic with this name, and must not suppress the job.
    if (existing !== null && !replacesWaiting && (!existing.value.isPut || job.value.isPut)) continue
    if (existing !== null) removed.push(existing)
    added.push({ groupId, ...job })
  }
  added.push(markerWithCount(importedCount))
  return { removed, added, progress: { hasBegun: true, importedCount } }
}
