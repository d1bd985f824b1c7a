/** Determines which topics have an Iceberg table, and where. */
import type { StratalogError } from '@stratalog/proto'
import { checkLocationUnused, TABLE_LOCATION } from '../config/table-config.ts'
import { checkTopicConfig, type TopicDefaults } from '../config/topic-config.ts'
import type { MetadataImage, TopicImage } from './metadata-image.ts'
import { isInternalTopic } from './topic-name.ts'

/** The value of `table.location` that is in effect, with `{topic}` not replaced. Empty if the topic has no table. */
export function tableLocationOf(
  { name, configs }: Pick<TopicImage, 'name' | 'configs'>,
  defaults: TopicDefaults,
): string {
  return isInternalTopic(name) ? '' : (configs.get(TABLE_LOCATION) ?? defaults.get(TABLE_LOCATION) ?? '')
}

/** Returns INVALID_CONFIG if a topic's new `table.location` is invalid or overlaps another topic's; otherwise null. */
export function checkTableLocationUnused(
  { topicsByName }: Pick<MetadataImage, 'topicsByName'>,
  defaults: TopicDefaults,
  name: string,
  location: string,
): StratalogError | null {
  if (location === '' || topicsByName.get(name)?.configs.get(TABLE_LOCATION) === location) return null
  const others = Array.from(topicsByName.values(), (topic) => [topic.name, tableLocationOf(topic, defaults)] as const)
  return checkTopicConfig(TABLE_LOCATION, location) ?? checkLocationUnused(name, location, others)
}
