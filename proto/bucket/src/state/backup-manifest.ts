/**
 * The backup manifest. docs/backup.md specifies the file format. A "run" is one execution of the backup command, which
 * updates the backup incrementally.
 *
 * Invariant: the manifest only references complete files with matching checksums. A file that release 0.2.0 wrote may
 * be longer than recorded, if an interrupted run has appended batches.
 * Invariant: no committed offset is beyond the saved end of its partition.
 *
 * End offsets are exclusive, times are ISO 8601 in UTC, and topic ids are 32 hexadecimal digits.
 */

import type { TopicLocation } from '../format/keys.ts'
import type { Block } from '../format/manifest.ts'
import type {
  BackupGroup,
  BackupQueueProgress,
  BackupSettings,
  DelayedJobsFile,
  Omission,
  SchemasFile,
  StoredFile,
} from './saved-state.ts'

export const BACKUP_FORMAT = 'stratalog-backup'
/** Later versions are rejected; version 1 is upgraded when it is read. */
export const BACKUP_VERSION = 2
export const MANIFEST_FILE = 'backup.json'
export const TOPICS_DIRECTORY = 'topics'

export interface BackupManifest {
  readonly format: typeof BACKUP_FORMAT
  readonly version: typeof BACKUP_VERSION
  /** Release of the program that wrote the manifest. */
  readonly release: string
  readonly clusterId: string
  /** Distinguishes separate clusters that have the same `clusterId`; null if the cluster has no founding id. */
  readonly foundingId: string | null
  /** The recoveries and promotions that the cluster had at the last run. Absent before release 0.5.0. */
  readonly recoveryCount?: number | undefined
  readonly createdAt: string
  /** The backup's point in time: the start of the last completed run. Null before the first one. */
  readonly asOf: string | null
  readonly topics: readonly BackupTopic[]
  readonly groups: readonly BackupGroup[]
  /** Users, ACLs and quotas; null if no run was allowed to read them. */
  readonly access: BackupAccess | null
  /** Dynamic broker settings; null if no run has saved them. */
  readonly settings: readonly BackupSettings[] | null
  /** The schema registry; absent if it was empty, or if no run has saved it. */
  readonly schemas?: SchemasFile | undefined
  /** Whether the last run read the registry. Absent before release 0.6.0. */
  readonly hasAllSchemas?: boolean | undefined
  /** The schemas that runs found permanently deleted, newest first. Each file also has their references. */
  readonly deletedSchemas?: readonly SchemasFile[] | undefined
  /** What the last run could not save, and the losses of earlier runs. */
  readonly omissions: readonly Omission[]
}

/** A saved topic. A backup run updates its fields in place. */
export interface BackupTopic {
  readonly name: string
  readonly topicId: string
  /** Time at which a run first found the topic missing from the cluster; null while it exists. */
  missingSince: string | null
  replicationFactor: number
  /** If true, nobody had chosen the factor, and a restore uses the default of its cluster. */
  hasDefaultReplicationFactor?: boolean
  /** The settings that the topic overrides. */
  configs: Readonly<Record<string, string>>
  /** The effective values of all other settings; empty if no run could read them. */
  inheritedConfigs: Readonly<Record<string, string>>
  /** Null if the topic has neither delayed jobs, nor schedules, nor job ids that are kept for deduplication. */
  delayedJobs: DelayedJobsFile | null
  /** Indexed by partition number. */
  readonly partitions: BackupPartition[]
  /** Set for tiered history that a cluster with the same bucket can use without copying it first. Never stored. */
  readonly history?: AttachableHistory | undefined
}

export interface AttachableHistory extends TopicLocation {
  /** The stamp of each partition's manifest; empty for a partition that has none. */
  readonly stamps: readonly string[]
}

export interface BackupPartition {
  readonly partition: number
  /** The cluster's log start offset at the last read. Files may contain earlier offsets. */
  logStartOffset: number
  /** End of the saved log. */
  endOffset: number
  /** The last saved batch. A later run uses it to verify that it continues the same log. */
  lastBatch: BatchPosition | null
  /** The encoded trail of the saved batches, for comparison with the log. Earlier releases do not write or update it. */
  trail?: string
  /**
   * The partition's leader epoch when a run last read the end of its log. No offset below that end has a higher epoch,
   * unless the log has been truncated since. Absent before the first read, and in backups of release 0.2.0.
   */
  leaderEpoch?: number
  /** Sorted by offset. A gap between two files means that those offsets were deleted before they were saved. */
  readonly files: BackupFile[]
  /**
   * A newer, compacted copy of the partition. Below the copy's end offset, a restore uses it instead of `files`.
   * Invariant: no file in `files` has batches on both sides of that offset.
   */
  compacted: CompactedCopy | null
  /** Whether the backup may contain deleted keys, because compaction removed their tombstones before a run saw them. */
  hasStaleKeys: boolean
  /** Whether a missing or corrupt file has been dropped, and the partition has not been copied again since. */
  hasLostFiles: boolean
}

/**
 * A second copy of a partition from its log start, without the records that compaction has removed since the first
 * copy.
 */
export interface CompactedCopy {
  readonly endOffset: number
  readonly files: readonly BackupFile[]
}

export interface BatchPosition {
  readonly baseOffset: number
  readonly leaderEpoch: number
}

