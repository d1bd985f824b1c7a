/**
 * Serves the operator's requests to the own group of a routed queue, for which groups with bindings stand in.
 *
 * Invariant: only a worker starts that group, because it would then keep every later job.
 */

import { StratalogError } from '@stratalog/proto'
import type { JobPosition } from '../../coordinator/queues/queue-types.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import type { ServiceContext } from '../service-context.ts'
import type { DoneJobs } from './done-jobs.ts'
import type { QueueName } from './queue-messages.ts'

export interface UnroutedJobsOptions extends ServiceContext {
  readonly doneJobs: Pick<DoneJobs, 'standIns' | 'firstUnrouted' | 'hasUnroutedFrom'>
}

interface RoutedQueue {
  readonly topic: TopicImage
  readonly groupIds: readonly string[]
  readonly finishedEnd: (partition: number) => number
}

export class UnroutedJobs {
  readonly #options: UnroutedJobsOptions

  constructor(options: UnroutedJobsOptions) {
    this.#options = options
  }

  /** The groups that do the work of the queue's own group: those with bindings, or else that group itself. */
  async workingGroups(queue: string): Promise<readonly string[]> {
    return (await this.#routed({ queue, groupId: queue }))?.groupIds ?? [queue]
  }

  /** Errors: INVALID_REQUEST if pausing this group would stop no worker. */
  async assertPausable(name: QueueName): Promise<void> {
    if ((await this.#routed(name)) !== null)
      throw needsGroupError(`the workers of ${name.queue} are in groups with bindings`)
  }

  /**
   * Drops the jobs that only the own group would keep. Returns false, and does nothing, for any other group.
   * Errors: INVALID_REQUEST, afterwards, if such jobs remain because another group has not passed them.
   */
  async purge(name: QueueName): Promise<boolean> {
    const routed = await this.#routed(name)
    if (routed === null) return false
    let isEmpty = true
    for (const { partition } of routed.topic.partitions) {
      const finishedEnd = routed.finishedEnd(partition)
      await this.#delete(routed, partition, finishedEnd)
      isEmpty &&= !(await this.#options.doneJobs.hasUnroutedFrom(routed.topic, partition, finishedEnd))
    }
    if (isEmpty) return true
    const text = `${name.queue} still has jobs that match no binding, because a group has not passed them`
    const hint =
      'Repeat the purge when the groups with bindings have finished their earlier jobs, or purge those first.'
    throw new StratalogError('INVALID_REQUEST', text, { topic: name.queue, hint })
  }

  /**
   * Drops a job that matches no binding. Returns false, and does nothing, for any other group.
   * Errors: INVALID_REQUEST unless it is the oldest such job of its partition, and all groups have passed it.
   */
  async remove(name: QueueName, { partition, offset }: JobPosition): Promise<boolean> {
    const routed = await this.#routed(name)
    if (routed === null) return false
    const first = await this.#options.doneJobs.firstUnrouted(routed.topic, partition, offset + 1)
    if (first > offset) throw needsGroupError(`job ${partition}@${offset} belongs to a group with bindings`)
    if (first < offset || routed.finishedEnd(partition) <= offset) {
      const text = `job ${partition}@${offset} matches no binding, and can be removed only after the earlier jobs of its partition`
      const hint = 'Wait until all groups have passed it. A purge then drops it with the earlier ones.'
      throw new StratalogError('INVALID_REQUEST', text, { topic: name.queue, partition, hint })
    }
    await this.#delete(routed, partition, offset + 1)
    return true
  }

  async #delete({ topic: { topicId } }: RoutedQueue, partition: number, beforeOffset: number): Promise<void> {
    if (beforeOffset > 0)
      await this.#options.cluster.deleteRecords({ topicId, partition, beforeOffset, validateOnly: false })
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION, COORDINATOR_NOT_AVAILABLE. */
  async #routed({ queue, groupId }: QueueName): Promise<RoutedQueue | null> {
    if (groupId !== queue) return null
    const { doneJobs, coordinator, lookup } = this.#options
    const topic = await lookup.topic(queue)
    if (coordinator.hasStartedOn(queue, topic.topicId)) return null
    const standIns = await doneJobs.standIns(topic)
    if (standIns === null)
      throw new StratalogError('COORDINATOR_NOT_AVAILABLE', `the groups of ${queue} are not known yet`)
    return standIns.groupIds.length === 0 ? null : { topic, ...standIns }
  }
}

function needsGroupError(text: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'group' }, hint: 'Specify the group.' })
}
