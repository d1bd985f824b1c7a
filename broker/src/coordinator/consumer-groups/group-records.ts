/**
 * The records of `__consumer_offsets`. Replaying them yields the state of all groups.
 *
 * Each record sets one key, or removes it if its value is null, so applying a record is idempotent. Every prefix of the
 * log yields a safe state (no partition has two owners, no offset moves back), so the records of one event may be split
 * across batches at any point as long as their order is kept. record-codec.ts defines the encoding.
 *
 * The topic also holds the state of queue groups, whose workers take single jobs from a work queue. A job is *open*
 * from its first delivery until it is finished. Data that a transaction has written but not committed is *staged*.
 */

import type { ClassicValue } from '../classic-groups/classic-value.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import type { TransactionId } from '../transactions/transaction-types.ts'
import type { Assignment } from './assignment.ts'

export interface GroupValue {
  /** The highest epoch issued to the group or to any of its members. */
  readonly epoch: number
  /** The epoch at which the target assignment was last computed. */
  readonly targetEpoch: number
  /** The assignor that computed the target assignment. */
  readonly assignor: string
  /** The version of the topic metadata that the target assignment is based on. An older version is never used. */
  readonly topicsVersion: number
  /** The time at which the group became empty, ms since 1970; null if it has members or never had any. */
  readonly emptySinceMs: number | null
  /** Set for a group with client-side assignment. */
  readonly classic?: ClassicValue
}

/** A member's identity and subscription. */
export interface MemberValue {
  /** Null for a dynamic member. */
  readonly instanceId: string | null
  readonly clientId: string
  /** Address and port. */
  readonly address: string
  /** Null when unknown. */
  readonly rack: string | null
  /** The subscribed topic names, sorted and distinct. */
  readonly topics: readonly string[]
  /** RE2 syntax, matched against whole names; null for none. */
  readonly topicPattern: string | null
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  /** The assignor that the member requests; null = the broker's default. */
  readonly assignor: string | null
  /** Set for a member that joined with the classic protocol. */
  readonly classic?: ClassicMembership
}

export interface ClassicMembership {
  /** The names of the supported protocols, in the member's order of preference. */
  readonly protocols: readonly string[]
  /** Format version of its subscriptions and of the assignments that it can read. */
  readonly version: number
}

/** The target assignment of a member. */
export interface TargetValue {
  readonly partitions: Assignment
}

/** The partitions that a member may read now, and those that it must still release. */
export interface CurrentAssignmentValue {
  /** Changes whenever `assigned` does, so that a heartbeat shows which assignment the member has received. */
  readonly memberEpoch: number
  /** The previous member epoch; -1 = none. A member that missed the last heartbeat response still sends this epoch. */
  readonly previousEpoch: number
  readonly assigned: Assignment
  /** Revoked partitions that the member may still be reading. Disjoint from `assigned`. */
  readonly revoking: Assignment
  /** Whether a static member has left temporarily. It then owns no partitions but keeps its target. */
  readonly away: boolean
}

/**
 * A range of records, starting at a committed offset, that may have crashed the members that processed them. A member
 * is interrupted when its heartbeats stop while it owns the partition.
 */
export interface CrashRange {
  /** The number of consecutive members whose heartbeats stopped while they owned these records; at least 1. */
  readonly count: number
  /** End of the records (exclusive); 0 = unknown. */
  readonly endOffset: number
  /** Whether a member has reported that it is now processing these records. */
  readonly underWay: boolean
}

export interface OffsetValue {
  /** Next offset to be read. Kafka clients may commit negative values, which mean that the group has no position. */
  readonly offset: number
  /** Set if a Kafka client committed the largest or smallest int64. `offset` is then the nearest safe integer. */
  readonly isClamped?: true
  /** Leader epoch of the last record read; -1 = unknown. */
  readonly leaderEpoch: number
  readonly metadata: string
  /** ms since 1970. */
  readonly committedAtMs: number
  readonly interruption?: CrashRange
  /** The topic's partition count at the commit. Absent before release 0.6.0. */
  readonly partitionCount?: number
}

/** The offsets and job acknowledgements of a transaction. They take effect only if it commits. */
export interface StagedValue {
  /** Each partition at most once. */
  readonly offsets: readonly StagedOffset[]
  /** The member that last staged offsets in this transaction; empty = a caller outside the group. */
  readonly memberId: string
  /** Queue groups only; each partition at most once. The `queue-page` records still list these jobs as open. */
  readonly jobs?: readonly StagedJobs[]
}

export interface StagedJobs {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  /** Ascending, distinct; at least one. */
  readonly offsets: readonly number[]
  /** The earliest time at which one of these jobs was staged, ms since 1970. */
  readonly stagedAtMs: number
}

export interface StagedOffset {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  /** The offset. Its `committedAtMs` is the time at which the transaction first staged an offset for the partition. */
  readonly value: OffsetValue
  /**
   * Whether this offset may replace a higher committed offset. Set if a Kafka client staged it, and cleared by any
   * later commit for the partition.
   */
  readonly mayRewind?: true
}

export interface SettingsValue {
  /** String values by setting name; never empty. */
  readonly settings: Readonly<Record<string, string>>
}

