/** Lets the id of a job that has failed or was removed be put again, before its deduplication window has passed. */
import * as v from '@badrap/valita'
import { JOB_HEADERS } from '@stratalog/proto'
import { allows } from '../../config/feature-levels.ts'
import type { JobContent } from '../../coordinator/queues/queue-types.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import { ID_RETENTION_MS } from './job-times.ts'
import type { QueueContext } from './queue-context.ts'

export interface ReleasedId {
  readonly jobId: string
  /** The job's timestamp. The id stays in use if a later job has it. */
  readonly putAtMs: number
}

/** `job` is null for all jobs of the queue. */
export const RELEASE_IDS: PeerRequestType<{ readonly queue: string; readonly job: ReleasedId | null }, null> = {
  kind: 'release-job-ids',
  timeoutMs: 10_000,
  request: jsonBody(
    v.object({ queue: v.string(), job: v.object({ jobId: v.string(), putAtMs: v.number() }).nullable() }),
  ),
  response: EMPTY_BODY,
}

/**
 * Errors: any error from the queue's coordinator.
 * @param content null for all jobs.
 */
export async function releaseIds(context: QueueContext, queue: string, content: JobContent | null): Promise<void> {
  const { coordinators, image, clock } = context
  if (!allows(image(), 'released-job-ids') || isDeadLetterQueue(queue)) return
  if (content === null) return void (await coordinators.send(queue, RELEASE_IDS, { queue, job: null }))
  const jobId = content.headers.findLast(({ key }) => key === JOB_HEADERS.putId)?.value?.toString()
  // Twice the window, for clock skew.
  if (jobId === undefined || content.timestampMs < clock.nowMs() - 2 * ID_RETENTION_MS) return
  await coordinators.send(queue, RELEASE_IDS, { queue, job: { jobId, putAtMs: content.timestampMs } })
}
