/**
 * Hosts the Kafka share groups that this broker coordinates: their members, and the records that partition leaders
 * acquire for them.
 *
 * A share group consumes its topics as work queues, so it is a queue group and its records are jobs. Each record goes
 * to only one of the group's consumers, whether that is a Kafka share consumer, a queue worker or an HTTP client.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { type GroupStart, shareGroupConfig } from '../../config/group-settings.ts'
import { checkGroupId } from '../../coordinator/consumer-groups/group-limits.ts'
import { JOIN_EPOCH } from '../../coordinator/consumer-groups/group-types.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import type { Delivery } from '../../coordinator/queues/queue-types.ts'
import {
  type AssignedTopic,
  type ShareHeartbeat,
  type ShareMember,
  ShareMembers,
} from '../../coordinator/share-groups/share-members.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { PartitionProgress, Queue } from '../queues/queue.ts'
import type { QueueContext } from '../queues/queue-context.ts'
import type { QueueHost } from '../queues/queue-host.ts'
import type { QueueName } from '../queues/queue-messages.ts'
import { type JobRun, TAKE_SHARED, type TakeSharedRequest, type TakeSharedResponse } from './share-messages.ts'

export interface ShareHostOptions extends QueueContext {
  readonly queues: QueueHost
}

export interface DescribedShareGroup {
  readonly epoch: number
  readonly members: readonly ShareMember[]
}

export interface HeartbeatResult {
  /** Null if the member has left. */
  readonly member: ShareMember | null
  readonly heartbeatIntervalMs: number
  readonly sessionTimeoutMs: number
}

export interface TopicProgress {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  /** Empty if the group has not started on the topic. */
  readonly partitions: readonly PartitionProgress[]
}

interface ShareGroup {
  readonly active: ActiveCoordinator
  readonly members: ShareMembers
  /** The ids of the topics on which the group has started. */
  readonly startedTopicIds: Set<string>
  /** Names of topics that a member subscribed to before they existed. */
  readonly awaitedTopicNames: Set<string>
}

const EXPIRY_CHECK_INTERVAL_MS = 1000
const HEARTBEATS_PER_SESSION_MIN = 3
const AWAITED_TOPICS_MAX = 1000
/** Once a request has locked its first records, it waits at most this long for records of other topics. */
const GATHER_MS = 20

export class ShareHost {
  readonly #options: ShareHostOptions
  readonly #groups = new Map<string, ShareGroup>()
  readonly #stopSweeping: () => void
  #topicRotation = 0

