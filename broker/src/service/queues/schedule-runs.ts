/**
 * Finds out whether the previous run of a schedule that must not overlap is still unfinished in the queue's default
 * group, or in the groups that stand in for it. The position of the last run is only a hint: without it, the backlog is
 * searched for the schedule's id.
 */
import { isStratalogError, JOB_HEADERS } from '@stratalog/proto'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import type { JobPosition, JobStatus } from '../../coordinator/queues/queue-types.ts'
import { publicId } from './delayed-job-ids.ts'
import { formatJobPosition } from './job-messages.ts'
import { isSchedule } from './job-times.ts'

/** Looks up an unfinished job by its position or its id. Errors: as JobListing.find. */
export type FindJob = (queue: string, jobId: string) => Promise<JobStatus | null>

const POSITION_COUNT_MAX = 10_000

export class ScheduleRuns {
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

function forbidsOverlap({ value }: DueJob): boolean {
  return (
    isSchedule(value) && value.headers.some((each) => each.key === JOB_HEADERS.overlap && String(each.value) === 'skip')
  )
}
