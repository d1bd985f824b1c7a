/**
 * The implementation of a bucket source. `bounds` selects each partition's current manifest, and the later calls of a
 * plan use the same one, so the plan is consistent while the cluster continues to upload.
 */
import {
  directAccess,
  type Entry,
  findOffsetForTime,
  type HistoryPiece,
  isLostObject,
  listClusterIds,
  type ObjectStore,
  openStore,
  type PageEntry,
  parsePathOrUrl,
  readHistory,
  readPage,
  walkObjects,
} from '@stratalog/bucket'
import { fallbackOn, mapConcurrently, StratalogError, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import { iterateBatches } from '@stratalog/proto/records'
import type { SchemaResolver } from '@stratalog/registry'
import { partitionError, rangeDeleted, sourceEndsEarly } from '../errors.ts'
import type { OffsetRange } from '../gap.ts'
import type { ReplaySplit } from '../manifest.ts'
import {
  emptyChunk,
  type PartitionOffsetRange,
  type ReplaySourceSpec,
  type SourceBounds,
  type SourceCallOptions,
  type SourceChunk,
  type SourceRange,
  type SourceReadOptions,
  type SourceTopic,
  type SplitPoint,
} from '../source.ts'
import { BackupCatalog, readBackup } from './backup-catalog.ts'
import { BucketSchemas } from './bucket-schemas.ts'
import type { Catalog, PartitionReference, StoredPartition } from './catalog.ts'
import { TieredCatalog } from './tiered-catalog.ts'

type LostPiece = Extract<HistoryPiece, { kind: 'lost' }>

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

  async topic(nameOrId: string, options: SourceCallOptions): Promise<SourceTopic> {
    const topic = await (await this.catalog(options)).topic(nameOrId, options)
    this.#topicIds.set(topic.topic, topic.topicId)
    this.#schemas.noteTopic(topic.topicId)
    return topic
  }

  async bounds(partitions: readonly TopicPartition[], options: SourceCallOptions): Promise<SourceBounds[]> {
    const catalog = await this.catalog(options)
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
    const catalog = await this.catalog(options)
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
    const catalog = await this.catalog(options)
    return await mapConcurrently(partitions, async (partition) =>
      catalog.committedOffset(groupId, await this.#referenceTo(partition, options)),
    )
  }

  async range(range: PartitionOffsetRange, targetBytes: number, options: SourceCallOptions): Promise<SourceRange> {
    if (range.startOffset >= range.endOffset) return { points: [], hosts: [] }
    const catalog = await this.catalog(options)
    const stored = await catalog.partition(await this.#referenceTo(range, options), options)
    const { leaderEpochMax, manifestKey } = stored
    const points = await bucketSplitPoints(stored, range, targetBytes, options)
    return { points, hosts: [], leaderEpochMax, manifestKey }
  }

  async *read(split: ReplaySplit, options: SourceReadOptions): AsyncGenerator<SourceChunk, void, undefined> {
    this.#schemas.noteTopic(split.topicId)
    yield* readBucket(await this.catalog({ signal: options.signal }, split), split, options)
  }

  close(): Promise<void> {
    return this.#store.close()
  }

  /** @param split its manifest selects the cluster, unless the source's options do. */
  async catalog(options: SourceCallOptions, split?: ReplaySplit): Promise<Catalog> {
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

/**
 * Returns points that are about `targetBytes` apart. The first is the start of the range.
 * They are the starts of blocks, or of a backup's files. No records are read, so planning is cheap and does not depend
 * on intact objects.
 */
async function bucketSplitPoints(
  { store, history }: StoredPartition,
  range: OffsetRange,
  targetBytes: number,
  options: SourceCallOptions,
): Promise<SplitPoint[]> {
  const points: SplitPoint[] = []
  let open = { offset: range.startOffset, bytes: 0, leaderEpoch: null as number | null }
  const loadPage = (page: PageEntry): Promise<readonly Entry[]> =>
    readPage(store, page, options).catch((error: unknown) => {
      if (!isLostObject(error)) throw error
      // The page's offsets join the open split, whose reader reports them.
      open.bytes += page.bytes
      return []
    })
  const walkOptions = { fromOffset: range.startOffset, endOffset: range.endOffset }
  for await (const object of walkObjects(history, loadPage, walkOptions)) {
    const blocks = object.blocks ?? [[object.startOffset, object.bytes] as const]
    for (const [index, [offset, bytes, , leaderEpoch = null]] of blocks.entries()) {
      if (offset >= range.endOffset) break
      if ((blocks[index + 1]?.[0] ?? object.endOffset) <= range.startOffset) continue
      if (offset === open.offset) open.leaderEpoch = leaderEpoch
      else if (open.bytes >= targetBytes) {
        points.push(open)
        open = { offset, bytes: 0, leaderEpoch }
      }
      open.bytes += bytes
    }
  }
  return [...points, open]
}

/**
 * Reads a split from tiered history or a backup.
 *
 * A leader or a backup run may replace an object with a longer one, and delete the old one. An object therefore counts
 * as lost only if the latest manifest still names it.
 */
async function* readBucket(
  catalog: Catalog,
  split: ReplaySplit,
  options: SourceReadOptions,
): AsyncGenerator<SourceChunk, void, undefined> {
  const { signal, skipCorrupt } = options
  let stored = await catalog.partition(split, { signal })
  let position = options.fromOffset
  /** The last key for whose loss the latest manifest was read. */
  let recheckedKey: string | null = null
  const isReplaced = async ({ key }: LostPiece): Promise<boolean> => {
    if (key === recheckedKey) return false
    recheckedKey = key
    const newer = await findNewerVersion(catalog, split, stored, { signal })
    stored = newer ?? stored
    return newer !== null
  }
  reading: while (position < split.endOffset) {
    checkRange(split, position, stored)
    for await (const piece of piecesOf(stored, { startOffset: position, endOffset: split.endOffset }, options)) {
      if (piece.kind === 'batches') {
        const batches = [...iterateBatches(piece.bytes)]
        position = Math.max(position, batches.at(-1)!.header.lastOffset + 1)
        yield { bytes: piece.bytes, batches, nextOffset: position, file: null, corrupt: null }
        continue
      }
      if (await isReplaced(piece)) continue reading
      const startOffset = Math.max(position, piece.startOffset)
      const error = rangeLost(split, { startOffset, endOffset: piece.endOffset }, piece.error)
      if (!skipCorrupt) throw error
      yield emptyChunk(startOffset, null)
      position = Math.max(startOffset, piece.endOffset)
      yield emptyChunk(position, { startOffset, error })
    }
    position = Math.max(position, split.endOffset)
    yield emptyChunk(position, null)
  }
}

/** Returns the partition's latest version; null if it is still `stored`, or if its manifest is corrupt. */
async function findNewerVersion(
  catalog: Catalog,
  reference: PartitionReference,
  stored: StoredPartition,
  options: SourceCallOptions,
): Promise<StoredPartition | null> {
  try {
    const latest = await catalog.refresh(reference, options)
    return latest.version === stored.version ? null : latest
  } catch (error) {
    if (!isLostObject(error)) throw error
    return null
  }
}

function checkRange(split: ReplaySplit, position: number, { history }: StoredPartition): void {
  if (position < history.startOffset) throw rangeDeleted(split, position, history.startOffset)
  if (split.endOffset <= history.endOffset) return
  const hint = 'The bucket or backup ends before the plan does: read from the cluster, or plan from this source.'
  throw sourceEndsEarly(split, split.endOffset, history.endOffset, hint)
}

/** Yields the range's pieces in offset order, including the ranges that the manifest itself records as lost. */
async function* piecesOf(
  { store, history, lostRanges }: StoredPartition,
  { startOffset, endOffset }: OffsetRange,
  { signal, prefetchBytes }: SourceReadOptions,
): AsyncGenerator<HistoryPiece, void, undefined> {
  let fromOffset = startOffset
  for (const lost of lostRanges) {
    if (lost.endOffset <= fromOffset || lost.startOffset >= endOffset) continue
    yield* readHistory(store, history, { fromOffset, endOffset: lost.startOffset, prefetchBytes, signal })
    const message = `the backup ${store.url} has no file for them, because a run skipped or dropped corrupt data`
    const error = new StratalogError('OBJECT_NOT_FOUND', message, { metadata: { url: store.url } })
    yield { kind: 'lost', key: '', ...lost, error }
    fromOffset = lost.endOffset
  }
  if (fromOffset < endOffset) yield* readHistory(store, history, { fromOffset, endOffset, prefetchBytes, signal })
}

/** CORRUPT_MESSAGE. Metadata: `offset` and `endOffset` (exclusive), `reason`, and `file`, the object's URL. */
function rangeLost(partition: TopicPartition, range: OffsetRange, cause: StratalogError): StratalogError {
  const { startOffset, endOffset } = range
  const message = `offsets ${startOffset} to ${endOffset} of ${partition.topic}-${partition.partition} cannot be read: ${cause.message}`
  return partitionError('CORRUPT_MESSAGE', partition, message, {
    cause,
    hint: 'Restore the object from a copy, or skip it with skipCorrupt, which reports the skipped offsets.',
    metadata: {
      offset: String(startOffset),
      endOffset: String(endOffset),
      reason: cause.metadata['reason'] ?? 'missing',
      file: cause.metadata['url'] ?? '',
    },
  })
}

/**
 * Determines whether a URL has a backup or tiered history, and selects the cluster.
 * Errors: the store's; RESOURCE_NOT_FOUND; INVALID_REQUEST if there are several clusters and none is requested.
 * @param clusterId the requested cluster.
 */
async function openCatalog(
  store: ObjectStore,
  clusterId: string | undefined,
  options: SourceCallOptions,
): Promise<Catalog> {
  const backup = await readBackup(store, options).catch(fallbackOn('OBJECT_NOT_FOUND', null))
  if (backup === null) {
    return new TieredCatalog(store, selectCluster(store.url, await listClusterIds(store, options), clusterId))
  }
  selectCluster(store.url, [backup.clusterId], clusterId)
  return new BackupCatalog(store, backup)
}

function selectCluster(url: string, clusterIds: readonly string[], requestedId: string | undefined): string {
  if (clusterIds.length === 0) {
    throw new StratalogError('RESOURCE_NOT_FOUND', `${url} has neither tiered history nor a backup`, {
      hint: "Specify the brokers' remote.storage.url, or the location that has backup.json.",
      metadata: { url },
    })
  }
  if (requestedId === undefined && clusterIds.length === 1) return clusterIds[0]!
  if (requestedId !== undefined && clusterIds.includes(requestedId)) return requestedId
  const list = clusterIds.join(', ')
  const options = {
    hint: 'Select one of them with clusterId.',
    metadata: { field: 'clusterId', clusterIds: clusterIds.join(',') },
  }
  throw requestedId === undefined
    ? new StratalogError('INVALID_REQUEST', `${url} has the history of several clusters: ${list}`, options)
    : new StratalogError('RESOURCE_NOT_FOUND', `${url} has no cluster ${requestedId}; it has ${list}`, options)
}
