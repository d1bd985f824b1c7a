/** Lets a partition's leader wait until one of its Raft proposals is committed or has taken effect. */
import { StratalogError } from '@stratalog/proto'
import type { Listeners } from '../runtime/listeners.ts'
import type { ReplicaParts } from './partition-types.ts'

export interface ProposalWait {
  /** Term of the proposal. The wait fails if the term changes, because a later leader may have replaced the entry. */
  readonly leaderEpoch: number
  readonly isDone: () => boolean
  readonly timeoutMs: number
  readonly timeoutError: () => StratalogError
}

/**
 * Resolves once `isDone` returns true, which is checked after every change of the replica.
 * @param changes the replica's change notifications.
 * Errors: any error for which the replica stops serving (see ServingErrors); LEADER_NOT_AVAILABLE; `timeoutError`.
 * After the last two, the proposal may still be committed.
 */
export function awaitProposal(
  { group, errors, context, topic, partition }: ReplicaParts,
  changes: Listeners,
  { leaderEpoch, isDone, timeoutMs, timeoutError }: ProposalWait,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const finish = (error: StratalogError | null): void => {
      stopListening()
      cancelTimeout()
      if (error === null) resolve()
      else reject(error)
    }
    const check = (): void => {
      const servingError = group.isNewLeader ? errors.terminalErrorForClients() : errors.current()
      if (servingError !== null) finish(servingError)
      else if (group.leaderEpoch !== leaderEpoch) {
        finish(new StratalogError('LEADER_NOT_AVAILABLE', undefined, { topic, partition }))
      } else if (isDone()) finish(null)
    }
    const cancelTimeout = context.ticks.clock.schedule(timeoutMs, () => finish(timeoutError()))
    const stopListening = changes.add(check)
    check()
  })
}