  constructor(options: ShareHostOptions) {
    const { requests, clock } = options
    this.#options = options
    this.#stopSweeping = clock.every(EXPIRY_CHECK_INTERVAL_MS, () => this.#removeExpired())
    requests.serve(TAKE_SHARED, (request, from) =>
      options.queues.takes.run(request.takeId, from, (end) => this.#take(request, end)),
    )
  }

  close(): void {
    this.#stopSweeping()
  }

  /** Errors: coordinator errors; see also {@link ShareMembers.heartbeat} and {@link QueueHost.open}. */
  async heartbeat(request: ShareHeartbeat): Promise<HeartbeatResult> {
    const { coordinator, clock } = this.#options
    const { groupId, memberId } = request
    const group = this.#groupOf(groupId)
    const member = orThrow(group.members.heartbeat(request, clock.monotonicMs()))
    try {
      const groupConfig = shareGroupConfig(await this.#settingsOf(groupId))
      const sessionTimeoutMs = groupConfig.sessionTimeoutMs ?? coordinator.config.sessionTimeoutMs
      const intervalMaxMs = Math.floor(sessionTimeoutMs / HEARTBEATS_PER_SESSION_MIN)
      const heartbeatIntervalMs = Math.min(
        groupConfig.heartbeatIntervalMs ?? coordinator.heartbeatIntervalMs,
        intervalMaxMs,
      )
      if (member === null) return { member, heartbeatIntervalMs, sessionTimeoutMs }
      group.members.setSessionDeadline(memberId, clock.monotonicMs() + sessionTimeoutMs)
      if (request.memberEpoch === JOIN_EPOCH) await this.#assertNoConsumerGroup(groupId)
      const topics = await this.#startOnTopics(groupId, group, member)
      return { member: group.members.assign(memberId, topics), heartbeatIntervalMs, sessionTimeoutMs }
    } catch (error) {
      if (request.memberEpoch === JOIN_EPOCH) group.members.remove(memberId)
      throw error
    }
  }

  /** Starts the group on the member's topics where necessary, and returns the topics that exist. */
  async #startOnTopics(groupId: string, group: ShareGroup, member: ShareMember): Promise<readonly AssignedTopic[]> {
    const { topics } = this.#options.coordinator
    const assigned: AssignedTopic[] = []
    for (const name of [...member.topics].sort()) {
      if (isInternalTopic(name)) continue
      const topic = topics.byName.get(name)
      if (topic === undefined) {
        if (group.awaitedTopicNames.size < AWAITED_TOPICS_MAX) group.awaitedTopicNames.add(name)
        continue
      }
      if (!group.startedTopicIds.has(topic.topicId)) {
        const start = this.#startOf({ queue: name, groupId }, await this.#settingsOf(groupId))
        await this.#options.queues.openForWorkers({ queue: name, groupId }, start)
      }
      group.awaitedTopicNames.delete(name)
      group.startedTopicIds.add(topic.topicId)
      assigned.push(topic)
    }
    return assigned
  }

  /** Errors: INVALID_GROUP_ID; GROUP_ID_NOT_FOUND for a group that is not a queue group; coordinator errors. */
  async describe(groupId: string): Promise<DescribedShareGroup> {
    orThrow(checkGroupId(groupId))
    const { coordinator } = this.#options
    const active = coordinator.activeOf(groupId)
    // A group whose topics do not exist yet has members, but no records.
    if (this.memberCount(groupId) === 0) await coordinator.read(groupId, (shard) => shard.queues.find(groupId))
    const group = this.#groups.get(groupId)
    return group?.active === active
      ? { epoch: group.members.epoch, members: group.members.list() }
      : { epoch: 0, members: [] }
  }

  /**
   * Returns the group's progress in each existing topic. A group that is not a queue group has no progress.
   * @param names the topic names; null for all topics that the group consumes.
   * Errors: coordinator errors; see also {@link QueueHost.open}.
   */
  async offsets(groupId: string, names: readonly string[] | null): Promise<ReadonlyMap<string, TopicProgress>> {
    const { coordinator, queues } = this.#options
    const topicIds = await this.#topicIdsOf(groupId)
    const { byId, byName } = coordinator.topics
    const topics = names === null ? topicIds.map((id) => byId.get(id)) : names.map((name) => byName.get(name))
    const found = topics.filter((topic) => topic !== undefined)
    const progress = found.map(async ({ name, topicId }) => {
      const partitions = topicIds.includes(topicId)
        ? await (await queues.open({ queue: name, groupId })).progress()
        : []
      return [name, { topicId, partitions }] as const
    })
    return new Map(await Promise.all(progress))
  }

  /**
   * Checks that the offsets of a group may be changed. Errors: INVALID_GROUP_ID; GROUP_NOT_EMPTY; GROUP_ID_NOT_FOUND
   * for a consumer group, and with `mustExist` for an unknown one; coordinator errors.
   */
  async assertInactive(groupId: string, mustExist: boolean): Promise<void> {
    await (mustExist ? this.describe(groupId) : this.#assertNoConsumerGroup(groupId))
    this.assertEmpty(groupId)
  }

  /**
   * Sets the group's start offsets in a topic, and creates the group if necessary.
   * @param starts offsets by partition. An offset beyond the end selects the end, and a negative offset means that the
   * partition has no start offset. Unknown partitions are ignored.
   * Errors: GROUP_NOT_EMPTY, UNKNOWN_TOPIC_OR_PARTITION; coordinator errors.
   */
  async alterOffsets(name: QueueName, starts: ReadonlyMap<number, number>): Promise<AssignedTopic> {
    const topic = this.#topicOf(name.queue)
    const progress = await (await this.#options.queues.open(name)).progress()
    const allowed = new Map<number, number>()
    for (const [partition, { endOffset }] of progress.entries()) {
      const offset = starts.get(partition)
      if (offset !== undefined) allowed.set(partition, Math.min(offset, endOffset))
    }
    await this.#resetProgress(name, topic, allowed)
    return { ...topic, partitionCount: progress.length }
  }

  /**
   * Deletes the group's offsets in a topic.
   * Errors: as for {@link alterOffsets}; UNKNOWN_TOPIC_OR_PARTITION also for a topic in which the group has no offsets.
   */
  async deleteOffsets(name: QueueName): Promise<AssignedTopic> {
    const topic = this.#topicOf(name.queue)
    if (!(await this.#topicIdsOf(name.groupId)).includes(topic.topicId)) {
      const text = `group ${name.groupId} has no offsets in topic ${name.queue}`
      throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic: name.queue })
    }
    await this.#resetProgress(name, topic, null)
    return topic
  }

  /** 0 for a group that another broker coordinates. */
  memberCount(groupId: string): number {
    return this.#groups.get(groupId)?.members.size ?? 0
  }

  /** Errors: GROUP_NOT_EMPTY. */
  assertEmpty(groupId: string): void {
    const count = this.memberCount(groupId)
    if (count > 0) throw new StratalogError('GROUP_NOT_EMPTY', `group ${groupId} has ${count} members`)
  }

  async #resetProgress(
    name: QueueName,
    { topicId }: AssignedTopic,
    starts: ReadonlyMap<number, number> | null,
  ): Promise<void> {
    const { coordinator, queues } = this.#options
    const { groupId } = name
    this.assertEmpty(groupId)
    await queues.reopen(name)
    await coordinator.run(groupId, (shard, nowMs) => shard.queues.resetProgress(groupId, topicId, starts, nowMs))
    this.#groups.get(groupId)?.startedTopicIds.delete(topicId)
  }

  #topicOf(name: string): AssignedTopic {
    const topic = this.#options.coordinator.topics.byName.get(name)
    if (topic !== undefined && !isInternalTopic(name)) return topic
    throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', undefined, { topic: name })
  }

