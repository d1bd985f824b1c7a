/** Presents a cluster's tiered history as a backup, so that one restore serves both. */
import {
  type BackupGroup,
  type ClusterManifest,
  type Entry,
  isLostObject,
  isPage,
  listClusterManifests,
  type Manifest,
  type ObjectStore,
  type Omission,
  partitionDirectory,
  readClusterManifest,
  readCurrentManifest,
  readPage,
  type SavedTopic,
  type StoredCluster,
  SubdirectoryStore,
  storeOfHistory,
  type TopicLocation,
} from '@stratalog/bucket'
import {
  type AttachableHistory,
  BACKUP_FORMAT,
  BACKUP_VERSION,
  type BackupAccess,
  type BackupFile,
  type BackupManifest,
  type BackupPartition,
  type BackupTopic,
  newPartition,
} from '@stratalog/bucket/backup'
import { DEAD_SUFFIX, mapConcurrently, VERSION } from '@stratalog/proto'
import { usageError } from '../diagnostics/command-error.ts'
import { BackupReader } from './backup-reader.ts'
import { BackupStorage, corruptBackupError } from './backup-storage.ts'
import { isListed } from './restore-plan.ts'

export interface RestoreSource {
  readonly manifest: BackupManifest
  readonly reader: BackupReader
  /** False for a backup. */
  readonly isTiered: boolean
}

export interface HistorySelection {
  /** A cluster id or a founding id. */
  readonly clusterId: string | undefined
  /** Names or ids; empty for all topics. The partitions of other topics are not read, and appear to be empty. */
  readonly topics: readonly string[]
  /** See `RestoreSelection.excluded`. */
  readonly excluded: readonly string[]
}

const REQUESTS_IN_FLIGHT_MAX = 32
const FORMAT_FIELDS = { format: BACKUP_FORMAT, version: BACKUP_VERSION } as const

/**
 * Returns null if the location has no cluster manifest.
 * Errors: USAGE unless exactly one cluster is selected; BACKUP_DAMAGED; the storage's.
 */
export async function openTieredSource(
  storage: BackupStorage,
  selection: HistorySelection,
): Promise<RestoreSource | null> {
  const clusters = await listClusterManifests(storage)
  if (clusters.length === 0) return null
  const { key } = selectCluster(storage.url, clusters, selection.clusterId)
  const cluster = await readClusterManifest(storage, key).catch(asBackupError)
  const histories = new Histories(storage, cluster.clusterId)
  const named = cluster.topics.filter(({ topicId }) => selection.topics.includes(topicId))
  const selected = [...selection.topics, ...named.map(({ name }) => name + DEAD_SUFFIX)]
  const isSelected = ({ name, topicId, deletedAtMs }: SavedTopic): boolean =>
    selection.topics.length === 0
      ? deletedAtMs === null && !isListed({ name, topicId }, selection.excluded)
      : isListed({ name, topicId }, selected)
  await histories.load(cluster.topics.filter(isSelected))
  const isGone = (topic: SavedTopic): boolean =>
    topic.deletedAtMs !== null && isSelected(topic) && !histories.has(topic)
  const topics = cluster.topics.filter((topic) => !isGone(topic)).map((topic) => histories.topicOf(topic))
  const omissions = [...cluster.omissions, ...untieredOmissions(cluster, histories)]
  const groups = cluster.groups.map((group): BackupGroup => withinHistory(group, topics, omissions))
  histories.dropUnreadEnds(topics, groups)
  const asOf = new Date(cluster.writtenAtMs).toISOString()
  const { release, clusterId, foundingId, settings, schemas } = cluster
  const identity = { ...FORMAT_FIELDS, release, clusterId, foundingId }
  const access = cluster.access as BackupAccess
  return {
    manifest: { ...identity, createdAt: asOf, asOf, topics, groups, access, settings, schemas, omissions },
    reader: new BackupReader(new BackupStorage(storage.location, histories.view())),
    isTiered: true,
  }
}

/** Presents the current history of topics that have no cluster manifest. */
export async function historiesAsBackup(
  storage: BackupStorage,
  clusterId: string,
  saved: readonly SavedTopic[],
): Promise<RestoreSource> {
  const histories = new Histories(storage, clusterId)
  await histories.load(saved)
  const topics = saved.map((topic) => histories.topicOf(topic))
  const asOf = new Date().toISOString()
  const identity = { ...FORMAT_FIELDS, release: VERSION, clusterId, foundingId: null }
  return {
    manifest: { ...identity, createdAt: asOf, asOf, topics, groups: [], access: null, settings: null, omissions: [] },
    reader: new BackupReader(storage),
    isTiered: true,
  }
}

