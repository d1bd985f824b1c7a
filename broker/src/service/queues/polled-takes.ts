/**
 * Serves workers that poll for jobs, over HTTP or with the TakeJobs RPC. This code runs on the broker that the client
 * is connected to, and forwards each poll to the group's coordinator.
 *
 * Invariant: jobs that are known not to have reached the client are released, so that the failed delivery does
 * not count as an attempt.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Delivery, JobResult } from '../../coordinator/queues/queue-types.ts'
import { interruptionOf, whileAuthorized } from '../../security/call-authorization.ts'
import type { RequestContext } from '../request-context.ts'
import type { QueueContext } from './queue-context.ts'
import { type QueueName, SETTLE_JOBS, TAKE_JOBS, type TakeRequest } from './queue-messages.ts'
import { cancellableTake } from './take-cancellation.ts'

/**
 * Takes jobs from the coordinator. Returns none if the caller disconnects or loses its permission to write
 * dead letters. Throws if the caller's access is revoked during the wait.
 */
export async function pollJobs(
  broker: QueueContext,
  context: RequestContext,
  request: TakeRequest,
): Promise<readonly Delivery[]> {
  const { coordinators, deadLetterAccess } = broker
  const { queue, groupId, waitMs } = request
  const { signal } = context
  if (signal.aborted) return []
  const hasLostDeadLetterAccess = (): boolean => request.mayDeadLetter && !deadLetterAccess.allows(context, queue)
  const caller = { groupId, signal, interruptions: [interruptionOf(context, hasLostDeadLetterAccess)] }
  const pendingTake = cancellableTake(coordinators, caller, async (takeId) => {
    const timeoutMs = TAKE_JOBS.timeoutMs + waitMs
    const taken = await coordinators.send(groupId, TAKE_JOBS, { ...request, takeId }, { timeoutMs })
    if (taken.length > 0) await waitForSocketEvents()
    return taken
  })
  const deliveries = await whileAuthorized(context, pendingTake, (unsent) => releaseJobs(broker, request, unsent))
  if (signal.aborted || hasLostDeadLetterAccess()) {
    releaseJobs(broker, request, deliveries)
    return []
  }
  if (deliveries.length > 0) context.onResponseLost?.(() => releaseJobs(broker, request, deliveries))
  return deliveries
}

/**
 * Waits until the event loop has processed pending socket closes. Until then, a write to a closed socket appears to
 * succeed. Two turns are needed to be sure that the event loop's poll phase has run.
 */
export async function waitForSocketEvents(): Promise<void> {
  await nextTurn()
  await nextTurn()
}

function releaseJobs(
  { coordinators }: QueueContext,
  { queue, groupId }: QueueName,
  deliveries: readonly Delivery[],
): void {
  if (deliveries.length === 0) return
  const results = deliveries.map(({ partition, offset, attempt, epoch }): JobResult => {
    return { delivery: { partition, offset, attempt, epoch }, outcome: { kind: 'give-back' } }
  })
  // If this request fails, the jobs are released anyway when their locks expire.
  coordinators.send(groupId, SETTLE_JOBS, { queue, groupId, results, mayDeadLetter: false }).catch(() => undefined)
}
