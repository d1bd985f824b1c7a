/** Describes where a topic's partitions are. A topic that has not changed gives the same object again. */
import type { PartitionLeader } from '../../cluster/cluster-types.ts'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { LoopSlices } from '../../runtime/loop-slices.ts'

export interface LocatedPartition extends PartitionLeader {
  readonly partition: number
  /** The brokers that hold a replica, preferred leader first. */
  readonly replicas: readonly number[]
  readonly liveReplicas: readonly number[]
  /** The live replicas that are not behind the leader. */
  readonly inSyncReplicas: readonly number[]
}

export interface LocatedTopic {
  readonly name: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly isInternal: boolean
  readonly partitions: readonly LocatedPartition[]
}

export class LocatedTopics {
  readonly #cluster: ClusterView
  readonly #latest = new WeakMap<TopicImage, LocatedTopic>()

  constructor(cluster: ClusterView) {
    this.#cluster = cluster
  }

  /** Every partition is looked up again, so the result is never outdated. */
  async locate(topic: TopicImage, isUp: (brokerId: number) => boolean, slices: LoopSlices): Promise<LocatedTopic> {
    const { name, topicId } = topic
    const latest = this.#latest.get(topic)
    const partitions: LocatedPartition[] = []
    for (const assignment of topic.partitions) {
      const turn = slices.take()
      if (turn !== null) await turn
      partitions.push(this.#locatePartition(topicId, assignment, isUp, latest?.partitions[partitions.length]))
    }
    if (latest?.partitions.every((each, index) => each === partitions[index])) return latest
    const located = { name, topicId, isInternal: isInternalTopic(name), partitions }
    this.#latest.set(topic, located)
    return located
  }

  #locatePartition(
    topicId: string,
    assignment: PartitionImage,
    isUp: (brokerId: number) => boolean,
    latest: LocatedPartition | undefined,
  ): LocatedPartition {
    const { partition } = assignment
    const { leaderId, leaderEpoch } = this.#cluster.brokerToContact(topicId, assignment)
    const replicas = latest?.replicas ?? assignment.replicas.map(({ brokerId }) => brokerId)
    const liveReplicas = replicas.every(isUp) ? replicas : replicas.filter(isUp)
    const lagging =
      leaderId === null ? replicas : this.#cluster.inSyncReplicas.laggingBrokers(topicId, partition, leaderId)
    const inSyncReplicas = lagging.length === 0 ? liveReplicas : liveReplicas.filter((each) => !lagging.includes(each))
    const isUnchanged =
      latest?.leaderId === leaderId &&
      latest.leaderEpoch === leaderEpoch &&
      areSame(latest.liveReplicas, liveReplicas) &&
      areSame(latest.inSyncReplicas, inSyncReplicas)
    return isUnchanged ? latest : { partition, leaderId, leaderEpoch, replicas, liveReplicas, inSyncReplicas }
  }
}

function areSame(first: readonly number[], second: readonly number[]): boolean {
  return first === second || (first.length === second.length && first.every((each, index) => each === second[index]))
}
