/** Finds the earlier names of a topic's records. */
import type { MetadataImage, TopicImage } from './metadata-image.ts'

/**
 * Returns the name under which the topic was created, if it was undeleted under another one, and the names of the topics
 * that it was forked or restored from. The chain ends with the first source that this cluster no longer has.
 */
export function ancestorNames({ topicsByName, topicsById, retainedTopics }: MetadataImage, name: string): string[] {
  const names = new Set<string>()
  for (let topic: TopicImage | undefined = topicsByName.get(name); topic !== undefined;) {
    const { originalName, origin }: TopicImage = topic
    for (const each of [topic.name, originalName, origin?.directoryName]) if (each !== undefined) names.add(each)
    topic = origin && (topicsById.get(origin.topicId) ?? retainedTopics.get(origin.topicId)?.topic)
  }
  names.delete(name)
  return [...names]
}
