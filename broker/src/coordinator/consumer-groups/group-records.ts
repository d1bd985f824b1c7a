/**
 * The records of `__consumer_offsets`. The state of all groups is what results from applying them.
 *
 * Each record sets one key, or removes it when its value is null; applying one twice does no harm. After every prefix of the log
 * the state is safe (no partition has two owners, no offset goes back), so the records of one event may be split over batches
 * anywhere, as long as their order stays. record-codec.ts has their bytes.
 */
import type { ClassicValue } from '../classic-groups/classic-value.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import type { Assignment } from './assignment.ts'

export interface GroupValue {
  /** Highest epoch given out in the group, to the group or to a member. */
  readonly epoch: number
  /** Epoch at which the targets were computed last. */
  readonly targetEpoch: number
  /** The assignor that computed them. */
  readonly assignor: string
  /** Version of the topic catalog that they were computed from: an older one must not undo them. */
  readonly topicsVersion: number
  /** Since when the group has had no members, ms since 1970; null while it has some, or never had any. */
  readonly emptySinceMs: number | null
  /** Set for a group with client-side assignment. Older releases see a group without members. */
  readonly classic?: ClassicValue
}

/** A member's subscription and who it is. */
export interface MemberValue {
  /** Null for a dynamic member. */
  readonly instanceId: string | null
  readonly clientId: string
  /** Address and port. */
  readonly address: string
  /** Null when unknown. */
  readonly rack: string | null
  /** Ascending, distinct. */
  readonly topics: readonly string[]
  /** RE2 syntax, matched against whole names; null for none. */
  readonly topicPattern: string | null
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  /** The assignor that the member asks for; null = the broker's default. */
  readonly assignor: string | null
  /** Set for a member that joined with the classic protocol. */
  readonly classic?: ClassicMembership
}

export interface ClassicMembership {
  /** Names, in the member's order of preference. */
  readonly protocols: readonly string[]
  /** Format version of its subscriptions and of the assignments that it can read. */
  readonly version: number
}

/** The target assignment of a member. */
export interface TargetValue {
  readonly partitions: Assignment
}

/** The partitions that a member may read now, and those that it must still release. */
export interface CurrentValue {
  /** Changes with `assigned`, so that a heartbeat shows which change the member knows. */
  readonly memberEpoch: number
  /** The previous epoch, -1 = none. A member that missed the last response still sends it. */
  readonly previousEpoch: number
  readonly assigned: Assignment
  /** Revoked partitions that the member may still be reading. Disjoint from `assigned`. */
  readonly revoking: Assignment
  /** Whether a static member has left temporarily: it owns nothing but keeps its target. */
  readonly away: boolean
}

/** Records, from a committed offset on, whose processing may have ended the processes of members. */
export interface Interruption {
  /** How many members, one after another, stopped sending heartbeats at these records; at least 1. */
  readonly count: number
  /** End of the records (exclusive); 0 = unknown. */
  readonly endOffset: number
  /** Whether a member has reported that it is processing them. */
  readonly underWay: boolean
}

export interface OffsetValue {
  /** Next offset to be read. Kafka clients may commit negative values, which mean that the group has no position. */
  readonly offset: number
  /** A Kafka client committed the largest or smallest int64, and `offset` is the nearest safe integer. */
  readonly isClamped?: true
  /** Leader epoch of the last record read; -1 = unknown. */
  readonly leaderEpoch: number
  readonly metadata: string
  /** ms since 1970. */
  readonly committedAtMs: number
  readonly interruption?: Interruption
}

/** Offsets that a transaction commits, or that are never seen; and jobs that are done with it. */
export interface StagedValue {
  /** Each partition at most once. */
  readonly offsets: readonly StagedOffset[]
  /** The member that staged them last; empty = from outside the group. */
  readonly memberId: string
  /** Queue groups only; each partition at most once. The queue's pages list these jobs as open. */
  readonly jobs?: readonly StagedJobs[]
}

export interface StagedJobs {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  /** Ascending, distinct; at least one. */
  readonly offsets: readonly number[]
  /** When the first of them was staged, ms since 1970. */
  readonly stagedAtMs: number
}

export interface StagedOffset {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  /** Its time is that at which the transaction first staged an offset of the partition. */
  readonly value: OffsetValue
  /**
   * Whether it also replaces a higher offset: a Kafka client staged it, and no other commit of the partition has
   * followed.
   */
  readonly mayRewind?: true
}

export interface SettingsValue {
  /** Texts by name, at least one. */
  readonly settings: Readonly<Record<string, string>>
}

/** An unfinished job below the delivery position. */
export interface OpenJob {
  readonly offset: number
  /** The delivery count, excluding the delivery in flight. */
  readonly attempts: number
  /** The earliest redelivery time, ms since 1970; 0 = immediately. */
  readonly notBeforeMs: number
}

