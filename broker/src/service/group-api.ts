/**
 * Consumer groups: who coordinates one, its members' heartbeats and offsets, and what operators ask.
 *
 * What concerns one group is answered by its coordinator. Another broker throws NOT_COORDINATOR with the coordinator's address.
 * Names of topics that are unknown here wait for the metadata first: such a topic may have been created through another broker.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { BrokerContext } from '../cluster/broker-context.ts'
import { LogPositions } from '../cluster/log-positions.ts'
import type { ShardCommand } from '../coordinator/active-coordinator.ts'
import { assignmentOf } from '../coordinator/consumer-groups/assignment.ts'
import { checkGroupId, checkOptionalGroupId } from '../coordinator/consumer-groups/group-limits.ts'
import type {
  CommittedOffset,
  GroupStateName,
  HeartbeatRequest,
  HeartbeatResponse,
  MemberIdentity,
  Stall,
} from '../coordinator/consumer-groups/group-types.ts'
import { runBounded } from '../runtime/run-bounded.ts'
import type { BrokerAddresses, LeaderEndpoint } from './broker-addresses.ts'
import { ClassicGroupApi } from './classic-group-api.ts'
import { GroupChanges } from './group-changes.ts'
import type { GroupDetails, GroupList } from './group-descriptions.ts'
import { GroupLocator, type GroupLocatorOptions, type GroupProgressList } from './group-locator.ts'
import { type GroupProgressReader, visiblePart } from './group-progress.ts'
import { GroupRights, type GroupRightsOptions, refusedOffsets } from './group-rights.ts'
import {
  findPartitions,
  hexOf,
  type NamedAssignment,
  namedAssignment,
  type OffsetResult,
  offsetResult,
  type TopicName,
  type TopicPartitions,
} from './group-topics.ts'
import { invalidField } from './invalid-field.ts'
import { commitAllowed, type GroupCommit } from './offset-commits.ts'
import { type OffsetResetResult, OffsetResets, type ResetOffsets } from './offset-resets.ts'
import type { RequestContext } from './request-context.ts'
import { resultOrError } from './result-or-error.ts'
import { StableOffsets } from './stable-offsets.ts'

export type { OffsetResult, TopicPartitions } from './group-topics.ts'
export type { NamedOffset } from './offset-commits.ts'

/** As groups.proto has it. */
export interface GroupHeartbeat
  extends Pick<
    HeartbeatRequest,
    'groupId' | 'memberId' | 'memberEpoch' | 'instanceId' | 'subscription' | 'changes' | 'isKafka'
  > {
  /** Null = as before. */
  readonly owned: NamedAssignment | null
  readonly stalls: ReadonlyArray<Omit<Stall, 'topicId'> & Pick<TopicName, 'topicId'>>
  /** How long the answer may wait for a change, ms; 0 = not at all. */
  readonly maxWaitMs: number
}

export interface GroupHeartbeatResult extends Pick<HeartbeatResponse, 'memberEpoch' | 'heartbeatIntervalMs'> {
  /** Null = as before. */
  readonly assignment: NamedAssignment | null
}

export interface CoordinatorLocation {
  readonly coordinator: LeaderEndpoint
  /** Of the offsets topic. */
  readonly partition: number
}

export interface GroupApiOptions
  extends Omit<GroupLocatorOptions, 'positions'>,
    Omit<GroupRightsOptions, 'coordinator'> {
  readonly addresses: BrokerAddresses
}

export interface PartitionReaders {
  /** By group id. */
  readonly readers: ReadonlyArray<{ readonly groupId: string; readonly committedOffset: number }>
  readonly problems: readonly StratalogError[]
}

/** Coordinators that are asked for the offsets of one group each. */
const ASKED_AT_ONCE = 8

export class GroupApi {
  /** For clients that ask any broker. */
  readonly changes: GroupChanges
  /** For clients that speak Kafka's protocol. */
  readonly classic: ClassicGroupApi
  readonly locator: GroupLocator
  readonly positions: LogPositions
  readonly #brokerId: number
  readonly #options: GroupApiOptions
  readonly #resets: OffsetResets
  readonly #rights: GroupRights
  readonly #stable: StableOffsets