/** Errors: USAGE unless exactly one cluster matches. @param id a cluster id or a founding id; undefined matches all. */
export function selectCluster(url: string, clusters: readonly StoredCluster[], id: string | undefined): StoredCluster {
  const matches = clusters.filter(
    ({ clusterId, foundingId }) => id === undefined || id === clusterId || id === foundingId,
  )
  if (matches.length === 1) return matches[0]!
  const choices = clusters.map(({ clusterId, foundingId, modifiedMs }) => {
    const isUnique = clusters.filter((other) => other.clusterId === clusterId).length === 1
    return `${isUnique ? clusterId : `${foundingId} (cluster ${clusterId})`}, saved ${new Date(modifiedMs).toISOString()}`
  })
  if (clusters.length === 0) throw usageError(`${url} has no tiered history`, 'check the path or URL')
  const problem = matches.length === 0 ? `has no cluster ${id}` : 'has the history of several clusters'
  throw usageError(`${url} ${problem}; it has: ${choices.join('; ')}`, 'select one with --cluster-id')
}

function untieredOmissions({ topics }: ClusterManifest, histories: Histories): Omission[] {
  return topics
    .filter(({ isUploading }) => !isUploading)
    .map((topic) => {
      const { name, topicId } = topic
      if (!histories.has(topic)) {
        return {
          code: 'NOT_TIERED',
          topicId,
          message: `${name} was not uploaded, so it is restored without records`,
          hint: 'omit it with --exclude, and restore it from a backup with --topic',
        }
      }
      return {
        code: 'UPLOADS_OFF',
        topicId,
        message: `uploads of ${name} were off, so it lacks all later records`,
        hint: 'restore it from a backup instead, and omit it here with --exclude',
      }
    })
}

/** The current manifests of a cluster's partitions. */
class Histories {
  readonly #bucket: ObjectStore
  readonly #clusterId: string
  /** By the partition's directory. `store` also finds the objects that a fork borrows. */
  readonly #found = new Map<string, { readonly manifest: Manifest; readonly store: ObjectStore }>()

  constructor(bucket: ObjectStore, clusterId: string) {
    this.#bucket = bucket
    this.#clusterId = clusterId
  }

