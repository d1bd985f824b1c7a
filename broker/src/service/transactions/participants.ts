/** Ends transactions in the partitions that this broker leads and the groups that it coordinates. */

import type { StratalogError } from '@stratalog/proto'
import type { Marker } from '../../coordinator/transactions/transaction-types.ts'
import type { Partition } from '../../partition/partition.ts'
import { orThrow, resultOrError } from '../../runtime/result-or-error.ts'
import { StagedAckResolver, type StagedAckResolverOptions } from '../queues/staged-ack-resolver.ts'
import type { ServiceContext } from '../service-context.ts'
import { unknownTopicId } from '../topics/topic-lookup.ts'

export class Participants {
  readonly #broker: ServiceContext
  readonly #groups: StagedAckResolver

  constructor(broker: ServiceContext & StagedAckResolverOptions) {
    this.#broker = broker
    this.#groups = new StagedAckResolver(broker)
  }

  /**
   * Applies each commit or abort marker to its participant. Returns one result per marker, in order.
   * @param coordinatorEpoch the term of the coordinator that decided the outcomes.
   */
  end(markers: readonly Marker[], coordinatorEpoch: number): Promise<(true | StratalogError)[]> {
    const ended = this.#broker.coordinator.batched(() =>
      markers.map((marker) => resultOrError(() => this.#end(marker, coordinatorEpoch))),
    )
    return Promise.all(ended)
  }

  async #end(marker: Marker, coordinatorEpoch: number): Promise<true> {
    // A marker's epoch is its transaction's epoch plus one.
    const { producerId, producerEpoch: nextEpoch, outcome, participant } = marker
    if (participant.kind === 'group') {
      await this.#groups.end(participant.groupId, marker)
    } else {
      const { transactions } = this.#partition(participant.topicId, participant.partition)
      const isCommit = outcome === 'commit'
      await transactions.end({ producerId, producerEpoch: nextEpoch - 1, nextEpoch, isCommit, coordinatorEpoch })
    }
    return true
  }

  #partition(topicId: string, partition: number): Partition {
    const { image, registry } = this.#broker
    const topic = image().topicsById.get(topicId)
    if (topic === undefined) throw unknownTopicId(topicId)
    return orThrow(registry.get(topic.name, partition, Buffer.from(topicId, 'hex')))
  }
}
