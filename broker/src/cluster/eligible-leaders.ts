/** Determines, on the leader, which replicas could take over a partition immediately. */
import type { NodeId } from 'raft-ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'

/** Whether the replica is a live, caught-up voter. */
export function isEligibleLeader({ role, isLive, isCaughtUp }: ReplicaState): boolean {
  return role === 'voter' && isLive && isCaughtUp
}

/** The eligible replica with the longest log; null when there is none, or this broker does not lead. */
export function bestSuccessor(
  partition: Pick<Partition, 'replicaStates'>,
  brokerId: number,
  mayLead: (brokerId: number) => boolean,
): NodeId | null {
  const eligible = partition
    .replicaStates()
    .filter(isEligibleLeader)
    .filter(({ nodeId }) => brokerOfNode(nodeId) !== brokerId && mayLead(brokerOfNode(nodeId)))
    .sort((a, b) => b.matchOffset - a.matchOffset)
  return eligible[0]?.nodeId ?? null
}
