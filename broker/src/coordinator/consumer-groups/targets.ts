/**
 * Computes the target assignment whenever members, subscriptions or topics change. Members receive it with their next
 * heartbeats (reconciliation.ts). An unchanged result writes nothing, so recomputing it, as after a failover, is
 * harmless.
 */
import { sameAssignment } from './assignment.ts'
import type { AssignorMember } from './assignors/assignor.ts'
import { ASSIGNORS, mostRequestedAssignor } from './assignors/by-name.ts'
import type { Group } from './group.ts'
import type { AssignorName } from './group-types.ts'
import type { GroupContext, PendingRecords } from './pending-records.ts'
import { resolveSubscriptions } from './subscriptions.ts'

/**
 * Computes the targets of a group. If any changed, writes them and bumps the group's epoch.
 *
 * @param isMembershipChanged whether a member joined or left, which always bumps the epoch.
 */
export function assignPartitions(pending: PendingRecords, isMembershipChanged: boolean): void {
  const { group, context, dateMs } = pending
  const { groupId } = group
  const { topics } = context
  // Postpone the computation while this broker's topic metadata is older than the metadata of the current targets.
  group.needsTargetUpdate = topics.version < group.value.topicsVersion
  const requested = Array.from(group.members.values(), ({ value }) => value.assignor)
  const assignor = mostRequestedAssignor(requested, context.config.assignor)
  let isChanged = isMembershipChanged
  if (!group.needsTargetUpdate) {
    for (const [member, partitions] of targetsOf(group, assignor, context)) {
      if (sameAssignment(member.target, partitions)) continue
      pending.put({ type: 'target', groupId, memberId: member.memberId, value: { partitions } })
      isChanged = true
    }
  }
  if (!isChanged) return
  const epoch = group.nextEpoch()
  pending.put({
    type: 'group',
    groupId,
    value: {
      epoch,
      targetEpoch: group.needsTargetUpdate ? group.value.targetEpoch : epoch,
      assignor,
      topicsVersion: Math.max(topics.version, group.value.topicsVersion),
      emptySinceMs: group.members.size === 0 ? dateMs : null,
    },
  })
}

function targetsOf(group: Group, assignor: AssignorName, { topics, patterns }: GroupContext) {
  const members = [...group.members.values()].sort((left, right) => (left.orderKey < right.orderKey ? -1 : 1))
  const subscriptions = resolveSubscriptions(members, topics, patterns)
  const inputs = members.map(
    (member): AssignorMember => ({
      memberId: member.memberId,
      rack: member.value.rack,
      topics: subscriptions.get(member)!,
      previous: member.target,
    }),
  )
  const targets = ASSIGNORS[assignor](inputs)
  return members.map((member, i) => [member, targets[i]!] as const)
}
