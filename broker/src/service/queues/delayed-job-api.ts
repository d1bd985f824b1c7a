/**
 * The client API that adds, cancels and lists delayed jobs and schedules (recurring jobs). It validates and authorizes
 * each request, and forwards it to the queue's coordinator.
 */

import { JOB_HEADERS } from '@stratalog/proto'
import { nullOnError } from '../../cluster/leader-requests.ts'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import { PRIORITY_COUNT } from '../../coordinator/queues/priorities.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import { SchemaViolationError, schemaRuleOf, type ValidateSchemas } from '../../partition/schema-rule.ts'
import { type AccessCaller, type AccessControl, CLUSTER } from '../../security/access-control.ts'
import { assertAtMost, invalidField } from '../invalid-field.ts'
import { recordBytes, totalRecordBytes } from '../record-bytes.ts'
import type { RequestContext } from '../request-context.ts'
import type { Quotas } from '../security/quotas.ts'
import { parkingName } from './delayed-job-binding.ts'
import { assertAcceptable, assertStorable, buildJobBatch } from './delayed-job-check.ts'
import { isReservedId, TOPIC_MARKER_ID } from './delayed-job-ids.ts'
import type { AddedJobs, NewDelayedJob } from './delayed-job-intake.ts'
import type { DelayedJobList, DelayedJobStatus } from './delayed-job-listing.ts'
import {
  CANCEL_JOB,
  DELAY_JOBS,
  type DelayRequest,
  FIND_DELAYED_JOB,
  LIST_DELAYED_JOBS,
} from './delayed-job-messages.ts'
import { DUE_MS_MAX, firstRunMs } from './job-times.ts'
import type { QueueContext } from './queue-context.ts'

export interface DelayedJobApiOptions extends QueueContext {
  readonly validateSchemas: ValidateSchemas
}

export interface ListRequest {
  readonly queue: string
  /** True = schedules; false = jobs that run once. */
  readonly schedules: boolean
  /** Maximum number of jobs in the page; 0 = the default of 100. */
  readonly count: number
  /** Empty for the first page. */
  readonly pageToken: string
}

export interface ListResponse {
  readonly jobs: readonly DelayedJobStatus[]
  /** Empty on the last page. */
  readonly nextPageToken: string
}

const COUNT_MAX = 1000
const DEFAULT_PAGE_SIZE = 100
const PAGE_BYTES_MAX = 1024 * 1024
const ID_LENGTH_MAX = 255
const REQUEST_ID_LENGTH_MAX = 64
const PAGE_TOKEN_LENGTH_MAX = 8192

export class DelayedJobApi {
  readonly #options: DelayedJobApiOptions

  constructor(options: DelayedJobApiOptions) {
    this.#options = options
  }

