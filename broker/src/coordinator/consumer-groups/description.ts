/** Builds the summaries and descriptions of consumer groups that admin requests return. */
import { groupTiming } from '../../config/group-settings.ts'
import { describeClassicMembers } from '../classic-groups/classic-description.ts'
import { CONSUMER_PROTOCOL } from '../classic-groups/consumer-protocol.ts'
import type { Group } from './group.ts'
import type { GroupDescription, GroupSummary, MemberDescription } from './group-types.ts'
import { type Member, subscriptionOf } from './member.ts'
import { allOffsets } from './offsets.ts'
import { withoutRetained } from './retained-state.ts'
import type { TopicCatalog } from './topic-catalog.ts'

export function summaryOf(group: Group): GroupSummary {
  const { groupId, state, memberCount, classic, queues } = group
  const classicState = classic?.state ?? null
  return {
    groupId,
    state,
    memberCount,
    protocolType: protocolTypeOf(group),
    classicState,
    isForQueues: queues.size > 0,
  }
}

export function descriptionOf(group: Group, topics: TopicCatalog, nowMs: number): GroupDescription {
  const { classic } = group
  const { heartbeatIntervalMs } = groupTiming(group.settings, 'consumer')
  const members =
    classic === null
      ? [...group.members.values()].map((member) => describeMember(group, member, nowMs))
      : describeClassicMembers(classic, topics, nowMs)
  return {
    groupId: group.groupId,
    state: group.state,
    groupEpoch: classic?.generation ?? group.epoch,
    assignor: classic === null ? group.value.assignor : (classic.protocol ?? ''),
    protocolType: protocolTypeOf(group),
    isClassic: classic !== null,
    members: members.sort((left, right) => (left.memberId < right.memberId ? -1 : 1)),
    offsets: withoutRetained(allOffsets(group), topics),
    ...(heartbeatIntervalMs !== null && { heartbeatIntervalMs }),
  }
}

/** The group's protocol type. Empty for a group that has only offsets and never had members. */
function protocolTypeOf({ classic, hasRecord }: Group): string {
  if (classic !== null) return classic.protocolType
  return hasRecord ? CONSUMER_PROTOCOL : ''
}

function describeMember(group: Group, member: Member, nowMs: number): MemberDescription {
  const { memberId, value, current, target, stalls, revokingSinceMs, lastHeartbeatMs } = member
  return {
    memberId,
    instanceId: value.instanceId ?? '',
    clientId: value.clientId,
    address: value.address,
    rack: value.rack ?? '',
    memberEpoch: current.memberEpoch,
    targetEpoch: group.value.targetEpoch,
    subscription: subscriptionOf(value),
    assigned: current.assigned,
    target,
    revoking: current.revoking,
    away: current.away,
    isClassic: value.classic !== undefined,
    silentMs: Math.max(0, nowMs - lastHeartbeatMs),
    revokingForMs: revokingSinceMs === null ? null : Math.max(0, nowMs - revokingSinceMs),
    stalls,
  }
}
