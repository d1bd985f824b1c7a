/**
 * Handlers for work queues over plain HTTP. Jobs are not tied to a connection here, so a disconnect does not release a
 * lock.
 */

import { bytesAsJson, DEAD_SUFFIX, deadLetterRef, JOB_HEADERS, jobIdOf, StratalogError } from '@stratalog/proto'
import type {
  Binding,
  ControlsOperations,
  DelayedJob,
  DelayedJobList,
  DelayedOperations,
  Job,
  JobEntry,
  JobFailure,
  JobsOperations,
  LargestKeys,
  QueueControls,
  QueueControlsChange,
  QueueGroupSummary,
  QueueSummary,
  QueuesOperations,
} from '@stratalog/proto/http-api'
import { invalidField } from '../../../service/invalid-field.ts'
import type { ControlsChange, GroupControls } from '../../../service/queues/controls-messages.ts'
import type { ListRequest } from '../../../service/queues/delayed-job-api.ts'
import type { DelayedJobStatus } from '../../../service/queues/delayed-job-listing.ts'
import type { JobStatus } from '../../../service/queues/job-messages.ts'
import type { ListedGroup, ListedQueue } from '../../../service/queues/queue-list.ts'
import type { Delivery } from '../../../service/queues/queue-messages.ts'
import { type JobResult, jobErrorOf, progressOutcome } from '../../../service/queues/queue-messages.ts'
import type { QueueStats } from '../../../service/queues/queue-stats.ts'
import { whileAuthorized } from '../../../service/request-context.ts'
import { isFromBrowser } from '../browser-guard.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import { putJob, requestJob } from './put-job.ts'
import { recordAsJson } from './records/record-json.ts'

/** Indexed by priority level. */
const PRIORITY_NAMES = ['normal', 'high', 'low'] as const

type Outcome = JobResult['outcome']

interface JobPath {
  readonly queue: string
  /** The token of a taken job (see `deliveryOf`). */
  readonly job: string
  readonly group?: string
}

type Operations = QueuesOperations & ControlsOperations & JobsOperations & DelayedOperations

export function queueHandlers(options: HandlerOptions): Handlers<Operations> {
  return {
    ...workHandlers(options),
    ...queueControlHandlers(options),
    ...jobHandlers(options),
    ...delayedJobHandlers(options),
  }
}

function workHandlers(options: HandlerOptions): Handlers<QueuesOperations> {
  const { services } = options
  const { queues } = services
  const submitOutcome = async (
    call: HttpCall,
    { queue, job, group = '' }: JobPath,
    outcome: Outcome,
  ): Promise<void> => {
    const [error = null] = await queues.applyResults(call, queue, group, [{ delivery: deliveryOf(job), outcome }])
    if (error !== null) throw error
  }
  return {
    describeQueue: async (call, { queue, group = '' }) => {
      const state = await queues.describe(call, queue, group)
      const { ready, taken, delayed, scheduled, dead, oldestAtMs, waitingWorkers, largestKeys } = state
      const showsKeys = options.settings['console.records'] || !isFromBrowser(call.request)
      return {
        queue,
        group: group === '' ? queue : group,
        readyCount: ready,
        takenCount: taken,
        delayedCount: delayed,
        scheduledCount: scheduled,
        deadCount: dead,
        oldestAtMs,
        waitingWorkerCount: waitingWorkers,
        controls: controlsAsJson(state.controls),
        ...(largestKeys && showsKeys && { largestKeys: largestKeysAsJson(largestKeys) }),
      }
    },
    putJob: (call, parameters) => putJob(services, call, parameters),
    requestJob: (call, parameters) => requestJob(services, call, parameters),
    cancelJob: async (call, { queue, job }) => ({ cancelled: await queues.cancel(call, queue, job) }),
    takeJobs: async (call, { queue, group = '', count, waitMs, lockMs }) => {
      const { deliveries, warnings } = await queues.take(call, { queue, group, lockMs }, count, waitMs)
      return {
        jobs: deliveries.map((job) => jobAsJson(queue, job)),
        ...(warnings.length > 0 && { warnings }),
      }
    },
    peekJobs: async (call, { queue, group = '', count }) => {
      const jobs = await whileAuthorized(call, queues.peek(call, queue, group, count))
      return { jobs: jobs.map((job) => jobAsJson(queue, job)) }
    },
    purgeQueue: (call, { queue, group = '' }) => queues.purge(call, queue, group),
    endJob: (call, path) => submitOutcome(call, path, { kind: 'done' }),
    retryJob: (call, path, body) =>
      submitOutcome(call, path, { kind: 'retry', delayMs: path.delayMs ?? null, ...errorFieldOf(body) }),
    failJob: (call, path, body) => {
      const errorField = errorFieldOf(body)
      return submitOutcome(call, path, {
        kind: 'fail',
        reason: path.reason || (errorField.error?.message ?? ''),
        ...errorField,
      })
    },
    reportProgress: async (call, path) => {
      return await submitOutcome(call, path, progressOutcome(await whileAuthorized(call, call.readText())))
    },
    extendJob: (call, path) => submitOutcome(call, path, { kind: 'extend' }),
  }
}

