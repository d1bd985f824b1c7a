/**
 * Finds other members of the group that own partitions with unread records. A member that has sent a heartbeat since
 * this member joined is alive and will read them. A silent member may be dead, and its partitions may be reassigned.
 */
import type { GroupDescription, GroupMemberDescription } from '@stratalog/client'
import type { TopicPartition } from '@stratalog/proto'

/** A member that owns partitions with unread records. */
export interface LaggingMember {
  readonly member: GroupMemberDescription
  readonly partitions: readonly TopicPartition[]
  /** Whether it has sent no heartbeat since this member joined. */
  readonly isSilent: boolean
  /** Time until its session expires and the group reassigns its partitions, in ms. */
  readonly expiresInMs: number
}

/**
 * Returns the other members that own partitions with unread records.
 * @param membershipMs how long this member has been in the group.
 */
export function findLaggingMembers(
  group: GroupDescription,
  ownMemberId: string,
  membershipMs: number,
): LaggingMember[] {
  return group.members.flatMap((member) => {
    const { memberId, silentMs, subscription } = member
    const partitions = group.partitions.filter(
      ({ ownerMemberId, lagRecords, visibleEnd, logStartOffset }) =>
        ownerMemberId === memberId && (lagRecords ?? (visibleEnd ?? 1) - (logStartOffset ?? 0)) > 0,
    )
    if (memberId === ownMemberId || partitions.length === 0) return []
    const expiresInMs = Math.max(0, subscription.sessionTimeoutMs - silentMs)
    return [{ member, partitions, isSilent: silentMs >= membershipMs, expiresInMs }]
  })
}
