/**
 * Validates the member id, instance id and generation in requests of Kafka's classic group protocol.
 * `StratalogError.withoutStack` creates an error without a stack trace, which is cheaper.
 */
import { StratalogError } from '@stratalog/proto'
import type { ClassicGroup, ClassicMember } from './classic-group.ts'
import type { ClassicIdentity } from './classic-types.ts'

/** Returns the member with this member id and instance id. Errors: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID. */
export function checkMember(
  classic: ClassicGroup,
  groupId: string,
  { memberId, instanceId }: Pick<ClassicIdentity, 'memberId' | 'instanceId'>,
): ClassicMember | StratalogError {
  const currentMemberId = instanceId === null ? memberId : classic.instances.get(instanceId)
  if (currentMemberId === undefined) return unknownClassicMember(groupId, memberId)
  if (currentMemberId !== memberId) return instanceMismatch(groupId, memberId, instanceId)
  return classic.members.get(memberId) ?? unknownClassicMember(groupId, memberId)
}

/** Like {@link checkMember}, but also returns ILLEGAL_GENERATION if the request has the wrong generation. */
export function checkGeneration(
  classic: ClassicGroup,
  groupId: string,
  identity: ClassicIdentity,
): ClassicMember | StratalogError {
  const member = checkMember(classic, groupId, identity)
  if (member instanceof StratalogError || identity.generation === classic.generation) return member
  // After the group has converted from server-side assignment, a member sends `formerGeneration` until it rejoins.
  if (classic.state === 'preparing' && identity.generation === member.formerGeneration) return member
  const { memberId, generation } = identity
  const text = `member ${memberId} sent generation ${generation}; group ${groupId} is at ${classic.generation}`
  return StratalogError.withoutStack('ILLEGAL_GENERATION', text, {
    metadata: { generation: String(classic.generation) },
  })
}

/**
 * The error for a request that uses another member's instance id. A request without a member id gets
 * UNKNOWN_MEMBER_ID instead of FENCED_INSTANCE_ID. librdkafka sends such commits after a session timeout, just before
 * it rejoins, and it treats FENCED_INSTANCE_ID as fatal.
 */
export function instanceMismatch(groupId: string, memberId: string, instanceId: string | null): StratalogError {
  return memberId === '' ? unknownClassicMember(groupId, memberId) : fencedInstance(groupId, memberId, instanceId)
}

export function unknownClassicMember(groupId: string, memberId: string): StratalogError {
  const text = `group ${groupId} has no member ${JSON.stringify(memberId)}: it has left, or its session timed out`
  return StratalogError.withoutStack('UNKNOWN_MEMBER_ID', text, { metadata: { memberId } })
}

export function rebalanceInProgress(groupId: string): StratalogError {
  return StratalogError.withoutStack(
    'REBALANCE_IN_PROGRESS',
    `group ${groupId} is rebalancing; its members must rejoin`,
  )
}

export function fencedInstance(groupId: string, memberId: string, instanceId: string | null): StratalogError {
  const text = `member ${memberId} of group ${groupId} was replaced by another process with the same instance id ${instanceId}`
  return new StratalogError('FENCED_INSTANCE_ID', text)
}
