/** Request and response types of the classic group protocol, independent of wire formats. */
import type { StratalogError } from '@stratalog/proto'
import type { ClassicProtocol } from './classic-value.ts'

export interface ClassicJoin {
  readonly groupId: string
  /** Empty for a new member. */
  readonly memberId: string
  /** The unique id to give to a new member. */
  readonly newMemberId: string
  /** Null for a dynamic member. */
  readonly instanceId: string | null
  readonly clientId: string
  /** The client's address and port. */
  readonly address: string
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  readonly protocolType: string
  /** The supported protocols, in order of preference. */
  readonly protocols: readonly ClassicProtocol[]
  /**
   * Whether a new dynamic member first receives its id with MEMBER_ID_REQUIRED, so that a lost response leaves no
   * orphaned member.
   */
  readonly requiresMemberId: boolean
  /** Whether the member understands {@link JoinResponse.skipsAssignment}. */
  readonly canSkipAssignment: boolean
}

export interface JoinResponse {
  readonly memberId: string
  readonly generation: number
  readonly protocolType: string
  readonly protocol: string
  /** The member that assigns the partitions. */
  readonly leaderId: string
  /** Whether the leader must skip the assignment, so that the members keep their partitions. */
  readonly skipsAssignment: boolean
  /** All members of the group. Empty unless the response goes to the leader. */
  readonly members: readonly JoinedMember[]
}

export interface JoinedMember {
  readonly memberId: string
  readonly instanceId: string | null
  readonly metadata: Buffer
}

/** How a classic member identifies itself. */
export interface ClassicIdentity {
  readonly memberId: string
  readonly instanceId: string | null
  readonly generation: number
}

export interface ClassicSync extends ClassicIdentity {
  readonly groupId: string
  /** Null = not specified. */
  readonly protocolType: string | null
  /** Null = not specified. */
  readonly protocol: string | null
  /** Assignments by member id. Only the leader sends them. */
  readonly assignments: ReadonlyMap<string, Buffer>
}

export interface SyncResponse {
  readonly protocolType: string
  readonly protocol: string
  readonly assignment: Buffer
}

/** A member to remove. An operator identifies a static member by its instance id alone. */
export interface ClassicLeave {
  readonly memberId: string
  readonly instanceId: string | null
}

/** The response to a JoinGroup or SyncGroup, which may have waited for other members. */
export interface ClassicResponse {
  readonly requestId: number
  readonly response: JoinResponse | SyncResponse | StratalogError
}