/** An unfinished job below the group's `endOffset` in its partition; see {@link QueueRecord}. */
export interface UnfinishedJob {
  readonly offset: number
  /** The delivery count, excluding the delivery in flight. */
  readonly attempts: number
  /** The earliest redelivery time, ms since 1970; 0 = immediately. See stored-job.ts for other values. */
  readonly notBeforeMs: number
}

/** A partition's committed offset, before and after the member that owned the partition stopped sending heartbeats. */
export interface InterruptedOffset {
  readonly topicId: string
  readonly partition: number
  readonly before: OffsetValue
  readonly after: OffsetValue
}

/** A record of a group. Its type, the group id and `Key` identify it, and a null value removes it. */
type Keyed<Type extends string, Value, Key = unknown> = Key & {
  readonly type: Type
  readonly groupId: string
  readonly value: Value | null
}

type MemberKey = { readonly memberId: string }
type PartitionKey = { readonly topicId: string; readonly partition: number }

export type GroupRecord =
  /** A null value removes the group and all its state. */
  | Keyed<'group', GroupValue>
  /** A null value removes the member with its target and current assignments. */
  | Keyed<'member', MemberValue, MemberKey>
  | Keyed<'target', TargetValue, MemberKey>
  | Keyed<'current', CurrentAssignmentValue, MemberKey>
  | Keyed<'offset', OffsetValue, PartitionKey>
  | StagedRecord
  /** A null value means that the group has no settings of its own. */
  | Keyed<'group-settings', SettingsValue>
  | QueueRecord
  | ControlsRecord
  | DelayedRecord

/**
 * A group's controls on one queue: pause, rate limit, and bindings (filters that select the jobs it receives). The
 * value is null if none of them is set.
 */
export interface ControlsRecord extends Keyed<'queue-controls', GroupControls> {
  /** 32 hexadecimal digits. */
  readonly topicId: string
}

/**
 * What one open transaction has staged in a group. The value is null when the transaction has ended. If it committed,
 * earlier records hold its offsets and job outcomes.
 */
export type StagedRecord = Keyed<'staged-offsets', StagedValue, TransactionId>

/** Records of delayed jobs. They are not kept in memory, because there may be millions. See GroupRecordStore. */
export type DelayedRecord =
  /** One delayed job. The value is null when the job was enqueued, cancelled or rescheduled. */
  | Keyed<'delayed-job', DelayedJob, DelayedJobKey>
  /** The batch of due jobs that is being enqueued, at most one per group. The value is null once it is enqueued. */
  | Keyed<'job-dispatch', JobDispatch>

interface DelayedJobKey {
  readonly jobId: string
  /** ms since 1970. */
  readonly dueMs: number
  /** Orders jobs with the same due time; positive. Absent in jobs that were stored below feature level 3. */
  readonly sequence?: number
}

export interface DelayedJob {
  /** The repeat interval; 0 = the job runs once or uses {@link cron}. */
  readonly everyMs: number
  /** A cron expression; empty = the job runs once or uses {@link everyMs}. */
  readonly cron: string
  /** The time zone of {@link cron}; empty = UTC. */
  readonly timeZone: string
  /** The job's priority; see priorities.ts. */
  readonly priority: number
  /** Whether the job's id is kept for deduplication after the job is enqueued. */
  readonly keepsId: boolean
  /** Whether the job has been enqueued, so that only its id remains. */
  readonly isPut: boolean
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
  /** The client that created the schedule. Absent for other jobs, and if it was stored below feature level 3. */
  readonly owner?: ScheduleOwner
}

/** The client that created a schedule; see the ScheduleOwner message in common.proto. */
export interface ScheduleOwner {
  readonly user: string
  readonly clientId: string
  readonly address: string
  readonly isStoredUser: boolean
}

export function ownerField(owner: ScheduleOwner | null): Pick<DelayedJob, 'owner'> {
  return owner === null ? {} : { owner }
}

/** Jobs that are being enqueued as a single producer batch, which can be retried safely. */
export interface JobDispatch {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  readonly producerId: number
  readonly sequence: number
  readonly jobIds: readonly string[]
  /** The jobs themselves, in the same order, if they are not stored under their own keys. */
  readonly jobs?: readonly { readonly dueMs: number; readonly sequence?: number; readonly value: DelayedJob }[]
}

/**
 * A queue group's progress in one partition. Jobs below `endOffset` are done unless a `queue-page` record lists them as
 * open. Pages must therefore be written before the `queue-end` record that advances `endOffset` past their jobs.
 */
export type QueueRecord =
  /** A null value removes the partition. Its pages must be removed first. */
  | Keyed<'queue-end', { readonly endOffset: number }, PartitionKey>
  /** The open jobs in a range of {@link OFFSETS_PER_QUEUE_PAGE} offsets, ascending; null when there are none. */
  | Keyed<'queue-page', { readonly jobs: readonly UnfinishedJob[] }, PartitionKey & { readonly page: number }>

export const OFFSETS_PER_QUEUE_PAGE = 1024

export function pageOf(offset: number): number {
  return Math.floor(offset / OFFSETS_PER_QUEUE_PAGE)
}

/** Marks the begin or end of a checkpoint, which rewrites all live records so that the log before it can be trimmed. */
export interface CheckpointMark {
  readonly type: 'checkpoint-begin' | 'checkpoint-end'
  /** Identical in the begin and end marks of a checkpoint. */
  readonly checkpointId: number
}

export type CoordinatorRecord = GroupRecord | CheckpointMark