  constructor(context: BrokerContext, options: GroupApiOptions) {
    this.#brokerId = context.brokerId
    this.#options = options
    const { coordinator, cluster } = options
    const positions = new LogPositions(context, cluster)
    this.positions = positions
    this.locator = new GroupLocator(context, { ...options, positions })
    this.#resets = new OffsetResets(coordinator, this.locator, positions)
    this.#rights = new GroupRights(options)
    this.#stable = new StableOffsets(context.clock)
    const parts = { locator: this.locator, resets: this.#resets, rights: this.#rights }
    this.changes = new GroupChanges({ ...options, ...parts, requests: context.requests })
    this.classic = new ClassicGroupApi({ coordinator, positions, rights: this.#rights })
  }

  /** Creates the offsets topic when it is needed first. Errors: COORDINATOR_NOT_AVAILABLE. */
  async findCoordinator(context: RequestContext, groupId: string): Promise<CoordinatorLocation> {
    refuse(checkOptionalGroupId(groupId))
    this.#rights.assert(context, 'describe', groupId)
    const place = await this.locator.findCoordinator(groupId)
    return { coordinator: this.#options.addresses.leader(context, place), partition: place.partition }
  }

  async heartbeat(context: RequestContext, request: GroupHeartbeat): Promise<GroupHeartbeatResult> {
    const { coordinator } = this.#options
    const { groupId, memberId, memberEpoch, instanceId, subscription, changes, isKafka = false, maxWaitMs } = request
    refuse(checkGroupId(groupId))
    this.#rights.assert(context, 'read', groupId)
    this.#rights.assertSubscribable(context, [...(subscription?.topics ?? []), ...(changes?.topics ?? [])])
    const heartbeat = {
      groupId,
      memberId,
      memberEpoch,
      instanceId,
      subscription,
      ...(changes && { changes }),
      isKafka,
      owned: request.owned === null ? null : assignmentOf(request.owned.partitions.map(ownedPartitions)),
      stalls: request.stalls.map(({ topicId, partition, offset, forMs }) => {
        return { topicId: hexOf(topicId), partition, offset, forMs }
      }),
      address: context.connection.clientAddress,
    }
    const onGone = (listener: () => void): void => {
      if (context.signal.aborted) listener()
      else context.signal.addEventListener('abort', listener, { once: true })
    }
    const answer = coordinator.heartbeat(heartbeat, { maxWaitMs, onGone })
    const response = await this.withCoordinator(context, groupId, answer)
    const { assignment } = response
    return {
      memberEpoch: response.memberEpoch,
      heartbeatIntervalMs: response.heartbeatIntervalMs,
      assignment: assignment === null ? null : this.#visible(context, namedAssignment(assignment, coordinator.topics)),
    }
  }

  /** One result for each offset, in their order. */
  async commitOffsets(context: RequestContext, commit: GroupCommit): Promise<readonly OffsetResult[]> {
    const [results] = await this.commitGroups(context, [commit])
    if (results instanceof StratalogError) throw results
    return results!
  }

  /**
   * Commits offsets of several groups, as {@link commitOffsets} does those of one.
   * @returns for each group what `commitOffsets` would return or throw, in their order, when all are committed or refused.
   */
  async commitGroups(
    context: RequestContext,
    commits: readonly GroupCommit[],
  ): Promise<readonly (readonly OffsetResult[] | StratalogError)[]> {
    const { coordinator } = this.#options
    const refusals = commits.map(({ groupId }) => this.#commitRefusal(context, groupId))
    const allowed = commits.filter((_, index) => refusals[index] === null)
    const { refused } = await this.#rights.divide(
      context,
      'read',
      allowed.flatMap(({ offsets }) => offsets),
    )
    const commit = ({ groupId, member, offsets, transaction }: GroupCommit): Promise<readonly OffsetResult[]> => {
      const divided = { allowed: refused.size === 0 ? offsets : offsets.filter((each) => !refused.has(each)), refused }
      return commitAllowed(coordinator.topics, offsets, divided, (own) =>
        this.#run(context, groupId, (shard, nowMs) => shard.offsets.commit(groupId, member, own, nowMs, transaction)),
      )
    }
    const run = () => commits.map((each, index) => refusals[index] ?? commit(each))
    const answers = commits.length === 1 ? run() : coordinator.together(run)
    return await Promise.all(answers.map((answer) => resultOrError(() => answer)))
  }

  /** See {@link StableOffsets}. @param partitions empty = all that the group has committed. */
  async fetchOffsets(
    context: RequestContext,
    groupId: string,
    member: MemberIdentity | null,
    partitions: readonly TopicPartitions[],
  ): Promise<readonly OffsetResult[]> {
    refuse(checkOptionalGroupId(groupId))
    this.#rights.assert(context, 'describe', groupId)
    const { allowed, refused } = await this.#rights.divide(context, 'describe', partitions)
    const { topics } = this.#options.coordinator
    const { found, unknown } = findPartitions(topics, allowed)
    const wanted = partitions.length === 0 ? null : found
    const fetch: ShardCommand<readonly CommittedOffset[]> = (shard) =>
      shard.offsets.fetch(groupId, member, wanted, true)
    const offsets = await this.#stable.fetch(context, groupId, fetch, (command) => this.#run(context, groupId, command))
    const results = offsets.map((each) => offsetResult(each, topics))
    const shown = wanted === null ? results.filter((each) => this.#rights.isVisible(context, each)) : results
    return [...shown, ...unknown, ...refusedOffsets(refused)]
  }

  /** @param isKafka whether a request without partitions is valid, and the group outlives its last offset for a while. */
  async deleteOffsets(
    context: RequestContext,
    groupId: string,
    partitions: readonly TopicPartitions[],
    isKafka = false,
  ): Promise<readonly OffsetResult[]> {
    if (partitions.length === 0 && !isKafka) {
      const text = 'no partitions are named whose offsets are to be deleted'
      throw invalidField('partitions', text)
    }
    refuse(checkGroupId(groupId))
    this.#rights.assert(context, 'delete', groupId)
    const { allowed, refused } = await this.#rights.divide(context, 'read', partitions)
    const { topics } = this.#options.coordinator
    const { found, unknown } = findPartitions(topics, allowed)
    const offsets = await this.#run(context, groupId, (shard, nowMs) => {
      return shard.offsets.delete(groupId, found, nowMs, isKafka)
    })
    this.locator.forgetProgress()
    return [...offsets.map((each) => offsetResult(each, topics)), ...unknown, ...refusedOffsets(refused)]
  }

  async resetOffsets(context: RequestContext, request: ResetOffsets): Promise<readonly OffsetResetResult[]> {
    const { groupId, partitions, to } = request
    refuse(checkGroupId(groupId))
    this.#rights.assert(context, 'read', groupId)
    if (to.kind === 'group') this.#rights.assert(context, 'describe', to.groupId)
    const { allowed, refused } = await this.#rights.divide(context, 'read', partitions)
    const refusals = refusedOffsets(refused).map((each) => ({ ...each, fromOffset: -1, toOffset: -1 }))
    // No partitions at all stand for those with an offset.
    if (allowed.length === 0 && partitions.length > 0) return refusals
    const readRefusal = (topicId: string): StratalogError | null => this.#rights.readRefusal(context, topicId)
    const reset = this.#resets.reset({ ...request, partitions: allowed }, readRefusal)
    const results = await this.withCoordinator(context, groupId, reset)
    if (!request.dryRun) this.locator.forgetProgress()
    return [...results.filter((each) => this.#rights.isVisible(context, each)), ...refusals]
  }

  /** @param keepsSettings see GroupShard.deleteGroup. */
  async delete(context: RequestContext, groupId: string, keepsSettings = false): Promise<void> {
    this.#rights.assert(context, 'delete', groupId)
    await this.#run(context, groupId, (shard, nowMs) => shard.deleteGroup(groupId, nowMs, keepsSettings))
    this.locator.forgetProgress()
  }

  /** @param states null = groups in any state. */
  async list(context: RequestContext, states: ReadonlySet<GroupStateName | null> | null): Promise<GroupList> {
    const { groups, errors } = await this.locator.list()
    const wanted = groups.filter(({ state }) => states?.has(state) ?? true)
    return { groups: this.#rights.visible(context, wanted), errors }
  }

  /** How often partitions of groups were assigned anew here, since the start. */
  get rebalanceCount(): number {
    return this.#options.coordinator.rebalanceCount
  }

  /** The groups that this broker coordinates, for whoever watches the broker itself. */
  get progress(): GroupProgressReader {
    return this.locator.progress
  }

  /** All groups with their lag, as far as the broker itself may know it; some seconds old. */
  allProgress(): Promise<GroupProgressList> {
    return this.locator.listProgress()
  }

  /** All groups with their lag in the topics that the caller may see; some seconds old. */
  async listProgress(context: RequestContext): Promise<GroupProgressList> {
    const { groups, errors } = await this.locator.listProgress()
    const { access } = this.#options
    const isVisible = (topic: string): boolean => access.allows(context, 'describe', 'topic', topic)
    const visible = this.#rights.visible(context, groups)
    return { groups: access.isEnforced ? visible.map((each) => visiblePart(each, isVisible)) : visible, errors }
  }

  /** Where the groups that the caller may see stand in a partition, and why some may be missing. */
  async readersOf(context: RequestContext, topic: string, partition: number): Promise<PartitionReaders> {
    const { groups, errors } = await this.listProgress(context)
    const readers: PartitionReaders['readers'][number][] = []
    const problems = [...errors]
    const reading = groups.filter(({ topics }) => topics.some((each) => each.topic === topic))
    await runBounded(reading, ASKED_AT_ONCE, async ({ groupId }) => {
      try {
        const offsets = await this.locator.offsetsOf(groupId)
        const own = offsets.find((each) => each.topic === topic && each.partition === partition)
        if (own !== undefined && own.offset >= 0) readers.push({ groupId, committedOffset: own.offset })
      } catch (error) {
        if (!isStratalogError(error)) throw error
        problems.push(error)
      }
    })
    return { readers: readers.sort((a, b) => (a.groupId < b.groupId ? -1 : 1)), problems }
  }

  /** Errors: GROUP_ID_NOT_FOUND, COORDINATOR_NOT_AVAILABLE; GROUP_AUTHORIZATION_FAILED, and as of {@link GroupRights.assertVisible}. */
  async describe(context: RequestContext, groupId: string): Promise<GroupDetails> {
    refuse(checkOptionalGroupId(groupId))
    this.#rights.assert(context, 'describe', groupId)
    const details = await this.locator.describe(groupId)
    this.#rights.assertVisible(context, groupId, details.partitions)
    const place = this.locator.placeOf(groupId)
    return Object.assign(details, place && { coordinator: this.#options.addresses.leader(context, place) })
  }

  /** The broker is about to stop: heartbeats that wait for a change get SHUTTING_DOWN, and offsets are answered. */
  endWaits(): void {
    this.#stable.endWaits()
    this.#options.coordinator.endParking()
  }

  /** A pattern may match topics that the member may not describe: it is not told of them, and nobody reads them in its place. */
  #visible(context: RequestContext, { partitions }: NamedAssignment): NamedAssignment {
    return { partitions: partitions.filter((topic) => this.#rights.isVisible(context, topic)) }
  }

  #commitRefusal(context: RequestContext, groupId: string): StratalogError | null {
    const error = checkGroupId(groupId)
    if (error !== null) return error
    try {
      this.#rights.assert(context, 'read', groupId)
      return null
    } catch (refusal) {
      if (!isStratalogError(refusal)) throw refusal
      return refusal
    }
  }

  async #run<Response>(context: RequestContext, groupId: string, command: ShardCommand<Response>): Promise<Response> {
    refuse(checkOptionalGroupId(groupId))
    return await this.withCoordinator(context, groupId, this.#options.coordinator.run(groupId, command))
  }

  /** Adds the coordinator's address to the error NOT_COORDINATOR, which never names this broker. */
  async withCoordinator<Answer>(context: RequestContext, groupId: string, answer: Promise<Answer>): Promise<Answer> {
    try {
      return await answer
    } catch (error) {
      const place = isStratalogError(error, 'NOT_COORDINATOR') ? this.locator.placeOf(groupId) : null
      if (place === null) throw error
      const { leaderId, leaderEpoch, partition } = place
      const metadata = { group: groupId, partition: String(partition) }
      if (leaderId === this.#brokerId) {
        const text = `this broker coordinates group ${groupId}, but is not ready yet`
        throw new StratalogError('COORDINATOR_LOAD_IN_PROGRESS', text, { cause: error, metadata })
      }
      const { host = null, port = null } = this.#options.addresses.leader(context, place).endpoint ?? {}
      const who =
        leaderId === null ? 'nobody does at the moment' : `broker ${leaderId} does, since leader epoch ${leaderEpoch}`
      throw new StratalogError('NOT_COORDINATOR', `this broker does not coordinate group ${groupId}: ${who}`, {
        cause: error,
        leader: { leaderId, leaderEpoch, host, port },
        metadata,
      })
    }
  }
}

/** Members know the ids from their assignment. Topics and partitions that no longer exist do no harm. */
function ownedPartitions({ topicId, partitions }: TopicPartitions): readonly [string, readonly number[]] {
  if (topicId.length === 16) return [hexOf(topicId), partitions]
  const text = `topic_id of an owned topic has ${topicId.length} bytes; it must have 16`
  throw invalidField('owned', text)
}

function refuse(error: StratalogError | null): void {
  if (error !== null) throw error
}
