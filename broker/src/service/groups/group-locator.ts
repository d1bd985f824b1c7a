/**
 * Finds group coordinators, and lists and describes the groups of the whole cluster from any broker. Requests to other
 * coordinators time out after 3 s.
 */

import { StratalogError } from '@stratalog/proto'
import type { PartitionLeader } from '../../cluster/cluster-types.ts'
import { waitForCluster } from '../../cluster/cluster-wait.ts'
import { partitionOfGroup } from '../../coordinator/group-host/group-coordinator.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import type { PeerRequestType } from '../../peer/peer-requests.ts'
import { type QueueGroups, queueGroupDetails, queueGroupProgress, queueGroupSummary } from '../queues/queue-groups.ts'
import type { ServiceContext } from '../service-context.ts'
import { CoordinatorSurvey, type CoordinatorTerm } from './coordinator-survey.ts'
import { describeGroup, type GroupDetails, type GroupList } from './group-descriptions.ts'
import { type GroupProgress, GroupProgressReader } from './group-progress.ts'
import { type JudgedStall, stallsOf, stallText } from './group-stalls.ts'
import { type OffsetResult, offsetResult } from './group-topics.ts'
import { DESCRIBE_GROUP, GROUP_OFFSETS, GROUP_PROGRESS, LIST_GROUPS } from './peer-requests.ts'

export interface GroupLocatorOptions extends ServiceContext {
  /** Available once the queue services exist. */
  readonly queueGroups: () => QueueGroups
}

/** The partition of the offsets topic that stores a group. Its leader is the group's coordinator. */
export interface CoordinatorPartitionLeader extends PartitionLeader {
  readonly partition: number
}

export interface GroupProgressList {
  /** Sorted by group id. */
  readonly groups: readonly GroupProgress[]
  /** Errors that may have left groups out. */
  readonly errors: readonly StratalogError[]
}

/** Maximum time that the first request waits for the leaders of a new offsets topic. */
const LEADERS_TIMEOUT_MS = 5000

export class GroupLocator {
  readonly #options: GroupLocatorOptions
  /** The progress of the groups that this broker coordinates. */
  readonly progress: GroupProgressReader
  /** Collects data about all groups from their coordinators. */
  readonly survey: CoordinatorSurvey
  #topicCreation: Promise<TopicImage> | null = null
  /** The query of all coordinators that is in flight, shared by concurrent callers. */
  #allProgress: Promise<GroupProgressList> | null = null

