/**
 * Detects partitions that the static leader of a consumer group may never assign.
 *
 * A leader rejoins when it sees that a topic has grown since it computed the assignment. A restarted static leader
 * inherits an assignment without knowing from which metadata it was computed, so the coordinator must compare them.
 */
import type { TopicsDelta } from '../consumer-groups/topic-catalog.ts'
import { CONSUMER_PROTOCOL, isConsumerAssignment, readAssignment, subscriptionIn } from './consumer-protocol.ts'
import { beginRebalance, type ClassicOperation } from './rebalance.ts'

/**
 * Whether a subscribed topic has a partition that is assigned to no member. False if an assignment cannot be read.
 * @param isSelected limits the topics, by name. Default: all.
 */
export function hasUnassignedPartitions(
  { classic, effects }: ClassicOperation,
  isSelected: (topic: string) => boolean = () => true,
): boolean {
  if (classic.protocolType !== CONSUMER_PROTOCOL) return false
  const { topics } = effects.context
  const members = [...classic.members.values()]
  if (!members.every(({ assignment }) => isConsumerAssignment(assignment))) return false
  const names = new Set(members.flatMap(({ value }) => subscriptionIn(value.protocols, topics)?.topics ?? []))
  const assignments = members.map(({ assignment }) => readAssignment(assignment, topics))
  return [...names].filter(isSelected).some((name) => {
    const { topicId = '', partitionCount = 0 } = topics.byName.get(name) ?? {}
    const assigned = new Set(assignments.flatMap((assignment) => assignment.get(topicId) ?? []))
    return assigned.size < partitionCount
  })
}

/** Rebalances a stable group with a static leader if it subscribes to new partitions. */
export function rebalanceForNewPartitions(operation: ClassicOperation, { before, changed }: TopicsDelta): void {
  const { state, members, leaderId } = operation.classic
  if (state !== 'stable' || members.get(leaderId ?? '')?.value.instanceId == null) return
  const grown = changed.filter(
    ({ name, partitionCount }) => partitionCount > (before.byName.get(name)?.partitionCount ?? 0),
  )
  if (grown.length > 0 && hasUnassignedPartitions(operation, (topic) => grown.some(({ name }) => name === topic)))
    beginRebalance(operation, 'a subscribed topic has new partitions')
}
