/**
 * This broker's view of the cluster.
 *
 * Leaders and live brokers are known locally. Status reports are fetched on demand from all brokers concurrently, with
 * a timeout of about a second. A broker that does not respond in time is listed without a report.
 */

import { partitionForKey, StratalogError } from '@stratalog/proto'
import { recoveryCountAt } from '@stratalog/proto/records'
import type { Difference } from '../controller/planner/plan.ts'
import type { BrokerImage, PartitionImage } from '../metadata/metadata-image.ts'
import { brokersWith, standbySiteOf } from '../metadata/sites.ts'
import type { Partition } from '../partition/partition.ts'
import type { DeletionOutcome } from '../partition/record-deletion.ts'
import type { Peers } from '../peer/peer-network.ts'
import type { PeerRequestType } from '../peer/peer-requests.ts'
import type { PartitionProblem } from '../replicas/replica-registry.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { RaftGroupTable } from '../replication/raft-group-table.ts'
import { Listeners } from '../runtime/listeners.ts'
import type { DiskSpace } from '../storage/file-system.ts'
import { afterElection } from './after-election.ts'
import type { BrokerContext } from './broker-context.ts'
import {
  buildBrokerReport,
  type HostProblems,
  ledPartitionStatuses,
  type ProcessInfo,
  replicaStatuses,
  statusWithoutLeader,
} from './broker-report.ts'
import type {
  BrokerLiveness,
  BrokerStatus,
  DeleteRecordsRequest,
  PartitionFilter,
  PartitionLeader,
  PartitionLeaders,
  PartitionStatus,
  QuorumStatus,
  ReportedDiskFault,
} from './cluster-types.ts'
import { waitForCluster } from './cluster-wait.ts'
import type { DiskHealth } from './disk-health.ts'
import { InSyncReplicas } from './in-sync-replicas.ts'
import { LeaderRequests, nullOnError } from './leader-requests.ts'
import type { LeaderTable } from './leader-table.ts'
import { LostBrokers } from './lost-brokers.ts'
import { BROKER_REPORT, LED_PARTITIONS, METADATA_END, QUORUM } from './peer-requests.ts'

export interface ClusterViewOptions {
  readonly onImageChange: (listener: () => void) => () => void
  /** This broker's replica of the metadata log. */
  readonly metadata: () => Partition
  readonly groups: RaftGroupTable
  readonly peers: Pick<Peers, 'isUp'>
  readonly leaders: LeaderTable
  readonly disks: Pick<DiskHealth, 'fault' | 'hasFault'>
  readonly hasExpiredCertificate: (brokerId: number) => boolean
  /** Returns the highest feature level that a broker (including this one) supports; null if it is down. */
  readonly featureLevelMaxOf: (brokerId: number) => number | null
  readonly replicaProblems: () => readonly PartitionProblem[]
  readonly foundingId: () => string | null
  readonly differences: () => readonly Difference[]
  readonly process: () => ProcessInfo
  /** Returns this broker's problems that do not concern a partition. */
  readonly hostProblems: () => HostProblems
}

/**
 * Timeout of {@link ClusterView.appliedOffsetOf}. It exceeds the default for METADATA_END, because no client waits for
 * this query and links may be slow.
 */
const APPLIED_OFFSET_TIMEOUT_MS = 5000

export class ClusterView implements PartitionLeaders {
  readonly leaderRequests: LeaderRequests
  readonly inSyncReplicas: InSyncReplicas
  readonly #context: BrokerContext
  readonly #options: ClusterViewOptions
  readonly #listeners = new Listeners()
  #recoveryCount = 0
  readonly #lostBrokers = new LostBrokers()
  /** Whether a call of {@link notifyChanged} is scheduled. */
  #isNotificationScheduled = false

