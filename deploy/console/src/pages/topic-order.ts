/** Sort orders of the topic list: numbers descending, names ascending. */
import type { Topic } from '@stratalog/proto/http-api'

export type TopicSort = 'name' | 'partitions' | 'rate' | 'size' | 'retention' | 'lag'

const SORT_VALUES: Readonly<Record<Exclude<TopicSort, 'name'>, (topic: Topic) => number>> = {
  partitions: ({ partitionCount }) => partitionCount,
  rate: ({ recordsInPerSecond }) => recordsInPerSecond ?? -1,
  size: (topic) => listedBytes(topic) ?? -1,
  retention: ({ retentionMs }) => retentionMs ?? Number.POSITIVE_INFINITY,
  // Topics with a stuck consumer group come first, and topics without consumers come last.
  lag: ({ groups }) => Math.max(-1, ...groups.map(({ isStuck, lagMs }) => (lagMs ?? 0) + (isStuck ? 1e15 : 0))),
}

export function parseSort(text: string | null): TopicSort {
  return text === 'name' || (text !== null && text in SORT_VALUES) ? (text as TopicSort) : 'rate'
}

export function sortTopics(topics: readonly Topic[], sort: TopicSort): Topic[] {
  const byName = (a: Topic, b: Topic): number => (a.name < b.name ? -1 : 1)
  if (sort === 'name') return [...topics].sort(byName)
  const measure = SORT_VALUES[sort]
  const values = new Map(topics.map((topic) => [topic, measure(topic)]))
  return [...topics].sort((a, b) => {
    const [left, right] = [values.get(a)!, values.get(b)!]
    return left === right ? byName(a, b) : right - left
  })
}

/** A tiered topic is listed with its larger tier. The tiers overlap, so their sum would count records twice. */
export function isListedByBucket({ logBytes, remoteBytes }: Topic): boolean {
  return (remoteBytes ?? 0) > (logBytes ?? 0)
}

export function listedBytes(topic: Topic): number | null {
  return isListedByBucket(topic) ? topic.remoteBytes! : topic.logBytes
}
