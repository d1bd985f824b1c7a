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
  /** The existing topics that it subscribes to, by name. Members with equal subscriptions share one array. */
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
  // Members with equal subscriptions form one class.
  const classes = new Map<readonly TopicSummary[], number[]>()
  for (const [i, { topics }] of members.entries()) {
    const positions = classes.get(topics)
    if (positions === undefined) classes.set(topics, [i])
    else positions.push(i)
  }
  const lists = [...classes]
  if (lists.length === 1) return lists[0]![0].map((topic) => ({ topic, subscribers: lists[0]![1] }))
  const classesOf = new Map<TopicSummary, number[]>()
  for (const [c, [topics]] of lists.entries()) {
    for (const topic of topics) {
      const classIndexes = classesOf.get(topic)
      if (classIndexes === undefined) classesOf.set(topic, [c])
      else classIndexes.push(c)
    }
  }
  const merged = new Map<string, readonly number[]>()
  const subscribed = [...classesOf].map(([topic, classIndexes]) => {
    const key = classIndexes.join()
    const subscribers = merged.get(key) ?? classIndexes.flatMap((c) => lists[c]![1]).sort((left, right) => left - right)
    merged.set(key, subscribers)
    return { topic, subscribers }
  })
  return subscribed.sort((left, right) => (left.topic.name < right.topic.name ? -1 : 1))
}
