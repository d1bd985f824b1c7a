/**
 * The implementation of a bucket source. `bounds` selects each partition's current manifest, and the later calls of a
 * plan use the same one, so the plan is consistent while the cluster continues to upload.
 */
import {
  directAccess,
  findOffsetForTime,
  isLostObject,
  type ObjectStore,
  openStore,
  parsePathOrUrl,
} from '@stratalog/bucket'
import { mapConcurrently, type StratalogError, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import type { SchemaResolver } from '@stratalog/registry'
import { partitionError } from '../errors.ts'
import type { ReplaySplit } from '../manifest.ts'
import type {
  PartitionOffsetRange,
  ReplaySourceSpec,
  SourceBounds,
  SourceCallOptions,
  SourceChunk,
  SourceRange,
  SourceReadOptions,
  SourceTopic,
} from '../source.ts'
import { bucketSplitPoints } from './bucket-points.ts'
import { findNewerVersion, readBucket } from './bucket-read.ts'
import { BucketSchemas } from './bucket-schemas.ts'
import type { Catalog, PartitionReference, StoredPartition } from './catalog.ts'
import { openCatalog } from './open-catalog.ts'

export type BucketSpec = Extract<ReplaySourceSpec, { kind: 'bucket' }>

type TimeQuery = TopicPartition & { readonly timestampMs: number }

/** Bounds memory, because a time lookup in a backup holds up to 16 MiB of a file. */
const TIME_LOOKUPS_IN_FLIGHT_MAX = 8

export class BucketReader {
  readonly #store: ObjectStore
  readonly #clusterId: string | undefined
  readonly #schemas: BucketSchemas
  /** By the requested cluster id. */
  readonly #catalogs = new Map<string | undefined, Catalog>()
  /** By name: the id of the topic that `topic` last returned. */
  readonly #topicIds = new Map<string, string>()
  /** By topic id and partition: the manifest that `bounds` last read. */
  readonly #manifestKeys = new Map<string, string | undefined>()

  /** Errors: INVALID_CONFIG. */
  constructor({ url, endpoint, region, credentials, addressing, clusterId, retryTimeoutMs }: BucketSpec) {
    this.#store = openStore(parsePathOrUrl(url, { endpoint, region, credentials, addressing }), { retryTimeoutMs })
    this.#clusterId = clusterId
    this.#schemas = new BucketSchemas(this.#store, clusterId)
  }

  async schemas(options: SourceCallOptions): Promise<SchemaResolver | null> {
    return (await this.#schemas.exist(options)) ? this.#schemas : null
  }

  async clusterId(options: SourceCallOptions): Promise<string> {
    return (await this.#open(options)).clusterId()
  }

  async topicNames(options: SourceCallOptions): Promise<string[]> {
    return await (await this.#open(options)).topicNames(options)
  }

  async topic(nameOrId: string, options: SourceCallOptions): Promise<SourceTopic> {
    const topic = await (await this.#open(options)).topic(nameOrId, options)
    this.#topicIds.set(topic.topic, topic.topicId)
    this.#schemas.noteTopic(topic.topicId)
    return topic
  }

  async bounds(partitions: readonly TopicPartition[], options: SourceCallOptions): Promise<SourceBounds[]> {
    const catalog = await this.#open(options)
    return await mapConcurrently(partitions, async (partition) => {
      const reference = await this.#referenceTo(partition, options)
      const { history, manifestKey } = await catalog.partition({ ...reference, manifestKey: undefined }, options)
      this.#manifestKeys.set(topicPartitionKey(reference.topicId, reference.partition), manifestKey)
      this.#schemas.noteTopic(reference.topicId)
      return { logStartOffset: history.startOffset, visibleEnd: history.endOffset }
    })
  }

  /** Errors: CORRUPT_MESSAGE if an object that the lookup needs is lost. */
  async offsetsForTime(queries: readonly TimeQuery[], options: SourceCallOptions): Promise<(number | null)[]> {
    const catalog = await this.#open(options)
    const lookUp = async (query: TimeQuery): Promise<number | null> => {
      const reference = await this.#referenceTo(query, options)
      const search = async ({ store, history }: StoredPartition): Promise<number | null> =>
        (await findOffsetForTime(directAccess(store, options), history, history, query.timestampMs))?.offset ?? null
      for (let stored = await catalog.partition(reference, options), isRetry = false; ; isRetry = true) {
        try {
          return await search(stored)
        } catch (error) {
          if (!isLostObject(error)) throw error
          const newer = isRetry ? null : await findNewerVersion(catalog, reference, stored, options)
          if (newer === null) throw timeLookupFailed(query, error)
          stored = newer
        }
      }
    }
    return await mapConcurrently(queries, TIME_LOOKUPS_IN_FLIGHT_MAX, lookUp)
  }

  async committedOffsets(
    groupId: string,
    partitions: readonly TopicPartition[],
    options: SourceCallOptions,
  ): Promise<(number | null)[]> {
    const catalog = await this.#open(options)
    return await mapConcurrently(partitions, async (partition) =>
      catalog.committedOffset(groupId, await this.#referenceTo(partition, options)),
    )
  }

  async range(range: PartitionOffsetRange, targetBytes: number, options: SourceCallOptions): Promise<SourceRange> {
    if (range.startOffset >= range.endOffset) return { points: [], hosts: [] }
    const catalog = await this.#open(options)
    const stored = await catalog.partition(await this.#referenceTo(range, options), options)
    const { leaderEpochMax, manifestKey } = stored
    const points = await bucketSplitPoints(stored, range, targetBytes, options)
    return { points, hosts: [], leaderEpochMax, manifestKey }
  }

  async *read(split: ReplaySplit, options: SourceReadOptions): AsyncGenerator<SourceChunk, void, undefined> {
    this.#schemas.noteTopic(split.topicId)
    yield* readBucket(await this.#open({ signal: options.signal }, split), split, options)
  }

  close(): Promise<void> {
    return this.#store.close()
  }

  /** @param split its manifest selects the cluster, unless the source's options do. */
  async #open(options: SourceCallOptions, split?: ReplaySplit): Promise<Catalog> {
    const clusterId = this.#clusterId ?? split?.manifestKey?.split('/')[0]
    const catalog = this.#catalogs.get(clusterId) ?? (await openCatalog(this.#store, clusterId, options))
    this.#catalogs.set(clusterId, catalog)
    return catalog
  }

  /** @param given the planner's partitions have a topic id, which then takes precedence over the name. */
  async #referenceTo(
    given: TopicPartition & { readonly topicId?: string },
    options: SourceCallOptions,
  ): Promise<PartitionReference> {
    const { topic, partition } = given
    const topicId = given.topicId ?? this.#topicIds.get(topic) ?? (await this.topic(topic, options)).topicId
    return { topic, topicId, partition, manifestKey: this.#manifestKeys.get(topicPartitionKey(topicId, partition)) }
  }
}

function timeLookupFailed(query: TimeQuery, cause: StratalogError): StratalogError {
  const time = `${query.timestampMs} ms`
  const message = `the offset for the time ${time} in ${query.topic}-${query.partition} cannot be found: ${cause.message}`
  return partitionError('CORRUPT_MESSAGE', query, message, {
    cause,
    hint: 'Restore the object from a copy, or replace the time bound with a time filter and use skipCorrupt.',
    metadata: { reason: cause.metadata['reason'] ?? 'missing', file: cause.metadata['url'] ?? '' },
  })
}
