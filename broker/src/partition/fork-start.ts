/**
 * Starts the first replicas of a forked partition as if each had received the same Raft snapshot: with an empty log at
 * the end of the origin's history, and a pointer to that history. Later replicas get a snapshot from the leader.
 */
import { confStateOf } from 'raft-ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { encodeSnapshotData } from '../replication/snapshot-data.ts'
import type { PartitionContext, PartitionSpec } from './partition-types.ts'
import { ProducerStateUpdater } from './producer-state-updater.ts'
import { claimDirectory, hasSegments } from './replica-directory.ts'

/**
 * Stores the Raft state with a pending reset, which opening the log then carries out. Does nothing unless this is an
 * initial replica of a fork that has never run. Errors: STORAGE_ERROR, StoreError.
 * @returns whether it has stored the state.
 */
export async function prepareForkStart(spec: PartitionSpec, context: PartitionContext): Promise<boolean> {
  const { origin, initialVoters, generation } = spec
  const { groupStates, fileSystem, limits, ticks } = context
  if (origin === undefined || initialVoters === null) return false
  const key = raftGroupKey(spec.topicId, spec.partition)
  // A log without Raft state has lost that state, and must not be reset.
  if (groupStates.get(key) !== null || (await hasSegments(fileSystem, spec.directory))) return false
  const { pointer, leaderEpoch, endEpoch, visibleEnd } = origin
  const position = pointer.endOffset
  const producers = new ProducerStateUpdater(limits.producerCountMax, ticks.clock).takeSnapshot(position)
  const data = encodeSnapshotData({ deletedEnd: 0, visibleEnd, pointer, producers }).toString('base64')
  await claimDirectory(fileSystem, spec, true)
  await groupStates.put(key, {
    generation,
    hardState: { term: leaderEpoch, vote: null, commit: position },
    conf: { confState: confStateOf(initialVoters.map(nodeOfReplica)), confPosition: 0, pending: [] },
    flushedEnd: 0,
    resetTo: { position, term: endEpoch, data },
    remote: { pointer, isShared: true },
  })
  return true
}
