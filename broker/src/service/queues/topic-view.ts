/** The topic metadata that the coordinator of delayed jobs needs. This is the broker's local view, which may lag. */

import { resolveTopicConfig, type TopicDefaults } from '../../config/topic-config.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import type { ServiceContext } from '../service-context.ts'

export interface QueueLayout {
  readonly partitionCount: number
  readonly hasPriorities: boolean
  /** Whether jobs with the same key are processed in order. */
  readonly isKeyOrdered: boolean
}

export interface TopicView {
  /** Null for a topic that is not known. */
  topicIdOf(queue: string): string | null
  /** Null for a topic that is deleted. */
  nameOf(topicId: string): string | null
  /** Whether the topic is deleted, but can be undeleted. */
  isRetained(topicId: string): boolean
  /** The topic must be known. */
  layoutOf(queue: string): QueueLayout
  /** Updates the view if that is possible within about a second. */
  tryCatchUp(): Promise<void>
  /** Resolves when the view has everything that was committed before the call. Rejects on a controller error. */
  catchUp(): Promise<void>
}

export function topicViewOf({ image, lookup, controller, topicDefaults }: ServiceContext): TopicView {
  const coalescedCatchUp = new CoalescedTask(async () => await controller().catchUp())
  return {
    topicIdOf: (queue) => image().topicsByName.get(queue)?.topicId ?? null,
    nameOf: (topicId) => image().topicsById.get(topicId)?.name ?? null,
    isRetained: (topicId) => image().retainedTopics.has(topicId),
    layoutOf: (queue) => layoutOf(image().topicsByName.get(queue)!, topicDefaults),
    tryCatchUp: async () => void (await lookup.isCurrent()),
    catchUp: () => coalescedCatchUp.run(),
  }
}

export function layoutOf({ partitions, configs }: TopicImage, topicDefaults: TopicDefaults): QueueLayout {
  const { queuePriorities, queueOrder } = resolveTopicConfig(configs, topicDefaults)
  return {
    partitionCount: partitions.length,
    hasPriorities: queuePriorities === 'yes',
    isKeyOrdered: queueOrder === 'key',
  }
}
