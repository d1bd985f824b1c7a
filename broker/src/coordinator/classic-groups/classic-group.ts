/**
 * The coordinator's state of a classic group, whose members assign partitions among themselves.
 *
 * ```
 *            a member joins          all joined, or timeout                the leader has sent the assignment
 *   empty ------------------> preparing ------------------> completing ------------------> stable
 *     ^                       |  ^   ^                          |                             |
 *     +---- all have left ----+  |   +---- a member joins or leaves, or its session ends -----+
 *                                +------------------------------+
 * ```
 * Only the last completed generation is stored. A new coordinator resumes from it, so members see only a change of
 * address. A rebalance in progress restarts.
 */
import type { JoinResponse, SyncResponse } from './classic-types.ts'
import type { ClassicMemberValue, ClassicProtocol, ClassicValue } from './classic-value.ts'
import { NO_BYTES } from './classic-value.ts'

export type ClassicState = 'empty' | 'preparing' | 'completing' | 'stable'

/** How long a new member may wait for its first join response. It cannot send heartbeats until then. */
const NEW_MEMBER_TIMEOUT_MS = 300_000

export class ClassicMember {
  readonly memberId: string
  /** The metadata from the member's JoinGroup: client, timeouts and protocols. */
  value: Omit<ClassicMemberValue, 'memberId' | 'assignment'>
  /** The assignment of the last completed generation. The member may read these partitions until it gets a new one. */
  assignment: Buffer = NO_BYTES
  /** Whether the member has yet to receive its first join response. */
  isNew = false
  lastHeartbeatMs: number
  /**
   * Set when the group converts from server-side assignment: the generation that the member keeps sending until it
   * rejoins. Null otherwise.
   */
  formerGeneration: number | null = null

  constructor(memberId: string, value: ClassicMember['value'], nowMs: number) {
    this.memberId = memberId
    this.value = value
    this.lastHeartbeatMs = nowMs
  }
}

export class ClassicGroup {
  state: ClassicState = 'empty'
  protocolType = ''
  protocol: string | null = null
  generation: number
  leaderId: string | null = null
  readonly members: Map<string, ClassicMember> = new Map()
  /** Static members: instance id to member id. */
  readonly instances: Map<string, string> = new Map()
  /** Member ids that were issued but not yet used to join, with their expiry times. */
  readonly pendingMembers: Map<string, number> = new Map()
  /** Members whose JoinGroup waits for the next generation, and the request's id. */
  readonly joining: Map<ClassicMember, number> = new Map()
  /** Members whose SyncGroup waits for the assignment, and the request's id. */
  readonly syncing: Map<ClassicMember, number> = new Map()
  /** Members that have not sent a SyncGroup in this generation. */
  readonly unsynced: Set<ClassicMember> = new Set()
  /** The time at which members that have not joined are removed. */
  joinDeadlineMs: number = Number.POSITIVE_INFINITY
  /** The time at which members that have not sent a SyncGroup are removed. */
  syncDeadlineMs: number = Number.POSITIVE_INFINITY
  /**
   * How much longer the first rebalance of a previously empty group may be delayed; null in any other rebalance.
   */
  remainingInitialDelayMs: number | null = null
  /** Whether a member has joined since the initial rebalance was last delayed. */
  hasNewMember = false

  /** @param generation the group's previous generation, or its previous epoch if it used server-side assignment. */
  constructor(generation: number) {
    this.generation = generation
  }

  static of({ protocolType, protocol, generation, leaderId, members }: ClassicValue, nowMs: number): ClassicGroup {
    const group = new ClassicGroup(generation)
    for (const { memberId, assignment, ...value } of members) {
      const member = new ClassicMember(memberId, value, nowMs)
      member.assignment = assignment
      group.add(member)
    }
    return Object.assign(group, { protocolType, protocol, leaderId, state: members.length === 0 ? 'empty' : 'stable' })
  }

  /** The state, mapped to the state names that all group types share. */
  get summaryState(): 'empty' | 'reconciling' | 'stable' {
    if (this.members.size === 0) return 'empty'
    return this.state === 'stable' ? 'stable' : 'reconciling'
  }

  /** Whether the group has neither members nor pending members. */
  get isUnused(): boolean {
    return this.members.size === 0 && this.pendingMembers.size === 0
  }

  get haveAllJoined(): boolean {
    return this.joining.size === this.members.size && this.pendingMembers.size === 0
  }

  /** The longest rebalance timeout of any member. */
  get rebalanceTimeoutMs(): number {
    let longest = 0
    for (const { value } of this.members.values()) longest = Math.max(longest, value.rebalanceTimeoutMs)
    return longest
  }

