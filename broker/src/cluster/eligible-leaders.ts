/** Determines, on the leader, which replicas could take over a partition immediately. */
import type { NodeId } from 'raft-ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'

/**
 * The live, caught-up voters on working disks. There are none if an election would need the vote of a broker with a
 * disk fault: it may never store that vote, and the partition would lose the leader that still serves its reads.
 */
export function eligibleLeaders(states: readonly ReplicaState[]): ReplicaState[] {
  const voters = states.filter(({ role }) => role === 'voter')
  const live = voters.filter(({ isLive }) => isLive)
  const working = live.filter(({ hasDiskFault }) => hasDiskFault !== true)
  if (working.length < live.length && 2 * working.length <= voters.length) return []
  return working.filter(({ isCaughtUp }) => isCaughtUp)
}

/** The eligible replica with the longest log; null when there is none, or this broker does not lead. */
export function bestSuccessor(
  partition: Pick<Partition, 'replicaStates'>,
  brokerId: number,
  mayLead: (brokerId: number) => boolean,
): NodeId | null {
  const eligible = eligibleLeaders(partition.replicaStates())
    .filter(({ nodeId }) => brokerOfNode(nodeId) !== brokerId && mayLead(brokerOfNode(nodeId)))
    .sort((a, b) => b.matchOffset - a.matchOffset)
  return eligible[0]?.nodeId ?? null
}
