/**
 * Request and response types for groups, independent of wire formats. Times are ms since 1970, from a clock that never
 * goes back while the broker leads the partition.
 */
import type { StratalogError } from '@stratalog/proto'
import type { ClassicState } from '../classic-groups/classic-group.ts'
import type { ClassicResponse } from '../classic-groups/classic-types.ts'
import type { TransactionId } from '../transactions/transaction-types.ts'
import type { Assignment } from './assignment.ts'
import type { GroupRecord, OffsetValue } from './group-records.ts'

export type AssignorName = 'uniform' | 'range'

export interface GroupConfig {
  readonly heartbeatIntervalMs: number
  /** The default session timeout, and the range that members may choose from. */
  readonly sessionTimeoutMs: number
  readonly sessionTimeoutMinMs: number
  readonly sessionTimeoutMaxMs: number
  /** The default time that a member has to release revoked partitions before it is removed. */
  readonly rebalanceTimeoutMs: number
  /** Maximum number of members in a group. */
  readonly groupSizeMax: number
  /** The assignor to use if no member requests one. */
  readonly assignor: AssignorName
  /** How long offsets of a group without members are kept. */
  readonly offsetsRetentionMs: number
  /** How long the first rebalance of a classic group waits for more members. */
  readonly initialRebalanceDelayMs: number
}

/** The outcome of a request. Its records are already applied to the groups. */
export interface Outcome<Response> {
  /** To be appended to the log in this order. The response must wait until they are committed. */
  readonly records: readonly GroupRecord[]
  readonly response: Response
  /**
   * The members to wake: those whose next heartbeat will report a change, including removed members. If such a member
   * has a delayed (long-poll) heartbeat waiting, that heartbeat is handled again.
   */
  readonly wakes: readonly string[]
  /** Messages for the broker's logger, such as `member m-1 of group g joined`. */
  readonly events: readonly string[]
  /** Responses to this or earlier requests of classic-protocol members. They too must wait for the commit. */
  readonly classicResponses?: readonly ClassicResponse[]
}

/** The outcome of a request, or an error, which means that nothing changed. */
export type Result<Response> = Outcome<Response> | StratalogError

/** The effect that an expired deadline, or a change to a topic, has on one group. */
export interface GroupChange extends Omit<Outcome<null>, 'response'> {
  readonly groupId: string
}

/** Special heartbeat epochs: join, leave permanently, and leave temporarily (static members). */
export const JOIN_EPOCH = 0
export const LEAVE_EPOCH = -1
export const TEMPORARY_LEAVE_EPOCH = -2

/** A member's subscription and metadata. */
export interface Subscription {
  readonly topics: readonly string[]
  /** Empty = none. */
  readonly topicPattern: string
  /** Empty = unknown. */
  readonly rack: string
  readonly clientId: string
  /** 0 = the broker's default. */
  readonly rebalanceTimeoutMs: number
  /** 0 = the broker's default. */
  readonly sessionTimeoutMs: number
  /** Empty = the broker's default. */
  readonly assignor: string
}

export const EMPTY_SUBSCRIPTION: Subscription = {
  topics: [],
  topicPattern: '',
  rack: '',
  clientId: '',
  rebalanceTimeoutMs: 0,
  sessionTimeoutMs: 0,
  assignor: '',
}

/** A record that a member has been processing for a long time. */
export interface Stall {
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  /** How long it has been processing the record. */
  readonly forMs: number
}

export interface HeartbeatRequest {
  readonly groupId: string
  readonly memberId: string
  /** {@link JOIN_EPOCH}, {@link LEAVE_EPOCH}, {@link TEMPORARY_LEAVE_EPOCH}, or the epoch last received. */
  readonly memberEpoch: number
  /** Empty for a dynamic member. */
  readonly instanceId: string
  /** Null = unchanged; required when joining. */
  readonly subscription: Subscription | null
  /** An alternative to `subscription`: only the fields changed since the last heartbeat. Not allowed when joining. */
  readonly changes?: Partial<Subscription>
  /** The partitions that the member may be reading; null = unchanged since its last heartbeat. */
  readonly owned: Assignment | null
  readonly stalls: readonly Stall[]
  /** The member's network address and port. */
  readonly address: string
  /**
   * Whether this is a Kafka ConsumerGroupHeartbeat request, which gets Kafka's error codes and always uses the group's
   * session timeout.
   */
  readonly isKafka?: boolean
}

