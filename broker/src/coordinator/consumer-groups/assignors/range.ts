/**
 * The range assignor: each topic's partitions are divided into as many ranges as the topic has subscribers.
 *
 * Members that subscribe to the same topics get the same partition numbers of each topic. Applications that join
 * topics by key (co-partitioning) depend on this.
 *
 * If the division leaves a remainder, the first members get one extra partition, so topics with few partitions skew the
 * load toward them. Previous assignments and racks are ignored. Source: Kafka's RangeAssignor.
 */
import { type Assignment, assignmentOf } from '../assignment.ts'
import { type AssignorMember, subscribedTopics } from './assignor.ts'

export function assignRange(members: readonly AssignorMember[]): readonly Assignment[] {
  const entries = members.map((): [string, number[]][] => [])
  for (const { topic, subscribers } of subscribedTopics(members)) {
    const baseCount = Math.floor(topic.partitionCount / subscribers.length)
    const extraCount = topic.partitionCount % subscribers.length
    let next = 0
    for (const [rank, i] of subscribers.entries()) {
      const count = baseCount + (rank < extraCount ? 1 : 0)
      const first = next
      entries[i]!.push([topic.topicId, Array.from({ length: count }, (_, k) => first + k)])
      next += count
    }
  }
  return entries.map((each) => assignmentOf(each))
}