  async load(topics: readonly SavedTopic[]): Promise<void> {
    const directories = topics.flatMap((topic) => this.#directoriesOf(topic))
    await mapConcurrently(directories, REQUESTS_IN_FLIGHT_MAX, async (directory) => {
      const own = new SubdirectoryStore(this.#bucket, directory)
      const manifest = await readCurrentManifest(own).catch(asBackupError)
      if (manifest === null || manifest.endOffset === 0) return
      this.#found.set(directory, { manifest, store: storeOfHistory(this.#bucket, own, manifest) })
    })
  }

  has(topic: SavedTopic): boolean {
    return this.#directoriesOf(topic).some((directory) => this.#found.has(directory))
  }

  topicOf(topic: SavedTopic): BackupTopic {
    const { name, topicId, deletedAtMs, replicationFactor, configs, inheritedConfigs, delayedJobs } = topic
    const missingSince = deletedAtMs === null ? null : new Date(deletedAtMs).toISOString()
    const partitions = this.#directoriesOf(topic).map((directory, index) => this.#partitionOf(directory, index))
    const history = this.#attachableHistoryOf(topic)
    return {
      name,
      topicId,
      missingSince,
      replicationFactor,
      hasDefaultReplicationFactor: topic.hasDefaultReplicationFactor === true,
      configs,
      inheritedConfigs,
      delayedJobs,
      partitions,
      history,
    }
  }

  /**
   * Ends each partition before its trailing control batches, unless a group has passed them. A copy would fill their
   * offsets with empty batches, which count as lag.
   */
  dropUnreadEnds(topics: readonly BackupTopic[], groups: readonly BackupGroup[]): void {
    const byId = new Map(topics.map((topic) => [topic.topicId, topic.partitions]))
    for (const { manifest } of this.#found.values()) {
      byId.get(manifest.topicId)![manifest.partition]!.endOffset = Math.max(manifest.startOffset, manifest.visibleEnd)
    }
    for (const { offsets, queues } of groups) {
      for (const { topicId, partition, offset } of [
        ...offsets,
        ...queues.map((each) => ({ ...each, offset: each.endOffset })),
      ]) {
        const saved = byId.get(topicId)?.[partition]
        if (saved !== undefined) saved.endOffset = Math.max(saved.endOffset, offset)
      }
    }
  }

  /** The bucket, with the borrowed objects of forks in the forks' own directories. */
  view(): ObjectStore {
    const bucket = this.#bucket
    return {
      url: bucket.url,
      put: (key, body, options) => bucket.put(key, body, options),
      get: (key, options) => {
        const slash = key.lastIndexOf('/')
        const store = this.#found.get(key.slice(0, slash))?.store
        return store === undefined ? bucket.get(key, options) : store.get(key.slice(slash + 1), options)
      },
      list: (prefix, options) => bucket.list(prefix, options),
      delete: (key, options) => bucket.delete(key, options),
      close: async () => undefined,
    }
  }

  #attachableHistoryOf(topic: SavedTopic): AttachableHistory | undefined {
    const manifests = this.#directoriesOf(topic).map((directory) => this.#found.get(directory)?.manifest)
    // The history of a deleted topic may be removed at any time, so it is copied.
    if (!topic.isTiered || topic.deletedAtMs !== null || !this.has(topic)) return undefined
    if (manifests.some((manifest) => manifest?.mirror !== undefined || manifest?.origin !== undefined)) return undefined
    return { ...this.#locationOf(topic), stamps: manifests.map((manifest) => manifest?.stamp ?? '') }
  }

  #partitionOf(directory: string, partition: number): BackupPartition {
    const found = this.#found.get(directory)
    if (found === undefined) return newPartition(partition)
    const { startOffset, endOffset, entries } = found.manifest
    const filesOf = (listed: readonly Entry[]): BackupFile[] =>
      listed
        .filter((entry) => entry.endOffset > startOffset)
        .map((entry) => ({
          ...entry,
          path: `${directory}/${entry.key}`,
          batchCount: 0,
          ...(isPage(entry) && { expand: () => readPage(found.store, entry).then(filesOf, asBackupError) }),
        }))
    return { ...newPartition(partition), logStartOffset: startOffset, endOffset, files: filesOf(entries) }
  }

  #directoriesOf(topic: SavedTopic): string[] {
    return Array.from({ length: topic.partitionCount }, (_, index) =>
      partitionDirectory(this.#locationOf(topic), index),
    )
  }

  #locationOf({ directoryName, topicId }: SavedTopic): TopicLocation {
    return { clusterId: this.#clusterId, directoryName, topicId }
  }
}

function asBackupError(error: unknown): never {
  if (!isLostObject(error)) throw error
  throw corruptBackupError(
    error.message,
    '`stratalog bucket verify` lists the lost objects; omit their topics with --exclude',
  )
}

/**
 * Lowers offsets and queue progress to the ends of their partitions. Otherwise the group would skip the new records
 * that get those offsets.
 * Tiered history may end before the records that a group had read.
 * @param omissions receives one entry per topic in which the group was lowered.
 */
function withinHistory(group: BackupGroup, topics: readonly BackupTopic[], omissions: Omission[]): BackupGroup {
  const lowered = new Map<string, string>()
  const lower = (where: { topic: string; topicId: string; partition: number }, offset: number): number => {
    const end = topics.find(({ topicId }) => topicId === where.topicId)?.partitions[where.partition]?.endOffset ?? 0
    if (offset > end) lowered.set(where.topicId, `${where.topic}-${where.partition} from ${offset} to ${end}`)
    return Math.min(offset, end)
  }
  const offsets = group.offsets.map((each) => ({ ...each, offset: lower(each, each.offset) }))
  const queues = group.queues.map((each) => ({
    ...each,
    openJobs: each.openJobs.filter(([offset]) => lower(each, offset + 1) > offset),
    endOffset: lower(each, each.endOffset),
  }))
  for (const [topicId, example] of lowered) {
    omissions.push({
      code: 'OFFSETS_LOWERED',
      topicId,
      message: `group ${group.groupId} was ahead of the uploaded records, so its position is lowered, as in ${example}`,
      hint: 'records after that are lost unless a backup or a data directory has them',
    })
  }
  return { ...group, offsets, queues }
}
