/**
 * Lets the id of a job that has failed or was removed be put again, before its deduplication window has passed. A
 * redrive reserves the id once more.
 *
 * Only the queue's own group counts. Otherwise a failure in another group would let that one run the job twice.
 */

import * as v from '@badrap/valita'
import { JOB_HEADERS } from '@stratalog/proto'
import type { JobContent } from '../../coordinator/queues/queue-types.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import { headerText } from './delayed-job-check.ts'
import { ID_RETENTION_MS } from './job-times.ts'
import type { QueueContext } from './queue-context.ts'
import type { QueueName } from './queue-messages.ts'

export interface ReleasedId {
  readonly jobId: string
  /** The job's timestamp. The id stays in use if a later job has it. */
  readonly putAtMs: number
  /** A redriven job releases only what a redrive has reserved, because any other job with its id is newer. */
  readonly isRedriven: boolean
}

/** `job` is null for all jobs of the queue. */
export const RELEASE_IDS: PeerRequestType<{ readonly queue: string; readonly job: ReleasedId | null }, null> = {
  kind: 'release-job-ids',
  timeoutMs: 10_000,
  request: jsonBody(
    v.object({
      queue: v.string(),
      job: v.object({ jobId: v.string(), putAtMs: v.number(), isRedriven: v.boolean() }).nullable(),
    }),
  ),
  response: EMPTY_BODY,
}

export const RESERVE_IDS: PeerRequestType<{ readonly queue: string; readonly jobIds: string[] }, null> = {
  kind: 'reserve-job-ids',
  timeoutMs: 10_000,
  request: jsonBody(v.object({ queue: v.string(), jobIds: v.array(v.string()) })),
  response: EMPTY_BODY,
}

/**
 * Errors: any error from the queue's coordinator.
 * @param content null for all jobs.
 */
export async function releaseIds(
  context: QueueContext,
  { queue, groupId }: QueueName,
  content: JobContent | null,
): Promise<void> {
  const { coordinators, clock } = context
  if (groupId !== queue || isDeadLetterQueue(queue)) return
  if (content === null) return void (await coordinators.send(queue, RELEASE_IDS, { queue, job: null }))
  const jobId = headerText(content.headers, JOB_HEADERS.putId)
  // Twice the window, for clock skew.
  if (jobId === undefined || content.timestampMs < clock.nowMs() - 2 * ID_RETENTION_MS) return
  const isRedriven = headerText(content.headers, JOB_HEADERS.redriven) === queue
  await coordinators.send(queue, RELEASE_IDS, { queue, job: { jobId, putAtMs: content.timestampMs, isRedriven } })
}

/** For jobs that are about to be redriven. Errors: any error from the queue's coordinator. */
export async function reserveIds(
  context: QueueContext,
  queue: string,
  jobs: readonly Pick<JobContent, 'headers'>[],
): Promise<void> {
  const jobIds = jobs
    .filter((job) => (headerText(job.headers, JOB_HEADERS.onlyGroup) ?? queue) === queue)
    .flatMap((job) => headerText(job.headers, JOB_HEADERS.putId) ?? [])
  if (jobIds.length > 0) await context.coordinators.send(queue, RESERVE_IDS, { queue, jobIds })
}
