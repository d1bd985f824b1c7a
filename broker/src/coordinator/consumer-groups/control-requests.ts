/**
 * Handles, on the coordinator, requests for the controls of a group that consumes a work queue. The controls are pause,
 * rate limit, and bindings (filters that select the jobs that the group receives).
 */

import { StratalogError } from '@stratalog/proto'
import { type GroupControls, NO_CONTROLS } from '../queues/queue-types.ts'
import { retireBindings } from '../queues/routes.ts'
import { type ControlsChange, checkControls, hasCustomControls, sameControls } from './group-controls.ts'
import type { GroupTable } from './group-table.ts'
import type { Result } from './group-types.ts'
import type { PendingRecords } from './pending-records.ts'
import { checkNotConsumerGroup } from './queue-requests.ts'

export class ControlRequests {
  readonly #table: GroupTable

  constructor(table: GroupTable) {
    this.#table = table
  }

  /** Returns the controls of a group, which need not exist. */
  get(groupId: string, topicId: string): GroupControls {
    return this.#table.groups.get(groupId)?.queues.controls(topicId) ?? NO_CONTROLS
  }

  /**
   * Changes the controls and returns them. Errors: INVALID_GROUP_ID, and any error of {@link changeControls}.
   * @param nextOffsets the position of the group's open queue, which is ahead of the stored one.
   */
  alter(
    groupId: string,
    topicId: string,
    change: ControlsChange,
    nowMs: number,
    nextOffsets: readonly number[] = [],
  ): Result<GroupControls> {
    const group = this.#table.getOrCreate(groupId)
    if (group instanceof StratalogError) return group
    const pending = this.#table.createPendingRecords(group, nowMs)
    const error = changeControls(pending, topicId, withFormerBindings(pending, topicId, change, nextOffsets))
    return this.#table.finish(pending, error ?? group.queues.controls(topicId))
  }
}

function withFormerBindings(
  { group: { queues }, context }: PendingRecords,
  topicId: string,
  change: ControlsChange,
  nextOffsets: readonly number[],
): ControlsChange {
  const previous = queues.controls(topicId)
  const { bindings = previous.bindings } = change
  if (sameControls(previous, { ...previous, bindings })) return change
  const offsets = Array.from({ length: context.topics.byId.get(topicId)?.partitionCount ?? 0 }, (_, partition) =>
    Math.max(nextOffsets[partition] ?? 0, queues.get(topicId, partition)?.endOffset ?? 0),
  )
  const formerBindings = retireBindings(previous, offsets)
  return formerBindings.length === 0 ? change : { ...change, formerBindings }
}

/**
 * Changes a group's controls. If the group has no progress on the queue yet, setting controls or bindings starts the
 * group at offset 0, so that jobs are retained until its first worker connects. A change without effect writes nothing.
 *
 * Errors: INVALID_REQUEST, UNKNOWN_TOPIC_ID; INCONSISTENT_GROUP_PROTOCOL for a consumer group.
 */
export function changeControls(
  pending: PendingRecords,
  topicId: string,
  change: ControlsChange,
): StratalogError | null {
  const { group, context } = pending
  const { groupId, queues } = group
  const topic = context.topics.byId.get(topicId)
  if (topic === undefined) return new StratalogError('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
  const error = checkControls(change) ?? checkNotConsumerGroup(group, context.topics)
  if (error !== null) return error
  const previous = queues.controls(topicId)
  const controls = { ...previous, ...change }
  if (!queues.hasTopic(topicId) && (hasCustomControls(controls) || change.bindings !== undefined)) {
    for (let partition = 0; partition < topic.partitionCount; partition++) {
      pending.put({ type: 'queue-end', groupId, topicId, partition, value: { endOffset: 0 } })
    }
  }
  if (sameControls(previous, controls) && change.formerBindings === undefined) return null
  pending.put({ type: 'queue-controls', groupId, topicId, value: hasCustomControls(controls) ? controls : null })
  pending.events.push(`group ${groupId} on queue ${topic.name}: ${summaryOf(controls)}`)
  return null
}

function summaryOf({ isPaused, rateLimit, bindings }: GroupControls): string {
  const rate = rateLimit === null ? 'none' : `${rateLimit.max} per ${rateLimit.periodMs} ms`
  return `${isPaused ? 'paused' : 'running'}, rate limit: ${rate}, bindings: ${bindings.length}`
}
