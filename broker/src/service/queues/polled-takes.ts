/**
 * Serves polling workers (HTTP, TakeJobs) on the broker that the client is connected to.
 *
 * Invariant: jobs that are known not to have reached the client are released, so that the failed delivery does
 * not count as an attempt.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Delivery, JobResult } from '../../coordinator/queues/queue-types.ts'
import { interruptionOf, whileAuthorized } from '../../security/call-authorization.ts'
import type { RequestContext } from '../request-context.ts'
import type { DeadLetterAccess } from './dead-letter-access.ts'
import { type QueueName, SETTLE_JOBS, TAKE_JOBS, type TakeRequest } from './queue-messages.ts'
import { cancellableTake, type TakeSender } from './take-cancellation.ts'

export interface PolledTakeOptions extends TakeSender {
  readonly deadLetterAccess: Pick<DeadLetterAccess, 'allows'>
}

/**
 * Takes jobs from the coordinator. Returns none if the caller disconnects or loses its dead-letter permission.
 * Throws if the caller's access is revoked during the wait.
 */
export async function pollJobs(
  options: PolledTakeOptions,
  context: RequestContext,
  request: TakeRequest,
): Promise<readonly Delivery[]> {
  const { coordinators, deadLetterAccess } = options
  const { queue, groupId, waitMs } = request
  const { signal } = context
  if (signal.aborted) return []
  const hasLostDeadLetterAccess = (): boolean => request.mayDeadLetter && !deadLetterAccess.allows(context, queue)
  const caller = { groupId, signal, interruptions: [interruptionOf(context, hasLostDeadLetterAccess)] }
  const pendingTake = cancellableTake(options, caller, async (takeId) => {
    const timeoutMs = TAKE_JOBS.timeoutMs + waitMs
    const taken = await coordinators.send(groupId, TAKE_JOBS, { ...request, takeId }, { timeoutMs })
    if (taken.length > 0) await pollSockets()
    return taken
  })
  const deliveries = await whileAuthorized(context, pendingTake, (unsent) => giveBack(options, request, unsent))
  if (signal.aborted || hasLostDeadLetterAccess()) {
    giveBack(options, request, deliveries)
    return []
  }
  if (deliveries.length > 0) context.onResponseLost?.(() => giveBack(options, request, deliveries))
  return deliveries
}

/**
 * Waits until the event loop has processed pending socket closes. Until then, a write to a closed socket appears to
 * succeed. Two turns are needed to be sure that the event loop's poll phase has run.
 */
export async function pollSockets(): Promise<void> {
  await nextTurn()
  await nextTurn()
}

function giveBack({ coordinators }: TakeSender, { queue, groupId }: QueueName, deliveries: readonly Delivery[]): void {
  if (deliveries.length === 0) return
  const results = deliveries.map(({ partition, offset, attempt, epoch }): JobResult => {
    return { delivery: { partition, offset, attempt, epoch }, outcome: { kind: 'give-back' } }
  })
  // If this fails, their locks expire.
  coordinators.send(groupId, SETTLE_JOBS, { queue, groupId, results, mayDeadLetter: false }).catch(() => undefined)
}
