/** Requests and results of the calls about consumer groups, as plain values. */
import type { StratalogError, TopicPartition } from '@stratalog/proto'
import type { RetriedCallOptions } from './admin/admin-types.ts'
import type { BrokerAddress } from './connection/address.ts'

/** See GroupState in groups.proto. */
export type GroupState = 'empty' | 'assigning' | 'reconciling' | 'stable' | 'unknown'

export interface GroupListing {
  readonly groupId: string
  readonly state: GroupState
  readonly memberCount: number
  /** Broker id. */
  readonly coordinatorId: number
  /**
   * The kind of group: `consumer` for a consumer group, or `queue` for a queue's workers. A group that reads no topics
   * has its own type, such as Kafka's `connect`.
   */
  readonly protocolType: string
  /** Whether the members assign the partitions themselves, as in Kafka's classic protocol. */
  readonly isClassic: boolean
  /** Present only if `listGroups` was called with `withProgress`. */
  readonly progress?: GroupProgress
}

export interface GroupTopicLag {
  readonly topic: string
  /** The lag in records. This field and `lagMs` are `null` when unknown. */
  readonly lagRecords: number | null
  /** Age of the oldest unconsumed record. */
  readonly lagMs: number | null
}

/** A record that a member has been processing for a long time. */
export interface GroupStall extends TopicPartition {
  readonly memberId: string
  readonly offset: number
  /** When the member began to process the record, in ms since 1970. */
  readonly sinceAtMs: number
}

export interface GroupProgress extends Omit<GroupTopicLag, 'topic'> {
  /** Sorted by topic name. */
  readonly topics: readonly GroupTopicLag[]
  /** Longest stall first. */
  readonly stalls: readonly GroupStall[]
  /** The time when the last member left, in ms since 1970; `null` if the group has members or never had any. */
  readonly emptySinceMs: number | null
}

export interface ListGroupsOptions extends RetriedCallOptions {
  /** Only groups in these states. */
  readonly states?: readonly GroupState[]
  /** Also fetches each group's progress, which takes longer. */
  readonly withProgress?: boolean
}

/** The groups of the coordinators that responded. */
export interface GroupList {
  /** Sorted by group id. */
  readonly groups: readonly GroupListing[]
  /** One error for each coordinator that did not respond; its groups are missing. */
  readonly errors: readonly StratalogError[]
}

/** The subscription with which a member joined. */
export interface GroupMemberSubscription {
  readonly topics: readonly string[]
  /** Empty = none. */
  readonly topicPattern: string
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  /** Empty = the broker's default. */
  readonly assignor: string
}

export interface GroupMemberDescription {
  readonly memberId: string
  /** Empty = a dynamic member. */
  readonly instanceId: string
  readonly clientId: string
  /** The address that the member connected from. */
  readonly address: string
  readonly rack: string
  readonly memberEpoch: number
  /** The epoch of the member's target assignment. */
  readonly targetEpoch: number
  readonly subscription: GroupMemberSubscription
  /** Partitions that the member owns. */
  readonly assigned: readonly TopicPartition[]
  /** Partitions that the member should own. */
  readonly target: readonly TopicPartition[]
  /** Partitions that the member must release. */
  readonly revoking: readonly TopicPartition[]
  /** Time since the member's last heartbeat, in ms. */
  readonly silentMs: number
  /** Whether the member uses Kafka's classic protocol. */
  readonly isClassic: boolean
}

export interface GroupPartitionDescription extends TopicPartition {
  /** `null` = no member owns the partition. */
  readonly ownerMemberId: string | null
  /** Next offset to be read; `null` = none is committed. */
  readonly committedOffset: number | null
  /** Leader epoch of the last record read; `null` = unknown. */
  readonly leaderEpoch: number | null
  readonly metadata: string
  /** ms since 1970; `null` = never. */
  readonly committedAtMs: number | null
  /** The log start offset. This field and `visibleEnd` are `null` if the partition's leader does not respond. */
  readonly logStartOffset: number | null
  /** One past the last committed record (exclusive). */
  readonly visibleEnd: number | null
  /** Records still to be read; `null` = unknown. */
  readonly lagRecords: number | null
  /** Age of the next record to be read, ms; 0 when there is none; `null` = unknown. */
  readonly lagMs: number | null
}

