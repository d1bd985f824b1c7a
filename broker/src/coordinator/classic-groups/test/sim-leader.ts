/**
 * The assignor of a simulated classic group's leader: balanced and sticky, and it never assigns a partition that
 * another member still reads.
 */
import { type Assignment, assignmentOf } from '../../consumer-groups/assignment.ts'
import type { TopicCatalog } from '../../consumer-groups/topic-catalog.ts'
import type { JoinedMember } from '../classic-types.ts'
import { readSubscription, writeAssignment } from '../consumer-protocol.ts'

interface Subscriber {
  readonly memberId: string
  readonly topics: ReadonlySet<string>
  readonly owned: Assignment
  readonly generation: number
  readonly assigned: (readonly [string, readonly number[]])[]
}

/** Assigns the partitions, and returns the encoded assignment by member id. */
export function assignAsLeader(members: readonly JoinedMember[], topics: TopicCatalog): Map<string, Buffer> {
  const subscribers = members.map(({ memberId, metadata }): Subscriber => {
    const subscription = readSubscription(metadata, topics)
    const owned = subscription?.owned ?? new Map()
    const { generation = -1 } = subscription ?? {}
    return { memberId, topics: new Set(subscription?.topics ?? []), owned, generation, assigned: [] }
  })
  const latestGeneration = Math.max(...subscribers.map(({ generation }) => generation))
  const partitionCount = [...topics.byId.values()].reduce((sum, topic) => sum + topic.partitionCount, 0)
  const quota = Math.ceil(partitionCount / Math.max(1, subscribers.length))
  const unowned: { readonly name: string; readonly topicId: string; readonly partition: number }[] = []
  for (const { name, topicId, partitionCount: count } of topics.byId.values()) {
    for (let partition = 0; partition < count; partition++) {
      // As Kafka's assignors do, ignore the partitions claimed by a member that has missed the latest generation.
      const owner = subscribers.find((subscriber) => {
        return subscriber.generation === latestGeneration && subscriber.owned.get(topicId)?.includes(partition)
      })
      // A partition that must move stays unassigned until its owner has released it.
      if (owner === undefined) unowned.push({ name, topicId, partition })
      else if (owner.topics.has(name) && owner.assigned.length < quota) owner.assigned.push([topicId, [partition]])
    }
  }
  for (const { name, topicId, partition } of unowned) {
    leastLoaded(subscribers.filter((subscriber) => subscriber.topics.has(name)))?.assigned.push([topicId, [partition]])
  }
  return new Map(
    subscribers.map(({ memberId, assigned }) => [memberId, writeAssignment(assignmentOf(assigned), 1, topics)]),
  )
}

function leastLoaded(subscribers: readonly Subscriber[]): Subscriber | undefined {
  let found: Subscriber | undefined
  for (const subscriber of subscribers)
    if (found === undefined || subscriber.assigned.length < found.assigned.length) found = subscriber
  return found
}