  constructor(options: GroupLocatorOptions) {
    this.#options = options
    const { requests, clock, coordinator, queueGroups } = options
    const queueProgress = async (): Promise<GroupProgress[]> =>
      queueGroupProgress(await queueGroups().allBacklogs(), clock.nowMs())
    this.progress = new GroupProgressReader({ ...options, queueProgress })
    // A term is a partition of the offsets topic that this broker coordinates, together with its leader epoch.
    const terms = (): readonly CoordinatorTerm[] =>
      coordinator.activePartitions().map((each) => [each, coordinator.activeAt(each).epoch])
    this.survey = new CoordinatorSurvey({ leaders: () => this.#leaders(), terms, requests, clock })
    requests.serve(LIST_GROUPS, () => this.#listLocalGroups())
    requests.serve(GROUP_PROGRESS, () => this.progress.localProgress())
    requests.serve(DESCRIBE_GROUP, (groupId) => this.#describe(groupId))
    requests.serve(GROUP_OFFSETS, async (groupId) => {
      const { offsets } = await coordinator.read(groupId, (shard, nowMs) => shard.describe(groupId, nowMs))
      return offsets.map((each) => offsetResult(each, coordinator.topics))
    })
  }

  /** The group's partition of the offsets topic, and its leader; null while that topic does not exist. */
  locate(groupId: string): CoordinatorPartitionLeader | null {
    const topic = this.#options.image().topicsByName.get(OFFSETS_TOPIC)
    if (topic === undefined) return null
    const partition = partitionOfGroup(groupId, topic.partitions.length)
    return { partition, ...this.#options.cluster.leaderOf(topic.topicId, partition) }
  }

  /** The broker that coordinates the groups of one partition of the offsets topic; null while there is none. */
  leaderOfPartition(partition: number): number | null {
    const topic = this.#options.image().topicsByName.get(OFFSETS_TOPIC)
    return topic === undefined ? null : this.#options.cluster.leaderOf(topic.topicId, partition).leaderId
  }

  /**
   * Waits until the group has a coordinator. Errors: COORDINATOR_NOT_AVAILABLE, and any error from creating the offsets
   * topic.
   */
  async findCoordinator(groupId: string): Promise<CoordinatorPartitionLeader> {
    if (this.locate(groupId) === null) await this.#createOffsetsTopic()
    const hasCoordinator = (): boolean => (this.locate(groupId)?.leaderId ?? null) !== null
    await waitForCluster(this.#options.cluster, this.#options.clock, hasCoordinator, LEADERS_TIMEOUT_MS)
    const location = this.locate(groupId)
    if (location === null || location.leaderId === null) throw noCoordinatorError(location?.partition ?? null)
    return location
  }

  async list(): Promise<GroupList> {
    const { groups, errors } = await this.survey.groups((id) => this.#options.requests.send(id, LIST_GROUPS, null))
    return { groups, errors }
  }

  /** Returns the lag of all groups. Coordinators may serve cached values; see {@link GroupProgressReader}. */
  listProgress(): Promise<GroupProgressList> {
    if (this.#allProgress !== null) return this.#allProgress
    const pending: Promise<GroupProgressList> = this.survey
      .groups((id) => this.#options.requests.send(id, GROUP_PROGRESS, null))
      .finally(() => {
        if (this.#allProgress === pending) this.#allProgress = null
      })
    this.#allProgress = pending
    return pending
  }

  /** Invalidates the cached progress after a group was changed through this broker. */
  invalidateProgress(): void {
    this.#allProgress = null
    this.progress.invalidate()
  }

  /** Errors: GROUP_ID_NOT_FOUND, COORDINATOR_NOT_AVAILABLE; any error from the coordinator or its connection. */
  describe(groupId: string): Promise<GroupDetails> {
    return this.#requestFromCoordinator(groupId, DESCRIBE_GROUP)
  }

  /** All offsets that a group has committed. Errors: as {@link describe}. */
  offsetsOf(groupId: string): Promise<readonly OffsetResult[]> {
    return this.#requestFromCoordinator(groupId, GROUP_OFFSETS)
  }

  /** The last known coordinator of each partition of the offsets topic. Returns null if any partition has none. */
  coordinatorsByPartition(): readonly number[] | null {
    const ids = this.#leaders()
    return ids.includes(null) ? null : (ids as number[])
  }

  #leaders(): readonly (number | null)[] {
    const topic = this.#options.image().topicsByName.get(OFFSETS_TOPIC)
    return (topic?.partitions ?? []).map(({ partition }) => {
      return this.#options.cluster.leaderOf(topic!.topicId, partition).leaderId
    })
  }

  /** The coordinator's broker id. Errors: GROUP_ID_NOT_FOUND if no group exists at all, COORDINATOR_NOT_AVAILABLE. */
  coordinatorOf(groupId: string): number {
    const location = this.locate(groupId)
    if (location === null) {
      throw new StratalogError('GROUP_ID_NOT_FOUND', `there is no group ${JSON.stringify(groupId)}`)
    }
    if (location.leaderId === null) throw noCoordinatorError(location.partition)
    return location.leaderId
  }

  async #requestFromCoordinator<Result>(groupId: string, type: PeerRequestType<string, Result>): Promise<Result> {
    return await this.#options.requests.send(this.coordinatorOf(groupId), type, groupId)
  }

  #listLocalGroups(): GroupList['groups'] {
    const { coordinator, queueGroups, brokerId: coordinatorId } = this.#options
    const workerCounts = queueGroups().workerCounts()
    const groups = coordinator.list().map((group) => {
      return group.isForQueues ? queueGroupSummary(group, workerCounts.get(group.groupId) ?? 0) : group
    })
    return groups.map((group) => ({ ...group, coordinatorId }))
  }

  async #describe(groupId: string): Promise<GroupDetails> {
    const { coordinator, positions, queueGroups, clock } = this.#options
    const backlogs = await queueGroups().backlogsOf(groupId)
    if (backlogs.length > 0) return queueGroupDetails(groupId, backlogs, clock.nowMs())
    const [details, all] = await Promise.all([
      describeGroup(groupId, coordinator, positions, clock),
      this.progress.localProgress(),
    ])
    const stalls = all.flatMap((each) => (each.groupId === groupId ? stallsOf(each, clock.nowMs()) : []))
    // The description has the records that members report, and offsets that may be newer.
    const isCurrent = ({ cause, topic, partition, offset }: JudgedStall): boolean =>
      cause !== 'record' &&
      details.partitions.some(
        (each) => each.topic === topic && each.partition === partition && each.committedOffset === offset,
      )
    details.reasons.push(...stalls.filter(isCurrent).map((stall) => stallText(stall, clock.nowMs())))
    return details
  }

  /** Creates the offsets topic. Concurrent callers share one request to the controller. */
  #createOffsetsTopic(): Promise<TopicImage> {
    const { controller, offsetsPartitionCount } = this.#options
    this.#topicCreation ??= controller()
      .ensureOffsetsTopic(offsetsPartitionCount)
      .finally(() => {
        this.#topicCreation = null
      })
    return this.#topicCreation
  }
}

function noCoordinatorError(partition: number | null): StratalogError {
  if (partition === null) return new StratalogError('COORDINATOR_NOT_AVAILABLE')
  const text = `${OFFSETS_TOPIC}-${partition}, which stores the group, has no leader at the moment`
  return new StratalogError('COORDINATOR_NOT_AVAILABLE', text, { topic: OFFSETS_TOPIC, partition })
}
