/**
 * Lists topics for operators, with search, sorting and paging. Each topic comes with its rate, size and consumer
 * groups.
 *
 * One request to each broker and one to each coordinator cover all topics, and the results are cached for a few
 * seconds. Listing 10,000 topics therefore needs no more requests than listing a few.
 */

import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { GroupApi } from '../groups/group-api.ts'
import { stallsOf } from '../groups/group-stalls.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { maxOrNull } from '../statistics/history-recorder.ts'
import type { Statistics, TopicStatistics } from '../statistics/statistics.ts'
import type { TopicDescription } from './topic-api.ts'

export type TopicOrder = 'name' | 'partitions' | 'rate' | 'size' | 'retention' | 'lag'

export interface TopicQuery {
  /** Space-separated words that the name must all contain, case-insensitively. */
  readonly words: string
  readonly order: TopicOrder
  /** The number of topics to skip. */
  readonly offset: number
  readonly limit: number
  /** Whether to include internal topics. */
  readonly includeInternal: boolean
}

/** A consumer group that reads a topic. */
export interface TopicReader {
  readonly group: string
  readonly lagMs: number | null
  readonly lagRecords: number | null
  readonly isStuck: boolean
}

export interface ListedTopic extends TopicStatistics {
  readonly name: string
  readonly topicId: string
  readonly isInternal: boolean
  readonly partitionCount: number
  /** The number of replicas of the partition that has the fewest. */
  readonly replicationFactor: number
  /** Null = unlimited. */
  readonly retentionMs: number | null
  /** Empty if the caller lacks the DescribeConfigs permission, in which case `retentionMs` is also null. */
  readonly cleanupPolicy: string
  /** The groups that read the topic, sorted by name. */
  readonly groups: readonly TopicReader[]
}

export interface TopicPage {
  /** The number of topics that the caller may see. */
  readonly total: number
  /** The number of visible topics that match the search. */
  readonly matching: number
  readonly topics: readonly ListedTopic[]
}

export interface TopicListOptions extends ServiceContext {
  readonly statistics: Pick<Statistics, 'topics'>
  readonly groups: Pick<GroupApi, 'listProgress'>
}

interface DescribableTopic extends Pick<TopicImage, 'name' | 'topicId' | 'configs'> {
  readonly partitions: ReadonlyArray<{ readonly replicas: readonly unknown[] }>
}

/** A topic's sort key for any order except by name; null sorts last. */
type SortKey = (topic: ListedTopic) => number | null

const SORT_KEYS: Readonly<Record<Exclude<TopicOrder, 'name'>, SortKey>> = {
  partitions: ({ partitionCount }) => partitionCount,
  rate: ({ rates }) => rates?.bytesIn ?? null,
  size: ({ logBytes }) => logBytes,
  retention: ({ retentionMs, cleanupPolicy }) =>
    cleanupPolicy === '' ? null : (retentionMs ?? Number.POSITIVE_INFINITY),
  lag: ({ groups }) => maxOrNull(groups.map(({ lagMs }) => lagMs)),
}

export class TopicList {
  readonly #options: TopicListOptions

  constructor(options: TopicListOptions) {
    this.#options = options
  }

  /**
   * Returns one page of the topics that the caller may describe. Sorting by name is ascending, and every other order is
   * descending.
   */
  async list(context: RequestContext, query: TopicQuery): Promise<TopicPage> {
    const { access, image } = this.#options
    const { words, order, offset, limit, includeInternal } = query
    const describe = await this.#createDescriber(context)
    const visible = [...image().topicsByName.values()].filter(
      ({ name }) => (includeInternal || !isInternalTopic(name)) && access.allows(context, 'describe', 'topic', name),
    )
    const searchWords = words.toLowerCase().split(/\s+/)
    const matching = visible
      .filter(({ name }) => searchWords.every((word) => name.toLowerCase().includes(word)))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
    const page = <Item>(items: readonly Item[]): readonly Item[] => items.slice(offset, offset + limit)
    const topics =
      order === 'name' ? page(matching).map(describe) : page(sortedDescending(matching.map(describe), SORT_KEYS[order]))
    return { total: visible.length, matching: matching.length, topics }
  }

  /** Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION. */
  async describe(context: RequestContext, name: string): Promise<ListedTopic> {
    const { access, lookup } = this.#options
    access.assert(context, 'describe', 'topic', name)
    const topic = await lookup.topic(name)
    return (await this.#createDescriber(context))(topic)
  }

  /** Describes a topic that the caller has just created or changed, possibly in a dry run. */
  async describeChanged(context: RequestContext, topic: TopicDescription): Promise<ListedTopic> {
    const { name, topicId, partitions, configs } = topic
    const describe = await this.#createDescriber(context)
    return describe({ name, topicId: topicId.toString('hex'), partitions, configs: new Map(Object.entries(configs)) })
  }

  /** Fetches the statistics and groups of all topics, and returns a function that describes one topic with them. */
  async #createDescriber(context: RequestContext): Promise<(topic: DescribableTopic) => ListedTopic> {
    const { access, statistics, topicDefaults } = this.#options
    const [statisticsOf, readers] = await Promise.all([statistics.topics(), this.#readersByTopic(context)])
    return ({ name, topicId, partitions, configs }) => {
      const { retentionMs, cleanupPolicy, remoteStorage } = resolveTopicConfig(configs, topicDefaults)
      const hasRetention = retentionMs >= 0 && retentionMs < Number.MAX_SAFE_INTEGER
      const mayDescribeConfigs = access.allows(context, 'describe-configs', 'topic', name)
      const replicaCounts = partitions.map(({ replicas }) => replicas.length)
      return {
        name,
        topicId,
        isInternal: isInternalTopic(name),
        partitionCount: partitions.length,
        replicationFactor: replicaCounts.length === 0 ? 0 : Math.min(...replicaCounts),
        retentionMs: mayDescribeConfigs && hasRetention ? retentionMs : null,
        cleanupPolicy: mayDescribeConfigs ? cleanupPolicy : '',
        groups: readers.get(name) ?? [],
        ...(remoteStorage === 'true' && { remoteBytes: null }),
        ...statisticsOf(topicId, partitions.length),
      }
    }
  }

  /** The groups that the caller may see, by topic. */
  async #readersByTopic(context: RequestContext): Promise<ReadonlyMap<string, readonly TopicReader[]>> {
    const { groups } = await this.#options.groups.listProgress(context)
    const nowMs = this.#options.clock.nowMs()
    const readers = new Map<string, TopicReader[]>()
    for (const progress of groups) {
      const { groupId: group, topics } = progress
      const stalls = stallsOf(progress, nowMs)
      for (const { topic, lagMs, lagRecords } of topics) {
        const isStuck = stalls.some((stall) => stall.isStuck && stall.topic === topic)
        readers.getOrInsert(topic, []).push({ group, lagMs, lagRecords, isStuck })
      }
    }
    return readers
  }
}

/** A stable sort in descending order. */
export function sortedDescending<Item>(items: readonly Item[], keyOf: (item: Item) => number | null): readonly Item[] {
  const keyed = items.map((item) => ({ item, key: keyOf(item) ?? Number.NEGATIVE_INFINITY }))
  return keyed.sort((a, b) => (a.key === b.key ? 0 : b.key - a.key)).map(({ item }) => item)
}
