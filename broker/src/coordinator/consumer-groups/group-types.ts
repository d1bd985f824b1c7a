/**
 * Request and response types for groups, independent of wire formats. Times are ms since 1970, from a clock that never
 * goes back while the broker leads the partition.
 */
import type { StratalogError } from '@stratalog/proto'
import type { ClassicState } from '../classic-groups/classic-group.ts'
import type { ClassicAnswer } from '../classic-groups/classic-types.ts'
import type { TransactionId } from '../transactions/transaction-types.ts'
import type { Assignment } from './assignment.ts'
import type { GroupRecord, OffsetValue } from './group-records.ts'

export type AssignorName = 'uniform' | 'range'

export interface GroupConfig {
  readonly heartbeatIntervalMs: number
  /** Default of the session timeout, and the range that members may choose from. */
  readonly sessionTimeoutMs: number
  readonly sessionTimeoutMinMs: number
  readonly sessionTimeoutMaxMs: number
  /** Default of how long a member may take to release revoked partitions before it is removed. */
  readonly rebalanceTimeoutMs: number
  /** Most members of a group. */
  readonly groupSizeMax: number
  /** Used when members ask for none. */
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
  /** Members whose next heartbeat brings a change, removed ones included: waiting heartbeats of theirs are handled again. */
  readonly wakes: readonly string[]
  /** Messages for the log, such as `member m-1 of group g joined`. */
  readonly events: readonly string[]
  /** To requests of classic members, this one or earlier ones. They must wait for the commit as well. */
  readonly answers?: readonly ClassicAnswer[]
}

/** With an error nothing has changed. */
export type Result<Response> = Outcome<Response> | StratalogError

/** The effect of a deadline or topic change on one group. */
export interface GroupChange extends Omit<Outcome<null>, 'response'> {
  readonly groupId: string
}

/** Special heartbeat epochs: join, leave permanently, and leave temporarily (static members). */
export const JOIN_EPOCH = 0
export const LEAVE_EPOCH = -1
export const LEAVE_FOR_A_WHILE_EPOCH = -2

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

/** The record that a member has been processing for long. */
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
  /** {@link JOIN_EPOCH}, {@link LEAVE_EPOCH}, {@link LEAVE_FOR_A_WHILE_EPOCH}, or the epoch last received. */
  readonly memberEpoch: number
  /** Empty for a dynamic member. */
  readonly instanceId: string
  /** Null = as before; required when joining. */
  readonly subscription: Subscription | null
  /** Or only what has changed of it since the last heartbeat; not when joining. */
  readonly changes?: Partial<Subscription>
  /** The partitions that it may be reading; null = unchanged since its last heartbeat. */
  readonly owned: Assignment | null
  readonly stalls: readonly Stall[]
  /** Address and port. */
  readonly address: string
  /** A ConsumerGroupHeartbeat: it gets Kafka's errors, and its member always has the group's session timeout. */
  readonly isKafka?: boolean
}

export interface HeartbeatResponse {
  /** To be presented in the next heartbeat; as asked when the member has left. */
  readonly memberEpoch: number
  /** Shorter than usual while partitions move from or to the member. */
  readonly heartbeatIntervalMs: number
  /** All partitions that the member may read now; null when it knows them already. */
  readonly assignment: Assignment | null
  /** How long the response may wait for a change, below the session timeout; 0 if it already reports one. */
  readonly holdMs: number
}

/** How a member identifies itself in calls about offsets. */
export interface MemberIdentity {
  readonly memberId: string
  readonly memberEpoch: number
}

export interface OffsetCommit extends Omit<OffsetValue, 'committedAtMs'> {
  readonly topicId: string
  readonly partition: number
}

/** Offset, leader epoch and time are -1 when nothing is committed. */
export interface CommittedOffset extends OffsetValue {
  readonly topicId: string
  readonly partition: number
  /** Why this partition's part of the request was refused. */
  readonly error: StratalogError | null
}

/** A transaction that has staged offsets of a group, and has not ended there. */
export interface StagedListing extends TransactionId {
  readonly groupId: string
  /** Since it staged the first of them. */
  readonly ageMs: number
  /**
   * Whether the member that staged them is gone, so no client will end the transaction and the next owner is blocked.
   */
  readonly isAbandoned: boolean
}

/** Excludes Kafka's ASSIGNING state, because targets are computed immediately. */
export type GroupStateName = 'empty' | 'reconciling' | 'stable'

export interface GroupSummary {
  readonly groupId: string
  readonly state: GroupStateName
  readonly memberCount: number
  /** `consumer`, or what classic members are that read no topics, such as `connect`. Empty = it never had members. */
  readonly protocolType: string
  /** Null when the coordinator assigns the partitions. */
  readonly classicState: ClassicState | null
  /** Whether it works on queues. Known to its coordinator only. */
  readonly isForQueues?: boolean
}

export interface MemberDescription {
  readonly memberId: string
  readonly instanceId: string
  readonly clientId: string
  readonly address: string
  readonly rack: string
  readonly memberEpoch: number
  /** Epoch at which the group's targets changed last. */
  readonly targetEpoch: number
  readonly subscription: Subscription
  readonly assigned: Assignment
  readonly target: Assignment
  readonly revoking: Assignment
  /** Whether a static member has left temporarily. */
  readonly away: boolean
  /** Whether it speaks the classic protocol, regardless of the kind of assignment. */
  readonly isClassic: boolean
  /** Since its last heartbeat, or since this broker became the coordinator. */
  readonly silentMs: number
  /** For how long it has had revoked partitions to release; null when it has none. */
  readonly revokingForMs: number | null
  readonly stalls: readonly Stall[]
}

export interface GroupDescription {
  readonly groupId: string
  readonly state: GroupStateName
  /** For a classic group, its generation. */
  readonly groupEpoch: number
  readonly assignor: string
  /** See {@link GroupSummary}. */
  readonly protocolType: string
  /** Whether the members assign the partitions themselves. */
  readonly isClassic: boolean
  /** By member id. */
  readonly members: readonly MemberDescription[]
  /** By topic id, then partition. */
  readonly offsets: readonly CommittedOffset[]
  /** Present if the group's settings override the broker's. */
  readonly heartbeatIntervalMs?: number
}