/** A committed offset before and after its owner stopped sending heartbeats. */
export interface Interrupted {
  readonly topicId: string
  readonly partition: number
  readonly before: OffsetValue
  readonly after: OffsetValue
}

export type GroupRecord =
  /** Null removes the group and all that it has. */
  | { readonly type: 'group'; readonly groupId: string; readonly value: GroupValue | null }
  /** Null removes the member with its target and what it owns. */
  | {
      readonly type: 'member'
      readonly groupId: string
      readonly memberId: string
      readonly value: MemberValue | null
    }
  | { readonly type: 'target'; readonly groupId: string; readonly memberId: string; readonly value: TargetValue | null }
  | {
      readonly type: 'current'
      readonly groupId: string
      readonly memberId: string
      readonly value: CurrentValue | null
    }
  | {
      readonly type: 'offset'
      readonly groupId: string
      readonly topicId: string
      readonly partition: number
      readonly value: OffsetValue | null
    }
  | StagedRecord
  /** Null for a group that has no settings of its own. */
  | { readonly type: 'group-settings'; readonly groupId: string; readonly value: SettingsValue | null }
  | QueueRecord
  | ControlsRecord
  | DelayedRecord

/** Null for a group that is not paused and has neither a rate limit nor bindings on the queue. Feature level 3. */
export interface ControlsRecord {
  readonly type: 'queue-controls'
  readonly groupId: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly value: GroupControls | null
}

/** Null when the transaction has ended. One that is committed has its offsets, and what has become of its jobs, in records before this one. */
export interface StagedRecord {
  readonly type: 'staged-offsets'
  readonly groupId: string
  readonly producerId: number
  readonly producerEpoch: number
  readonly value: StagedValue | null
}

/** Not part of the groups in memory: there may be millions. See GroupRecordStore. */
export type DelayedRecord =
  /** Null when it was put, or cancelled, or has another time. */
  | {
      readonly type: 'delayed-job'
      readonly groupId: string
      readonly jobId: string
      /** ms since 1970. */
      readonly dueMs: number
      /** Orders jobs with the same due time; positive. Since feature level 3. */
      readonly sequence?: number
      readonly value: DelayedJob | null
    }
  /** Null when it is complete. A group has one at a time. */
  | { readonly type: 'job-dispatch'; readonly groupId: string; readonly value: JobDispatch | null }

export interface DelayedJob {
  /** 0 = once, or by {@link cron}. */
  readonly everyMs: number
  /** Empty = once, or after {@link everyMs}. */
  readonly cron: string
  /** For {@link cron}; empty = UTC. */
  readonly timeZone: string
  /** See priorities.ts. */
  readonly priority: number
  /** Whether its id is kept for deduplication after it is enqueued. */
  readonly keepsId: boolean
  /** Whether it has been enqueued, so that only its id remains. */
  readonly isPut: boolean
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
  /** Schedules only, since feature level 3. */
  readonly owner?: ScheduleOwner
}

/** The client that created a schedule; see the message of this name in common.proto. */
export interface ScheduleOwner {
  readonly user: string
  readonly clientId: string
  readonly address: string
  readonly isStoredUser: boolean
}

/** The `owner` property of a job that is decoded from a message. */
export function ownerField(
  message: { readonly [Field in keyof ScheduleOwner]?: ScheduleOwner[Field] | null } | null | undefined,
): Pick<DelayedJob, 'owner'> {
  if (!message) return {}
  const { user, clientId, address, isStoredUser } = message
  return {
    owner: { user: user ?? '', clientId: clientId ?? '', address: address ?? '', isStoredUser: isStoredUser ?? false },
  }
}

/** Jobs that are being put into their queue as one batch of a producer, which can be repeated. */
export interface JobDispatch {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  readonly producerId: number
  readonly sequence: number
  readonly jobIds: readonly string[]
}

/**
 * A queue group's progress in one partition. Jobs below `endOffset` are done unless a page lists them, so pages are
 * written before their end offset.
 */
export type QueueRecord =
  /** Null removes the partition; its pages must be gone. */
  | {
      readonly type: 'queue-end'
      readonly groupId: string
      readonly topicId: string
      readonly partition: number
      readonly value: { readonly endOffset: number } | null
    }
  /** The jobs of {@link QUEUE_PAGE_OFFSETS} offsets, ascending; null when there are none. */
  | {
      readonly type: 'queue-page'
      readonly groupId: string
      readonly topicId: string
      readonly partition: number
      readonly page: number
      readonly value: { readonly jobs: readonly OpenJob[] } | null
    }

export const QUEUE_PAGE_OFFSETS = 1024

/** Around a checkpoint: all live records, appended again so that the log before them can be trimmed. */
export interface CheckpointMark {
  readonly type: 'checkpoint-begin' | 'checkpoint-end'
  /** The same at the checkpoint's begin and end. */
  readonly checkpointId: number
}

export type CoordinatorRecord = GroupRecord | CheckpointMark