export interface GroupDescription {
  readonly groupId: string
  readonly state: GroupState
  readonly groupEpoch: number
  readonly assignor: string
  /** As in {@link GroupListing}. */
  readonly protocolType: string
  /** As in {@link GroupListing}. In a classic group, `assignor` is the one that the members agreed on. */
  readonly isClassic: boolean
  /** `null` when unknown. */
  readonly coordinator: BrokerAddress | null
  readonly members: readonly GroupMemberDescription[]
  /**
   * The number of connected workers; set only for the type `queue`. Such a group has no `members`. Its committed offset
   * is the offset of the partition's first unfinished job, and its lag is the number of unfinished jobs.
   */
  readonly workerCount?: number
  /** Every partition with an owner or a committed offset, sorted by topic and then by partition number. */
  readonly partitions: readonly GroupPartitionDescription[]
  /** Reasons why the group makes no progress; empty if it does. */
  readonly reasons: readonly string[]
  /**
   * The group's explicit settings. Absent if there are none, or if the caller lacks the DescribeConfigs permission on
   * the group.
   */
  readonly settings?: Readonly<Record<string, string>>
}

/**
 * Describes members that died, without leaving the group, while they processed a range of records. The range starts at
 * the committed offset. Either one of the records crashed their processes (a poison record), or their hosts failed.
 */
export interface Interruption {
  /** The number of consecutive members that died; at least 1. */
  readonly count: number
  /** End of the records (exclusive); `null` = not known. */
  readonly endOffset: number | null
  /** Whether a member has reported that it is currently processing these records. */
  readonly underWay: boolean
}

export interface OffsetToCommit extends TopicPartition {
  /** The next offset to be read: 0..2^53-1. */
  readonly offset: number
  /** Leader epoch of the last record read; default: unknown. */
  readonly leaderEpoch?: number | undefined
  /** Free text, at most 4,096 characters. */
  readonly metadata?: string | undefined
  /** The topic's 16-byte id. Default: the id of the topic that currently has the name `topic`. */
  readonly topicId?: Uint8Array | undefined
  /**
   * Marks records that a member was processing when it died. Only members set it, and they include it in every commit
   * until they have processed those records; see groups.proto.
   */
  readonly interruption?: Interruption | undefined
}

/** A committed offset, or the result of committing one. Where `error` is set, the other fields have no meaning. */
export interface CommittedOffset extends TopicPartition {
  /** 16 bytes. */
  readonly topicId: Buffer
  /** Next offset to be read; `null` = none is committed. */
  readonly offset: number | null
  /** Leader epoch of the last record read; `null` = unknown. */
  readonly leaderEpoch: number | null
  readonly metadata: string
  /** ms since 1970; `null` = never. */
  readonly committedAtMs: number | null
  readonly interruption: Interruption | null
  readonly error: StratalogError | null
}

export interface TopicPartitionsSelection {
  readonly topic: string
  readonly partitions: readonly number[]
  /** The topic's 16-byte id. Default: the id of the topic that currently has the name `topic`. */
  readonly topicId?: Uint8Array | undefined
}

/** Identifies the caller as a member of the group. The call fails if the member was fenced. */
export interface GroupMemberIdentity {
  readonly memberId: string
  /** The epoch from the member's last heartbeat. */
  readonly memberEpoch: number
}

/** A transaction of a producer. */
export interface TransactionId {
  readonly producerId: number
  readonly producerEpoch: number
}

/** See ResetOffsetsRequest in groups.proto. */
export type ResetTarget =
  | 'earliest'
  | 'latest'
  | { readonly offset: number }
  /** The first record at or after this time, ms since 1970. */
  | { readonly timestamp: number }
  /** The committed offsets of the named group. */
  | { readonly group: string }
  /** Number of records to move forward, or back when negative. The result is clamped to the log's bounds. */
  | { readonly shift: number }

export interface OffsetReset {
  readonly to: ResetTarget
  /** Default: every partition for which the group has a committed offset. */
  readonly partitions?: readonly TopicPartitionsSelection[] | undefined
  /** Return the result without changing anything. */
  readonly dryRun?: boolean | undefined
}

export interface OffsetResetResult extends TopicPartition {
  /** `null` = none was committed. */
  readonly fromOffset: number | null
  /** `null` when the reset failed. */
  readonly toOffset: number | null
  readonly error: StratalogError | null
}