  constructor(context: BrokerContext, options: ClusterViewOptions) {
    this.#context = context
    this.#options = options
    this.leaderRequests = new LeaderRequests(context, this)
    this.inSyncReplicas = new InSyncReplicas(context, (brokerId) => this.#isUp(brokerId))
    const { requests, registry, image } = context
    requests.serve(BROKER_REPORT, () =>
      buildBrokerReport(
        registry,
        this.replicaProblems(),
        options.process(),
        options.hostProblems(),
        this.#lostBrokers.all(),
      ),
    )
    requests.serve(LED_PARTITIONS, ({ topics }) => {
      return ledPartitionStatuses(registry, image(), topics === null ? {} : { topics: new Set(topics) })
    })
    requests.serve(QUORUM, () => this.#localQuorumStatus())
    requests.serve(METADATA_END, () => ({ metadataOffset: image().metadataOffset }))
  }

  leaderOf(topicId: string, partition: number): PartitionLeader {
    const { groups, leaders } = this.#options
    const announced = leaders.get(topicId, partition)
    const group = groups.get(raftGroupKey(topicId, partition))
    const known =
      group !== undefined && group.leaderEpoch >= announced.leaderEpoch
        ? { leaderId: group.leaderId, leaderEpoch: group.leaderEpoch }
        : announced
    return this.#clearLeaderIfDown(known)
  }

  /**
   * Returns the last leader that announced itself. A leader announces itself only once it serves requests, whereas
   * {@link leaderOf} may return a newly elected leader that does not serve yet.
   */
  servingLeaderOf(topicId: string, partition: number): PartitionLeader {
    return this.#clearLeaderIfDown(this.#options.leaders.get(topicId, partition))
  }

  #clearLeaderIfDown(leader: PartitionLeader): PartitionLeader {
    if (leader.leaderId === null || this.#isUp(leader.leaderId)) return leader
    return { leaderId: null, leaderEpoch: leader.leaderEpoch }
  }

  /**
   * Returns the broker that clients should contact, normally the leader. A *dormant* partition has no leader and elects
   * one on demand. For such a partition, this returns the replica that will start an election on the first request.
   */
  brokerToContact(topicId: string, partitionImage: PartitionImage): PartitionLeader {
    const { partition } = partitionImage
    const leader = this.leaderOf(topicId, partition)
    if (leader.leaderId !== null) return leader
    const { groups } = this.#options
    const group = groups.get(raftGroupKey(topicId, partition))
    if (group !== undefined) groups.deliverPeerEvents(group)
    // Without a local replica, this broker cannot know whether the partition is dormant. Either way, a broker that has
    // a replica is the better contact.
    if (group?.isDormant === false) return leader
    return {
      leaderId: contactReplicaOf(
        topicId,
        partitionImage,
        (id) => this.#isUp(id),
        (id) => !this.#options.hasExpiredCertificate(id) && !this.hasDiskFault(id),
      ),
      leaderEpoch: leader.leaderEpoch,
    }
  }

  /** Number of leader changes that this broker has observed. */
  get leaderChangeCount(): number {
    return this.#options.leaders.leaderChangeCount
  }

  onChange(listener: () => void): () => void {
    return this.#listeners.add(listener)
  }

  /**
   * Schedules {@link notifyChanged} as a microtask. Calls are coalesced, because a broker failure changes the leaders
   * of thousands of partitions.
   */
  scheduleNotification(): void {
    if (this.#isNotificationScheduled) return
    this.#isNotificationScheduled = true
    queueMicrotask(() => {
      this.#isNotificationScheduled = false
      this.notifyChanged()
    })
  }

  /** Notifies listeners that a leader, a connection or the metadata changed. */
  notifyChanged(): void {
    const { image, clock } = this.#context
    this.#lostBrokers.update(image().brokers.keys(), (id) => this.#isUp(id), clock.nowMs())
    this.#listeners.notify()
  }

  /** The random id chosen when the cluster was first formed; null while it is unknown. See PeerIdentity.foundingId. */
  get foundingId(): string | null {
    return this.#options.foundingId()
  }

  /** See `History` in common.proto. */
  get history(): { foundingId: string; recoveryCount: number; hasSites: boolean; isCutOff: boolean } {
    const { brokerId, image } = this.#context
    const { brokers, sites } = image()
    // The epoch is 0 for a moment while the replica of the metadata log is replaced.
    this.#recoveryCount = Math.max(this.#recoveryCount, recoveryCountAt(this.#options.metadata().bounds().leaderEpoch))
    const hasSites = sites.active !== null
    const isRemoteAndUp = (broker: BrokerImage): boolean =>
      broker.site !== brokers.get(brokerId)?.site && this.#isUp(broker.brokerId)
    const isCutOff = hasSites && ![...brokers.values()].some(isRemoteAndUp)
    return { foundingId: this.foundingId ?? '', recoveryCount: this.#recoveryCount, hasSites, isCutOff }
  }

  /** The total and free space on the disk of this broker's data directory; null until the first measurement. */
  get disk(): DiskSpace | null {
    return this.#options.process().disk ?? null
  }

  /** The fault of this broker's disk, or null. */
  get diskFault(): ReportedDiskFault | null {
    return this.#options.disks.fault
  }

  /** Whether a broker, which may be this one, has reported a disk fault. */
  hasDiskFault(brokerId: number): boolean {
    return this.#options.disks.hasFault(brokerId)
  }

  /** The notices of this broker alone. */
  get ownNotices(): readonly string[] {
    return this.#options.process().notices ?? []
  }

  /** See ClusterReconciler.differences. */
  get differences(): readonly Difference[] {
    return this.#options.differences()
  }

  /** Replicas of this broker that are not served, or not rebuilt yet. */
  replicaProblems(): readonly PartitionProblem[] {
    return this.#options.replicaProblems()
  }

  /** The problems of this broker that concern neither its replicas nor its disk. */
  reportedProblems(): HostProblems['others'] {
    return this.#options.hostProblems().others
  }

  liveness(): ReadonlyMap<number, BrokerLiveness> {
    const liveness = new Map<number, BrokerLiveness>()
    for (const { brokerId, isDrained, isDecommissioning } of this.#context.image().brokers.values()) {
      liveness.set(brokerId, { isUp: this.#isUp(brokerId), isDrained, isDecommissioning })
    }
    return liveness
  }

  /** The leader of the metadata log; null while none is known. */
  controllerId(): number | null {
    const { leaderId } = this.#options.metadata().describe()
    return leaderId !== null && this.#isUp(leaderId) ? leaderId : null
  }

  /**
   * Resolves when this broker has applied all metadata that was committed at the time of the call, or after about a
   * second. Never rejects.
   * @returns whether it has.
   */
  async catchUpMetadata(): Promise<boolean> {
    const { image, clock, brokerId } = this.#context
    const controllerId = this.controllerId()
    if (controllerId === null || controllerId === brokerId) return controllerId !== null
    const end = (await this.#query(controllerId, METADATA_END, null))?.metadataOffset
    if (end === undefined) return false
    const cluster = { onChange: this.#options.onImageChange }
    await waitForCluster(cluster, clock, () => image().metadataOffset >= end, METADATA_END.timeoutMs)
    return image().metadataOffset >= end
  }

  /** The metadata offset that a broker has applied; null if it does not respond. Never rejects. */
  async appliedOffsetOf(brokerId: number): Promise<number | null> {
    return (await this.#query(brokerId, METADATA_END, null, APPLIED_OFFSET_TIMEOUT_MS))?.metadataOffset ?? null
  }

  /** Queries every broker for its report. Sorted by id. Never rejects. */
  async brokerStatuses(): Promise<readonly BrokerStatus[]> {
    const brokers = [...this.liveness()].sort(([a], [b]) => a - b)
    return await Promise.all(
      brokers.map(async ([brokerId, liveness]) => {
        const report = await this.#query(brokerId, BROKER_REPORT, null)
        return { brokerId, ...liveness, featureLevelMax: this.#options.featureLevelMaxOf(brokerId), report }
      }),
    )
  }

  /**
   * Queries the leaders for the status of their partitions. Sorted by topic name and partition. Never rejects.
   * @param timeoutMs timeout for the responses of other brokers.
   */
  async partitionStatuses(filter: PartitionFilter = {}, timeoutMs?: number): Promise<readonly PartitionStatus[]> {
    const { image } = this.#context
    const request = { topics: filter.topics === undefined ? null : [...filter.topics] }
    const responses = await Promise.all(
      brokersWith(image(), 'active', 'switching').map(({ brokerId: id }) =>
        this.#query(id, LED_PARTITIONS, request, timeoutMs),
      ),
    )
    // If two brokers report the same partition, the one with the higher epoch is the leader.
    const statusByKey = new Map<string, PartitionStatus>()
    for (const status of responses.flatMap((each) => each ?? [])) {
      const key = raftGroupKey(status.topicId, status.partition)
      if ((statusByKey.get(key)?.leaderEpoch ?? -1) < status.leaderEpoch) statusByKey.set(key, status)
    }
    const topics = [...image().topicsByName.values()]
      .filter(({ name }) => filter.topics === undefined || filter.topics.has(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
    return topics.flatMap(({ name, topicId, partitions }) =>
      partitions.map((partitionImage) => {
        const { partition } = partitionImage
        return (
          statusByKey.get(raftGroupKey(topicId, partition)) ??
          statusWithoutLeader({ topic: name, topicId, partition }, partitionImage, (id) => this.#isUp(id))
        )
      }),
    )
  }

  /**
   * Transfers leadership to another replica, and resolves when {@link leaderOf} returns it.
   *
   * @param toBrokerId null selects the preferred leader or, if that already leads or cannot lead, any eligible replica.
   * Errors: INELIGIBLE_REPLICA, ELIGIBLE_LEADERS_NOT_AVAILABLE, LEADER_NOT_AVAILABLE, REQUEST_TIMED_OUT.
   */
  transferLeadership(topicId: string, partition: number, toBrokerId: number | null): Promise<void> {
    return this.leaderRequests.transferLeadership(topicId, partition, toBrokerId)
  }

  /**
   * Deletes records at the partition's leader.
   * Errors: LEADER_NOT_AVAILABLE, UNKNOWN_TOPIC_ID, and any error of RecordDeletion.delete.
   */
  deleteRecords(request: DeleteRecordsRequest): Promise<DeletionOutcome> {
    return this.leaderRequests.deleteRecords(request)
  }

  /** Queries the active controller for the metadata quorum's status. Errors: LEADER_NOT_AVAILABLE if none responds. */
  async quorum(): Promise<QuorumStatus> {
    const controllerId = this.controllerId()
    const response = controllerId === null ? null : await this.#query(controllerId, QUORUM, null)
    if (response === null) throw new StratalogError('LEADER_NOT_AVAILABLE', 'no active controller responds')
    return response
  }

  /** Like {@link quorum}, but rides out the election of a controller. */
  async quorumAfterElection(): Promise<QuorumStatus> {
    return (await afterElection(this.#context.clock, () => nullOnError(this.quorum()))) ?? (await this.quorum())
  }

  #localQuorumStatus(): QuorumStatus {
    const { brokerId, image } = this.#context
    const partition = this.#options.metadata()
    const { leaderId, leaderEpoch } = partition.describe()
    const { highWatermark, logEndOffset } = partition.bounds()
    // While the members change, the cluster still depends on the old voters, so a new one counts as a learner.
    const { votersOutgoing } = partition.members()
    const states = partition.replicaStates().map((state) => {
      const isIncoming = votersOutgoing.length > 0 && !votersOutgoing.includes(state.nodeId)
      return isIncoming ? { ...state, role: 'learner' as const } : state
    })
    const replicas = replicaStatuses(states, image().controllers, { brokerId, logEndOffset })
    const hasSites = standbySiteOf(image()) !== null
    return {
      leaderId,
      leaderEpoch,
      highWatermark,
      voters: replicas.filter(({ role }) => role !== 'learner'),
      learners: replicas
        .filter(({ role }) => role === 'learner')
        .map((learner) => ({ ...learner, ...(hasSites && partition.standbyLag(learner)) })),
    }
  }

  #isUp(brokerId: number): boolean {
    return brokerId === this.#context.brokerId || this.#options.peers.isUp(brokerId)
  }

  /** Queries a broker, which may be this one. Returns null if it is down or does not respond in time. */
  async #query<Request, Response>(
    brokerId: number,
    type: PeerRequestType<Request, Response>,
    request: Request,
    timeoutMs?: number,
  ): Promise<Response | null> {
    if (!this.#isUp(brokerId)) return null
    return await nullOnError(this.#context.requests.send(brokerId, type, request, timeoutMs))
  }
}

/**
 * Selects the replica that clients are sent to while a partition is dormant, that is, idle and without a leader. The
 * first client request makes that replica start an election.
 *
 * Returns the broker of the preferred replica. If that broker is down, a hash of the partition selects a live replica,
 * which spreads the failed broker's partitions over the others. All brokers that agree on which brokers are up choose
 * the same replica. Returns null if too few replicas are up to elect a leader.
 * @param isReachable whether a live broker can serve clients. Others are chosen only if none can.
 */
export function contactReplicaOf(
  topicId: string,
  { partition, replicas }: Pick<PartitionImage, 'partition' | 'replicas'>,
  isUp: (brokerId: number) => boolean,
  isReachable: (brokerId: number) => boolean = () => true,
): number | null {
  const liveReplicas = replicas.filter(({ brokerId }) => isUp(brokerId))
  if (2 * liveReplicas.length <= replicas.length) return null
  const reachable = liveReplicas.filter(({ brokerId }) => isReachable(brokerId))
  const candidates = reachable.length > 0 ? reachable : liveReplicas
  if (candidates[0] === replicas[0]) return candidates[0]!.brokerId
  return candidates[partitionForKey(`${topicId}-${partition}`, candidates.length)]!.brokerId
}
