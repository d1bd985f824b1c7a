/**
 * Decides when a cluster must survive the replacement of one broker's disk by an older copy.
 *
 * The restored broker has forgotten votes and acknowledgements. That is harmless if every broker recognizes the copy as
 * old, or if nothing depends on them any more. Otherwise it can form a majority with a lagging replica, and neither of
 * the two can know what they lack.
 */
import type { ReplicaSurvey } from '../../partition/replica-survey.ts'
import { nodeOfReplica, replicaOfNode } from '../../replication/raft-ids.ts'
import { groupOf } from './observer.ts'
import type { SimBroker } from './sim-broker.ts'
import type { SimCluster } from './sim-cluster.ts'

/** The most that a replica can have promised to the other members of its group. */
export interface ReplicaPromises {
  readonly group: string
  readonly survey: ReplicaSurvey
  readonly otherNodes: readonly number[]
}

/** Returns the run id that each running broker's metadata holds for this broker. */
export function registeredRuns(cluster: SimCluster, { id }: SimBroker): string[] {
  return cluster.running().flatMap((other) => other.image()?.brokers.get(id)?.run ?? [])
}

/** Whether every broker has seen this one register again since `earlierRuns` were the registered ones. */
export function isCopyRecognized(cluster: SimCluster, broker: SimBroker, earlierRuns: readonly string[]): boolean {
  const known = registeredRuns(cluster, broker)
  return known.length === cluster.options.brokerCount && known.every((run) => !earlierRuns.includes(run))
}

/** Returns the promises of all replicas of a running broker; null if some are unknown. */
export function promisesOf(broker: SimBroker): ReplicaPromises[] | null {
  if (broker.core === null || [...broker.core.registry.problems()].length > 0) return null
  const promises: ReplicaPromises[] = []
  for (const partition of broker.partitions()) {
    const survey = partition.problem() === null ? partition.survey() : null
    if (survey === null) return null
    const { voters, votersOutgoing, learners } = partition.members()
    if (voters.length === 0) return null
    const ownNode = nodeOfReplica({ brokerId: broker.id, generation: survey.generation })
    const otherNodes = [...voters, ...votersOutgoing, ...learners].filter((node) => node !== ownNode)
    promises.push({ group: groupOf(partition), survey, otherNodes })
  }
  return promises
}

/** Whether all other members have what was acknowledged, and a batch of the last term in which a vote was cast. */
export function arePromisesKeptByOthers(cluster: SimCluster, promises: readonly ReplicaPromises[]): boolean {
  const surveys = new Map<string, ReplicaSurvey>()
  for (const broker of cluster.running()) {
    for (const partition of broker.partitions()) {
      const survey = partition.problem() === null ? partition.survey() : null
      if (survey !== null) surveys.set(`${groupOf(partition)} ${broker.id} ${survey.generation}`, survey)
    }
  }
  return promises.every(({ group, survey: { topicId, term, endOffset }, otherNodes }) => {
    if (cluster.deletedTopicIds.has(topicId)) return true
    return otherNodes.map(replicaOfNode).every(({ brokerId, generation }) => {
      const other = surveys.get(`${group} ${brokerId} ${generation}`)
      return (
        other !== undefined && (other.lastEpoch > term || (other.lastEpoch === term && other.endOffset >= endOffset))
      )
    })
  })
}