  /** Empty for a group that is not a queue group. */
  async #topicIdsOf(groupId: string): Promise<readonly string[]> {
    return await this.#options.coordinator.read(groupId, (shard) => {
      const topicIds = shard.queues.topicIds(groupId)
      return isStratalogError(topicIds) ? [] : topicIds
    })
  }

  /** Errors: GROUP_ID_NOT_FOUND, as in Kafka for a group of another type; coordinator errors. */
  async #assertNoConsumerGroup(groupId: string): Promise<void> {
    try {
      await this.#options.coordinator.run(groupId, (shard) => shard.queues.progress(groupId, '', 0))
    } catch (error) {
      if (!isStratalogError(error, 'INCONSISTENT_GROUP_PROTOCOL')) throw error
      throw new StratalogError('GROUP_ID_NOT_FOUND', `group ${groupId} is a consumer group, not a share group`)
    }
  }

  /** The group's start position in a topic that it has not consumed yet. */
  #startOf({ queue: topic, groupId }: QueueName, settings: Readonly<Record<string, string>>): GroupStart {
    // The topic was created after the subscription, so all of its records are new to the group.
    if (this.#groups.get(groupId)?.awaitedTopicNames.has(topic)) return 'earliest'
    // The group with the queue's name starts at the beginning, because any jobs that it skipped would count as finished
    // and be deleted.
    const isOwnGroup = groupId === topic && this.#options.deadLetterAccess.isQueue(topic)
    return shareGroupConfig(settings, isOwnGroup ? 'earliest' : 'latest').start
  }

  async #settingsOf(groupId: string): Promise<Readonly<Record<string, string>>> {
    return await this.#options.coordinator.read(groupId, (shard) => shard.queues.settings(groupId))
  }

  #groupOf(groupId: string): ShareGroup {
    const { coordinator } = this.#options
    const active = coordinator.activeOf(groupId)
    const known = this.#groups.get(groupId)
    if (known?.active === active) return known
    const group = {
      active,
      members: new ShareMembers(coordinator.config),
      startedTopicIds: new Set<string>(),
      awaitedTopicNames: new Set<string>(),
    }
    this.#groups.set(groupId, group)
    return group
  }

  #removeExpired(): void {
    const nowMs = this.#options.clock.monotonicMs()
    const actives = new Set(this.#options.coordinator.activeCoordinators())
    for (const [groupId, { active, members }] of this.#groups) {
      members.expire(nowMs)
      if (members.size === 0 || !actives.has(active)) this.#groups.delete(groupId)
    }
  }

  /**
   * Locks records for a member. May return more than `count` if several topics receive records at the same time.
   * @param waitController ends the wait in all queues.
   */
  async #take(
    { groupId, topics: requested, deadLettersDenied, count, waitMs }: TakeSharedRequest,
    waitController: AbortController,
  ): Promise<TakeSharedResponse> {
    const topics = requested.map(({ queue, partitions }) => {
      const mayDeadLetter = this.#options.queues.deadLetterCheck({
        queue,
        mayDeadLetter: !deadLettersDenied.includes(queue),
      })
      return { queue, partitions, mayDeadLetter }
    })
    const settings = await this.#settingsOf(groupId)
    const { lockMs, allowsRenew } = shareGroupConfig(settings)
    const open = ({ queue }: { readonly queue: string }): Promise<Queue> => {
      return this.#options.queues.openForWorkers({ queue, groupId }, this.#startOf({ queue, groupId }, settings))
    }
    const queues = await Promise.all(topics.map(open))
    const taken = topics.map((): readonly Delivery[] => [])
    const errors: unknown[] = []
    let remainingCount = count
    const takeAt = async (index: number, timeoutMs: number): Promise<void> => {
      try {
        const take = { ...topics[index]!, lockMs, count: remainingCount, waitMs: timeoutMs }
        taken[index] = await takeFrom(queues[index]!, take, waitController)
        remainingCount -= taken[index].length
      } catch (error) {
        errors.push(error)
      }
    }
    let cancelGathering: (() => void) | null = null
    // Rotate the first topic, so that a busy topic does not starve the others.
    for (
      let step = 0, first = this.#topicRotation++;
      step < queues.length && remainingCount > 0 && queues.length > 1;
      step++
    ) {
      await takeAt((first + step) % queues.length, 0)
      if (remainingCount < count)
        cancelGathering ??= this.#options.clock.schedule(GATHER_MS, () => waitController.abort())
    }
    cancelGathering?.()
    if (remainingCount === count) {
      const wait = async (index: number): Promise<void> => {
        await takeAt(index, waitMs)
        if (remainingCount < count) waitController.abort()
      }
      await Promise.all(queues.map((_, index) => wait(index)))
    }
    // Throw only if no record was taken. Taken records must reach the partition leader even if another queue has
    // failed, or they would stay locked until their locks expire.
    if (remainingCount === count && errors.length > 0) throw errors[0]
    return {
      lockMs,
      allowsRenew,
      topics: taken.map((deliveries) => ({ epoch: deliveries[0]?.epoch ?? 0, runs: runsOf(deliveries) })),
    }
  }
}

