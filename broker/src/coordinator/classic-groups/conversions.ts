/**
 * Converts a running group between client-side assignment (Kafka's classic protocol) and server-side assignment. This
 * happens when the first member that uses server-side assignment joins, and when the last such member leaves.
 *
 * Classic members stay in the group. They learn of the change from their next heartbeat and rejoin. Until then each
 * keeps its partitions and its generation, so that it can still commit.
 */
import { StratalogError } from '@stratalog/proto'
import {
  type Assignment,
  assignmentOf,
  difference,
  EMPTY_ASSIGNMENT,
  filterAssignment,
  union,
} from '../consumer-groups/assignment.ts'
import type { GroupValue, MemberValue } from '../consumer-groups/group-records.ts'
import type { Member } from '../consumer-groups/member.ts'
import type { PendingRecords } from '../consumer-groups/pending-records.ts'
import { sortedNames } from '../consumer-groups/subscriptions.ts'
import type { TopicCatalog } from '../consumer-groups/topic-catalog.ts'
import { rebalanceInProgress } from './classic-checks.ts'
import { ClassicGroup, ClassicMember } from './classic-group.ts'
import type { ClassicProtocol } from './classic-value.ts'
import {
  CONSUMER_PROTOCOL,
  type ConsumerSubscription,
  readAssignment,
  subscriptionIn,
  writeAssignment,
  writeSubscription,
} from './consumer-protocol.ts'
import { beginRebalance, storeGeneration } from './rebalance.ts'

/** Returns null if the group can be converted, or an error if it has classic members that are not consumers. */
export function checkConvertible({ group, context }: PendingRecords): StratalogError | null {
  const { classic, groupId } = group
  if (classic === null || classic.members.size === 0) return null
  const { protocolType } = classic
  const areConsumers = [...classic.members.values()].every(({ value }) => isConsumer(value.protocols, context.topics))
  if (protocolType === CONSUMER_PROTOCOL && areConsumers) return null
  const text = `the ${classic.members.size} members of group ${groupId} use protocol type ${protocolType}, so consumers cannot join`
  return new StratalogError('INCONSISTENT_GROUP_PROTOCOL', text)
}

/** Converts the group to server-side assignment. Requires that {@link checkConvertible} passed. */
export function convertToServerAssignment(pending: PendingRecords): void {
  const { group, classicResponses, nowMs } = pending
  const { classic, groupId } = group
  if (classic === null) return
  for (const requestId of [...classic.joining.values(), ...classic.syncing.values()]) {
    classicResponses.push({ requestId, response: rebalanceInProgress(groupId) })
  }
  group.classic = null
  if (classic.members.size === 0) return
  const { targetEpoch } = group.value
  const topicsVersion = Math.max(group.value.topicsVersion, pending.context.topics.version)
  const epoch = Math.max(group.epoch, classic.generation)
  pending.put({
    type: 'group',
    groupId,
    value: { epoch, targetEpoch, assignor: '', topicsVersion, emptySinceMs: null },
  })
  // A member that has not received a join response is dropped; it will join again.
  const members = [...classic.members.values()].filter(({ isNew }) => !isNew)
  const assigned = assignmentOf(members.flatMap((each) => [...readAssignment(each.assignment, pending.context.topics)]))
  for (const member of members) {
    convertMember(pending, classic, member, assigned)
  }
  for (const member of group.members.values()) member.lastHeartbeatMs = nowMs
  pending.events.push(`group ${groupId} switched to server-side assignment`)
}

/**
 * Whether {@link convertToServerAssignment} wrote this group record. Such a record has no assignor and no classic
 * state. The first record of a new classic group also lacks both, but its `topicsVersion` is 0.
 */
export function isConversion({ classic, assignor, topicsVersion, emptySinceMs }: GroupValue): boolean {
  return classic === undefined && assignor === '' && topicsVersion > 0 && emptySinceMs === null
}

/**
 * Converts the group back to client-side assignment if only classic members remain.
 * @returns whether it did.
 */
