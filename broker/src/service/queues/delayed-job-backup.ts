/**
 * Exports a queue's delayed jobs page by page, and plans their import.
 *
 * An import stores its progress in a marker entry among the jobs. The marker expires like a deduplication id. Without
 * it, a retried import would bring back jobs that have run or were cancelled in the meantime.
 */
import type { DueJob, GroupRecordStore } from '../../coordinator/group-host/group-record-store.ts'
import { invalidField } from '../invalid-field.ts'
import { storedBytes } from './delayed-job-check.ts'
import { importMarkerId, isMarkerId } from './delayed-job-ids.ts'
import { ID_ONLY } from './job-times.ts'

export type StoredJob = Omit<DueJob, 'groupId'>

export interface DelayedJobPage {
  readonly jobs: readonly StoredJob[]
  /** Where the next page starts; null after the last one. */
  readonly afterId: string | null
}

export interface DelayedJobImport {
  /** Unique for the list of jobs and the topic that it is imported into. */
  readonly importId: string
  /** Position of the first job in that list. */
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

type JobStore = Pick<GroupRecordStore, 'delayedJob' | 'delayedEntries'>

export const PAGE_JOBS_MAX = 1000
/** A page ends once it reaches this size. */
const PAGE_BYTES = 1024 * 1024
const MARKER_KEPT_MS = 7 * 24 * 3_600_000

/** Reads one page of an export. No job may be rescheduled or removed while this runs. Errors: StoreError. */
export async function readPage(store: JobStore, groupId: string, afterId: string): Promise<DelayedJobPage> {
  const jobs: StoredJob[] = []
  let bytes = 0
  for await (const { jobId } of store.delayedEntries(groupId, afterId)) {
    const job = isMarkerId(jobId) ? null : await store.delayedJob({ groupId, jobId })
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
  const doneCount = Number(marker?.value.value?.toString() ?? 0)
  const importedCount = firstIndex + jobs.length
  if (jobs.length === 0 || importedCount <= doneCount) {
    return { removed: [], added: [], progress: { hasBegun: marker !== null, importedCount: doneCount } }
  }
  if (firstIndex > doneCount) {
    throw invalidField('first_index', `first_index is ${firstIndex}, but only ${doneCount} jobs have been imported`)
  }
  const markerAt = (count: number): DueJob => ({
    groupId,
    jobId: markerId,
    dueMs: marker?.dueMs ?? nowMs + MARKER_KEPT_MS,
    value: { ...ID_ONLY, value: Buffer.from(String(count)) },
  })
  const remainingJobs = [...new Map(jobs.slice(doneCount - firstIndex).map((job) => [job.jobId, job])).values()]
  const removed: DueJob[] = []
  const added: DueJob[] = marker === null ? [markerAt(0)] : []
  for (const job of remainingJobs) {
    if (isMarkerId(job.jobId)) throw invalidField('id', `the id ${JSON.stringify(job.jobId)} is reserved`)
    const existing = await store.delayedJob({ groupId, jobId: job.jobId })
    // A deduplication id left by an earlier topic with this name must not suppress a job.
    if (existing !== null && !replacesWaiting && (!existing.value.isPut || job.value.isPut)) continue
    if (existing !== null) removed.push(existing)
    added.push({ groupId, ...job })
  }
  added.push(markerAt(importedCount))
  return { removed, added, progress: { hasBegun: true, importedCount } }
}
