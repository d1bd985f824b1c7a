/** Converts job statuses to and from protobuf, and defines the peer requests that list, find and remove jobs. */

import * as v from '@badrap/valita'
import { nameOfCode, stratalog } from '@stratalog/proto'
import type { JobPage, JobPosition, JobQuery, JobState, JobStatus } from '../../coordinator/queues/queue-types.ts'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { invalidField } from '../invalid-field.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import { deliveryOfJob, jobMessage, type QueueName } from './queue-messages.ts'

export type { JobState, JobStatus } from '../../coordinator/queues/queue-types.ts'

const v1 = stratalog.v1

export interface JobRef extends QueueName {
  /** `PARTITION@OFFSET`, or the id with which the job was put. */
  readonly jobId: string
}

const TIMEOUT_MS = 10_000
const POSITION_PATTERN = /^(\d{1,9})@(\d{1,15})$/
const STATES: Readonly<Record<JobState, stratalog.v1.JobState>> = {
  ready: v1.JobState.JOB_STATE_READY,
  taken: v1.JobState.JOB_STATE_TAKEN,
  delayed: v1.JobState.JOB_STATE_DELAYED,
}

/** Converts a protobuf job state to its name; null for JOB_STATE_UNSPECIFIED. Errors: INVALID_REQUEST. */
export function jobStateOf(code: stratalog.v1.JobState): JobState | null {
  const state = nameOfCode(STATES, code)
  if (state !== null || code === v1.JobState.JOB_STATE_UNSPECIFIED) return state
  throw invalidField('state', `state is ${code}; it must be ready (1), taken (2), delayed (3), or 0 for any`)
}

/** Formats a position as `PARTITION@OFFSET`. In a listing, the position of a page's last job is the page token. */
export function formatJobPosition({ partition, offset }: JobPosition): string {
  return `${partition}@${offset}`
}

/** Parses `PARTITION@OFFSET`; returns null for any other text. */
export function parseJobPosition(id: string): JobPosition | null {
  const [, partition, offset] = POSITION_PATTERN.exec(id) ?? []
  return offset === undefined ? null : { partition: Number(partition), offset: Number(offset) }
}

export function jobStatusMessage(status: JobStatus): stratalog.v1.JobStatus.$Properties {
  const { job, state, retryAtMs, progress, lastError } = status
  return { job: jobMessage(job), state: STATES[state], retryAtMs: Math.round(retryAtMs ?? 0), progress, lastError }
}

function jobStatusOf(message: stratalog.v1.JobStatus): JobStatus {
  return {
    job: deliveryOfJob(message.job ?? v1.Job.create()),
    state: jobStateOf(message.state) ?? 'ready',
    retryAtMs: message.retryAtMs || null,
    progress: message.progress || null,
    lastError: message.lastError || null,
  }
}

const nameFields = { queue: v.string(), groupId: v.string() }
const JOB_REF_BODY = jsonBody<JobRef>(v.object({ ...nameFields, jobId: v.string() }))

export const LIST_JOBS: PeerRequestType<QueueName & JobQuery, JobPage> = {
  kind: 'list-jobs',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody<QueueName & JobQuery>(
    v.object({
      ...nameFields,
      state: v.union(v.literal('ready'), v.literal('taken'), v.literal('delayed'), v.null()),
      count: v.number(),
      after: v.object({ partition: v.number(), offset: v.number() }).nullable(),
    }),
  ),
  response: protobufCodec(
    v1.ListJobsResponse,
    ({ jobs, next }) => ({ jobs: jobs.map(jobStatusMessage), nextPageToken: next && formatJobPosition(next) }),
    ({ jobs, nextPageToken }) => ({ jobs: jobs.map(jobStatusOf), next: parseJobPosition(nextPageToken) }),
  ),
}

export const FIND_JOB: PeerRequestType<JobRef, JobStatus | null> = {
  kind: 'find-job',
  timeoutMs: TIMEOUT_MS,
  request: JOB_REF_BODY,
  response: protobufCodec(
    v1.GetJobResponse,
    (status) => ({ job: status && jobStatusMessage(status) }),
    ({ job }) => job && jobStatusOf(job),
  ),
}

export const REMOVE_JOB: PeerRequestType<JobRef, boolean> = {
  kind: 'remove-job',
  timeoutMs: 2 * TIMEOUT_MS,
  request: JOB_REF_BODY,
  response: jsonBody(v.boolean()),
}
