/**
 * Read-your-writes for `acks=leader` on a partition with one replica.
 *
 * On such a partition, a batch is acknowledged when it is written. Kafka commits it at that point. Stratalog commits it
 * only when it is synced to disk, because readers must not see records that a crash can lose. Requests that depend on
 * the end offset therefore wait for the sync. Producers do not wait.
 */
import { StratalogError } from '@stratalog/proto'
import type { Listeners } from '../runtime/listeners.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'

/** Longest delay that a slow disk can add to a request. The request then proceeds with the current committed end. */
const WAIT_MS_MAX = 5000

/**
 * Returns a promise that resolves when the log is committed up to `acknowledgedEnd`, or null if there is nothing to
 * wait for. The promise rejects with an error from ServingErrors if the replica stops serving.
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
