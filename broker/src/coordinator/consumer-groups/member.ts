/**
 * One member of a group: its durable state, and the state that only the coordinator keeps in memory. The group changes
 * the durable state by applying records; requests change the rest.
 */
import { type Assignment, EMPTY_ASSIGNMENT, hasPartition, sameAssignment, sameItems } from './assignment.ts'
import type { CurrentAssignmentValue, MemberValue } from './group-records.ts'
import type { Stall, Subscription } from './group-types.ts'

/** The state of a member that has not received a response yet. */
const NO_ASSIGNMENT: CurrentAssignmentValue = {
  memberEpoch: 0,
  previousEpoch: -1,
  assigned: EMPTY_ASSIGNMENT,
  revoking: EMPTY_ASSIGNMENT,
  away: false,
}

const NO_STALLS: readonly Stall[] = []

export class Member {
  readonly groupId: string
  readonly memberId: string
  /** The member's stored metadata, such as its subscription and timeouts. */
  value: MemberValue
  /** The member's epoch and current assignment, which is reconciled towards `target`. */
  current: CurrentAssignmentValue = NO_ASSIGNMENT
  target: Assignment = EMPTY_ASSIGNMENT

  /** Not durable. The arrival time of the last heartbeat; initially the time when this broker became coordinator. */
  lastHeartbeatMs = 0
  /** Not durable. The time since which the member has held revoked partitions; null if it holds none. */
  revokingSinceMs: number | null = null
  /** Not durable. The records that are taking too long to process, as reported in the last heartbeat. */
  stalls: readonly Stall[] = NO_STALLS

  /** @param value the member's metadata. Members with the same subscription share one `topics` array. */
  constructor(groupId: string, memberId: string, value: MemberValue) {
    this.groupId = groupId
    this.memberId = memberId
    this.value = value
  }

  /** The sort key of the member. A static member keeps its place in the order when its process is replaced. */
  get orderKey(): string {
    return this.value.instanceId ?? this.memberId
  }

  /** Records a heartbeat's arrival time. A delayed heartbeat only proves that the member was alive when it arrived. */
  recordHeartbeat(arrivedMs: number): void {
    this.lastHeartbeatMs = Math.max(this.lastHeartbeatMs, arrivedMs)
  }

  /** Extends the deadlines by `outageMs`, the time during which no heartbeat could be received. */
  extendDeadlines(outageMs: number, nowMs: number): void {
    this.recordHeartbeat(Math.min(nowMs, this.lastHeartbeatMs + outageMs))
    if (this.revokingSinceMs !== null) {
      this.revokingSinceMs = Math.max(this.revokingSinceMs, Math.min(nowMs, this.revokingSinceMs + outageMs))
    }
  }

  /** Whether the member has no partitions to acquire or release. True for a static member that is temporarily away. */
  isReconciled(): boolean {
    const { away, assigned, revoking } = this.current
    return away || (revoking.size === 0 && sameAssignment(assigned, this.target))
  }

  mayRead(topicId: string, partition: number): boolean {
    return (
      hasPartition(this.current.assigned, topicId, partition) || hasPartition(this.current.revoking, topicId, partition)
    )
  }

  /** The time at which the member is removed unless it sends a heartbeat. */
  get sessionDeadlineMs(): number {
    return this.lastHeartbeatMs + this.value.sessionTimeoutMs
  }

  /** The time at which the member is removed unless it releases its revoked partitions; Infinity if it has none. */
  get revocationDeadlineMs(): number {
    return this.revokingSinceMs === null
      ? Number.POSITIVE_INFINITY
      : this.revokingSinceMs + this.value.rebalanceTimeoutMs
  }

  get deadlineMs(): number {
    return Math.min(this.sessionDeadlineMs, this.revocationDeadlineMs)
  }
}

/** The subscription as the member sent it, with the defaults filled in. */
export function subscriptionOf(value: MemberValue): Subscription {
  return {
    topics: value.topics,
    topicPattern: value.topicPattern ?? '',
    rack: value.rack ?? '',
    clientId: value.clientId,
    rebalanceTimeoutMs: value.rebalanceTimeoutMs,
    sessionTimeoutMs: value.sessionTimeoutMs,
    assignor: value.assignor ?? '',
  }
}

/** Whether all fields that affect the target assignment are equal. */
export function sameAssignorInput(left: MemberValue, right: MemberValue): boolean {
  return (
    sameItems(left.topics, right.topics) &&
    left.topicPattern === right.topicPattern &&
    left.rack === right.rack &&
    left.assignor === right.assignor
  )
}

/** Whether two member values are equal, ignoring the address, which changes with every connection. */
export function sameMemberValue(left: MemberValue, right: MemberValue): boolean {
  return (
    sameAssignorInput(left, right) &&
    left.instanceId === right.instanceId &&
    left.clientId === right.clientId &&
    left.rebalanceTimeoutMs === right.rebalanceTimeoutMs &&
    left.sessionTimeoutMs === right.sessionTimeoutMs &&
    left.classic?.version === right.classic?.version &&
    sameItems(left.classic?.protocols ?? [], right.classic?.protocols ?? [])
  )
}
