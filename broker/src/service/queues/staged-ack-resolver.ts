/**
 * Commits or aborts the job acknowledgements that a transaction has staged (written but not yet committed), for the
 * groups that this broker coordinates. The queues apply the outcome first; then the groups drop the transaction.
 */

import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { Marker } from '../../coordinator/transactions/transaction-types.ts'
import { unknownTopicId } from '../topics/topic-lookup.ts'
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
    const { producerId, producerEpoch, outcome } = end
    if (outcome === 'commit' && this.#stagedTopicIds(groupId, end).length > 0) {
      // A commit applies only to the producer's latest transaction. Any earlier one that is still staged was aborted.
      // `producerEpoch` is the end marker's epoch, which is one above the epoch of the transaction that it ends.
      const earlier = { producerId, producerEpoch: producerEpoch - 1, outcome: 'abort' } as const
      await this.#withQueues(groupId, end, (queues) => [
        ...this.#removeStaged(groupId, queues, earlier),
        ...queues.map((queue) => queue.endStaged(producerId, producerEpoch, 'commit')),
      ])
    }
    await this.#withQueues(groupId, end, (queues) => this.#removeStaged(groupId, queues, end))
  }

  /**
   * Removes the transactions from the group, and within the same tick aborts whatever they still stage in the queues. A
   * delayed request may have staged a job after the commit was applied, and nothing else would release that job.
   * Another transaction may stage the jobs right afterwards, and its records must follow the removal in the log.
   */
  #removeStaged(groupId: string, queues: readonly Queue[], end: TransactionEnd): Promise<unknown>[] {
    const { producerId, producerEpoch, outcome } = end
    return [
      this.#options.coordinator.run(groupId, (shard, nowMs) => {
        return shard.offsets.endStaged(groupId, producerId, producerEpoch, outcome, nowMs)
      }),
      ...queues.map((queue) => queue.endStaged(producerId, producerEpoch, 'abort')),
    ]
  }

  /** Starts the steps at a moment when all queues with staged jobs of the transactions are open, and awaits them. */
  async #withQueues(
    groupId: string,
    end: TransactionEnd,
    startSteps: (queues: readonly Queue[]) => Promise<unknown>[],
  ): Promise<void> {
    const opened = new Map<string, Queue>()
    for (;;) {
      const topicId = this.#stagedTopicIds(groupId, end).find((each) => !opened.has(each))
      if (topicId === undefined) break
      opened.set(topicId, await this.#options.queues.openForWorkers({ queue: this.#topicNameOf(topicId), groupId }))
    }
    await Promise.all(startSteps([...opened.values()]))
  }

  #stagedTopicIds(groupId: string, { producerId, producerEpoch }: TransactionEnd): readonly string[] {
    const { coordinator, queues } = this.#options
    const topicIds = coordinator.activeOf(groupId).stagedJobs.topicIds(groupId, producerId, producerEpoch)
    // A deleted queue cannot be opened, and waiting for it would block the producer's later transactions in this group.
    // Its staged jobs therefore stay open, and are redelivered if it is undeleted.
    const { retainedIds } = coordinator.topics
    for (const topicId of topicIds) if (retainedIds.has(topicId)) void queues.discard(groupId, topicId)
    return topicIds.filter((topicId) => !retainedIds.has(topicId))
  }

  #topicNameOf(topicId: string): string {
    const topic = this.#options.coordinator.topics.byId.get(topicId)
    if (topic === undefined) throw unknownTopicId(topicId)
    return topic.name
  }
}
