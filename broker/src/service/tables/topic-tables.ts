/** The topics that have a table, with their settings, as of this broker's current metadata. */

import { expandLocation } from '../../config/table-config.ts'
import { resolveTopicConfig, type TopicConfig, type TopicDefaults } from '../../config/topic-config.ts'
import { EMPTY_IMAGE, type MetadataImage, type TopicImage } from '../../metadata/metadata-image.ts'
import { tableLocationOf } from '../../metadata/table-topics.ts'

export interface TopicTable {
  readonly topic: string
  readonly topicId: string
  readonly partitionCount: number
  /** With `{topic}` replaced. */
  readonly location: string
  readonly config: TopicConfig
}

export class TopicTables {
  readonly #image: () => MetadataImage
  readonly #topicDefaults: TopicDefaults
  /** The metadata from which `#tables` was built. */
  #builtFrom = EMPTY_IMAGE
  #tables: ReadonlyMap<string, TopicTable> = new Map()
  #tablesByImage = new WeakMap<TopicImage, TopicTable>()

  constructor(image: () => MetadataImage, topicDefaults: TopicDefaults) {
    this.#image = image
    this.#topicDefaults = topicDefaults
  }

  /** By topic name, and sorted by it. */
  all(): ReadonlyMap<string, TopicTable> {
    const [image, previous] = [this.#image(), this.#builtFrom]
    const hasSameSettings = image.brokerSettings === previous.brokerSettings
    if (hasSameSettings && image.topicsByName === previous.topicsByName) return this.#tables
    if (!hasSameSettings) this.#tablesByImage = new WeakMap()
    const tables: TopicTable[] = []
    for (const topic of image.topicsByName.values()) {
      const location = tableLocationOf(topic, this.#topicDefaults)
      if (location !== '') tables.push(this.#tablesByImage.get(topic) ?? this.#newTable(topic, location))
    }
    this.#builtFrom = image
    this.#tables = new Map(tables.sort(byTopic).map((table) => [table.topic, table]))
    return this.#tables
  }

  #newTable(image: TopicImage, location: string): TopicTable {
    const { name: topic, topicId, partitions, configs } = image
    const config = resolveTopicConfig(configs, this.#topicDefaults)
    const table = {
      topic,
      topicId,
      partitionCount: partitions.length,
      location: expandLocation(location, topic),
      config,
    }
    this.#tablesByImage.set(image, table)
    return table
  }
}

export function byTopic(a: Pick<TopicTable, 'topic'>, b: Pick<TopicTable, 'topic'>): number {
  return a.topic < b.topic ? -1 : 1
}