function largestKeysAsJson({ keys, unread }: NonNullable<QueueStats['largestKeys']>): LargestKeys {
  return {
    keys: keys.map(({ key, ready, taken }) => ({ ...bytesAsJson('key', key), readyCount: ready, takenCount: taken })),
    unreadCount: unread,
  }
}

function errorFieldOf({ error }: JobFailure): { readonly error?: ReturnType<typeof jobErrorOf> } {
  return error === undefined ? {} : { error: jobErrorOf(error) }
}

/** Parses the token of a taken job: `partition-offset-attempt-epoch`. Errors: INVALID_REQUEST. */
function deliveryOf(job: string): JobResult['delivery'] {
  const [, partition, offset, attempt, epoch] = /^(\d{1,10})-(\d{1,16})-(\d{1,9})-(\d{1,10})$/.exec(job) ?? []
  if (epoch === undefined) {
    throw invalidField(
      'job',
      `job is ${JSON.stringify(job)}; it must be the \`job\` field of a taken job, such as 0-4711-1-3`,
    )
  }
  return { partition: Number(partition), offset: Number(offset), attempt: Number(attempt), epoch: Number(epoch) }
}

/**
 * HTTP handlers that list queues and change the controls of a queue's group: whether it is paused, its rate limit, and
 * its bindings (filters on job keys and headers).
 */
function queueControlHandlers({ services }: HandlerOptions): Handlers<ControlsOperations> {
  const { controls, list } = services.queueAdmin
  return {
    listQueues: async (call) => {
      const { queues, errors } = await list.list(call)
      return { queues: queues.map(queueAsJson), errors: errors.map(apiErrorOf) }
    },
    alterQueue: async (call, { queue, group = '' }, change) => {
      return controlsAsJson(await controls.alter(call, queue, group, changeOf(change)))
    },
  }
}

/** Converts a group's controls to JSON. Header values are decoded as UTF-8. */
function controlsAsJson({ isPaused, rateLimit, bindings }: GroupControls): QueueControls {
  return {
    paused: isPaused,
    rateLimit,
    bindings: bindings.map(({ keyPattern, headers }) => ({
      ...(keyPattern !== '' && { key: keyPattern }),
      ...(headers.length > 0 && {
        headers: Object.fromEntries(headers.map(({ key, value }) => [key, value?.toString() ?? null])),
      }),
    })),
  }
}

function changeOf({ paused, rateLimit, bindings }: QueueControlsChange): ControlsChange {
  return {
    ...(paused !== undefined && { isPaused: paused }),
    ...(rateLimit !== undefined && { rateLimit }),
    ...(bindings !== undefined && { bindings: bindings.map(bindingOf) }),
  }
}

function bindingOf({ key: keyPattern = '', headers = {} }: Binding): GroupControls['bindings'][number] {
  return {
    keyPattern,
    headers: Object.entries(headers).map(([key, value]) => ({
      key,
      value: value === null ? null : Buffer.from(value),
    })),
  }
}

function queueAsJson({ scheduled, dead, groups, ...queue }: ListedQueue): QueueSummary {
  return { ...queue, scheduledCount: scheduled, deadCount: dead, groups: groups.map(groupAsJson) }
}

function groupAsJson({ groupId, isPaused, counts, waitingWorkerCount }: ListedGroup): QueueGroupSummary {
  return {
    group: groupId,
    readyCount: counts?.ready ?? null,
    takenCount: counts?.taken ?? null,
    delayedCount: counts?.delayed ?? null,
    oldestAtMs: counts?.oldestAtMs ?? null,
    waitingWorkerCount,
    paused: isPaused,
  }
}

