/** Explains why a group or one of its partitions makes no progress: one sentence per cause, the most likely first. */

import { joinFirst } from '@stratalog/proto'
import { formatDuration } from '@stratalog/proto/duration'
import { type Assignment, intersection, partitionCount } from './assignment.ts'
import type { GroupDescription, MemberDescription } from './group-types.ts'

/** The reason why a partition cannot be read, as reported by its leader. */
export type PartitionIssue =
  | { readonly kind: 'no-leader'; readonly topicId: string; readonly partition: number }
  | {
      readonly kind: 'offset-out-of-range'
      readonly topicId: string
      readonly partition: number
      readonly offset: number
      readonly logStartOffset: number
      readonly visibleEnd: number
    }

/** The number of missed heartbeats after which a member is reported as unresponsive. */
const MISSED_HEARTBEATS = 3

export type TopicNames = (topicId: string) => string

/**
 * Returns one sentence per problem; none if the group is making progress.
 * @param isCaughtUp whether the group has read all records of its partitions, so that it needs no members.
 */
export function diagnoseGroup(
  group: GroupDescription,
  issues: readonly PartitionIssue[],
  topicName: TopicNames,
  heartbeatIntervalMs: number,
  isCaughtUp = false,
): string[] {
  const partitionFindings = issues.map((issue) => describeIssue(issue, topicName))
  if (group.members.length === 0) {
    return isCaughtUp ? partitionFindings : ['The group has no members.', ...partitionFindings]
  }
  const silenceLimitMs = MISSED_HEARTBEATS * heartbeatIntervalMs
  return [
    ...partitionFindings,
    ...group.members.flatMap((member) => describeMember(member, topicName, silenceLimitMs)),
    ...describeRevocations(group, topicName),
    ...describeAssignment(group),
  ]
}

function describeIssue(issue: PartitionIssue, topicName: TopicNames): string {
  const subject = `Partition ${topicName(issue.topicId)}-${issue.partition}`
  if (issue.kind === 'no-leader') return `${subject} has no leader.`
  const { offset, logStartOffset, visibleEnd } = issue
  if (offset < logStartOffset) {
    return `${subject} is committed at offset ${offset}, and the records before ${logStartOffset} are deleted: members with onOutOfRange=fail stop there until the group is reset.`
  }
  return `${subject} is committed at offset ${offset}, which is out of range: the log has ${logStartOffset} to ${visibleEnd}.`
}

function describeMember(member: MemberDescription, topicName: TopicNames, silenceLimitMs: number): string[] {
  const name = nameOf(member)
  const sentences = member.stalls.map(({ topicId, partition, offset, forMs }) => {
    return `${name} has been at offset ${offset} of ${topicName(topicId)}-${partition} for ${formatDuration(forMs)}.`
  })
  const remainingMs = Math.max(0, member.subscription.sessionTimeoutMs - member.silentMs)
  if (member.away) {
    const reservedCount = partitionCount(member.target)
    return [
      `${name} has left temporarily; ${partitions(reservedCount)} reserved for it for another ${formatDuration(remainingMs)}.`,
    ]
  }
  if (member.silentMs > silenceLimitMs) {
    const heldCount = partitionCount(member.assigned) + partitionCount(member.revoking)
    sentences.push(
      `${name} has sent no heartbeat for ${formatDuration(member.silentMs)} and holds ${heldCount} partitions; it is removed in ${formatDuration(remainingMs)}.`,
    )
  }
  return sentences
}

/** Describes each member that still holds revoked partitions, and names the members that wait for those partitions. */
function describeRevocations(group: GroupDescription, topicName: TopicNames): string[] {
  return group.members
    .filter(({ revoking }) => revoking.size > 0)
    .map((member) => {
      const remainingMs = Math.max(0, member.subscription.rebalanceTimeoutMs - (member.revokingForMs ?? 0))
      const others = group.members.filter((other) => other !== member && waitsFor(other, member.revoking)).map(nameOf)
      const waiting = others.length === 0 ? '' : `; ${formatList(others)} wait${others.length === 1 ? 's' : ''} for it`
      const duration = formatDuration(member.revokingForMs ?? 0)
      return `Rebalancing: ${nameOf(member)} has been releasing ${formatPartitions(member.revoking, topicName)} for ${duration}${waiting}. It is removed in ${formatDuration(remainingMs)} unless it is done by then.`
    })
}

function waitsFor({ target }: MemberDescription, revoking: Assignment): boolean {
  return intersection(revoking, target).size > 0
}

function describeAssignment(group: GroupDescription): string[] {
  if (group.isClassic && group.state === 'reconciling') {
    return ['Rebalancing: the partitions are assigned when all members have joined again.']
  }
  // The subscriptions of members that are not consumers are opaque.
  if (group.protocolType !== 'consumer' || hasTargets(group)) return []
  return ['No member subscribes to a topic that exists.']
}

function hasTargets({ members }: GroupDescription): boolean {
  return members.some(({ target }) => target.size > 0)
}

function nameOf({ memberId, instanceId, clientId }: MemberDescription): string {
  return `Member ${instanceId === '' ? memberId : instanceId}${clientId === '' ? '' : ` (${clientId})`}`
}

/** Formats the first few partitions by name, followed by the number of remaining ones. */
function formatPartitions(assignment: Assignment, topicName: TopicNames): string {
  const all = [...assignment].flatMap(([topicId, partitions]) =>
    partitions.map((each) => `${topicName(topicId)}-${each}`),
  )
  return formatList(all)
}

const NAMED_COUNT_MAX = 3

function formatList(names: readonly string[]): string {
  return joinFirst(names, NAMED_COUNT_MAX)
}

/** Returns the start of a sentence: `1 partition is` or `3 partitions are`. */
function partitions(count: number): string {
  return count === 1 ? '1 partition is' : `${count} partitions are`
}
