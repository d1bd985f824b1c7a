/**
 * Pauses and resumes a queue's worker group, and changes its rate limit and bindings (job filters). Any broker accepts
 * these requests.
 *
 * A change requires only a worker's permissions: Read on the topic and on the group. That is enough because a worker
 * can already hold or finish every job of its group. It also lets workers declare their own bindings and rate limit.
 */

import { checkControls } from '../../coordinator/consumer-groups/group-controls.ts'
import { checkGroupId } from '../../coordinator/consumer-groups/group-limits.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import { ALTER_QUEUE, type ControlsChange, type GroupControls } from './controls-messages.ts'
import type { QueueContext } from './queue-context.ts'

export class QueueControlsApi {
  readonly #broker: QueueContext

  constructor(broker: QueueContext) {
    const { requests, lookup, coordinator, openQueues } = broker
    this.#broker = broker
    requests.serve(ALTER_QUEUE, async ({ queue, groupId, change }) => {
      if (change.isPaused !== undefined) await broker.unroutedJobs.assertPausable({ queue, groupId })
      const { topicId } = await lookup.topic(queue)
      return await coordinator.run(groupId, (shard, nowMs) => {
        const positions = openQueues.find(coordinator.activeOf(groupId), groupId, topicId)?.snapshot().partitions
        const nextOffsets = positions?.map(({ nextOffset }) => nextOffset)
        return shard.controls.alter(groupId, topicId, change, nowMs, nextOffsets)
      })
    })
  }

  /**
   * @param group empty = the group with the queue's name.
   * @returns the group's controls (pause state, rate limit and bindings) after the change, once it is committed.
   * Errors: TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, INVALID_REQUEST, INVALID_GROUP_ID,
   * UNKNOWN_TOPIC_OR_PARTITION; INCONSISTENT_GROUP_PROTOCOL for a consumer group; any error from the coordinator.
   */
  async alter(context: RequestContext, queue: string, group: string, change: ControlsChange): Promise<GroupControls> {
    const { access, lookup, queueTopics, coordinators } = this.#broker
    if (queue === '') throw invalidField('queue', 'queue is empty: specify the queue')
    const groupId = group || queue
    access.assert(context, 'read', 'topic', queue)
    access.assert(context, 'read', 'group', groupId)
    if (isInternalTopic(queue)) throw internalTopicError(queue)
    const error = checkGroupId(groupId) ?? checkControls(change)
    if (error !== null) throw error
    // Setting bindings creates the queue if needed, because they may be declared before the first job is put.
    await (change.bindings === undefined ? lookup.topic(queue) : queueTopics.ensureExistsForWorker(context, queue))
    return await coordinators.send(groupId, ALTER_QUEUE, { queue, groupId, change })
  }
}