/** HTTP handlers that list, get and remove the unfinished jobs of a queue. */
function jobHandlers({ services }: HandlerOptions): Handlers<JobsOperations> {
  const { jobs } = services
  return {
    listJobs: async (call, { queue, group = '', state = null, count, pageToken }) => {
      const page = await jobs.list(call, { queue, group, state, count, pageToken })
      return { jobs: page.jobs.map((job) => entryOf(queue, job)), nextPageToken: page.nextPageToken }
    },
    getJob: async (call, { queue, group = '', id }) => {
      const { job, delayed } = await jobs.get(call, { queue, group, id: refOf(queue, id) })
      if (job !== null) return { job: entryOf(queue, job) }
      if (delayed !== null) return { delayed: delayedJobAsJson(delayed) }
      const hint = 'The job is finished, or has never existed. Dead letters are in the queue with the suffix `.dead`.'
      throw new StratalogError('RESOURCE_NOT_FOUND', `queue ${queue} has no unfinished job ${id}`, { hint })
    },
    removeJob: async (call, { queue, group = '', id }) => ({
      removed: await jobs.remove(call, { queue, group, id: refOf(queue, id) }),
    }),
  }
}

function refOf(queue: string, id: string): string {
  return queue.endsWith(DEAD_SUFFIX) ? deadLetterRef(id) : id
}

function entryOf(queue: string, { job, state, retryAtMs, progress, lastError }: JobStatus): JobEntry {
  const { job: _token, ...fields } = jobAsJson(queue, job)
  return {
    ...fields,
    state,
    ...(retryAtMs !== null && { retryAtMs: Math.round(retryAtMs) }),
    ...(progress !== null && { progress: JSON.parse(progress) }),
    ...(lastError !== null && { lastError }),
  }
}

/** Lists delayed jobs and schedules, and redrives dead letters. */
function delayedJobHandlers({ services }: HandlerOptions): Handlers<DelayedOperations> {
  const list = async (call: HttpCall, request: ListRequest): Promise<DelayedJobList> => {
    const { jobs, nextPageToken } = await whileAuthorized(call, services.delayedJobs.list(call, request))
    return { jobs: jobs.map(delayedJobAsJson), nextPageToken: nextPageToken || null }
  }
  return {
    listSchedules: (call, request) => list(call, { ...request, schedules: true }),
    listDelayedJobs: (call, request) => list(call, { ...request, schedules: false }),
    redriveJobs: async (call, { queue }, { ids, count = 0 }) => {
      if (ids?.length === 0)
        throw invalidField('ids', 'ids is empty: list the ids of dead letters, or omit it to select the oldest ones')
      const refs = (ids ?? []).map((id) => refOf(queue + DEAD_SUFFIX, id))
      return { redrivenCount: await services.redrives.redrive(call, { queue, ids: refs, count }) }
    },
  }
}

function delayedJobAsJson(job: DelayedJobStatus): DelayedJob {
  return {
    id: job.jobId,
    runAtMs: job.dueMs,
    everyMs: job.everyMs || null,
    cron: job.cron || null,
    timeZone: job.timeZone || null,
    priority: PRIORITY_NAMES[job.priority] ?? 'normal',
    owner: job.owner || null,
    ...bytesAsJson('key', job.key),
    ...bytesAsJson('value', job.value),
    headers: job.headers.map(({ key, value }) => ({ key, ...bytesAsJson('value', value) })),
  }
}

/** Converts a delivered queue job to the JSON form of the HTTP API. */
function jobAsJson(queue: string, delivery: Delivery): Job {
  const { partition, offset, attempt, epoch, content, lockedUntilMs, countedAttempts } = delivery
  const { timestampMs, key, value, headers } = content
  const record = recordAsJson(partition, { offset, timestamp: timestampMs, key, value, headers: [...headers] })
  const { partition: _, offset: __, timestamp, ...fields } = record
  const position = `${partition}@${offset}`
  const putId = headers.findLast((header) => header.key === JOB_HEADERS.putId)?.value ?? null
  return {
    // `job` identifies this delivery, whereas `id` identifies the job across all its deliveries.
    job: `${partition}-${offset}-${attempt}-${epoch}`,
    id: jobIdOf(queue, position, headers),
    position,
    ...(putId !== null && { putId: putId.toString() }),
    attempt: countedAttempts,
    putAtMs: timestamp,
    ...(lockedUntilMs > 0 && { lockedUntilMs: Math.round(lockedUntilMs) }),
    ...fields,
  }
}