export function maybeConvertToClassic(pending: PendingRecords): boolean {
  const { group, context } = pending
  const { groupId } = group
  const members = [...group.members.values()]
  if (members.length === 0 || members.some(({ value }) => value.classic === undefined)) return false
  const classic = new ClassicGroup(group.nextEpoch())
  classic.protocolType = CONSUMER_PROTOCOL
  // Use the highest generation that any member can report, because the group leader ignores claims of ownership from
  // earlier generations.
  const generation = Math.max(...members.map(({ current }) => current.memberEpoch))
  for (const member of members) {
    classic.add(toClassicMember(member, context.topics, generation))
    pending.removeMember(member)
  }
  classic.protocol = classic.votedProtocol()
  classic.leaderId = members[0]!.memberId
  classic.state = 'stable'
  group.classic = classic
  storeGeneration({ effects: pending, classic })
  pending.events.push(`group ${groupId} switched to client-side assignment`)
  beginRebalance({ effects: pending, classic }, 'only classic members are left')
  return true
}

export function memberValueOf(
  value: ClassicMember['value'],
  { topics, rack, version }: ConsumerSubscription,
): MemberValue {
  const { instanceId, clientId, address, rebalanceTimeoutMs, sessionTimeoutMs, protocols } = value
  return {
    instanceId,
    clientId,
    address,
    rebalanceTimeoutMs,
    sessionTimeoutMs,
    rack: rack === '' ? null : rack,
    topics: sortedNames(topics),
    topicPattern: null,
    assignor: null,
    classic: { protocols: protocols.map(({ name }) => name), version },
  }
}

function isConsumer(protocols: readonly ClassicProtocol[], topics: TopicCatalog): boolean {
  return subscriptionIn(protocols, topics) !== null
}

/**
 * Writes the records that make a classic member a member of the converted group.
 * @param assignedToAll all partitions that the group's leader assigned.
 */
function convertMember(
  pending: PendingRecords,
  classic: ClassicGroup,
  member: ClassicMember,
  assignedToAll: Assignment,
): void {
  const { group, context } = pending
  const { groupId } = group
  const { memberId, value, assignment } = member
  const subscription = subscriptionIn(value.protocols, context.topics)
  if (subscription === null) return
  // A member that missed the last assignment may still read its old partitions, unless the leader reassigned them.
  const held = union(readAssignment(assignment, context.topics), difference(subscription.owned, assignedToAll))
  // The leader may have assigned a partition twice.
  const assigned = filterAssignment(held, (topicId, partition) => group.ownerOf(topicId, partition) === undefined)
  pending.put({ type: 'member', groupId, memberId, value: memberValueOf(value, subscription) })
  if (assigned.size > 0) pending.put({ type: 'target', groupId, memberId, value: { partitions: assigned } })
  const memberEpoch = member.formerGeneration ?? classic.generation
  pending.putCurrentAssignment(memberId, {
    memberEpoch,
    previousEpoch: -1,
    assigned,
    revoking: EMPTY_ASSIGNMENT,
    away: false,
  })
}

function toClassicMember(
  { memberId, value, current, lastHeartbeatMs }: Member,
  topics: TopicCatalog,
  generation: number,
): ClassicMember {
  const { instanceId, clientId, address, sessionTimeoutMs, rebalanceTimeoutMs, rack } = value
  const { protocols, version } = value.classic!
  const owned = union(current.assigned, current.revoking)
  const metadata = writeSubscription({ version, topics: value.topics, owned, generation, rack: rack ?? '' }, topics)
  const shared = { instanceId, clientId, address, sessionTimeoutMs, rebalanceTimeoutMs }
  const classicValue = { ...shared, protocols: protocols.map((name) => ({ name, metadata })) }
  const member = new ClassicMember(memberId, classicValue, lastHeartbeatMs)
  member.assignment = writeAssignment(owned, version, topics)
  member.formerGeneration = current.memberEpoch
  return member
}
