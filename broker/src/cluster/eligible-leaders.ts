/** Determines, on the leader, which replicas could take over a partition immediately. */
import type { NodeId } from 'raft-ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'

/**
 * The live, caught-up voters that could take over from the leader on broker `leaderId`.
 *
 * Their disks are good, or else better than the leader's. There are none if an election would need the vote of a disk
 * that is blocked, or is as poor as the leader's: the vote may never come, and the partition would lose the leader that
 * still serves its reads.
 */
export function eligibleLeaders(states: readonly ReplicaState[], leaderId: number): ReplicaState[] {
  const voters = states.filter(({ role }) => role === 'voter')
  const live = voters.filter(({ isLive }) => isLive)
  const leaderDisk = states.find(({ nodeId }) => brokerOfNode(nodeId) === leaderId)?.disk ?? 'good'
  const voting = live.filter(({ disk = 'good' }) => disk === 'good' || (disk === 'poor' && leaderDisk !== 'poor'))
  if (voting.length < live.length && 2 * voting.length <= voters.length) return []
  const caughtUp = voting.filter(({ isCaughtUp }) => isCaughtUp)
  const onGoodDisks = caughtUp.filter(({ disk = 'good' }) => disk === 'good')
  return onGoodDisks.length === 0 && leaderDisk === 'blocked' ? caughtUp : onGoodDisks
}

/** The eligible replica with the longest log; null when there is none, or this broker does not lead. */
export function bestSuccessor(
  partition: Pick<Partition, 'replicaStates'>,
  brokerId: number,
  mayLead: (brokerId: number) => boolean,
): NodeId | null {
  const eligible = eligibleLeaders(partition.replicaStates(), brokerId)
    .filter(({ nodeId }) => brokerOfNode(nodeId) !== brokerId && mayLead(brokerOfNode(nodeId)))
    .sort((a, b) => b.matchOffset - a.matchOffset)
  return eligible[0]?.nodeId ?? null
}
