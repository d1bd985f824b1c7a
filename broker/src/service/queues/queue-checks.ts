/** Authorization checks and limits that are shared by the handlers of queue requests. */

import type { JobContent } from '../../coordinator/queues/queue-types.ts'
import type { AccessControl } from '../../security/access-control.ts'
import { invalidField } from '../invalid-field.ts'
import { recordBytes } from '../record-bytes.ts'
import type { RequestContext } from '../request-context.ts'
import type { QueueName } from './queue-messages.ts'

/** A queue and a group as clients name them. */
export interface NamedQueue {
  readonly queue: string
  /** Empty = the queue's name. */
  readonly group: string
}

/**
 * Authorizes `operation` on both the queue's topic and its group, and returns their names.
 * Errors: INVALID_REQUEST, TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED.
 */
export function authorizeQueue(
  access: Pick<AccessControl, 'assert'>,
  context: RequestContext,
  { queue, group }: NamedQueue,
  operation: 'read' | 'describe' = 'read',
): QueueName {
  if (queue === '') throw invalidField('queue', 'queue is empty: specify the queue')
  access.assert(context, operation, 'topic', queue)
  const groupId = group === '' ? queue : group
  access.assert(context, operation, 'group', groupId)
  return { queue, groupId }
}

/** Returns the leading jobs, up to and including the one with which their total size reaches `bytesMax`. */
export function takeUpToBytes<Job>(
  jobs: readonly Job[],
  bytesMax: number,
  contentOf: (job: Job) => JobContent,
): readonly Job[] {
  let bytes = 0
  return jobs.filter((job) => {
    const isWithin = bytes < bytesMax
    bytes += recordBytes(contentOf(job))
    return isWithin
  })
}
