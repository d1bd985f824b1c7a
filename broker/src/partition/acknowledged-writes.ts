/**
 * Read-your-writes for `acks=leader` on a partition with one replica.
 *
 * Such a batch is acknowledged when it is written, but committed only when it is synced. Kafka commits it immediately.
 * Readers here must not see records that a crash can lose, so requests that depend on the end offset wait for the sync.
 * Producers do not wait.
 */
import { StratalogError } from '@stratalog/proto'
import type { Listeners } from '../runtime/listeners.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'

/** Longest delay that a slow disk can add to a request. The request then proceeds with the current committed end. */
const WAIT_MS_MAX = 5000

/**
 * Resolves when `acknowledgedEnd` is committed; null if there is nothing to wait for. Rejects with an error from
 * ServingErrors if the replica stops serving.
 */
export function awaitAcknowledged(
  parts: ReplicaParts,
  changes: Listeners,
  acknowledgedEnd: number,
): Promise<void> | null {
  const { group } = parts
  const isDone = (): boolean => group.highWatermark >= acknowledgedEnd
  if (!group.isSoleVoter || isDone()) return null
  const timeoutError = (): StratalogError => new StratalogError('REQUEST_TIMED_OUT')
  const wait = { leaderEpoch: group.leaderEpoch, isDone, timeoutMs: WAIT_MS_MAX, timeoutError }
  return awaitProposal(parts, changes, wait).catch((error: StratalogError) => {
    if (error.code !== 'REQUEST_TIMED_OUT') throw error
  })
}