  /** The earliest deadline of the group or of any member. O(members). */
  get deadlineMs(): number {
    let next = Math.min(this.joinDeadlineMs, this.syncDeadlineMs)
    for (const deadlineMs of this.pendingMembers.values()) next = Math.min(next, deadlineMs)
    for (const member of this.members.values()) next = Math.min(next, this.deadlineOf(member))
    return next
  }

  /**
   * The session deadline of a member. It is suspended while the member awaits a response and cannot send heartbeats.
   */
  deadlineOf(member: ClassicMember): number {
    if (member.isNew) return member.lastHeartbeatMs + NEW_MEMBER_TIMEOUT_MS
    if (this.joining.has(member) || this.syncing.has(member)) return Number.POSITIVE_INFINITY
    return member.lastHeartbeatMs + member.value.sessionTimeoutMs
  }

  add(member: ClassicMember): void {
    this.members.set(member.memberId, member)
    const { instanceId } = member.value
    if (instanceId !== null) this.instances.set(instanceId, member.memberId)
  }

  /** Removes a member. Its pending requests must already be completed. */
  remove(member: ClassicMember): void {
    const { instanceId } = member.value
    this.members.delete(member.memberId)
    if (instanceId !== null && this.instances.get(instanceId) === member.memberId) this.instances.delete(instanceId)
    this.joining.delete(member)
    this.syncing.delete(member)
    this.unsynced.delete(member)
    if (this.leaderId === member.memberId) this.leaderId = null
  }

  /** Whether a client that supports these protocols can join. */
  accepts(protocolType: string, protocols: readonly ClassicProtocol[]): boolean {
    if (this.members.size === 0) return true
    const common = this.#commonProtocols()
    return protocolType === this.protocolType && protocols.some(({ name }) => common.has(name))
  }

  /** The protocol that most members prefer among those that all support; null without members. */
  votedProtocol(): string | null {
    const common = this.#commonProtocols()
    const votes = new Map<string, number>()
    for (const { value } of this.members.values()) {
      const choice = value.protocols.find(({ name }) => common.has(name))?.name
      if (choice !== undefined) votes.set(choice, (votes.get(choice) ?? 0) + 1)
    }
    let voted: string | null = null
    for (const [name, count] of votes) if (count > (votes.get(voted ?? '') ?? 0)) voted = name
    return voted
  }

  /** Extends the deadlines by `pauseMs`, the time during which the coordinator could not receive requests. */
  extendDeadlines(pauseMs: number, nowMs: number): void {
    this.joinDeadlineMs += pauseMs
    this.syncDeadlineMs += pauseMs
    for (const [memberId, deadlineMs] of this.pendingMembers) this.pendingMembers.set(memberId, deadlineMs + pauseMs)
    for (const member of this.members.values()) {
      member.lastHeartbeatMs = Math.min(nowMs, member.lastHeartbeatMs + pauseMs)
    }
  }

  toValue(): ClassicValue {
    const { protocolType, protocol, generation, leaderId } = this
    const members = [...this.members.values()].map(({ memberId, value, assignment }) => {
      return { memberId, ...value, assignment }
    })
    return { protocolType, protocol, generation, leaderId, members }
  }

  /**
   * The join response for the current generation.
   * @param skipsAssignment Kafka's `SkipAssignment` flag; see {@link JoinResponse}.
   */
  joinResponse(member: ClassicMember, skipsAssignment = false): JoinResponse {
    const { memberId } = member
    const { generation, protocolType } = this
    const protocol = this.protocol ?? ''
    const leaderId = this.leaderId ?? ''
    const members = memberId === leaderId ? [...this.members.values()].map((each) => joinedMember(each, protocol)) : []
    return { memberId, generation, protocolType, protocol, leaderId, skipsAssignment, members }
  }

  syncResponse({ assignment }: ClassicMember): SyncResponse {
    return { protocolType: this.protocolType, protocol: this.protocol ?? '', assignment }
  }

  #commonProtocols(): ReadonlySet<string> {
    const counts = new Map<string, number>()
    for (const { value } of this.members.values()) {
      for (const name of new Set(value.protocols.map((each) => each.name)))
        counts.set(name, (counts.get(name) ?? 0) + 1)
    }
    return new Set([...counts].filter(([, count]) => count === this.members.size).map(([name]) => name))
  }
}

function joinedMember({ memberId, value }: ClassicMember, protocol: string): JoinResponse['members'][number] {
  return { memberId, instanceId: value.instanceId, metadata: metadataFor(value.protocols, protocol) }
}

export function metadataFor(protocols: readonly ClassicProtocol[], protocol: string | null): Buffer {
  return protocols.find(({ name }) => name === protocol)?.metadata ?? NO_BYTES
}
