/**
 * The saved form of a cluster's state other than records. Backups and cluster manifests share it; docs/backup.md
 * specifies it. End offsets are exclusive, and topic ids are 32 hexadecimal digits.
 */
import type { OmissionCode } from '@stratalog/proto/diagnostic-codes'

export interface Omission {
  readonly code: OmissionCode
  /** Null if it does not concern one topic. */
  readonly topicId: string | null
  /** Set if it concerns only state that a command can deselect. */
  readonly part?: 'schemas' | 'settings' | 'groups' | undefined
  /** Set if it concerns only these offsets. */
  readonly range?: { readonly partition: number; readonly startOffset: number; readonly endOffset: number } | undefined
  /** Set if no later run can save what is missing. Once the user has accepted that, later runs do not fail. */
  readonly loss?: 'unaccepted' | 'accepted' | undefined
  readonly message: string
  readonly hint: string
}

/** The dynamic settings of one broker, or the cluster-wide ones if `brokerId` is null. */
export interface BackupSettings {
  readonly brokerId: number | null
  readonly settings: Readonly<Record<string, string>>
}

/** A file that the manifest names. */
export interface StoredFile {
  /** Relative to the root of the backup or bucket. */
  readonly path: string
  readonly bytes: number
  /** Checksum of the first `bytes` bytes. */
  readonly sha256: string
}

/** A text in one file, or in several if it is large. */
export interface StoredText extends StoredFile {
  /** The files that continue the first one, in order. */
  readonly moreParts?: readonly StoredFile[]
}

/** A topic's delayed jobs and schedules, with one {@link BackupJob} per line. */
export interface DelayedJobsFile extends StoredText {
  readonly delayedJobCount: number
  readonly scheduleCount: number
}

/** A schema registry, with one entry per line. No line continues in the next part. */
export interface SchemasFile extends StoredText {
  readonly schemaCount: number
  readonly subjectCount: number
}

/** A delayed job or a schedule (recurring job); StoredDelayedJob in backup.proto. Bytes are in base64. */
export interface BackupJob {
  readonly id: string
  /** When the job is next due or, if `isPut` is set, when its id stops deduplicating; in ms since 1970. */
  readonly dueMs: number
  /** Orders jobs with the same due time. */
  readonly sequence?: number
  readonly everyMs: number
  readonly cron: string
  readonly timeZone: string
  readonly priority: number
  /** Whether the client chose the id, which then deduplicates jobs for five minutes after the job is enqueued. */
  readonly keepsId: boolean
  /** Whether the job has been enqueued, so that only its id remains for deduplication. */
  readonly isPut: boolean
  /** The user who created the schedule; absent for other jobs. */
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

export interface BackupGroup {
  readonly groupId: string
  /** The group's membership protocol; null for a group that never had members. */
  readonly protocol: { readonly isClassic: boolean; readonly protocolType: string } | null
  readonly settings: Readonly<Record<string, string>>
  readonly offsets: readonly BackupOffset[]
  readonly queues: readonly BackupQueueProgress[]
  readonly controls: readonly BackupQueueControls[]
}

/** A group's pause state, rate limit and bindings (job filters) on one queue; GroupQueueControls in backup.proto. */
export interface BackupQueueControls {
  readonly topic: string
  readonly topicId: string
  readonly paused: boolean
  readonly rateLimit: { readonly max: number; readonly periodMs: number } | null
  readonly bindings: readonly {
    readonly keyPattern: string
    readonly headers: readonly { readonly key: string; readonly valueBase64: string | null }[]
  }[]
  /** FormerBindings in queues.proto; omitted if there are none. */
  readonly formerBindings?: readonly {
    readonly bindings: BackupQueueControls['bindings']
    readonly startOffsets: readonly number[]
    readonly endOffsets: readonly number[]
  }[]
}

/** A group's progress in one partition of a queue; QueueProgress in backup.proto. */
export interface BackupQueueProgress {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** All jobs below this offset are finished, except those in `openJobs`. */
  readonly endOffset: number
  /** The unfinished jobs, by ascending offset. Entries from `endOffset` on are jobs removed before their turn. */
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

/** An entry of the users file; bytes are in base64. */
export interface BackupCredential {
  readonly user: string
  readonly mechanism: string
  readonly iterations: number
  readonly salt: string
  readonly storedKey: string
  readonly serverKey: string
}

export function newGroup(groupId: string): BackupGroup {
  return { groupId, protocol: null, settings: {}, offsets: [], queues: [], controls: [] }
}

export function textParts(text: StoredText): readonly StoredFile[] {
  return [text, ...(text.moreParts ?? [])]
}
