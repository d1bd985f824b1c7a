/**
 * The group API for Kafka clients, served by the group's coordinator. Any other broker throws NOT_COORDINATOR, and the
 * client then finds the coordinator again.
 *
 * Groups and offsets are shared with `GroupApi`, so offsets that one kind of client commits are visible to all others.
 */

import { randomUUID } from 'node:crypto'
import * as v from '@badrap/valita'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { ClassicDescription } from '../../coordinator/classic-groups/classic-description.ts'
import type {
  ClassicIdentity,
  ClassicJoin,
  ClassicLeave,
  ClassicSync,
  JoinResponse,
  SyncResponse,
} from '../../coordinator/classic-groups/classic-types.ts'
import { union } from '../../coordinator/consumer-groups/assignment.ts'
import { checkGroupId } from '../../coordinator/consumer-groups/group-limits.ts'
import type {
  GroupDescription,
  GroupSummary,
  MemberDescription,
  MemberIdentity,
} from '../../coordinator/consumer-groups/group-types.ts'
import { committedOffsetResult } from '../../coordinator/consumer-groups/offsets.ts'
import type { TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { orThrow, resultOrError } from '../../runtime/result-or-error.ts'
import type { RequestContext } from '../request-context.ts'
import { deniedOffsetResults, type GroupAuthorizer } from '../security/group-authorizer.ts'
import type { ServiceContext } from '../service-context.ts'
import type { GroupLocator } from './group-locator.ts'
import {
  findPartitions,
  type OffsetResult,
  offsetResult,
  type TopicPartitions,
  toClientAssignment,
} from './group-topics.ts'
import { commitAuthorizedOffsets, type NamedOffset } from './offset-commits.ts'

export type { ClassicDescription } from '../../coordinator/classic-groups/classic-description.ts'
export type {
  ClassicIdentity,
  ClassicLeave,
  JoinResponse,
  SyncResponse,
} from '../../coordinator/classic-groups/classic-types.ts'
export type { GroupSummary, MemberIdentity } from '../../coordinator/consumer-groups/group-types.ts'
export type { OffsetResult, TopicPartitions } from './group-topics.ts'
export type { NamedOffset } from './offset-commits.ts'

/** A group whose assignment the coordinator computes (KIP-848). For the fields, see `GroupDescription`. */
export interface CoordinatedGroup extends Pick<GroupDescription, 'groupId' | 'state' | 'groupEpoch' | 'assignor'> {
  readonly members: readonly CoordinatedMember[]
}

export interface CoordinatedMember extends Omit<MemberDescription, 'assigned' | 'target' | 'revoking'> {
  /** The partitions that the member may currently be reading. */
  readonly assigned: readonly TopicPartitions[]
  readonly target: readonly TopicPartitions[]
}

export type JoinRequest = Omit<ClassicJoin, 'newMemberId' | 'clientId' | 'address'>
export type SyncRequest = ClassicSync

export interface ClassicGroupApiOptions extends ServiceContext {
  readonly authorizer: GroupAuthorizer
  readonly locator: Pick<GroupLocator, 'coordinatorOf'>
}

const LEAVE_GROUP: PeerRequestType<ClassicLeave & { readonly groupId: string }, null> = {
  kind: 'leave-group',
  timeoutMs: 5000,
  request: jsonBody(v.object({ groupId: v.string(), memberId: v.string(), instanceId: v.string().nullable() })),
  response: jsonBody(v.null()),
}

/** Maximum length of the client id prefix in a member id. The prefix is only informational. */
const MEMBER_ID_PREFIX_CHARS_MAX = 200

export class ClassicGroupApi {
  readonly #options: ClassicGroupApiOptions

  constructor(options: ClassicGroupApiOptions) {
    this.#options = options
    options.requests.serve(LEAVE_GROUP, async ({ groupId, ...leave }) => {
      const [error] = await this.#leave(groupId, [leave])
      if (error) throw error
      return null
    })
  }

  /** Waits until all members have joined. A MEMBER_ID_REQUIRED error carries the new id as `memberId`. */
  async join(context: RequestContext, request: JoinRequest): Promise<JoinResponse> {
    const { clientId, connection, signal } = context
    this.#options.authorizer.assert(context, 'read', request.groupId)
    const newMemberId = `${(request.instanceId ?? clientId).slice(0, MEMBER_ID_PREFIX_CHARS_MAX)}-${randomUUID()}`
    const join = { ...request, newMemberId, clientId, address: connection.clientAddress }
    return await this.#options.coordinator.join(join, (listener) => whenAborted(signal, listener))
  }

  /** Waits until the group's leader has assigned the partitions. */
  async sync(context: RequestContext, request: SyncRequest): Promise<SyncResponse> {
    this.#options.authorizer.assert(context, 'read', request.groupId)
    return await this.#options.coordinator.sync(request)
  }

  async heartbeat(context: RequestContext, groupId: string, identity: ClassicIdentity): Promise<void> {
    this.#options.authorizer.assert(context, 'read', groupId)
    await this.#options.coordinator.run(groupId, (shard, nowMs) => shard.classic.heartbeat(groupId, identity, nowMs))
  }

  /**
   * A member's own leave is forwarded if the coordinator has moved, because clients do not repeat it.
   * @returns an error or null for each member.
   */
  async leave(
    context: RequestContext,
    groupId: string,
    leaves: readonly ClassicLeave[],
  ): Promise<readonly (StratalogError | null)[]> {
    const { authorizer, locator, requests } = this.#options
    authorizer.assert(context, 'read', groupId)
    try {
      return await this.#leave(groupId, leaves)
    } catch (error) {
      if (!isStratalogError(error, 'NOT_COORDINATOR') || leaves.length !== 1) throw error
      const forwarded = await resultOrError(() =>
        requests.send(locator.coordinatorOf(groupId), LEAVE_GROUP, { groupId, ...leaves[0]! }),
      )
      if (forwarded === null || isStratalogError(forwarded, 'UNKNOWN_MEMBER_ID')) return [forwarded]
      throw error
    }
  }

  #leave(groupId: string, leaves: readonly ClassicLeave[]): Promise<readonly (StratalogError | null)[]> {
    return this.#options.coordinator.run(groupId, (shard, nowMs) => shard.classic.leave(groupId, leaves, nowMs))
  }

  /**
   * Commits offsets, which may move forward or back. Returns one result per offset, in order.
   *
   * @param identity null for a commit from outside the group.
   * @param joinTransaction adds the group to the transaction that commits the offsets, and returns the transaction's
   * id; null = commit immediately.
   */
  async commitOffsets(
    context: RequestContext,
    groupId: string,
    identity: ClassicIdentity | null,
    offsets: readonly NamedOffset[],
    joinTransaction: (() => Promise<TransactionId>) | null = null,
  ): Promise<readonly OffsetResult[]> {
    const { coordinator, authorizer } = this.#options
    authorizer.assert(context, 'read', groupId)
    const { denied } = await authorizer.splitByAuthorization(context, 'read', offsets)
    return await commitAuthorizedOffsets(coordinator.topics, offsets, denied, async (commits) => {
      if (commits.length === 0) return []
      const committed = await resultOrError(async () => {
        const transaction = (await joinTransaction?.()) ?? null
        return await coordinator.run(groupId, (shard, nowMs) => {
          return shard.classic.commit(groupId, identity, commits, nowMs, transaction)
        })
      })
      if (!(committed instanceof StratalogError)) return committed
      // Partitions that are unknown or not authorized keep their own errors.
      return commits.map(({ topicId, partition }) => committedOffsetResult(topicId, partition, undefined, committed))
    })
  }

  /**
   * Returns committed offsets. An offset can lie beyond the visible end (the end of the data records) if the client has
   * skipped control batches. Such an offset is reported as the visible end, so that the client computes a lag of 0.
   *
   * @param partitions null = all that the group has committed.
   * @param requireStable whether offsets that a transaction may still change get the error UNSTABLE_OFFSET_COMMIT.
   */
  async fetchOffsets(
    context: RequestContext,
    groupId: string,
    member: MemberIdentity | null,
    partitions: readonly TopicPartitions[] | null,
    requireStable: boolean,
  ): Promise<readonly OffsetResult[]> {
    const { coordinator, positions, authorizer } = this.#options
    authorizer.assert(context, 'describe', groupId)
    const { allowed, denied } = await authorizer.splitByAuthorization(context, 'describe', partitions ?? [])
    const { topics } = coordinator
    const { found, unknown } = findPartitions(topics, allowed)
    const wanted = partitions === null ? null : found
    const all = await coordinator.runConfirmed(groupId, (shard) =>
      shard.classic.fetch(groupId, member, wanted, requireStable),
    )
    const isVisible = ({ topicId }: { readonly topicId: string }): boolean =>
      authorizer.isVisible(context, { topicId: Buffer.from(topicId, 'hex') })
    const offsets = wanted === null ? all.filter(isVisible) : all
    const committed = offsets.filter(({ offset }) => offset >= 0)
    const ends = await positions.query(
      committed.map(({ topicId, partition }) => ({ topicId, partition, offset: null, timestampMs: null })),
    )
    const endOf = new Map(committed.map((each, i) => [each, ends[i] ?? null]))
    const results = offsets.map((each) => {
      const end = endOf.get(each) ?? null
      const isPastVisibleEnd = end !== null && each.offset > end.visibleEnd && each.offset <= (end.highWatermark ?? -1)
      return offsetResult(isPastVisibleEnd ? { ...each, offset: end.visibleEnd } : each, topics)
    })
    return [...results, ...unknown, ...deniedOffsetResults(denied)]
  }

  /** The groups that this broker coordinates. Errors: COORDINATOR_LOAD_IN_PROGRESS. */
  list(context: RequestContext): readonly GroupSummary[] {
    const { coordinator, authorizer } = this.#options
    if (coordinator.loadingPartitions().length > 0) throw new StratalogError('COORDINATOR_LOAD_IN_PROGRESS')
    return authorizer.filterVisible(context, coordinator.list())
  }

  /** Errors: GROUP_ID_NOT_FOUND, also if it is not a classic group; any error from the coordinator. */
  async describe(context: RequestContext, groupId: string): Promise<ClassicDescription> {
    this.#options.authorizer.assert(context, 'describe', groupId)
    return await this.#options.coordinator.read(groupId, (shard) => shard.classic.describe(groupId))
  }

  /**
   * Describes a group with server-side assignment. Errors: GROUP_ID_NOT_FOUND, also if it is a classic group or has no
   * protocol.
   */
  async describeServerAssigned(context: RequestContext, groupId: string): Promise<CoordinatedGroup> {
    const { coordinator, authorizer } = this.#options
    authorizer.assert(context, 'describe', groupId)
    orThrow(checkGroupId(groupId))
    const group = await coordinator.read(groupId, (shard, nowMs) => shard.describe(groupId, nowMs))
    if (group.isClassic || group.protocolType === '')
      throw new StratalogError('GROUP_ID_NOT_FOUND', `group ${groupId} does not use the consumer group protocol`)
    const { topics } = coordinator
    const members = group.members.map((member) => ({
      ...member,
      assigned: toClientAssignment(union(member.assigned, member.revoking), topics).partitions,
      target: toClientAssignment(member.target, topics).partitions,
    }))
    authorizer.assertVisible(
      context,
      groupId,
      members.flatMap(({ assigned, target }) => [...assigned, ...target]),
    )
    return { ...group, members }
  }
}