export interface HeartbeatResponse {
  /** The epoch to send in the next heartbeat. After a leave, it echoes the request's epoch. */
  readonly memberEpoch: number
  /** The time until the next heartbeat. It is shorter while the member is gaining or losing partitions. */
  readonly heartbeatIntervalMs: number
  /** All partitions that the member may read now; null if it has already received this assignment. */
  readonly assignment: Assignment | null
  /**
   * How long the response may be delayed while waiting for a change. Always less than the session timeout, and 0 if the
   * response already reports a change.
   */
  readonly holdMs: number
}

/** The identity that a member sends in offset requests. */
export interface MemberIdentity {
  readonly memberId: string
  readonly memberEpoch: number
}

export interface OffsetCommit extends Omit<OffsetValue, 'committedAtMs'> {
  readonly topicId: string
  readonly partition: number
}

/** A partition's committed offset in a response. Offset, leader epoch and time are -1 when nothing is committed. */
export interface CommittedOffset extends OffsetValue {
  readonly topicId: string
  readonly partition: number
  /** The error for this partition, if any. */
  readonly error: StratalogError | null
}

/** A transaction that has staged offsets (pending offset commits) in a group, and has not ended in that group. */
export interface StagedTransactionSummary extends TransactionId {
  readonly groupId: string
  /** Time since it staged its first offset. */
  readonly ageMs: number
  /**
   * Whether the member that staged the offsets has left. No client will then end the transaction, and its offsets block
   * the partitions' next owner.
   */
  readonly isAbandoned: boolean
}

/** The state of a group. Kafka's ASSIGNING state does not exist here, because assignment is immediate. */
export type GroupStateName = 'empty' | 'reconciling' | 'stable'

export interface GroupSummary {
  readonly groupId: string
  readonly state: GroupStateName
  readonly memberCount: number
  /** `consumer`, or another classic protocol type such as `connect`. Empty if the group never had members. */
  readonly protocolType: string
  /** The state of a classic group; null for a group whose partitions the coordinator assigns. */
  readonly classicState: ClassicState | null
  /** Whether it is a queue group. Only its coordinator knows this. */
  readonly isForQueues?: boolean
}

export interface MemberDescription {
  readonly memberId: string
  readonly instanceId: string
  readonly clientId: string
  readonly address: string
  readonly rack: string
  readonly memberEpoch: number
  /** The epoch at which the target assignment last changed. */
  readonly targetEpoch: number
  readonly subscription: Subscription
  readonly assigned: Assignment
  readonly target: Assignment
  readonly revoking: Assignment
  /** Whether a static member has left temporarily. */
  readonly away: boolean
  /** Whether the member uses the classic group protocol, even if the coordinator assigns the group's partitions. */
  readonly isClassic: boolean
  /** Time since its last heartbeat, or since this broker became the coordinator. */
  readonly silentMs: number
  /** How long it has held revoked partitions; null if it holds none. */
  readonly revokingForMs: number | null
  readonly stalls: readonly Stall[]
}

export interface GroupDescription {
  readonly groupId: string
  readonly state: GroupStateName
  /** The group epoch, or the generation of a classic group. */
  readonly groupEpoch: number
  readonly assignor: string
  /** See {@link GroupSummary}. */
  readonly protocolType: string
  /** Whether the members assign the partitions themselves. */
  readonly isClassic: boolean
  /** The members, sorted by member id. */
  readonly members: readonly MemberDescription[]
  /** The committed offsets, sorted by topic id and partition. */
  readonly offsets: readonly CommittedOffset[]
  /** Present if the group's settings override the broker's. */
  readonly heartbeatIntervalMs?: number
}
