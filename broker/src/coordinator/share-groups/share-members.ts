/**
 * Tracks the members of a share group (KIP-932) on the group's coordinator.
 *
 * Each member may take records from every partition of its topics, because the queues deliver each record to one member
 * and spread records evenly. So there is no assignment to agree on or store. Members rejoin a new coordinator with
 * their next heartbeats and keep processing meanwhile.
 */
import { StratalogError } from '@stratalog/proto'
import { checkMemberIds, checkSubscription, TOPIC_NAME_CHARS_MAX } from '../consumer-groups/group-limits.ts'
import { type GroupConfig, JOIN_EPOCH, LEAVE_EPOCH } from '../consumer-groups/group-types.ts'

export interface ShareHeartbeat {
  readonly groupId: string
  /** Made by the client. */
  readonly memberId: string
  /** 0 joins, -1 leaves; else the one last received. */
  readonly memberEpoch: number
  /** Null = as before. */
  readonly topics: readonly string[] | null
  /** Null = as before, or none. */
  readonly rack: string | null
  readonly clientId: string
  /** Address and port. */
  readonly address: string
}

export interface AssignedTopic {
  readonly name: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partitionCount: number
}

export interface ShareMember {
  readonly memberId: string
  readonly clientId: string
  readonly address: string
  readonly rack: string | null
  readonly topics: readonly string[]
  /** Changes with `assigned`, so that a heartbeat shows whether the member knows it. */
  readonly epoch: number
  readonly assigned: readonly AssignedTopic[]
}

interface Member extends ShareMember {
  readonly deadlineMs: number
}

type Limits = Pick<GroupConfig, 'groupSizeMax' | 'sessionTimeoutMs' | 'sessionTimeoutMinMs' | 'sessionTimeoutMaxMs'>

/** As in Kafka: a UUID fits. */
export const MEMBER_ID_CHARS_MAX = 36

export class ShareMembers {
  readonly #limits: Limits
  readonly #members = new Map<string, Member>()
  /** The highest that a member was given. */
  #epoch = 0

  constructor(limits: Limits) {
    this.#limits = limits
  }

  get epoch(): number {
    return this.#epoch
  }

  get size(): number {
    return this.#members.size
  }

  /** By id. */
  list(): readonly ShareMember[] {
    return [...this.#members.values()].sort((a, b) => (a.memberId < b.memberId ? -1 : 1))
  }

  /**
   * A member joins, stays or leaves. @returns it; null when it has left. Errors: UNKNOWN_MEMBER_ID and FENCED_MEMBER_EPOCH, upon which clients join again;
   * GROUP_MAX_SIZE_REACHED, INVALID_REQUEST and others of the limits.
   */
  heartbeat(request: ShareHeartbeat, nowMs: number): ShareMember | StratalogError | null {
    const { memberId, memberEpoch } = request
    const former = this.#members.get(memberId)
    const invalid = invalidFieldOf(request)
    if (invalid !== null) return invalid
    if (memberEpoch === LEAVE_EPOCH) {
      this.remove(memberId)
      return null
    }
    // A name that no topic can have is accepted, like that of a topic that does not exist.
    const topics = request.topics?.filter((name) => name !== '' && name.length <= TOPIC_NAME_CHARS_MAX) ?? null
    const error = this.#refusal({ ...request, topics }, former)
    if (error !== null) return error
    const known = memberEpoch === JOIN_EPOCH ? undefined : former
    const member: Member = {
      ...{ memberId, clientId: request.clientId, address: request.address },
      rack: request.rack ?? known?.rack ?? null,
      topics: topics ?? known?.topics ?? [],
      epoch: former?.epoch ?? 0,
      assigned: former?.assigned ?? [],
      deadlineMs: nowMs + this.#limits.sessionTimeoutMs,
    }
    this.#members.set(memberId, member)
    return member
  }

  /** @param topics those that exist of the ones that it subscribes to. */
  assign(memberId: string, topics: readonly AssignedTopic[]): ShareMember | null {
    const member = this.#members.get(memberId)
    if (member === undefined) return null
    if (member.epoch > 0 && isSame(member.assigned, topics)) return member
    const changed = { ...member, assigned: topics, epoch: ++this.#epoch }
    this.#members.set(memberId, changed)
    return changed
  }

  /** Replaces the deadline that its last heartbeat has set. */
  expireAt(memberId: string, deadlineMs: number): void {
    const member = this.#members.get(memberId)
    if (member !== undefined) this.#members.set(memberId, { ...member, deadlineMs })
  }

  remove(memberId: string): void {
    this.#members.delete(memberId)
  }

  /** Removes members that were silent for too long. */
  expire(nowMs: number): void {
    for (const [memberId, { deadlineMs }] of this.#members) if (deadlineMs <= nowMs) this.#members.delete(memberId)
  }

  #refusal(request: ShareHeartbeat, former: Member | undefined): StratalogError | null {
    const { groupId, memberId, memberEpoch, topics, rack, clientId } = request
    if (memberEpoch !== JOIN_EPOCH && former === undefined) {
      return new StratalogError('UNKNOWN_MEMBER_ID', `member ${memberId} is not in group ${groupId}: join again`)
    }
    if (former !== undefined && memberEpoch > former.epoch) {
      const text = `member_epoch is ${memberEpoch}, but member ${memberId} has epoch ${former.epoch}: join again`
      return new StratalogError('FENCED_MEMBER_EPOCH', text)
    }
    if (former === undefined && this.#members.size >= this.#limits.groupSizeMax) {
      return new StratalogError('GROUP_MAX_SIZE_REACHED', `group ${groupId} has ${this.#members.size} members already`)
    }
    const defaults = { topicPattern: '', assignor: '', rebalanceTimeoutMs: 0, sessionTimeoutMs: 0 }
    const subscription = { ...defaults, topics: topics ?? [], rack: rack ?? '', clientId }
    return checkMemberIds({ groupId, memberId, instanceId: '' }) ?? checkSubscription(subscription, this.#limits)
  }
}

function invalidFieldOf({ groupId, memberId, memberEpoch, topics, rack }: ShareHeartbeat): StratalogError | null {
  const invalid = (field: string, problem: string): StratalogError =>
    new StratalogError('INVALID_REQUEST', `${field} ${problem}`, { metadata: { field } })
  if (memberId.trim() === '' || memberId.length > MEMBER_ID_CHARS_MAX) {
    return invalid('member_id', `must have 1 to ${MEMBER_ID_CHARS_MAX} characters, and not only spaces`)
  }
  if (groupId.trim() === '') return invalid('group_id', 'must not be blank')
  if (rack?.trim() === '') return invalid('rack_id', 'must be null or not blank')
  if (memberEpoch < LEAVE_EPOCH) {
    return invalid('member_epoch', `is ${memberEpoch}; it must be -1, 0 or one that was received`)
  }
  const lacksTopics = memberEpoch === JOIN_EPOCH && (topics === null || topics.length === 0)
  return lacksTopics ? invalid('subscribed_topic_names', 'must name a topic when a member joins') : null
}

function isSame(left: readonly AssignedTopic[], right: readonly AssignedTopic[]): boolean {
  return (
    left.length === right.length &&
    left.every(({ topicId, partitionCount }, i) => {
      return topicId === right[i]!.topicId && partitionCount === right[i]!.partitionCount
    })
  )
}
