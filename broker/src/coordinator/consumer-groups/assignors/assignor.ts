/**
 * An assignor decides which member owns which partitions, from the members, their topics and the previous assignment.
 *
 * Every partition of a subscribed topic gets exactly one owner among the subscribers. Assignors are deterministic and
 * stable: passing a result back in as `previous` returns it unchanged.
 */
import type { Assignment } from '../assignment.ts'
import type { TopicSummary } from '../topic-catalog.ts'

export interface AssignorMember {
  readonly memberId: string
  /** Failure domain; null when unknown. */
  readonly rack: string | null
  /** The existing topics that it subscribes to, sorted by name. Members with equal subscriptions share one array. */
  readonly topics: readonly TopicSummary[]
  readonly previous: Assignment
}

/**
 * Returns one assignment per member, in the order of `members`. That order must not change between calls.
 */
export type Assignor = (members: readonly AssignorMember[]) => readonly Assignment[]

/** A topic and its subscribers' indexes in the member list, ascending. Topics with equal subscribers share an array. */
export interface SubscribedTopic {
  readonly topic: TopicSummary
  readonly subscribers: readonly number[]
}

/** All topics with subscribers, sorted by name. */
export function subscribedTopics(members: readonly AssignorMember[]): readonly SubscribedTopic[] {
  // Group the members into classes with equal subscriptions. Each class maps its topics to its members' indexes.
  const classes = Map.groupBy(members.keys(), (i) => members[i]!.topics)
  const classEntries = [...classes]
  if (classEntries.length === 1)
    return classEntries[0]![0].map((topic) => ({ topic, subscribers: classEntries[0]![1] }))
  const classIndexesByTopic = new Map<TopicSummary, number[]>()
  for (const [c, [topics]] of classEntries.entries()) {
    for (const topic of topics) classIndexesByTopic.getOrInsert(topic, []).push(c)
  }
  const subscribersByClassSet = new Map<string, readonly number[]>()
  const subscribed = [...classIndexesByTopic].map(([topic, classIndexes]) => {
    const subscribers = subscribersByClassSet.getOrInsertComputed(classIndexes.join(), () =>
      classIndexes.flatMap((c) => classEntries[c]![1]).sort((left, right) => left - right),
    )
    return { topic, subscribers }
  })
  return subscribed.sort((left, right) => (left.topic.name < right.topic.name ? -1 : 1))
}
