/**
 * Deletes jobs that every group has done, where the topic says so (`queue.done.jobs`): otherwise the log of a queue would grow for ever.
 *
 * Invariant: nothing is deleted unless the responses of the coordinators cover every partition of the offsets topic. The leader table alone
 * does not show that: a broker that has just lost a partition reports nothing about its groups.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { GroupCoordinator } from '../../coordinator/group-coordinator.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { GroupLocator } from '../group-locator.ts'
import type { QueueTopic } from './job-reader.ts'
import { QUEUE_STARTS } from './queue-messages.ts'

export interface DoneJobsOptions {
  readonly cluster: Pick<ClusterView, 'deleteRecords'>
  readonly coordinator: Pick<
    GroupCoordinator,
    'queueStarts' | 'hasBegunWith' | 'loadingPartitions' | 'activePartitions'
  >
  readonly locator: Pick<GroupLocator, 'coordinatorsByPartition'>
  readonly requests: Pick<PeerRequests, 'ask' | 'serve'>
}

export class DoneJobs {
  readonly #options: DoneJobsOptions

  constructor(options: DoneJobsOptions) {
    const { requests, coordinator } = options
    this.#options = options
    requests.serve(QUEUE_STARTS, ({ queue, topicId, partitionCount }) => ({
      groups: coordinator.queueStarts(topicId, partitionCount),
      hasOwn: coordinator.hasBegunWith(queue, topicId),
      isComplete: coordinator.loadingPartitions().length === 0,
      partitions: coordinator.activePartitions(),
    }))
  }

  /**
   * @param from by partition: what is deleted already. @returns the same afterwards. Errors: those of brokers that do not answer, and of the
   * partitions' leaders.
   */
  async delete({ name, topicId, partitionCount }: QueueTopic, from: readonly number[]): Promise<readonly number[]> {
    const { locator, requests, cluster } = this.#options
    const coordinators = locator.coordinatorsByPartition()
    if (coordinators === null) return from
    const ids = [...new Set(coordinators)]
    const answers = await Promise.all(
      ids.map((id) => requests.ask(id, QUEUE_STARTS, { queue: name, topicId, partitionCount })),
    )
    const isCovered = (brokerId: number, partition: number): boolean => {
      const { isComplete, partitions } = answers[ids.indexOf(brokerId)]!
      return isComplete && (partitions?.includes(partition) ?? true)
    }
    if (!coordinators.every(isCovered)) return from
    // Its own workers have not begun: all jobs are still theirs.
    if (!answers.some(({ hasOwn }) => hasOwn)) return from
    const groups = answers.flatMap((answer) => answer.groups)
    return await Promise.all(
      from.map(async (deletedEnd, partition) => {
        const done = Math.min(...groups.map((starts) => starts[partition] ?? 0))
        if (!Number.isFinite(done) || done <= deletedEnd) return deletedEnd
        try {
          await cluster.deleteRecords({ topicId, partition, beforeOffset: done, validateOnly: false })
          return done
        } catch (error) {
          // The next round repeats it.
          if (isStratalogError(error) && error.retriable) return deletedEnd
          throw error
        }
      }),
    )
  }
}
