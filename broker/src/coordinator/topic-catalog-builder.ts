/** Builds the topic catalog for each metadata image. Unchanged topics keep their object identity across catalogs. */
import { isDeepStrictEqual } from 'node:util'
import type { BrokerImage, MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { type TopicCatalog, type TopicSummary, topicCatalogOf } from './consumer-groups/topic-catalog.ts'

interface CachedTopic {
  readonly image: TopicImage
  readonly summary: TopicSummary
}

export class TopicCatalogBuilder {
  #cachedTopics = new Map<string, CachedTopic>()
  #racks: ReadonlyMap<number, string> = new Map()

  /** Returns the catalog for a metadata image. Images must be passed from oldest to newest. */
  build({ topicsById, retainedTopics, brokers, metadataOffset }: MetadataImage): TopicCatalog {
    const racks = racksOf(brokers)
    const sameRacks = isDeepStrictEqual(racks, this.#racks)
    const cachedTopics = new Map<string, CachedTopic>()
    for (const image of topicsById.values()) {
      const cached = this.#cachedTopics.get(image.topicId)
      cachedTopics.set(
        image.topicId,
        sameRacks && cached?.image === image ? cached : { image, summary: summaryOf(image, racks) },
      )
    }
    this.#cachedTopics = cachedTopics
    this.#racks = racks
    return topicCatalogOf(
      metadataOffset,
      [...cachedTopics.values()].map(({ summary }) => summary),
      retainedTopics.keys(),
    )
  }
}

function summaryOf({ name, topicId, partitions }: TopicImage, racks: ReadonlyMap<number, string>): TopicSummary {
  const racksOfPartitions = partitions.map(({ replicas, standbys = [] }) => [
    ...new Set(
      [...replicas, ...standbys].map(({ brokerId }) => racks.get(brokerId)).filter((rack) => rack !== undefined),
    ),
  ])
  return { name, topicId, partitionCount: partitions.length, racks: racks.size === 0 ? null : racksOfPartitions }
}

function racksOf(brokers: ReadonlyMap<number, BrokerImage>): ReadonlyMap<number, string> {
  const racks = new Map<number, string>()
  for (const { brokerId, rack } of brokers.values()) if (rack !== '') racks.set(brokerId, rack)
  return racks
}
