/**
 * What a backup holds. docs/backup.md describes the files for readers without this program.
 *
 * Invariant: at any time the manifest in the folder names only whole files with these checksums; a file may be longer than it says,
 * as a run that was interrupted has added batches. Invariant: no committed offset lies beyond the saved end of its partition.
 * Ends are exclusive, times are ISO 8601 in UTC, topic ids 32 hexadecimal digits.
 */
import type { Acl, EntityQuotas } from '@stratalog/client'

export const BACKUP_FORMAT = 'stratalog-backup'
/** Later versions are refused; version 1 is upgraded when it is read. */
export const BACKUP_VERSION = 2
export const MANIFEST_FILE = 'backup.json'
export const TOPICS_FOLDER = 'topics'

export interface BackupManifest {
  readonly format: typeof BACKUP_FORMAT
  readonly version: typeof BACKUP_VERSION
  /** Release of the program that wrote the manifest. */
  readonly release: string
  readonly clusterId: string
  /** Distinguishes clusters that were founded with the same `clusterId`; null if the cluster has none. */
  readonly foundingId: string | null
  readonly createdAt: string
  /** Start of the last run that reached its end, as of which the backup is; null before the first. */
  readonly asOf: string | null
  readonly topics: readonly BackupTopic[]
  readonly groups: readonly BackupGroup[]
  /** Null when a run was never allowed to read them. */
  readonly access: BackupAccess | null
  /** Null when no run has saved them. */
  readonly settings: readonly BackupSettings[] | null
  /** What the last run could not save. */
  readonly omissions: readonly Omission[]
}

export interface Omission {
  readonly code: string
  /** Null if it does not concern one topic. */
  readonly topicId: string | null
  readonly message: string
  readonly hint: string
}

/** The dynamic settings of one broker, or with a null `brokerId` those of all brokers. */
export interface BackupSettings {
  readonly brokerId: number | null
  readonly settings: Readonly<Record<string, string>>
}

/** A file that the manifest names. */
export interface StoredFile {
  /** Relative to the backup. */
  readonly path: string
  readonly bytes: number
  /** Of the first `bytes` bytes. */
  readonly sha256: string
}

/** One {@link BackupJob} per line. */
export interface DelayedJobsFile extends StoredFile {
  readonly delayedJobCount: number
  readonly scheduleCount: number
}

/** A StoredDelayedJob of backup.proto, with bytes in base64. */
export interface BackupJob {
  readonly id: string
  readonly dueMs: number
  /** Orders jobs with the same due time. */
  readonly sequence?: number
  readonly everyMs: number
  readonly cron: string
  readonly timeZone: string
  readonly priority: number
  readonly keepsId: boolean
  readonly isPut: boolean
  /** Schedules only. */
  readonly owner?: {
    readonly user: string
    readonly clientId: string
    readonly address: string
    readonly isStoredUser: boolean
  }
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly { readonly key: string; readonly value: string | null }[]
}

/** Changed while a run adds to it. */
export interface BackupTopic {
  readonly name: string
  readonly topicId: string
  /** When a run first did not find the topic in the cluster; null while it is there. */
  missingSince: string | null
  replicationFactor: number
  /** The topic's own settings. */
  configs: Readonly<Record<string, string>>
  /** The effective values of all other settings; empty if no run could read them. */
  inheritedConfigs: Readonly<Record<string, string>>
  /** Null if the topic has neither delayed jobs, nor schedules, nor job ids that are kept for deduplication. */
  delayedJobs: DelayedJobsFile | null
  /** In order, from 0. */
  readonly partitions: BackupPartition[]
}

export interface BackupPartition {
  readonly partition: number
  /** First offset that the cluster had when it was last read. Files may hold earlier ones. */
  logStartOffset: number
  /** Up to where the log is saved. */
  endOffset: number
  /** The last saved batch, by which a later run sees that it continues the same log. */
  lastBatch: BatchPlace | null
  /** By offset. Where one does not begin at the end of the one before, the offsets between were deleted before they were saved. */
  readonly files: BackupFile[]
  /** Replaces `files` below its end in a restore. Invariant: no file in `files` has batches on both sides of that end. */
  compacted: CompactedCopy | null
  /** Whether the saved records may include keys whose tombstones the cluster removed before they were saved. */
  hasStaleKeys: boolean
  /** Whether a missing or corrupt file has been dropped, and the partition has not been copied again since. */
  hasLostFiles: boolean
}

