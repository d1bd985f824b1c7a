/**
 * Converts jobs to and from the protobuf messages that the client and peer protocols share. Also defines the peer
 * requests with which brokers forward queue operations to the coordinator.
 */

import * as v from '@badrap/valita'
import { bufferOf, fromErrorDetail, type StratalogError, stratalog, toErrorDetail } from '@stratalog/proto'
import { controlsMessage, controlsOf } from '../../coordinator/consumer-groups/controls-codec.ts'
import type { FinishedRange } from '../../coordinator/consumer-groups/group-queues.ts'
import type {
  Delivery,
  GroupControls,
  JobContent,
  JobError,
  JobResult,
  Outcome,
} from '../../coordinator/queues/queue-types.ts'
import { type BodyCodec, EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { invalidField } from '../invalid-field.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import type { QueueStats } from './queue-stats.ts'

export type { Delivery, JobResult } from '../../coordinator/queues/queue-types.ts'

const v1 = stratalog.v1

export interface QueueName {
  /** The topic name. */
  readonly queue: string
  readonly groupId: string
}

/**
 * A worker's permissions. The broker that authenticated the worker determines them, because the coordinator does not
 * know the user of a forwarded request.
 */
export interface WorkerPermissions {
  /** Whether the worker's failed jobs may be written to the dead-letter topic; see DeadLetterAccess.allows. */
  readonly mayDeadLetter: boolean
}

/** A worker's report of its jobs' results, such as done, retry or fail. */
export interface SettleRequest extends QueueName, WorkerPermissions {
  readonly results: readonly JobResult[]
}

export interface TakeRequest extends QueueName, WorkerPermissions {
  /** No more jobs are added once a response reaches this size; Infinity = no limit. */
  readonly bytesMax: number
  /** Identifies the request so that it can be cancelled; see take-cancellation.ts. */
  readonly takeId?: string
  readonly lockMs: number
  readonly count: number
  readonly waitMs: number
}

export interface QueueState extends QueueStats {
  readonly controls: GroupControls
}

type ResultErrors = readonly (StratalogError | null)[]

const TIMEOUT_MS = 10_000
const RETRY_DELAY_MS_MAX = 24 * 3_600_000
const REASON_LENGTH_MAX = 4096
const ERROR_NAME_LENGTH_MAX = 255
const STACK_LENGTH_MAX = 8192
const PROGRESS_BYTES_MAX = 4096

export function jobMessage(job: Delivery): stratalog.v1.Job.$Properties {
  const { partition, offset, attempt, epoch, content, lockedUntilMs, countedAttempts } = job
  const { timestampMs, key, value, headers } = content
  return {
    delivery: { partition, offset, attempt, epoch },
    putAtMs: timestampMs,
    key,
    value,
    headers: headers.length === 0 ? null : [...headers],
    lockedUntilMs: Number.isFinite(lockedUntilMs) ? Math.round(lockedUntilMs) : 0,
    countedAttempts: countedAttempts === attempt ? null : countedAttempts,
  }
}

export function deliveryOfJob(job: stratalog.v1.Job): Delivery {
  const delivery = job.delivery ?? v1.JobDelivery.create()
  return {
    ...delivery,
    lockedUntilMs: job.lockedUntilMs,
    countedAttempts: job.countedAttempts ?? delivery.attempt,
    content: { timestampMs: job.putAtMs, ...jobContentOf(job) },
  }
}

/** The buffers are views of the message's bytes. */
export function jobContentOf({
  key,
  value,
  headers,
}: Pick<stratalog.v1.Job, 'key' | 'value' | 'headers'>): Pick<JobContent, 'key' | 'value' | 'headers'> {
  return {
    key: bufferOf(key),
    value: bufferOf(value),
    headers: headers.map((header) => ({ key: header.key, value: bufferOf(header.value) })),
  }
}

/** Errors: INVALID_REQUEST. */
export function jobResultOf(message: stratalog.v1.JobResult): JobResult {
  const { delivery } = message
  if (!delivery) throw invalidField('results', 'a result has no delivery: specify the job that it belongs to')
  return { delivery, outcome: outcomeOf(message) }
}

function outcomeOf(message: stratalog.v1.JobResult): Outcome {
  const { done, retry, fail, extend, giveBack, doneWith, progress, error } = message
  if (done) return { kind: 'done' }
  if (extend) return { kind: 'extend' }
  if (giveBack) return { kind: 'give-back' }
  if (doneWith) return { kind: 'stage', transaction: doneWith }
  if (progress !== null) return progressOutcome(progress)
  const errorField = error && { error: jobErrorOf(error) }
  if (fail !== null) return { kind: 'fail', reason: fail.slice(0, REASON_LENGTH_MAX), ...errorField }
  if (!retry)
    throw invalidField(
      'results',
      'a result has no outcome: set done, retry, fail, extend, give_back, done_with or progress',
    )
  const { delayMs } = retry
  if (delayMs !== null && delayMs > RETRY_DELAY_MS_MAX) {
    throw invalidField('delay_ms', `delay_ms is ${delayMs}; at most ${RETRY_DELAY_MS_MAX} (24 h) is allowed`)
  }
  return retry.isPostponed ? { kind: 'postpone', delayMs: delayMs ?? 0 } : { kind: 'retry', delayMs, ...errorField }
}

/** Truncates each field to its limit. */
export function jobErrorOf({ name, message, stack }: stratalog.v1.JobError.$Properties): JobError {
  return {
    name: (name ?? '').slice(0, ERROR_NAME_LENGTH_MAX),
    message: (message ?? '').slice(0, REASON_LENGTH_MAX),
    stack: (stack ?? '').slice(0, STACK_LENGTH_MAX),
  }
}

/** Errors: INVALID_REQUEST for text that is too long or is not JSON. */
export function progressOutcome(progress: string): Outcome {
  const bytes = Buffer.byteLength(progress)
  if (bytes > PROGRESS_BYTES_MAX) {
    throw invalidField('progress', `progress has ${bytes} bytes; at most ${PROGRESS_BYTES_MAX} are allowed`)
  }
  try {
    JSON.parse(progress)
  } catch {
    throw invalidField('progress', 'progress is not valid JSON')
  }
  return { kind: 'progress', progress }
}

function resultMessage({ delivery, outcome }: JobResult): stratalog.v1.JobResult.$Properties {
  switch (outcome.kind) {
    case 'done':
      return { delivery, done: true }
    case 'extend':
      return { delivery, extend: true }
    case 'give-back':
      return { delivery, giveBack: true }
    case 'postpone':
      return { delivery, retry: { delayMs: outcome.delayMs, isPostponed: true } }
    case 'lost':
      return { delivery, retry: { delayMs: 0 } }
    case 'stage':
      return { delivery, doneWith: outcome.transaction }
    case 'fail':
      return { delivery, fail: outcome.reason, error: outcome.error ?? null }
    case 'progress':
      return { delivery, progress: outcome.progress }
    case 'retry':
      return { delivery, retry: { delayMs: outcome.delayMs }, error: outcome.error ?? null }
  }
}

export function rejectionMessages(errors: ResultErrors): stratalog.v1.JobRefusal.$Properties[] {
  return errors.flatMap((error, index) => (error === null ? [] : [{ index, error: toErrorDetail(error) }]))
}

export function statsMessage({ controls, ...stats }: QueueState): stratalog.v1.DescribeQueueResponse.$Properties {
  return {
    ...stats,
    oldestAtMs: stats.oldestAtMs ?? -1,
    partitions: [...stats.partitions],
    largestKeys: stats.largestKeys ? { ...stats.largestKeys, keys: [...stats.largestKeys.keys] } : null,
    controls: controlsMessage(controls),
  }
}

const JOBS_CODEC: BodyCodec<readonly Delivery[]> = protobufCodec(
  v1.TakeJobsResponse,
  (jobs) => ({ jobs: jobs.map(jobMessage) }),
  ({ jobs }) => jobs.map(deliveryOfJob),
)

const QUEUE_NAME_CODEC: BodyCodec<QueueName> = protobufCodec(
  v1.DescribeQueueRequest,
  ({ queue, groupId }) => ({ queue, group: groupId }),
  ({ queue, group }) => ({ queue, groupId: group }),
)

/** Long-polls for jobs. The sender must add the request's `waitMs` to the timeout. */
export const TAKE_JOBS: PeerRequestType<TakeRequest, readonly Delivery[]> = {
  kind: 'take-jobs',
  timeoutMs: TIMEOUT_MS,
  request: {
    encode: ({ queue, groupId, lockMs, count, waitMs, mayDeadLetter, bytesMax, takeId }) => {
      const writer = v1.TakeJobsRequest.encode({ start: { queue, group: groupId, lockMs }, count, waitMs })
      const worker = {
        deadLettersDenied: !mayDeadLetter,
        bytesMax: Number.isFinite(bytesMax) ? bytesMax : 0,
        takeId: takeId || null,
      }
      return bufferOf(v1.ForwardedWorker.encode(worker, writer).finish())
    },
    decode: (bytes) => {
      const { start, count, waitMs } = v1.TakeJobsRequest.decode(bytes)
      const { queue, group, lockMs } = start ?? v1.WorkStart.create()
      const { deadLettersDenied, bytesMax, takeId } = v1.ForwardedWorker.decode(bytes)
      return {
        queue,
        groupId: group,
        lockMs,
        count,
        waitMs,
        mayDeadLetter: !deadLettersDenied,
        bytesMax: bytesMax || Number.POSITIVE_INFINITY,
        takeId,
      }
    },
  },
  response: JOBS_CODEC,
}

export const SETTLE_JOBS: PeerRequestType<SettleRequest, ResultErrors> = {
  kind: 'settle-jobs',
  timeoutMs: TIMEOUT_MS,
  request: {
    encode: ({ queue, groupId, results, mayDeadLetter }) => {
      const writer = v1.SettleJobsRequest.encode({ queue, group: groupId, results: results.map(resultMessage) })
      const lostResults: number[] = []
      for (const [index, { outcome }] of results.entries()) if (outcome.kind === 'lost') lostResults.push(index)
      return bufferOf(v1.ForwardedWorker.encode({ deadLettersDenied: !mayDeadLetter, lostResults }, writer).finish())
    },
    decode: (bytes) => {
      const { queue, group, results: messages } = v1.SettleJobsRequest.decode(bytes)
      const { deadLettersDenied, lostResults } = v1.ForwardedWorker.decode(bytes)
      const lost = new Set(lostResults)
      const results = messages.map(jobResultOf).map((result, index): JobResult => {
        return lost.has(index) ? { ...result, outcome: { kind: 'lost' } } : result
      })
      return { queue, groupId: group, results, mayDeadLetter: !deadLettersDenied }
    },
  },
  // One entry per result; an entry without an error means success.
  response: protobufCodec(
    v1.SettleJobsResponse,
    (errors) => ({ refusals: errors.map((error, index) => ({ index, error: error && toErrorDetail(error) })) }),
    ({ refusals }) => refusals.map(({ error }) => error && fromErrorDetail(error)),
  ),
}

export const DESCRIBE_QUEUE: PeerRequestType<QueueName, QueueState> = {
  kind: 'describe-queue',
  timeoutMs: TIMEOUT_MS,
  request: QUEUE_NAME_CODEC,
  response: protobufCodec(v1.DescribeQueueResponse, statsMessage, ({ scheduled: _, dead: __, ...stats }) => {
    return {
      ...stats,
      largestKeys: stats.largestKeys
        ? {
            keys: stats.largestKeys.keys.map(({ key, ready, taken }) => ({ key: bufferOf(key), ready, taken })),
            unread: stats.largestKeys.unread,
          }
        : undefined,
      controls: controlsOf(stats.controls),
      oldestAtMs: stats.oldestAtMs === -1 ? null : stats.oldestAtMs,
    }
  }),
}

export const PEEK_JOBS: PeerRequestType<QueueName & { readonly count: number }, readonly Delivery[]> = {
  kind: 'peek-jobs',
  timeoutMs: TIMEOUT_MS,
  request: protobufCodec(
    v1.PeekJobsRequest,
    ({ queue, groupId, count }) => ({ queue, group: groupId, count }),
    ({ queue, group, count }) => ({ queue, groupId: group, count }),
  ),
  response: JOBS_CODEC,
}

export const PURGE_QUEUE: PeerRequestType<QueueName, null> = {
  kind: 'purge-queue',
  timeoutMs: TIMEOUT_MS,
  request: QUEUE_NAME_CODEC,
  response: EMPTY_BODY,
}

export const COUNT_DELAYED_JOBS: PeerRequestType<QueueName, number> = {
  kind: 'count-delayed-jobs',
  timeoutMs: TIMEOUT_MS,
  request: QUEUE_NAME_CODEC,
  response: jsonBody(v.number()),
}

export function encodeRoute(controls: GroupControls): string {
  return Buffer.from(stratalog.v1.QueueControls.encode(controlsMessage(controls)).finish()).toString('base64')
}

export function decodeRoute(text: string): GroupControls {
  return controlsOf(stratalog.v1.QueueControls.decode(Buffer.from(text, 'base64')))
}

const FINISHED_RANGE = { endOffset: v.number(), openCount: v.number() }

/** Tells a partition's leader what all groups have finished, which then does not count against `queue.max.records`. */
export const QUEUE_PROGRESS: PeerRequestType<
  FinishedRange & { readonly topicId: string; readonly partition: number },
  null
> = {
  kind: 'queue-progress',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(v.object({ topicId: v.string(), partition: v.number(), ...FINISHED_RANGE })),
  response: jsonBody(v.null()),
}

/** Returns the first unfinished offsets on a topic, for each group that a broker coordinates. */
export const QUEUE_STARTS: PeerRequestType<
  { readonly queue: string; readonly topicId: string; readonly partitionCount: number },
  {
    /** For each group, its first unfinished offset in each partition. */
    readonly groups: readonly (readonly (number | null)[])[]
    /** Whether `groups` includes the queue's default group, which has the queue's name. */
    readonly hasOwn: boolean
    /** False while the broker is still loading a partition of the offsets topic, so that groups may be missing. */
    readonly isComplete: boolean
    /** The partitions of the offsets topic that `groups` covers. */
    readonly partitions: readonly number[]
    /** For each group, what it has finished in each partition. */
    readonly finished: readonly (readonly FinishedRange[])[]
    /** The id and the base64 QueueControls of each group with bindings. */
    readonly routes: readonly (readonly [groupId: string, controls: string])[]
  }
> = {
  kind: 'queue-starts',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(v.object({ queue: v.string(), topicId: v.string(), partitionCount: v.number() })),
  response: jsonBody(
    v.object({
      groups: v.array(v.array(v.union(v.number(), v.null()))),
      hasOwn: v.boolean(),
      isComplete: v.boolean(),
      partitions: v.array(v.number()),
      finished: v.array(v.array(v.object(FINISHED_RANGE))),
      routes: v.array(v.tuple([v.string(), v.string()])),
    }),
  ),
}
