/**
 * Takes for clients that hold no stream (HTTP, TakeJobs), on the broker that serves the client.
 *
 * Invariant: jobs that are known not to have reached the client are given back, so that they use no attempt.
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

/** Empty if the caller has gone, or has lost the permission for dead letters that its request states. Errors: its revocation. */
export async function pollJobs(
  options: PolledTakeOptions,
  context: RequestContext,
  request: TakeRequest,
): Promise<readonly Delivery[]> {
  const { coordinators, deadLetterAccess } = options
  const { queue, groupId, waitMs } = request
  const { signal } = context
  if (signal.aborted) return []
  const isOutdated = (): boolean => request.mayDeadLetter && !deadLetterAccess.allows(context, queue)
  const caller = { groupId, signal, interruptions: [interruptionOf(context, isOutdated)] }
  const taking = cancellableTake(options, caller, async (takeId) => {
    const timeoutMs = TAKE_JOBS.timeoutMs + waitMs
    const taken = await coordinators.ask(groupId, TAKE_JOBS, { ...request, takeId }, { timeoutMs })
    if (taken.length > 0) await pollSockets()
    return taken
  })
  const deliveries = await whileAuthorized(context, taking, (unsent) => giveBack(options, request, unsent))
  if (signal.aborted || isOutdated()) {
    giveBack(options, request, deliveries)
    return []
  }
  if (deliveries.length > 0) context.onResponseLost?.(() => giveBack(options, request, deliveries))
  return deliveries
}

/** A write to a socket succeeds although its peer has closed it, unless that close has been read. The second turn follows a poll phase. */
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
  coordinators.ask(groupId, SETTLE_JOBS, { queue, groupId, results, mayDeadLetter: false }).catch(() => undefined)
}
