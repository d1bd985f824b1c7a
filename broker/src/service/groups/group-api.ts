/**
 * The consumer group API: coordinator lookup, heartbeats, offsets and admin requests.
 *
 * Requests for a single group are served by its coordinator. Any other broker throws NOT_COORDINATOR with the
 * coordinator's address. A request that names an unknown topic first waits for the metadata, because the topic may have
 * been created through another broker.
 */

import { isStratalogError, mapConcurrently, StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { assignmentOf } from '../../coordinator/consumer-groups/assignment.ts'
import { checkGroupId, checkOptionalGroupId } from '../../coordinator/consumer-groups/group-limits.ts'
import type {
  CommittedOffset,
  GroupStateName,
  HeartbeatRequest,
  HeartbeatResponse,
  MemberIdentity,
  Stall,
} from '../../coordinator/consumer-groups/group-types.ts'
import type { ShardCommand } from '../../coordinator/group-host/active-coordinator.ts'
import { orThrow, resultOrError } from '../../runtime/result-or-error.ts'
import type { LeaderEndpoint } from '../cluster/broker-addresses.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import { deniedOffsetResults, GroupAuthorizer } from '../security/group-authorizer.ts'
import type { ServiceContext } from '../service-context.ts'
import { ClassicGroupApi } from './classic-group-api.ts'
import { GroupChanges } from './group-changes.ts'
import type { GroupDetails, GroupList } from './group-descriptions.ts'
import { GroupLocator, type GroupLocatorOptions, type GroupProgressList } from './group-locator.ts'
import { type GroupProgressReader, withVisibleTopicsOnly } from './group-progress.ts'
import {
  type ClientAssignment,
  findPartitions,
  type OffsetResult,
  offsetResult,
  type TopicPartitions,
  type TopicRef,
  toClientAssignment,
  topicIdToHex,
} from './group-topics.ts'
import { commitAuthorizedOffsets, type GroupCommit } from './offset-commits.ts'
import { type OffsetResetResult, OffsetResets, type ResetOffsets } from './offset-resets.ts'
import { StableOffsets } from './stable-offsets.ts'

export type { OffsetResult, TopicPartitions } from './group-topics.ts'
export type { NamedOffset } from './offset-commits.ts'

/** A group member's heartbeat request; see groups.proto. */
export interface GroupHeartbeat
  extends Pick<
    HeartbeatRequest,
    'groupId' | 'memberId' | 'memberEpoch' | 'instanceId' | 'subscription' | 'changes' | 'isKafka'
  > {
  /** The partitions that the member owns; null = unchanged. */
  readonly owned: ClientAssignment | null
  /** The records that the member has been processing for a long time. */
  readonly stalls: ReadonlyArray<Omit<Stall, 'topicId'> & Pick<TopicRef, 'topicId'>>
  /** Maximum time in ms that the response may wait for a change; 0 = no wait. */
  readonly maxWaitMs: number
}

export interface GroupHeartbeatResult extends Pick<HeartbeatResponse, 'memberEpoch' | 'heartbeatIntervalMs'> {
  /** Null = unchanged. */
  readonly assignment: ClientAssignment | null
}

export interface CoordinatorLocation {
  readonly coordinator: LeaderEndpoint
  /** The partition of the offsets topic that stores the group. */
  readonly partition: number
}

/** The groups that have committed an offset for one partition. */
export interface PartitionReaders {
  /** Sorted by group id. */
  readonly readers: ReadonlyArray<{ readonly groupId: string; readonly committedOffset: number }>
  readonly problems: readonly StratalogError[]
}

/** Maximum concurrent requests to coordinators, each for the offsets of one group. */
const CONCURRENT_REQUESTS = 8

export class GroupApi {
  /** Applies changes to a group through any broker, so that a client need not contact the group's coordinator. */
  readonly changes: GroupChanges
  /** The group API for Kafka clients. */
  readonly classic: ClassicGroupApi
  readonly locator: GroupLocator
  readonly #broker: ServiceContext
  readonly #resets: OffsetResets
  readonly #authorizer: GroupAuthorizer
  readonly #stableOffsets: StableOffsets

  constructor(broker: GroupLocatorOptions) {
    this.#broker = broker
    this.locator = new GroupLocator(broker)
    this.#resets = new OffsetResets(broker.coordinator, this.locator, broker.positions)
    this.#authorizer = new GroupAuthorizer(broker)
    this.#stableOffsets = new StableOffsets(broker.hostClock)
    const parts = { ...broker, locator: this.locator, resets: this.#resets, authorizer: this.#authorizer }
    this.changes = new GroupChanges(parts)
    this.classic = new ClassicGroupApi(parts)
  }

  /** Creates the offsets topic on first use. Errors: COORDINATOR_NOT_AVAILABLE. */
  async findCoordinator(context: RequestContext, groupId: string): Promise<CoordinatorLocation> {
    orThrow(checkOptionalGroupId(groupId))
    this.#authorizer.assert(context, 'describe', groupId)
    const location = await this.locator.findCoordinator(groupId)
    return { coordinator: this.#broker.addresses.leader(context, location), partition: location.partition }
  }

  async heartbeat(context: RequestContext, request: GroupHeartbeat): Promise<GroupHeartbeatResult> {
    const { coordinator } = this.#broker
    const { groupId, memberId, memberEpoch, instanceId, subscription, changes, isKafka = false, maxWaitMs } = request
    orThrow(checkGroupId(groupId))
    this.#authorizer.assert(context, 'read', groupId)
    this.#authorizer.assertSubscribable(context, [...(subscription?.topics ?? []), ...(changes?.topics ?? [])])
    const heartbeat = {
      groupId,
      memberId,
      memberEpoch,
      instanceId,
      subscription,
      ...(changes && { changes }),
      isKafka,
      owned: request.owned === null ? null : assignmentOf(request.owned.partitions.map(toAssignmentEntry)),
      stalls: request.stalls.map(({ topicId, partition, offset, forMs }) => {
        return { topicId: topicIdToHex(topicId), partition, offset, forMs }
      }),
      address: context.connection.clientAddress,
    }
    const onDisconnect = (listener: () => void): void => void whenAborted(context.signal, listener)
    const pending = coordinator.heartbeat(heartbeat, { maxWaitMs, onGone: onDisconnect })
    const response = await this.withCoordinatorHint(context, groupId, pending)
    const { assignment } = response
    return {
      memberEpoch: response.memberEpoch,
      heartbeatIntervalMs: response.heartbeatIntervalMs,
      assignment:
        assignment === null
          ? null
          : this.#withoutHiddenTopics(context, toClientAssignment(assignment, coordinator.topics)),
    }
  }

  /** Returns one result per offset, in order. */
  async commitOffsets(context: RequestContext, commit: GroupCommit): Promise<readonly OffsetResult[]> {
    const [results] = await this.commitGroups(context, [commit])
    return orThrow(results!)
  }

  /**
   * As {@link commitOffsets}, for several groups.
   * @returns the result or error of each group, in order, once all are committed or rejected.
   */
  async commitGroups(
    context: RequestContext,
    commits: readonly GroupCommit[],
  ): Promise<readonly (readonly OffsetResult[] | StratalogError)[]> {
    const { coordinator } = this.#broker
    const groupErrors = commits.map(({ groupId }) => this.#commitError(context, groupId))
    const allowed = commits.filter((_, index) => groupErrors[index] === null)
    const { denied } = await this.#authorizer.splitByAuthorization(
      context,
      'read',
      allowed.flatMap(({ offsets }) => offsets),
    )
    const commit = ({ groupId, member, offsets, transaction }: GroupCommit): Promise<readonly OffsetResult[]> => {
      return commitAuthorizedOffsets(coordinator.topics, offsets, denied, (allowedCommits) =>
        this.#run(context, groupId, (shard, nowMs) =>
          shard.offsets.commit(groupId, member, allowedCommits, nowMs, transaction),
        ),
      )
    }
    const run = () => commits.map((each, index) => groupErrors[index] ?? commit(each))
    const pendingResults = commits.length === 1 ? run() : coordinator.batched(run)
    return await Promise.all(pendingResults.map((pending) => resultOrError(() => pending)))
  }

  /**
   * Returns committed offsets, waiting for any open transaction that may still change them; see {@link StableOffsets}.
   * @param partitions if empty, all partitions for which the group has committed an offset.
   */
  async fetchOffsets(
    context: RequestContext,
    groupId: string,
    member: MemberIdentity | null,
    partitions: readonly TopicPartitions[],
  ): Promise<readonly OffsetResult[]> {
    orThrow(checkOptionalGroupId(groupId))
    this.#authorizer.assert(context, 'describe', groupId)
    const { allowed, denied } = await this.#authorizer.splitByAuthorization(context, 'describe', partitions)
    const { topics } = this.#broker.coordinator
    const { found, unknown } = findPartitions(topics, allowed)
    const wanted = partitions.length === 0 ? null : found
    const fetch: ShardCommand<readonly CommittedOffset[]> = (shard) =>
      shard.offsets.fetch(groupId, member, wanted, true)
    const offsets = await this.#stableOffsets.fetch(context, groupId, fetch, (command) =>
      this.withCoordinatorHint(context, groupId, this.#broker.coordinator.runConfirmed(groupId, command)),
    )
    const results = offsets.map((each) => offsetResult(each, topics))
    const visibleResults =
      wanted === null ? results.filter((each) => this.#authorizer.isVisible(context, each)) : results
    return [...visibleResults, ...unknown, ...deniedOffsetResults(denied)]
  }

  /**
   * @param isKafka applies Kafka's semantics: a request without partitions is valid, and the group is kept for a while
   * after its last offset is deleted.
   */
  async deleteOffsets(
    context: RequestContext,
    groupId: string,
    partitions: readonly TopicPartitions[],
    isKafka = false,
  ): Promise<readonly OffsetResult[]> {
    if (partitions.length === 0 && !isKafka) {
      const text = 'no partitions are specified for the offset deletion'
      throw invalidField('partitions', text)
    }
    orThrow(checkGroupId(groupId))
    this.#authorizer.assert(context, 'delete', groupId)
    const { allowed, denied } = await this.#authorizer.splitByAuthorization(context, 'read', partitions)
    const { topics } = this.#broker.coordinator
    const { found, unknown } = findPartitions(topics, allowed)
    const offsets = await this.#run(context, groupId, (shard, nowMs) => {
      return shard.offsets.delete(groupId, found, nowMs, isKafka)
    })
    this.locator.invalidateProgress()
    return [...offsets.map((each) => offsetResult(each, topics)), ...unknown, ...deniedOffsetResults(denied)]
  }

  async resetOffsets(context: RequestContext, request: ResetOffsets): Promise<readonly OffsetResetResult[]> {
    const { groupId, partitions, to } = request
    orThrow(checkGroupId(groupId))
    this.#authorizer.assert(context, 'read', groupId)
    if (to.kind === 'group') this.#authorizer.assert(context, 'describe', to.groupId)
    const { allowed, denied } = await this.#authorizer.splitByAuthorization(context, 'read', partitions)
    const deniedResults = deniedOffsetResults(denied).map((each) => ({ ...each, fromOffset: -1, toOffset: -1 }))
    // Stop if every partition was denied. Passing on an empty list would reset all partitions with a committed offset.
    if (allowed.length === 0 && partitions.length > 0) return deniedResults
    const readDenialOf = (topicId: string): StratalogError | null =>
      this.#authorizer.readAuthorizationError(context, topicId)
    const reset = this.#resets.reset({ ...request, partitions: allowed }, readDenialOf)
    const results = await this.withCoordinatorHint(context, groupId, reset)
    if (!request.dryRun) this.locator.invalidateProgress()
    return [...results.filter((each) => this.#authorizer.isVisible(context, each)), ...deniedResults]
  }

  /** @param keepsSettings whether the group's settings are kept after its deletion, as in Kafka. */
  async delete(context: RequestContext, groupId: string, keepsSettings = false): Promise<void> {
    this.#authorizer.assert(context, 'delete', groupId)
    await this.#run(context, groupId, (shard, nowMs) => shard.deleteGroup(groupId, nowMs, keepsSettings))
    this.locator.invalidateProgress()
  }

  /** @param states null = groups in any state. */
  async list(context: RequestContext, states: ReadonlySet<GroupStateName | null> | null): Promise<GroupList> {
    const { groups, errors } = await this.locator.list()
    const wanted = groups.filter(({ state }) => states?.has(state) ?? true)
    return { groups: this.#authorizer.filterVisible(context, wanted), errors }
  }

  /** The number of rebalances on this broker since it started. */
  get rebalanceCount(): number {
    return this.#broker.coordinator.rebalanceCount
  }

  /** The progress of the groups that this broker coordinates, for internal monitoring. */
  get progress(): GroupProgressReader {
    return this.locator.progress
  }

  /** All groups with their lag, for internal use. May be a few seconds old. */
  allProgress(): Promise<GroupProgressList> {
    return this.locator.listProgress()
  }

  /** All groups with their lag in the topics that the caller may see. May be a few seconds old. */
  async listProgress(context: RequestContext): Promise<GroupProgressList> {
    const { groups, errors } = await this.locator.listProgress()
    const { access } = this.#broker
    const isVisible = (topic: string): boolean => access.allows(context, 'describe', 'topic', topic)
    const visible = this.#authorizer.filterVisible(context, groups)
    return {
      groups: access.isEnforced ? visible.map((each) => withVisibleTopicsOnly(each, isVisible)) : visible,
      errors,
    }
  }

  /**
   * The offsets that groups have committed for one partition, limited to the groups that the caller may see. `problems`
   * lists the errors that may have left groups out.
   */
  async readersOf(context: RequestContext, topic: string, partition: number): Promise<PartitionReaders> {
    const { groups, errors } = await this.listProgress(context)
    const readers: PartitionReaders['readers'][number][] = []
    const problems = [...errors]
    const groupsOfTopic = groups.filter(({ topics }) => topics.some((each) => each.topic === topic))
    await mapConcurrently(groupsOfTopic, CONCURRENT_REQUESTS, async ({ groupId }) => {
      const offsets = await resultOrError(() => this.locator.offsetsOf(groupId))
      if (isStratalogError(offsets)) return void problems.push(offsets)
      const committed = offsets.find((each) => each.topic === topic && each.partition === partition)
      if (committed !== undefined && committed.offset >= 0) readers.push({ groupId, committedOffset: committed.offset })
    })
    return { readers: readers.sort((a, b) => (a.groupId < b.groupId ? -1 : 1)), problems }
  }

  /**
   * Errors: GROUP_ID_NOT_FOUND, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, and any error from
   * {@link GroupAuthorizer.assertVisible}.
   */
  async describe(context: RequestContext, groupId: string): Promise<GroupDetails> {
    orThrow(checkOptionalGroupId(groupId))
    this.#authorizer.assert(context, 'describe', groupId)
    const details = await this.locator.describe(groupId)
    this.#authorizer.assertVisible(context, groupId, details.partitions)
    const location = this.locator.locate(groupId)
    return Object.assign(details, location && { coordinator: this.#broker.addresses.leader(context, location) })
  }

  /**
   * Called before the broker stops. Waiting heartbeats fail with SHUTTING_DOWN, and waiting offset requests complete.
   */
  endWaits(): void {
    this.#stableOffsets.endWaits()
    this.#broker.coordinator.failWaitingRequests()
  }

  /**
   * Removes the topics that the member may not describe, which a pattern subscription can match. Their partitions are
   * not reassigned to other members, so they stay unread.
   */
  #withoutHiddenTopics(context: RequestContext, { partitions }: ClientAssignment): ClientAssignment {
    return { partitions: partitions.filter((topic) => this.#authorizer.isVisible(context, topic)) }
  }

  #commitError(context: RequestContext, groupId: string): StratalogError | null {
    const error = checkGroupId(groupId)
    if (error !== null) return error
    try {
      this.#authorizer.assert(context, 'read', groupId)
      return null
    } catch (denial) {
      if (!isStratalogError(denial)) throw denial
      return denial
    }
  }

  async #run<Response>(context: RequestContext, groupId: string, command: ShardCommand<Response>): Promise<Response> {
    orThrow(checkOptionalGroupId(groupId))
    return await this.withCoordinatorHint(context, groupId, this.#broker.coordinator.run(groupId, command))
  }

  /**
   * Awaits `pending`, and adds the coordinator's address to a NOT_COORDINATOR error. If the coordinator is this broker,
   * the error becomes COORDINATOR_LOAD_IN_PROGRESS instead.
   */
  async withCoordinatorHint<Result>(
    context: RequestContext,
    groupId: string,
    pending: Promise<Result>,
  ): Promise<Result> {
    try {
      return await pending
    } catch (error) {
      const location = isStratalogError(error, 'NOT_COORDINATOR') ? this.locator.locate(groupId) : null
      if (location === null) throw error
      const { leaderId, leaderEpoch, partition } = location
      const metadata = { group: groupId, partition: String(partition) }
      if (leaderId === this.#broker.brokerId) {
        const text = `this broker coordinates group ${groupId}, but is not ready yet`
        throw new StratalogError('COORDINATOR_LOAD_IN_PROGRESS', text, { cause: error, metadata })
      }
      const { host = null, port = null } = this.#broker.addresses.leader(context, location).endpoint ?? {}
      const detail =
        leaderId === null
          ? 'it currently has no coordinator'
          : `broker ${leaderId} does, since leader epoch ${leaderEpoch}`
      throw StratalogError.withoutStack(
        'NOT_COORDINATOR',
        `this broker does not coordinate group ${groupId}: ${detail}`,
        {
          cause: error,
          leader: { leaderId, leaderEpoch, host, port },
          metadata,
        },
      )
    }
  }
}

/**
 * Converts a member's owned partitions to the coordinator's form. Requires a topic id, which members know from their
 * assignment. Does not check that the topic or its partitions still exist, because stale ones are harmless.
 */
function toAssignmentEntry({ topicId, partitions }: TopicPartitions): readonly [string, readonly number[]] {
  if (topicId.length === 16) return [topicIdToHex(topicId), partitions]
  const text = `topic_id of an owned topic has ${topicId.length} bytes; it must have 16`
  throw invalidField('owned', text)
}
