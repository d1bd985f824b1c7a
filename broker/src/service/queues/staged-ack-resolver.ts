/**
 * Commits or aborts the job acknowledgements that a transaction has staged (written but not yet committed), for the
 * groups that this broker coordinates. The queues apply the outcome first; then the groups drop the transaction.
 */
import { StratalogError } from '@stratalog/proto'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { Marker } from '../../coordinator/transactions/transaction-types.ts'
import type { Queue } from './queue.ts'
import type { QueueHost } from './queue-host.ts'

export interface StagedAckResolverOptions {
  readonly coordinator: GroupCoordinator
  readonly queues: Pick<QueueHost, 'openForWorkers' | 'discard'>
}

type TransactionEnd = Pick<Marker, 'producerId' | 'producerEpoch' | 'outcome'>

export class StagedAckResolver {
  readonly #options: StagedAckResolverOptions

  constructor(options: StagedAckResolverOptions) {
    this.#options = options
  }

  /**
   * Applies the transaction's outcome to the group's staged jobs, or to the staged offsets of a consumer group.
   * Idempotent, and safe for a group that is not part of the transaction. Throws any error from the coordinator.
   */
  async end(groupId: string, end: TransactionEnd): Promise<void> {
    const { coordinator, queues } = this.#options
    const { producerId, producerEpoch, outcome } = end
    const stagedTopicIds = coordinator.activeOf(groupId).stagedJobs.topicIds(groupId, producerId, producerEpoch)
    // A deleted queue cannot be opened, and waiting for it would block the producer's later transactions in this group.
    // Its staged jobs therefore stay open, and are redelivered if it is undeleted.
    const { retainedIds } = coordinator.topics
    for (const topicId of stagedTopicIds) if (retainedIds.has(topicId)) void queues.discard(groupId, topicId)
    const topicIds = stagedTopicIds.filter((topicId) => !retainedIds.has(topicId))
    if (topicIds.length === 0) {
      await this.#removeStaged(groupId, end)
      return
    }
    const openQueues = await Promise.all(
      topicIds.map((topicId) => queues.openForWorkers({ queue: this.#topicNameOf(topicId), groupId })),
    )
    const isCommit = outcome === 'commit'
    // A commit applies only to the producer's latest transaction. Any earlier one that is still staged was aborted.
    // `producerEpoch` is the end marker's epoch, which is one above the epoch of the transaction that it ends.
    const aborted = { producerId, producerEpoch: isCommit ? producerEpoch - 1 : producerEpoch }
    const steps = [this.#abort(groupId, openQueues, aborted)]
    if (isCommit) for (const queue of openQueues) steps.push(queue.endStaged(producerId, producerEpoch, 'commit'))
    await Promise.all(steps)
    if (isCommit) await this.#removeStaged(groupId, end)
  }

  /**
   * Aborts the transaction in the queues and in the group within the same tick. Another transaction may stage the jobs
   * right afterwards, and its records must follow the abort in the log.
   */
  async #abort(groupId: string, openQueues: readonly Queue[], aborted: Omit<TransactionEnd, 'outcome'>): Promise<void> {
    const { producerId, producerEpoch } = aborted
    const removal = this.#removeStaged(groupId, { ...aborted, outcome: 'abort' })
    await Promise.all([removal, ...openQueues.map((queue) => queue.endStaged(producerId, producerEpoch, 'abort'))])
  }

  async #removeStaged(groupId: string, { producerId, producerEpoch, outcome }: TransactionEnd): Promise<void> {
    await this.#options.coordinator.run(groupId, (shard, nowMs) => {
      return shard.offsets.endStaged(groupId, producerId, producerEpoch, outcome, nowMs)
    })
  }

  #topicNameOf(topicId: string): string {
    const topic = this.#options.coordinator.topics.byId.get(topicId)
    if (topic === undefined) throw new StratalogError('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
    return topic.name
  }
}
