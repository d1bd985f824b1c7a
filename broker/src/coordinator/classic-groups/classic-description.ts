/**
 * Describes classic groups for operators, in two forms. One has the members' raw protocol metadata. The other is the
 * member description that all kinds of group share.
 */

import { type Assignment, EMPTY_ASSIGNMENT } from '../consumer-groups/assignment.ts'
import { EMPTY_SUBSCRIPTION, type MemberDescription } from '../consumer-groups/group-types.ts'
import type { TopicCatalog } from '../consumer-groups/topic-catalog.ts'
import { type ClassicGroup, type ClassicMember, type ClassicState, metadataFor } from './classic-group.ts'
import type { JoinedMember } from './classic-types.ts'
import type { ClassicMemberValue } from './classic-value.ts'
import { NO_BYTES } from './classic-value.ts'
import { CONSUMER_PROTOCOL, readAssignment, readSubscription } from './consumer-protocol.ts'

/** A group description that includes the members' opaque protocol bytes. */
export interface ClassicDescription {
  readonly groupId: string
  readonly state: ClassicState
  readonly protocolType: string
  /** The protocol that the members chose; empty unless the group is stable. */
  readonly protocol: string
  readonly members: readonly DescribedClassicMember[]
}

export interface DescribedClassicMember
  extends Pick<ClassicMemberValue, 'clientId' | 'address' | 'assignment'>,
    JoinedMember {}

/**
 * Describes a classic group. Metadata and assignments belong to a completed generation, so they are empty during a
 * rebalance.
 */
export function describeClassic(groupId: string, classic: ClassicGroup): ClassicDescription {
  const { state, protocolType } = classic
  const isStable = state === 'stable'
  const protocol = isStable ? classic.protocol : null
  const members = [...classic.members.values()].map(({ memberId, value, assignment }) => {
    const { instanceId, clientId, address, protocols } = value
    const metadata = metadataFor(protocols, protocol)
    return { memberId, instanceId, clientId, address, metadata, assignment: isStable ? assignment : NO_BYTES }
  })
  return { groupId, state, protocolType, protocol: protocol ?? '', members }
}

export function describeClassicMembers(
  classic: ClassicGroup,
  topics: TopicCatalog,
  nowMs: number,
): MemberDescription[] {
  return [...classic.members.values()].map((member) => memberOf(classic, member, topics, nowMs))
}

function memberOf(
  { generation, protocol, protocolType }: ClassicGroup,
  { memberId, value, assignment, lastHeartbeatMs, formerGeneration }: ClassicMember,
  topics: TopicCatalog,
  nowMs: number,
): MemberDescription {
  const { instanceId, clientId, address, sessionTimeoutMs, rebalanceTimeoutMs, protocols } = value
  const isConsumer = protocolType === CONSUMER_PROTOCOL
  const subscription = isConsumer ? readSubscription(metadataFor(protocols, protocol), topics) : null
  const assigned: Assignment = isConsumer ? readAssignment(assignment, topics) : EMPTY_ASSIGNMENT
  const rack = subscription?.rack ?? ''
  return {
    memberId,
    instanceId: instanceId ?? '',
    clientId,
    address,
    rack,
    memberEpoch: formerGeneration ?? generation,
    targetEpoch: generation,
    assigned,
    target: assigned,
    revoking: EMPTY_ASSIGNMENT,
    subscription: {
      ...EMPTY_SUBSCRIPTION,
      topics: subscription?.topics ?? [],
      rack,
      clientId,
      rebalanceTimeoutMs,
      sessionTimeoutMs,
    },
    away: false,
    isClassic: true,
    silentMs: Math.max(0, nowMs - lastHeartbeatMs),
    revokingForMs: null,
    stalls: [],
  }
}