/** Consecutive record batches, byte for byte as on the brokers, without the log's internal control batches. */
export interface BackupFile extends StoredFile {
  readonly startOffset: number
  readonly endOffset: number
  /** 0 for tiered history, which does not record it. */
  readonly batchCount: number
  readonly recordCount: number
  /** The greatest timestamp of its records. Absent if it has none, and in files that release 0.2.0 wrote. */
  readonly maxTimestamp?: number
  /** Set for an object of tiered history. Never stored. */
  readonly blocks?: readonly Block[]
  /** Set in place of a file for a page of tiered history, which is then read only if needed. Never stored. */
  readonly expand?: () => Promise<readonly BackupFile[]>
}

export interface BackupAccess {
  /** The file with the password verifiers. */
  readonly users: StoredFile
  /** ACLs and quotas have the form in which the admin client lists them. */
  readonly acls: readonly object[]
  readonly quotas: readonly object[]
}

type TopicName = Pick<BackupTopic, 'name' | 'topicId'>

export function newPartition(partition: number): BackupPartition {
  return {
    partition,
    logStartOffset: 0,
    endOffset: 0,
    lastBatch: null,
    files: [],
    compacted: null,
    hasStaleKeys: false,
    hasLostFiles: false,
  }
}

/** Returns the topic's value of a setting, whether set on it or inherited; undefined if no run could read it. */
export function effectiveConfig({ configs, inheritedConfigs }: BackupTopic, key: string): string | undefined {
  return configs[key] ?? inheritedConfigs[key]
}

/** The offset below which all jobs are finished. */
export function firstUnfinishedOffset({ endOffset, openJobs }: BackupQueueProgress): number {
  return Math.min(openJobs[0]?.[0] ?? endOffset, endOffset)
}

/** The files that hold the partition as the cluster had it at the last run. */
export function currentFiles({ files, compacted }: BackupPartition): readonly BackupFile[] {
  if (compacted === null) return files
  return [...compacted.files, ...files.filter(({ startOffset }) => startOffset >= compacted.endOffset)]
}

/** Returns all that the backup lacks of these topics and of cluster-wide state. */
export function omissionsOf({ omissions, asOf }: BackupManifest, topics: readonly BackupTopic[]): Omission[] {
  const byId = new Map(topics.map((topic) => [topic.topicId, topic]))
  // Another copy of the partition may have the batches that a run has skipped.
  const isRepaired = ({ code, topicId, range }: Omission): boolean =>
    code === 'RECORDS_DAMAGED' &&
    currentFiles(byId.get(topicId!)!.partitions[range!.partition]!).some(
      ({ startOffset, endOffset }) => startOffset <= range!.startOffset && endOffset >= range!.endOffset,
    )
  const found = omissions.filter((each) => each.topicId === null || (byId.has(each.topicId) && !isRepaired(each)))
  const hint = 'run `stratalog backup` again'
  if (asOf === null) found.push({ code: 'INCOMPLETE', topicId: null, message: 'no run has completed', hint })
  for (const { name, topicId, partitions } of topics) {
    if (partitions.some(({ hasStaleKeys }) => hasStaleKeys))
      found.push({
        code: 'STALE_KEYS',
        topicId,
        message: `${name} may have keys that were deleted between two runs`,
        hint,
      })
    if (partitions.some(({ hasLostFiles }) => hasLostFiles))
      found.push({ code: 'INCOMPLETE', topicId, message: `${name} lacks a file that was missing or corrupt`, hint })
  }
  return found
}

/** Yields the files that `isWanted` accepts, with pages of tiered history replaced by their objects. */
export async function* expandFiles(
  files: readonly BackupFile[],
  isWanted: (file: BackupFile) => boolean,
  order: 'ascending' | 'descending' = 'ascending',
): AsyncGenerator<BackupFile, void, undefined> {
  for (const file of order === 'ascending' ? files : [...files].reverse()) {
    if (!isWanted(file)) continue
    if (file.expand === undefined) yield file
    else yield* expandFiles(await file.expand(), isWanted, order)
  }
}

/** Every record file of a topic, including those that a restore uses only with `--with-deleted`. */
export function recordFiles({ partitions }: BackupTopic): readonly BackupFile[] {
  return partitions.flatMap(({ files, compacted }) => [...files, ...(compacted?.files ?? [])])
}

/** Returns `topics/orders/<topic id>/3`. The id separates a re-created topic from the deleted one. */
export function partitionDirectory({ name, topicId }: TopicName, partition: number): string {
  return `${TOPICS_DIRECTORY}/${name}/${topicId}/${partition}`
}

export function delayedJobsPath({ name, topicId }: TopicName, sha256: string): string {
  return `${TOPICS_DIRECTORY}/${name}/${topicId}/delayed-jobs-${sha256.slice(0, 16)}.jsonl`
}

/**
 * Names a record file by its first offset, like a Kafka segment, and by its content, so that no name is written with two
 * contents.
 */
export function recordFileName(startOffset: number, sha256: string): string {
  return `${String(startOffset).padStart(20, '0')}.${sha256.slice(0, 16)}.log`
}

/** Returns a record file's path as release 0.2.0 would name it. A file and its longer replacement have the same one. */
export function withoutContentHash(path: string): string {
  return path.replace(/\.[0-9a-f]{16}\.log$/, '.log')
}

export function usersFileName(sha256: string): string {
  return `users-${sha256.slice(0, 16)}.json`
}

export function schemasFileName(sha256: string): string {
  return `schemas-${sha256.slice(0, 16)}.jsonl`
}

export function schemaFiles({ schemas, deletedSchemas = [] }: BackupManifest): readonly SchemasFile[] {
  return schemas === undefined ? deletedSchemas : [schemas, ...deletedSchemas]
}
