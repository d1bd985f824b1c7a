/** Lists, finds and removes individual jobs of a queue. Any broker serves these requests. */

import { ORIGINAL_ID_PREFIX } from '@stratalog/proto'
import type { JobState, JobStatus } from '../../coordinator/queues/queue-types.ts'
import { whileAuthorized } from '../../security/call-authorization.ts'
import { assertAtMost, invalidField } from '../invalid-field.ts'
import { recordBytes, totalRecordBytes } from '../record-bytes.ts'
import type { RequestContext } from '../request-context.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import { withOwnerRedacted } from './delayed-job-api.ts'
import type { DelayedJobStatus } from './delayed-job-listing.ts'
import { FIND_DELAYED_JOB } from './delayed-job-messages.ts'
import { FIND_JOB, formatJobPosition, type JobRef, LIST_JOBS, parseJobPosition, REMOVE_JOB } from './job-messages.ts'
import type { QueueApi } from './queue-api.ts'
import { authorizeQueue, type NamedQueue, takeUpToBytes } from './queue-checks.ts'
import type { QueueContext } from './queue-context.ts'

export interface JobApiOptions extends QueueContext {
  readonly queues: Pick<QueueApi, 'cancel'>
}

export interface ListJobs extends NamedQueue {
  /** Lists only jobs in this state; null = any state. */
  readonly state: JobState | null
  /** The page size; 0 selects the default of 100. */
  readonly count: number
  /** Empty = the first page. */
  readonly pageToken: string
}

export interface ListedJobs {
  readonly jobs: readonly JobStatus[]
  /** Null on the last page. */
  readonly nextPageToken: string | null
}

export interface NamedJob extends NamedQueue {
  /** `PARTITION@OFFSET`, or the id that the producer gave to the job. */
  readonly id: string
}

/** At most one of the fields is set. */
export interface FoundJob {
  readonly job: JobStatus | null
  readonly delayed: DelayedJobStatus | null
}

const PAGE_SIZE = { default: 100, max: 1000 }
const ID_LENGTH_MAX = 255

export class JobApi {
  readonly #options: JobApiOptions

  constructor(options: JobApiOptions) {
    this.#options = options
  }

  /** Errors: INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, authorization errors and coordinator errors. */
  async list(context: RequestContext, request: ListJobs): Promise<ListedJobs> {
    const { access, coordinators, quotas } = this.#options
    const { state, count, pageToken } = request
    const name = authorizeQueue(access, context, request)
    assertAtMost('count', count, PAGE_SIZE.max)
    const after = parseJobPosition(pageToken)
    if (after === null && pageToken !== '')
      throw invalidField('page_token', 'page_token is not from a previous response')
    const list = async (bytesMax: number): Promise<ListedJobs> => {
      const query = { ...name, state, count: count || PAGE_SIZE.default, after }
      const page = await coordinators.send(name.groupId, LIST_JOBS, query)
      const jobs = takeUpToBytes(page.jobs, Math.max(1, bytesMax), ({ job }) => job.content)
      const next = jobs.length < page.jobs.length ? jobs.at(-1)!.job : page.next
      return { jobs, nextPageToken: next && formatJobPosition(next) }
    }
    return await whileAuthorized(context, quotas.meterRead(context, list, listedBytes))
  }

  /** Errors: as {@link list}. */
  async get(context: RequestContext, request: NamedJob): Promise<FoundJob> {
    const { access, coordinators, quotas } = this.#options
    const name = await this.#authorizeJob(context, request)
    const find = async (): Promise<FoundJob> => {
      // Check the delayed jobs before the queue, so that a job that becomes due in between is still found.
      const delayed = await this.#findDelayed(name)
      if (delayed !== null) return { job: null, delayed: withOwnerRedacted(access, context, delayed) }
      return { job: await coordinators.send(name.groupId, FIND_JOB, name), delayed: null }
    }
    return await whileAuthorized(context, quotas.meterRead(context, find, foundBytes))
  }

  /**
   * Removes a job. A delayed job or a schedule is cancelled, which requires the Write permission on the topic. Any
   * other job is marked as finished for the group.
   * Errors: as {@link list}; NETWORK_EXCEPTION if it is unknown whether the job was removed.
   * @returns false for a job that is finished or unknown.
   */
  async remove(context: RequestContext, request: NamedJob): Promise<boolean> {
    const { coordinators, queues } = this.#options
    const name = await this.#authorizeJob(context, request)
    if ((await this.#findDelayed(name)) !== null && (await queues.cancel(context, name.queue, name.jobId))) return true
    // The request is not retried, because a retry could remove another job that has the same id.
    return await coordinators.send(name.groupId, REMOVE_JOB, name, { isRepeatable: false })
  }

  async #authorizeJob(context: RequestContext, request: NamedJob): Promise<JobRef> {
    const { access, lookup } = this.#options
    const { id } = request
    const name = authorizeQueue(access, context, request)
    if (id === '' || id.length > ID_LENGTH_MAX) {
      throw invalidField('id', `id has ${id.length} characters; it must have 1 to ${ID_LENGTH_MAX}`)
    }
    await lookup.topic(name.queue)
    // A redriven job has left its position, but keeps it as its id.
    const isOriginal = !isDeadLetterQueue(name.queue) && parseJobPosition(id) !== null
    return { ...name, jobId: isOriginal ? ORIGINAL_ID_PREFIX + id : id }
  }

  /** Returns null for an id of the form `PARTITION@OFFSET`, which always refers to a job in the log. */
  async #findDelayed({ queue, jobId }: JobRef): Promise<DelayedJobStatus | null> {
    if (parseJobPosition(jobId.replace(ORIGINAL_ID_PREFIX, '')) !== null) return null
    return await this.#options.coordinators.send(queue, FIND_DELAYED_JOB, { queue, jobId })
  }
}

export function listedBytes({ jobs }: ListedJobs): number {
  return totalRecordBytes(jobs.map(({ job }) => job.content))
}

export function foundBytes({ job, delayed }: FoundJob): number {
  const content = job?.job.content ?? delayed
  return content === null ? 0 : recordBytes(content)
}
