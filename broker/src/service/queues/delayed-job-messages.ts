/** Delayed jobs as protobuf messages, and the requests about them that brokers forward to a queue's coordinator. */

import * as v from '@badrap/valita'
import { bufferOf, stratalog } from '@stratalog/proto'
import { ownerField } from '../../coordinator/consumer-groups/group-records.ts'
import { type BodyCodec, jsonBody, type PeerRequests, type PeerRequestType } from '../../peer/peer-requests.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import type { AddedJobs, NewDelayedJob } from './delayed-job-intake.ts'
import type { DelayedJobList, DelayedJobQuery, DelayedJobStatus } from './delayed-job-listing.ts'
import type { DelayedJobs } from './delayed-jobs.ts'
import { isSchedule } from './job-times.ts'
import { jobContentOf } from './queue-messages.ts'

const v1 = stratalog.v1

export interface DelayRequest {
  readonly queue: string
  readonly jobs: readonly NewDelayedJob[]
  /** Identifies the request across retries; empty = none. */
  readonly requestId: string
}

interface JobRef {
  readonly queue: string
  readonly jobId: string
}

type JobMessage = stratalog.v1.DelayedJob.$Properties
type StatusMessage = stratalog.v1.DelayedJobStatus.$Properties

const TIMEOUT_MS = 10_000

/** Adds delayed jobs at the queue's coordinator. */
export const DELAY_JOBS: PeerRequestType<DelayRequest, AddedJobs> = {
  kind: 'delay-jobs',
  timeoutMs: TIMEOUT_MS,
  request: {
    encode: ({ queue, jobs, requestId }) => {
      const writer = v1.DelayJobsRequest.encode({ queue, jobs: jobs.map(jobMessage), requestId })
      v1.ForwardedSchedules.encode({ owner: jobs.find(isSchedule)?.owner ?? null }, writer)
      const isRelative = jobs.map(({ delayMs }) => delayMs !== undefined)
      return bufferOf(v1.ForwardedDelays.encode({ isRelative }, writer).finish())
    },
    decode: (bytes) => {
      const { queue, jobs, requestId } = v1.DelayJobsRequest.decode(bytes)
      const owner = ownerField(v1.ForwardedSchedules.decode(bytes).owner)
      const { isRelative } = v1.ForwardedDelays.decode(bytes)
      const decoded = jobs.map((message, index) => {
        const job = { ...delayedJobOf(message, 0), ...(isRelative[index] && { delayMs: message.delayMs }) }
        return isSchedule(job) ? { ...job, ...owner } : job
      })
      return { queue, jobs: decoded, requestId }
    },
  },
  response: jsonBody(v.object({ ids: v.array(v.string()), duplicates: v.array(v.number()), isPending: v.boolean() })),
}

const JOB_REF_CODEC: BodyCodec<JobRef> = protobufCodec(
  v1.CancelJobRequest,
  ({ queue, jobId }) => ({ queue, id: jobId }),
  ({ queue, id }) => ({ queue, jobId: id }),
)

export const CANCEL_JOB: PeerRequestType<JobRef, boolean> = {
  kind: 'cancel-job',
  timeoutMs: TIMEOUT_MS,
  request: JOB_REF_CODEC,
  response: jsonBody(v.boolean()),
}

export const FIND_DELAYED_JOB: PeerRequestType<JobRef, DelayedJobStatus | null> = {
  kind: 'find-delayed-job',
  timeoutMs: TIMEOUT_MS,
  request: JOB_REF_CODEC,
  response: protobufCodec(
    v1.GetJobResponse,
    (status) => ({ delayed: status && delayedStatusMessage(status) }),
    ({ delayed }) => delayed && statusOfMessage(delayed),
  ),
}

export const LIST_DELAYED_JOBS: PeerRequestType<DelayedJobQuery & { readonly queue: string }, DelayedJobList> = {
  kind: 'list-delayed-jobs',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(
    v.object({
      queue: v.string(),
      schedules: v.boolean(),
      count: v.number(),
      bytesMax: v.number(),
      afterId: v.string(),
    }),
  ),
  response: protobufCodec(
    v1.ListDelayedJobsResponse,
    ({ jobs, afterId }) => ({ jobs: jobs.map(delayedStatusMessage), nextPageToken: afterId }),
    ({ jobs, nextPageToken }) => ({ jobs: jobs.map(statusOfMessage), afterId: nextPageToken }),
  ),
}

export function serveDelayedJobs(requests: Pick<PeerRequests, 'serve'>, delayed: DelayedJobs): void {
  requests.serve(DELAY_JOBS, ({ queue, jobs, requestId }) => delayed.add(queue, jobs, requestId))
  requests.serve(CANCEL_JOB, ({ queue, jobId }) => delayed.cancel(queue, jobId))
  requests.serve(FIND_DELAYED_JOB, ({ queue, jobId }) => delayed.find(queue, jobId))
  requests.serve(LIST_DELAYED_JOBS, ({ queue, ...query }) => delayed.list(queue, query))
}

/**
 * Converts a protobuf message to a delayed job. With `unlessPut`, the job is dropped as a duplicate if a job with its
 * id was enqueued recently.
 * @param nowMs the time from which the delay counts.
 */
export function delayedJobOf(message: stratalog.v1.DelayedJob, nowMs: number): NewDelayedJob {
  const { id, delayMs, atMs, everyMs, cron, timeZone, priority, unlessPut } = message
  return {
    jobId: id || null,
    ...(atMs === 0 ? { dueMs: nowMs + delayMs, delayMs } : { dueMs: atMs }),
    everyMs,
    cron,
    timeZone,
    priority,
    unlessPut,
    ...jobContentOf(message),
  }
}

export function delayedStatusMessage({ owner, ...job }: DelayedJobStatus): StatusMessage {
  return { job: jobMessage({ ...job, unlessPut: false }), owner }
}

function statusOfMessage({ job, owner }: stratalog.v1.DelayedJobStatus): DelayedJobStatus {
  const { jobId, delayMs: _, unlessPut: __, ...status } = delayedJobOf(job ?? v1.DelayedJob.create(), 0)
  return { ...status, jobId: jobId ?? '', owner }
}

function jobMessage({ jobId, dueMs, delayMs = 0, ...job }: NewDelayedJob): JobMessage {
  const { everyMs, cron, timeZone, priority, unlessPut, key, value } = job
  const headers = [...job.headers]
  return { id: jobId ?? '', atMs: dueMs, delayMs, everyMs, cron, timeZone, priority, unlessPut, key, value, headers }
}
