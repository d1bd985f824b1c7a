/**
 * Queries on a topic: record search, the details of one record, and activity (a histogram of records over time). Any
 * broker accepts these queries and forwards them to the partition leaders.
 */
import { isStratalogError, mapConcurrently, type StratalogError } from '@stratalog/proto'
import { findPartition, findTopic } from '../../controller/commands.ts'
import type { MetadataImage, TopicImage } from '../../metadata/metadata-image.ts'
import { FetchAccount, type FetchMemory } from '../../runtime/fetch-memory.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { Semaphore } from '../../runtime/semaphore.ts'
import type { RegistryCaller } from '../schemas/registry-parts.ts'
import { type ActivityQuery, type PartitionActivity, partitionActivity } from './activity.ts'
import type { DecodedMatches } from './decoded-matches.ts'
import { type DecodedScans, decodedScan, leaderDecoder } from './decoded-search.ts'
import { LeaderQueries, type LeaderQueriesOptions } from './leader-queries.ts'
import { type PartitionQuery, type PartitionSearchOptions, searchPartition } from './partition-search.ts'
import { DESCRIBE_RECORD, PARTITION_ACTIVITY, SEARCH_DECODED_PARTITION, SEARCH_PARTITION } from './peer-requests.ts'
import { describeRecord, type RecordAddress, type RecordDetails } from './record-details.ts'
import { bucketBoundaries, bucketCounts, type TopicActivity } from './topic-activity.ts'
import type { DecodingSchemas, TopicDecoder } from './topic-decoder.ts'
import { type SearchRequest, type SearchResponse, TopicSearch } from './topic-search.ts'

export interface RecordQueriesOptions extends PartitionSearchOptions, LeaderQueriesOptions {
  readonly image: () => MetadataImage
  readonly nowMs: () => number
  readonly schemas: DecodingSchemas
  readonly fetchMemory: FetchMemory
}

export interface PartialActivity extends TopicActivity {
  /** Errors of the partitions that were omitted. */
  readonly problems: readonly StratalogError[]
}

/** Maximum timestamp lookups per response across all partitions, because each may read from disk. */
const TIMESTAMP_LOOKUPS_MAX = 4_000
/** Number of partitions that one activity request queries concurrently. */
const ACTIVITY_FAN_OUT = 8
/**
 * Maximum concurrent queries of each kind on a leader, across all clients and brokers. The limit exists because each
 * query holds batches in memory.
 */
const CONCURRENT_QUERIES_MAX = 4

export class RecordQueries {
  readonly #options: RecordQueriesOptions
  readonly #scans: DecodedScans
  readonly #describe: (address: RecordAddress) => Promise<RecordDetails | StratalogError>
  readonly #queryPartitionActivity: (query: ActivityQuery) => Promise<PartitionActivity | StratalogError>

  constructor(options: RecordQueriesOptions) {
    const leaders = new LeaderQueries(options)
    this.#options = options
    const searches = new Semaphore(CONCURRENT_QUERIES_MAX)
    const descriptions = new Semaphore(CONCURRENT_QUERIES_MAX)
    const activities = new Semaphore(CONCURRENT_QUERIES_MAX)
    const scan = (query: PartitionQuery, decoder: TopicDecoder | null) => {
      const deadlineMs = performance.now() + query.waitMs
      return searches.run(() =>
        searchPartition({ ...query, waitMs: Math.max(0, deadlineMs - performance.now()) }, options, decoder),
      )
    }
    const account = new FetchAccount(options.fetchMemory)
    this.#scans = {
      plain: leaders.register(SEARCH_PARTITION, (query) => scan(query, null)),
      decoded: leaders.register(SEARCH_DECODED_PARTITION, async (query) =>
        scan(query, await leaderDecoder(options.schemas, query, account)),
      ),
    }
    this.#describe = leaders.register(DESCRIBE_RECORD, (address) =>
      descriptions.run(() => describeRecord(address, options)),
    )
    this.#queryPartitionActivity = leaders.register(PARTITION_ACTIVITY, (query) =>
      activities.run(() => partitionActivity(query, options)),
    )
  }

  /**
   * Errors: UNKNOWN_TOPIC_OR_PARTITION; any error from {@link TopicSearch.search}.
   * @param decoded null if the filter needs no decoded records.
   */
  async search(
    request: SearchRequest,
    caller: RegistryCaller,
    decoded: DecodedMatches | null,
  ): Promise<SearchResponse> {
    const registry = this.#options.schemas.recordRegistry
    const scan =
      decoded === null || registry === null ? this.#scans.plain : decodedScan(this.#scans, registry, caller, decoded)
    return await new TopicSearch(scan).search(this.#topic(request.topic), request, caller.signal)
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION; any error from {@link describeRecord}. */
  async describe(name: string, partition: number, offset: number): Promise<RecordDetails> {
    const topic = this.#topic(name)
    orThrow(findPartition(topic, partition))
    return orThrow(await this.#describe({ topic: name, topicId: topic.topicId, partition, offset }))
  }

  /**
   * Computes a histogram of the topic's records over time. Errors: UNKNOWN_TOPIC_OR_PARTITION.
   * @param bucketCount the number of histogram buckets; reduced for topics with many partitions.
   */
  async activity(name: string, bucketCount: number): Promise<PartialActivity> {
    const topic = this.#topic(name)
    const partitionBounds = await this.#queryAllPartitions(topic, [])
    const firstTimestamps = partitionBounds.found.flatMap(({ firstMs }) => firstMs ?? [])
    const nowMs = this.#options.nowMs()
    if (firstTimestamps.length === 0) {
      const [problem] = partitionBounds.problems
      if (problem !== undefined && partitionBounds.found.length === 0) throw problem
      return { startAtMs: null, endAtMs: nowMs, counts: [], problems: partitionBounds.problems }
    }
    const startAtMs = Math.min(...firstTimestamps)
    const endAtMs = Math.max(startAtMs, nowMs)
    const buckets = Math.max(1, Math.min(bucketCount, Math.floor(TIMESTAMP_LOOKUPS_MAX / topic.partitions.length)))
    const { found, problems } = await this.#queryAllPartitions(topic, bucketBoundaries(startAtMs, endAtMs, buckets))
    return { startAtMs, endAtMs, counts: bucketCounts(found, buckets), problems }
  }

  async #queryAllPartitions(
    { name, topicId, partitions }: TopicImage,
    times: readonly number[],
  ): Promise<{ readonly found: readonly PartitionActivity[]; readonly problems: readonly StratalogError[] }> {
    const found: PartitionActivity[] = []
    const problems: StratalogError[] = []
    await mapConcurrently(partitions.keys(), ACTIVITY_FAN_OUT, async (partition) => {
      const result = await this.#queryPartitionActivity({ topic: name, topicId, partition, times })
      if (isStratalogError(result)) problems.push(result)
      else found.push(result)
    })
    return { found, problems }
  }

  #topic(name: string): TopicImage {
    return orThrow(findTopic(this.#options.image(), name))
  }
}
