/**
 * Moves a member from its current assignment to its target, one heartbeat at a time.
 *
 * ```
 *          revoke q, assign p if p is free                     the member reports that it released q
 *   epoch 5 -----------------------------> epoch 6 --------------------------------------------> epoch 6
 *   assigned {q}                           assigned {p}, revoking {q}                            assigned {p}
 * ```
 * Only the member's own heartbeat changes its assignment, so at most one change is in flight per member. Each change
 * has a new epoch. The `owned` field of a heartbeat acknowledges a change only if the heartbeat has that epoch. A late
 * or repeated heartbeat has an older epoch and releases nothing.
 *
 * Invariant: a partition is assigned to a member only when no other member may be reading it (see Group.owners).
 * A member must release its revoked partitions before more are revoked, and it has the full rebalance timeout for each
 * such round. It can take new partitions in the meantime.
 *
 * Unlike in Kafka's CurrentAssignmentBuilder, members whose partitions are unchanged keep their epoch: a rebalance
 * affects only members that gain or lose partitions.
 */
import {
  type Assignment,
  difference,
  EMPTY_ASSIGNMENT,
  filterAssignment,
  hasMatchingPartition,
  intersection,
  union,
} from './assignment.ts'
import type { Group } from './group.ts'
import type { Member } from './member.ts'
import type { PendingRecords } from './pending-records.ts'

/**
 * Records the partitions that the member has released, and computes its next assignment. The member must be new or have
 * sent its current epoch.
 *
 * @param knownEpoch the epoch that the member knows, -1 = none.
 * @param owned the partitions that it may be reading; null = not reported.
 */
export function reconcile(pending: PendingRecords, member: Member, knownEpoch: number, owned: Assignment | null): void {
  const { group } = pending
  applyReleases(pending, member, owned)
  const { memberEpoch, assigned, revoking } = member.current
  const toRevoke = revoking.size === 0 ? difference(assigned, member.target) : EMPTY_ASSIGNMENT
  const toTake = unownedTargetPartitions(group, member)
  const isNew = memberEpoch === 0
  if (!isNew && toRevoke.size === 0 && toTake.size === 0) return
  pending.putCurrentAssignment(member.memberId, {
    memberEpoch: group.nextEpoch(),
    previousEpoch: knownEpoch,
    assigned: union(difference(assigned, toRevoke), toTake),
    revoking: union(revoking, toRevoke),
    away: false,
  })
  if (toRevoke.size > 0) member.revokingSinceMs = pending.nowMs
}

/** Whether the member's next heartbeat would change its assignment. */
export function hasAssignmentChange(group: Group, member: Member): boolean {
  const { assigned, revoking, away } = member.current
  // `away` marks a static member that has left temporarily.
  if (away) return false
  if (revoking.size === 0 && difference(assigned, member.target).size > 0) return true
  return hasMatchingPartition(member.target, (topicId, partition) => group.ownerOf(topicId, partition) === undefined)
}

function applyReleases(pending: PendingRecords, member: Member, owned: Assignment | null): void {
  const { current } = member
  if (owned === null || current.revoking.size === 0) return
  const revoking = intersection(current.revoking, owned)
  if (revoking === current.revoking) return
  pending.putCurrentAssignment(member.memberId, { ...current, revoking })
  if (revoking.size === 0) member.revokingSinceMs = null
}

/** Returns the partitions of the member's target that no member owns. */
function unownedTargetPartitions(group: Group, member: Member): Assignment {
  return filterAssignment(member.target, (topicId, partition) => group.ownerOf(topicId, partition) === undefined)
}
