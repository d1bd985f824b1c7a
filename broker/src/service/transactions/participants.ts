/** Ends transactions in the partitions that this broker leads and the groups that it coordinates. */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Marker } from '../../coordinator/transactions/transaction-types.ts'
import type { Partition } from '../../partition/partition.ts'
import { StagedAckResolver, type StagedAckResolverOptions } from '../queues/staged-ack-resolver.ts'
import type { ServiceContext } from '../service-context.ts'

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
    const ended = this.#broker.coordinator.batched(() => markers.map((marker) => this.#end(marker, coordinatorEpoch)))
    return Promise.all(ended)
  }

  async #end(marker: Marker, coordinatorEpoch: number): Promise<true | StratalogError> {
    // A marker's epoch is its transaction's epoch plus one.
    const { producerId, producerEpoch: nextEpoch, outcome, participant } = marker
    try {
      if (participant.kind === 'group') {
        await this.#groups.end(participant.groupId, marker)
      } else {
        const { transactions } = this.#partition(participant.topicId, participant.partition)
        const isCommit = outcome === 'commit'
        await transactions.end({ producerId, producerEpoch: nextEpoch - 1, nextEpoch, isCommit, coordinatorEpoch })
      }
      return true
    } catch (error) {
      if (isStratalogError(error)) return error
      throw error
    }
  }

  #partition(topicId: string, partition: number): Partition {
    const { image, registry } = this.#broker
    const topic = image().topicsById.get(topicId)
    const found = topic === undefined ? null : registry.get(topic.name, partition, Buffer.from(topicId, 'hex'))
    if (found === null) throw new StratalogError('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
    if (isStratalogError(found)) throw found
    return found
  }
}
