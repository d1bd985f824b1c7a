/** JoinGroup, SyncGroup, Heartbeat, LeaveGroup: classic groups, with client-side assignment. */

import type { HeartbeatRequest } from '@stratalog/kafka'
import { Heartbeat, JoinGroup, KAFKA_ERRORS, LeaveGroup, SyncGroup } from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { ClassicGroupApi, ClassicIdentity } from '../../../service/groups/classic-group-api.ts'
import { revocationOf, whileAuthorized } from '../../../service/request-context.ts'
import { coordinatorErrorCode } from '../error-codes.ts'
import { coordinatorHandler, type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'

/** From this version on, a new member is given its id before it joins. */
const MEMBER_ID_REQUIRED_VERSION = 4
/** From this version on, the leader can be instructed to skip the assignment. */
const SKIP_ASSIGNMENT_VERSION = 9
/** From this version on, an error response may omit the protocol. */
const NULL_PROTOCOL_VERSION = 7
/** From this version on, several members can leave in one request, each with its own result. */
const BATCHED_LEAVE_VERSION = 3
/** From this version on, SyncGroup must name the protocol. */
const SYNC_PROTOCOL_VERSION = 5
/** Handler options for requests that may wait for other members. They are re-authorized while they wait. */
const MAY_WAIT = { mayWait: true } as const

export function groupMemberHandlers(groups: ClassicGroupApi): readonly KafkaHandler[] {
  return [joinHandler(groups), syncHandler(groups), heartbeatHandler(groups), leaveHandler(groups)]
}

function joinHandler(groups: ClassicGroupApi): KafkaHandler {
  return kafkaHandler(
    JoinGroup,
    [0, 9],
    async (context, request) => {
      const { groupId, memberId, groupInstanceId, protocolType, sessionTimeoutMs, rebalanceTimeoutMs } = request
      context.setSessionTimeout(sessionTimeoutMs)
      try {
        const joining = groups.join(context, {
          groupId,
          memberId,
          instanceId: instanceIdOf(request),
          protocolType,
          sessionTimeoutMs,
          // Version 0 has no rebalance timeout. A timeout of 0 would remove the member before its SyncGroup.
          rebalanceTimeoutMs: rebalanceTimeoutMs <= 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
          // Copied, because the metadata is retained and the request's bytes are a view of its frame.
          protocols: request.protocols.map(({ name, metadata }) => ({ name, metadata: Buffer.from(metadata) })),
          requiresMemberId: context.apiVersion >= MEMBER_ID_REQUIRED_VERSION && groupInstanceId === null,
          canSkipAssignment: context.apiVersion >= SKIP_ASSIGNMENT_VERSION,
        })
        const result = await whileAuthorized(context, joining)
        return {
          generationId: result.generation,
          protocolType: result.protocolType,
          protocolName: result.protocol,
          leader: result.leaderId,
          skipAssignment: result.skipsAssignment,
          memberId: result.memberId,
          members: result.members.map(({ instanceId, ...member }) => ({ ...member, groupInstanceId: instanceId })),
        }
      } catch (error) {
        const protocolName = context.apiVersion >= NULL_PROTOCOL_VERSION ? null : ''
        const assignedMemberId = isStratalogError(error, 'MEMBER_ID_REQUIRED') ? error.metadata['memberId'] : undefined
        return { errorCode: waitErrorCode(context, error), protocolName, memberId: assignedMemberId ?? memberId }
      }
    },
    MAY_WAIT,
  )
}

function syncHandler(groups: ClassicGroupApi): KafkaHandler {
  return kafkaHandler(
    SyncGroup,
    [0, 5],
    async (context, request) => {
      const { groupId, protocolType, protocolName, assignments } = request
      if (context.apiVersion >= SYNC_PROTOCOL_VERSION && (protocolType === null || protocolName === null)) {
        return { errorCode: KAFKA_ERRORS.INCONSISTENT_GROUP_PROTOCOL }
      }
      try {
        const syncing = groups.sync(context, {
          groupId,
          ...identityOf(request),
          protocolType,
          protocol: protocolName,
          assignments: new Map(assignments.map(({ memberId, assignment }) => [memberId, Buffer.from(assignment)])),
        })
        const result = await whileAuthorized(context, syncing)
        return { protocolType: result.protocolType, protocolName: result.protocol, assignment: result.assignment }
      } catch (error) {
        return { errorCode: waitErrorCode(context, error) }
      }
    },
    MAY_WAIT,
  )
}

function heartbeatHandler(groups: ClassicGroupApi): KafkaHandler {
  return coordinatorHandler(Heartbeat, [0, 4], async (context, request) => {
    context.setSessionTimeout(0)
    await groups.heartbeat(context, request.groupId, identityOf(request))
    return {}
  })
}

function leaveHandler(groups: ClassicGroupApi): KafkaHandler {
  return coordinatorHandler(LeaveGroup, [0, 5], async (context, { groupId, memberId, members }) => {
    const isSingleMember = context.apiVersion < BATCHED_LEAVE_VERSION
    const leaves = isSingleMember
      ? [{ memberId, instanceId: null }]
      : members.map((each) => ({ memberId: each.memberId, instanceId: instanceIdOf(each) }))
    const errors = await groups.leave(context, groupId, leaves)
    if (isSingleMember) return { errorCode: codeOf(errors[0]) }
    return { members: members.map(({ reason: _, ...member }, i) => ({ ...member, errorCode: codeOf(errors[i]) })) }
  })
}

/**
 * Returns the error code for a waiting JoinGroup or SyncGroup. If the SASL session has ended, the member is made to
 * rejoin, which requires it to re-authenticate first.
 */
function waitErrorCode(context: KafkaContext, error: unknown): number {
  const hasSessionEnded = revocationOf(context) !== null && !isStratalogError(error, 'GROUP_AUTHORIZATION_FAILED')
  return hasSessionEnded ? KAFKA_ERRORS.REBALANCE_IN_PROGRESS : coordinatorErrorCode(error)
}

function identityOf(request: Pick<HeartbeatRequest, 'memberId' | 'groupInstanceId' | 'generationId'>): ClassicIdentity {
  return { memberId: request.memberId, instanceId: instanceIdOf(request), generation: request.generationId }
}

/** Returns the member's static instance id, or null for a dynamic member. An empty id also means dynamic. */
export function instanceIdOf({ groupInstanceId }: { readonly groupInstanceId: string | null }): string | null {
  return groupInstanceId === '' ? null : groupInstanceId
}

function codeOf(error: StratalogError | null | undefined): number {
  return error ? coordinatorErrorCode(error) : 0
}
