/** Selects the due jobs to enqueue as one batch, and converts them to queue records. */
import { JOB_HEADERS, jobPlacement, partitionForKey } from '@stratalog/proto'
import type { DelayedJob } from '../../coordinator/consumer-groups/group-records.ts'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import { DEAD_HEADERS, isDeadLetterQueue } from './dead-letter-format.ts'
import { type JobRecord, storedBytes, withHeader } from './delayed-job-check.ts'
import { publicId } from './delayed-job-ids.ts'
import { isSchedule } from './job-times.ts'
import type { QueueLayout } from './topic-view.ts'

export interface JobBatch {
  readonly partition: number
  readonly jobs: readonly DueJob[]
}

export interface PrioritizedJob extends JobRecord, Pick<DelayedJob, 'priority'> {}

const BYTES_MAX = 1024 * 1024

/** The first job, and the next ones for its partition. @param due in order; not empty. */
export function nextBatch(due: readonly DueJob[], layout: QueueLayout): JobBatch {
  const partition = partitionOf(due[0]!.value, layout)
  let bytes = 0
  const jobs = due
    .filter(({ value }) => partitionOf(value, layout) === partition)
    .filter(({ value }, index) => {
      bytes += storedBytes(value)
      return index === 0 || bytes <= BYTES_MAX
    })
  return { partition, jobs }
}

export function partitionOf({ key, priority }: PrioritizedJob, layout: QueueLayout): number {
  if (!layout.hasPriorities) return key === null ? 0 : partitionForKey(key, layout.partitionCount)
  const { partition } = jobPlacement(priority, layout.isByKey && key !== null)
  return partition < layout.partitionCount ? partition : 0
}

/** Adds the priority header if the job's partition does not show its priority. */
export function withPriority(job: PrioritizedJob, { hasPriorities, isByKey }: QueueLayout): JobRecord {
  const { priorityHeader } = jobPlacement(job.priority, hasPriorities && isByKey && job.key !== null)
  return priorityHeader === null ? job : withHeader(job, JOB_HEADERS.priority, priorityHeader)
}

/** A job whose caller gave an id, and each run of a schedule, carries that id in a header. */
export function withPutId({ groupId: queue, jobId, value: job }: DueJob): DelayedJob {
  const putId = job.keepsId || isSchedule(job) ? publicId(jobId) : null
  // The broker chose the id of a dead letter, which keeps the header of its job.
  const isDeadLetter = isDeadLetterQueue(queue) && job.headers.some(({ key }) => key === DEAD_HEADERS.topic)
  return putId === null || isDeadLetter ? job : withHeader(job, JOB_HEADERS.putId, putId)
}