/** A second copy of a partition from its log start, which lacks what compaction has removed since the first one. */
export interface CompactedCopy {
  readonly endOffset: number
  readonly files: readonly BackupFile[]
}

export interface BatchPlace {
  readonly baseOffset: number
  readonly leaderEpoch: number
}

/** Record batches one after another, byte for byte as on the brokers, but for the log's own control batches. */
export interface BackupFile extends StoredFile {
  readonly startOffset: number
  readonly endOffset: number
  readonly batchCount: number
  readonly recordCount: number
}

export interface BackupGroup {
  readonly groupId: string
  /** Null for a group that never had members. */
  readonly protocol: { readonly isClassic: boolean; readonly protocolType: string } | null
  readonly settings: Readonly<Record<string, string>>
  readonly offsets: readonly BackupOffset[]
  readonly queues: readonly BackupQueueProgress[]
  readonly controls: readonly BackupQueueControls[]
}

/** A GroupQueueControls of backup.proto. */
export interface BackupQueueControls {
  readonly topic: string
  readonly topicId: string
  readonly paused: boolean
  readonly rateLimit: { readonly max: number; readonly periodMs: number } | null
  readonly bindings: readonly {
    readonly keyPattern: string
    readonly headers: readonly { readonly key: string; readonly valueBase64: string | null }[]
  }[]
}

/** A QueueProgress of backup.proto. */
export interface BackupQueueProgress {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly endOffset: number
  readonly openJobs: readonly (readonly [offset: number, attempts: number, notBeforeMs: number])[]
}

export interface BackupOffset {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** The next offset to be read. */
  readonly offset: number
  readonly leaderEpoch: number | null
  readonly metadata: string
}

export interface BackupAccess {
  /** The file with what checks the passwords. */
  readonly users: StoredFile
  readonly acls: readonly Acl[]
  readonly quotas: readonly EntityQuotas[]
}

/** An entry of the file of users; bytes are in base64. */
export interface BackupCredential {
  readonly user: string
  readonly mechanism: string
  readonly iterations: number
  readonly salt: string
  readonly storedKey: string
  readonly serverKey: string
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

export function newGroup(groupId: string): BackupGroup {
  return { groupId, protocol: null, settings: {}, offsets: [], queues: [], controls: [] }
}

/** The value that applies to the topic; undefined if no run could read it. */
export function effectiveConfig({ configs, inheritedConfigs }: BackupTopic, key: string): string | undefined {
  return configs[key] ?? inheritedConfigs[key]
}

/** All jobs below it are done. */
export function firstOpenOffset({ endOffset, openJobs }: BackupQueueProgress): number {
  return Math.min(openJobs[0]?.[0] ?? endOffset, endOffset)
}

/** The files that hold the partition as the cluster had it at the last run. */
export function currentFiles({ files, compacted }: BackupPartition): readonly BackupFile[] {
  if (compacted === null) return files
  return [...compacted.files, ...files.filter(({ startOffset }) => startOffset >= compacted.endOffset)]
}

/** Every record file of a topic, including those that a restore uses only with `--with-deleted`. */
export function recordFiles({ partitions }: BackupTopic): readonly BackupFile[] {
  return partitions.flatMap(({ files, compacted }) => [...files, ...(compacted?.files ?? [])])
}

/** `topics/orders/<topic id>/3`: a topic that was deleted and re-created has two directories. */
export function partitionFolder({ name, topicId }: TopicName, partition: number): string {
  return `${TOPICS_FOLDER}/${name}/${topicId}/${partition}`
}

export function delayedJobsPath({ name, topicId }: TopicName, sha256: string): string {
  return `${TOPICS_FOLDER}/${name}/${topicId}/delayed-jobs-${sha256.slice(0, 16)}.jsonl`
}

/** Named as a segment of Kafka is, so that tools for segments read it. */
export function recordFileName(startOffset: number): string {
  return `${String(startOffset).padStart(20, '0')}.log`
}

export function usersFileName(sha256: string): string {
  return `users-${sha256.slice(0, 16)}.json`
}
