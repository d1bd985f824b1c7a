/**
 * Reports the partitions that this broker leads: to the other brokers, and to the reconciler that adjusts their Raft
 * membership.
 */
import type { Partition } from '../partition/partition.ts'
import type { PartitionIdentity } from '../partition/partition-types.ts'
import type { BrokerContext } from './broker-context.ts'
import type { LeaderEntry } from './leader-table.ts'

export class LocalLeaderships {
  readonly #context: Pick<BrokerContext, 'brokerId' | 'registry'>
  readonly #onLeading: (partition: Partition, entry: LeaderEntry) => void

  /** @param onLeading receives each reported partition, possibly more than once per leader epoch. */
  constructor(
    context: Pick<BrokerContext, 'brokerId' | 'registry'>,
    onLeading: (partition: Partition, entry: LeaderEntry) => void,
  ) {
    this.#context = context
    this.#onLeading = onLeading
  }

  /** The partitions that this broker leads and serves, excluding the metadata log. */
  *partitions(): Generator<Partition> {
    for (const partition of this.#context.registry.all()) if (partition.isServing) yield partition
  }

  /** The leader id and epoch of each of {@link partitions}, as entries of the leader table. */
  *entries(): Generator<LeaderEntry> {
    for (const partition of this.partitions()) yield this.#entryOf(partition)
  }

  /** Reports a partition whose leadership has changed, if it is in the registry and serving. */
  report(partition: PartitionIdentity): void {
    const served = this.#context.registry.get(partition.topic, partition.partition)
    if (served === partition && served.isServing) this.#onLeading(served, this.#entryOf(served))
  }

  /**
   * Reports all serving partitions of a topic. This is needed because {@link report} ignores a partition that began
   * serving before it was added to the registry, as single-replica partitions do.
   * @param topic null for all topics.
   */
  reportTopic(topic: string | null): void {
    for (const partition of this.partitions()) {
      if (topic === null || partition.topic === topic) this.#onLeading(partition, this.#entryOf(partition))
    }
  }

  #entryOf(partition: Partition): LeaderEntry {
    const topicId = partition.topicId.toString('hex')
    const { leaderEpoch } = partition.bounds()
    return { topicId, partition: partition.partition, leaderId: this.#context.brokerId, leaderEpoch }
  }
}