  /**
   * Adds delayed jobs, schedules, and jobs that have a producer-assigned id.
   * Errors: TOPIC_AUTHORIZATION_FAILED, INVALID_REQUEST, and any error from {@link assertAcceptable} or
   * {@link Quotas.admitWrite}.
   */
  async put(context: RequestContext, { queue, jobs, requestId }: DelayRequest): Promise<AddedJobs> {
    const { access, coordinators, scheduleOwners, quotas } = this.#options
    access.assert(context, 'write', 'topic', queue)
    if (isInternalTopic(queue)) throw internalTopicError(queue)
    if (jobs.length > COUNT_MAX) {
      throw invalidField('jobs', `jobs has ${jobs.length} entries; at most ${COUNT_MAX} are allowed`)
    }
    if (requestId.length > REQUEST_ID_LENGTH_MAX) {
      throw invalidField('request_id', `request_id has at most ${REQUEST_ID_LENGTH_MAX} characters`)
    }
    const checkedJobs = jobs.map((job) => scheduleOwners.assign(context, checkedJob(queue, job)))
    const bytes = jobs.reduce((sum, job) => sum + recordBytes(job) + Buffer.byteLength(job.jobId ?? ''), 0)
    const charged = async <Result>(work: () => Promise<Result>): Promise<Result> => {
      context.connection.produceBudget.acquire(bytes)
      return await work().finally(() => context.connection.produceBudget.release(bytes))
    }
    await charged(() => this.#assertQueueAccepts(context, queue, jobs))
    await quotas.admitWrite(context, () => bytes)
    // A retry is deduplicated by the request id, or by the ids of jobs that have `unlessPut`.
    const isSafeToRetry = requestId !== '' || jobs.every(({ jobId, unlessPut }) => jobId !== null && unlessPut)
    return await charged(() =>
      coordinators.send(queue, DELAY_JOBS, { queue, jobs: checkedJobs, requestId }, { isRepeatable: isSafeToRetry }),
    )
  }

  /** @returns whether the job was still waiting. Errors: TOPIC_AUTHORIZATION_FAILED, INVALID_REQUEST. */
  async cancel(context: RequestContext, queue: string, jobId: string): Promise<boolean> {
    const { access, coordinators } = this.#options
    access.assert(context, 'write', 'topic', queue)
    if (jobId === '') throw invalidField('id', 'id is empty: specify the job')
    return await coordinators.send(queue, CANCEL_JOB, { queue, jobId })
  }

  /**
   * Errors: TOPIC_AUTHORIZATION_FAILED, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, and any error from
   * {@link Quotas.meterRead}.
   */
  async list(context: RequestContext, { queue, schedules, count, pageToken }: ListRequest): Promise<ListResponse> {
    const { access, coordinators, lookup, quotas } = this.#options
    if (queue === '') throw invalidField('queue', 'queue is empty: specify the queue')
    access.assert(context, 'read', 'topic', queue)
    assertAtMost('count', count, COUNT_MAX)
    const query = { queue, schedules, count: count || DEFAULT_PAGE_SIZE, afterId: afterIdOf(pageToken) }
    await lookup.topic(queue)
    const read = (quotaBytes: number): Promise<DelayedJobList> => {
      const bytesMax = Math.max(1, Math.min(PAGE_BYTES_MAX, quotaBytes))
      return coordinators.send(queue, LIST_DELAYED_JOBS, { ...query, bytesMax })
    }
    const { jobs, afterId } = await quotas.meterRead(context, read, (page) => totalRecordBytes(page.jobs))
    return { jobs: jobs.map((job) => withOwnerRedacted(access, context, job)), nextPageToken: pageTokenOf(afterId) }
  }

  /** Resolves when the jobs of an undeleted topic are stored under its name. They arrive later if a coordinator is down. */
  async awaitUndeleted(formerName: string, topicId: string): Promise<void> {
    const { coordinators, image } = this.#options
    if (!image().topicsByName.has(OFFSETS_TOPIC)) return
    // A coordinator moves a name's jobs before it answers for them.
    for (const queue of [formerName, parkingName(topicId)])
      await nullOnError(coordinators.send(queue, FIND_DELAYED_JOB, { queue, jobId: TOPIC_MARKER_ID }))
  }

  async #assertQueueAccepts(context: RequestContext, queue: string, jobs: readonly NewDelayedJob[]): Promise<void> {
    const { lookup, deadLetterAccess, topicDefaults } = this.#options
    const configOf = async () => resolveTopicConfig((await lookup.topic(queue)).configs, topicDefaults)
    const config = await configOf()
    if (config.queuePriorities !== 'yes' && jobs.some(({ priority }) => priority > 0)) {
      // Priorities may have been enabled through another broker a moment ago.
      await lookup.catchUp()
      const hasPriorities = (await configOf()).queuePriorities === 'yes'
      if (!hasPriorities)
        throw invalidField('priority', `the queue '${queue}' has no priorities: it was created without them`)
    }
    // If the topic rejects a job when it is due, the job becomes a dead letter. A user who may not write dead letters
    // gets the error now instead.
    if (!deadLetterAccess.allows(context, queue)) for (const job of jobs) assertAcceptable(queue, config, job)
    // Schemas are validated only now, so that a job is not rejected later because its version was deleted meanwhile.
    const rule = schemaRuleOf(config, this.#options.validateSchemas)
    if (rule === null || jobs.length === 0) return
    const error = await rule.validate(buildJobBatch(jobs, 0, 0, 0), rule, { topic: queue })
    if (error !== null) throw error instanceof SchemaViolationError ? error.summary() : error
  }
}

/**
 * Hides a job's owner unless the caller is that owner or may describe the cluster. The Read permission on the topic
 * does not authorize the caller to see the names of other users.
 */
export function withOwnerRedacted(
  access: AccessControl,
  caller: AccessCaller,
  job: DelayedJobStatus,
): DelayedJobStatus {
  const isVisible =
    [caller.principal.name, ''].includes(job.owner) || access.allows(caller, 'describe', 'cluster', CLUSTER)
  return isVisible ? job : { ...job, owner: '' }
}

/** Validates a job, and returns it with `dueMs` set to its first run. Errors: INVALID_REQUEST, MESSAGE_TOO_LARGE. */
function checkedJob(queue: string, job: NewDelayedJob): NewDelayedJob {
  const { jobId, priority, dueMs, delayMs } = job
  if (jobId !== null && (jobId.length > ID_LENGTH_MAX || isReservedId(jobId))) {
    throw invalidField('id', `an id has at most ${ID_LENGTH_MAX} characters and must not begin with NUL`)
  }
  if (priority >= PRIORITY_COUNT) {
    throw invalidField('priority', `priority is ${priority}; it must be 0 (normal), 1 (high) or 2 (low)`)
  }
  if (!(dueMs >= 0 && dueMs <= DUE_MS_MAX)) {
    const text = `the job would be due at ${dueMs} ms since 1970; it must be 0 to ${DUE_MS_MAX}`
    throw invalidField(delayMs === undefined ? 'at_ms' : 'delay_ms', text)
  }
  const overlap = job.headers.find(({ key }) => key === JOB_HEADERS.overlap)?.value?.toString() ?? 'allow'
  if (overlap !== 'allow' && overlap !== 'skip') {
    throw invalidField('headers', `the header ${JOB_HEADERS.overlap} must be allow or skip`)
  }
  assertStorable(queue, job)
  return { ...job, dueMs: firstRunMs(job, dueMs) }
}

function pageTokenOf(afterId: string): string {
  return Buffer.from(afterId).toString('base64url')
}

/** Errors: INVALID_REQUEST. */
function afterIdOf(pageToken: string): string {
  const afterId = Buffer.from(pageToken.slice(0, PAGE_TOKEN_LENGTH_MAX), 'base64url').toString()
  if (pageTokenOf(afterId) === pageToken) return afterId
  throw invalidField('page_token', 'page_token is not valid; it must be next_page_token of the previous response')
}