interface QueueTake extends Pick<TakeSharedRequest, 'count' | 'waitMs'> {
  readonly partitions: readonly number[]
  readonly lockMs: number
  readonly mayDeadLetter: () => boolean
}

/**
 * Takes jobs from one queue through a temporary worker. Errors: the error with which the queue closes.
 * @param waitController ends the wait, and is aborted when the queue closes.
 */
async function takeFrom(
  queue: Queue,
  { partitions, lockMs, count, waitMs, mayDeadLetter }: QueueTake,
  waitController: AbortController,
): Promise<readonly Delivery[]> {
  if (waitController.signal.aborted) return []
  let closeError: StratalogError | null = null
  const worker = queue.join({
    // The locks are not tied to this worker. The leader reports the jobs as lost when the member's connection ends.
    lockMs,
    releasesOnDisconnect: false,
    deliver: () => undefined,
    onLost: () => undefined,
    // A member fetches from several topics and leaders, so it may hold jobs that this worker does not know of.
    mayShareProcess: true,
    mayDeadLetter,
    onEnd: (error) => {
      closeError = error
      waitController.abort()
    },
  })
  try {
    const deliveries = await queue.take(worker, count, waitMs, waitController.signal, new Set(partitions))
    if (deliveries.length === 0 && closeError !== null) throw closeError
    return deliveries
  } finally {
    queue.leave(worker)
  }
}

/** Merges deliveries with consecutive offsets and equal attempt counts into offset ranges. */
function runsOf(deliveries: readonly Delivery[]): readonly JobRun[] {
  const runs: { -readonly [Field in keyof JobRun]: JobRun[Field] }[] = []
  for (const { partition, offset, attempt, countedAttempts: deliveryCount } of [...deliveries].sort(byPosition)) {
    const last = runs.at(-1)
    const isNext = last?.partition === partition && last.lastOffset + 1 === offset
    if (isNext && last.attempt === attempt && last.deliveryCount === deliveryCount) last.lastOffset++
    else runs.push({ partition, firstOffset: offset, lastOffset: offset, attempt, deliveryCount })
  }
  return runs
}

function byPosition(left: Delivery, right: Delivery): number {
  return left.partition - right.partition || left.offset - right.offset
}
