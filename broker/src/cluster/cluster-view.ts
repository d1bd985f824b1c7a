/**
 * The cluster as this broker sees it.
 *
 * Leaders and live brokers are known without asking. Reports are fetched from all brokers at once when a client asks, for about a
 * second at most; a broker that does not answer is reported instead of awaited.
 */
import { StratalogError } from '@stratalog/proto'
import type { PartitionImage } from '../metadata/metadata-image.ts'
import type { Partition } from '../partition/partition.ts'
import type { DeletionOutcome } from '../partition/record-deletion.ts'
import type { Peers } from '../peer/peer-port.ts'
import type { PeerRequestType } from '../peer/peer-requests.ts'
import type { PartitionProblem } from '../replicas/replica-registry.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { RaftGroupTable } from '../replication/raft-group-table.ts'
import { Listeners } from '../runtime/listeners.ts'
import type { DiskSpace } from '../storage/file-system.ts'
import type { BrokerContext } from './broker-context.ts'
import {
  type BrokerTroubles,
  type ProcessInfo,
  replicaStatuses,
  reportBroker,
  reportLed,
  statusWithoutLeader,
} from './broker-report.ts'
import type {
  BrokerLiveness,
  BrokerStatus,
  DeletionOrder,
  PartitionFilter,
  PartitionLeader,
  PartitionLeaders,
  PartitionStatus,
  QuorumStatus,
} from './cluster-types.ts'
import { waitForCluster } from './cluster-wait.ts'
import { LeaderRequests, unlessRefused } from './leader-requests.ts'
import type { LeaderTable } from './leader-table.ts'
import { LostBrokers } from './lost-brokers.ts'
import { BROKER_REPORT, LED_PARTITIONS, METADATA_END, QUORUM } from './peer-requests.ts'
import { standInOf } from './stand-in.ts'

export interface ClusterViewOptions {
  readonly onImageChange: (listener: () => void) => () => void
  /** This broker's replica of the metadata log. */
  readonly metadata: () => Partition
  readonly groups: RaftGroupTable
  readonly peers: Pick<Peers, 'isUp'>
  readonly leaders: LeaderTable
  /** The highest feature level that a broker knows, this one too; null for one that is not up. */
  readonly featureLevelMaxOf: (brokerId: number) => number | null
  readonly replicaProblems: () => readonly PartitionProblem[]
  readonly foundingId: () => string | null
  readonly process: () => ProcessInfo
  /** What is wrong with this broker apart from its partitions. */
  readonly troubles: () => BrokerTroubles
}

/** Longer than that of the request type: no client waits for it, and links may be slow. */
const APPLIED_OFFSET_TIMEOUT_MS = 5000

/** One for each broker. */
export class ClusterView implements PartitionLeaders {
  readonly leaderRequests: LeaderRequests
  readonly #context: BrokerContext
  readonly #options: ClusterViewOptions
  readonly #listeners = new Listeners()
  readonly #lost = new LostBrokers()
  /** {@link changed} is about to be called. */
  #isChanging = false

  constructor(context: BrokerContext, options: ClusterViewOptions) {
    this.#context = context
    this.#options = options
    this.leaderRequests = new LeaderRequests(context, this)
    const { requests, registry, image } = context
    requests.serve(BROKER_REPORT, () => {
      return reportBroker(registry, this.replicaProblems(), options.process(), options.troubles(), this.#lost.all())
    })
    requests.serve(LED_PARTITIONS, ({ topics }) => {
      return reportLed(registry, image(), topics === null ? {} : { topics: new Set(topics) })
    })
    requests.serve(QUORUM, () => this.#ownQuorum())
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
    return this.#ifUp(known)
  }

  /** The last leader that has announced itself: it takes requests, which a leader that Raft names may not do yet. */
  servingLeaderOf(topicId: string, partition: number): PartitionLeader {
    return this.#ifUp(this.#options.leaders.get(topicId, partition))
  }

  #ifUp(leader: PartitionLeader): PartitionLeader {
    if (leader.leaderId === null || this.#isUp(leader.leaderId)) return leader
    return { leaderId: null, leaderEpoch: leader.leaderEpoch }
  }

  /**
   * Whom clients are to ask: the leader, or while an idle partition has none, the replica that will stand for election when it is
   * asked.
   */
  contactOf(topicId: string, placed: PartitionImage): PartitionLeader {
    const { partition } = placed
    const leader = this.leaderOf(topicId, partition)
    if (leader.leaderId !== null) return leader
    const { groups } = this.#options
    const group = groups.get(raftGroupKey(topicId, partition))
    if (group !== undefined) groups.inform(group)
    // Without a replica here that is not known: the other broker knows more in any case.
    if (group?.isDormant === false) return leader
    return { leaderId: standInOf(topicId, placed, (id) => this.#isUp(id)), leaderEpoch: leader.leaderEpoch }
  }

  /** How often a partition went from one leader to another, as far as this broker knows. */
  get takeoverCount(): number {
    return this.#options.leaders.takeoverCount
  }

  onChange(listener: () => void): () => void {
    return this.#listeners.add(listener)
  }

  /** As {@link changed}, once for all partitions of a turn of the event loop: after a failure there are thousands. */
  leadersChanged(): void {
    if (this.#isChanging) return
    this.#isChanging = true
    queueMicrotask(() => {
      this.#isChanging = false
      this.changed()
    })
  }

  /** A leader, a connection or the metadata changed. */
  changed(): void {
    const { image, clock } = this.#context
    this.#lost.update(image().brokers.keys(), (id) => this.#isUp(id), clock.nowMs())
    this.#listeners.notify()
  }

  /** See PeerIdentity.foundingId. */
  get foundingId(): string | null {
    return this.#options.foundingId()
  }

  /** The disk of this broker's data folder; null until it was measured. */
  get disk(): DiskSpace | null {
    return this.#options.process().disk ?? null
  }

  /** Replicas of this broker that are not served, or not rebuilt yet. */
  replicaProblems(): readonly PartitionProblem[] {
    return this.#options.replicaProblems()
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
   * Resolves when this broker has applied all metadata that was committed when it was called, but after about a second at the
   * latest. Never rejects.
   */
  async catchUp(): Promise<void> {
    const { image, clock, brokerId } = this.#context
    const controllerId = this.controllerId()
    if (controllerId === null || controllerId === brokerId) return
    const end = (await this.#ask(controllerId, METADATA_END, null))?.metadataOffset ?? 0
    const cluster = { onChange: this.#options.onImageChange }
    await waitForCluster(cluster, clock, () => image().metadataOffset >= end, METADATA_END.timeoutMs)
  }

  /** The metadata offset that a broker has applied; null if it does not respond. Never rejects. */
  async appliedOffsetOf(brokerId: number): Promise<number | null> {
    return (await this.#ask(brokerId, METADATA_END, null, APPLIED_OFFSET_TIMEOUT_MS))?.metadataOffset ?? null
  }

  /** Asks every broker for its report. By id. Never rejects. */
  async brokerStatuses(): Promise<readonly BrokerStatus[]> {
    const brokers = [...this.liveness()].sort(([a], [b]) => a - b)
    return await Promise.all(
      brokers.map(async ([brokerId, liveness]) => {
        const report = await this.#ask(brokerId, BROKER_REPORT, null)
        return { brokerId, ...liveness, featureLevelMax: this.#options.featureLevelMaxOf(brokerId), report }
      }),
    )
  }

  /** Asks the leaders. By topic name and partition. Never rejects. @param timeoutMs for answers of other brokers. */
  async partitionStatuses(filter: PartitionFilter = {}, timeoutMs?: number): Promise<readonly PartitionStatus[]> {
    const { image } = this.#context
    const request = { topics: filter.topics === undefined ? null : [...filter.topics] }
    const answers = await Promise.all(
      [...this.liveness().keys()].map((id) => this.#ask(id, LED_PARTITIONS, request, timeoutMs)),
    )
    // Of two brokers that both report a partition, the one with the later epoch leads it.
    const led = new Map<string, PartitionStatus>()
    for (const status of answers.flatMap((each) => each ?? [])) {
      const key = raftGroupKey(status.topicId, status.partition)
      if ((led.get(key)?.leaderEpoch ?? -1) < status.leaderEpoch) led.set(key, status)
    }
    const topics = [...image().topicsByName.values()]
      .filter(({ name }) => filter.topics === undefined || filter.topics.has(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
    return topics.flatMap(({ name, topicId, partitions }) =>
      partitions.map((wanted) => {
        const { partition } = wanted
        return (
          led.get(raftGroupKey(topicId, partition)) ??
          statusWithoutLeader({ topic: name, topicId, partition }, wanted, (id) => this.#isUp(id))
        )
      }),
    )
  }

  /**
   * Transfers leadership to another replica; resolves when {@link leaderOf} names it.
   *
   * @param toBrokerId null: the preferred leader, or if that is the leader already or cannot lead, any that can.
   * Errors: INELIGIBLE_REPLICA, ELIGIBLE_LEADERS_NOT_AVAILABLE, LEADER_NOT_AVAILABLE, REQUEST_TIMED_OUT.
   */
  transferLeadership(topicId: string, partition: number, toBrokerId: number | null): Promise<void> {
    return this.leaderRequests.transferLeadership(topicId, partition, toBrokerId)
  }

  /** Deletes records at the partition's leader. Errors: as of RecordDeletion.delete; LEADER_NOT_AVAILABLE, UNKNOWN_TOPIC_ID. */
  deleteRecords(order: DeletionOrder): Promise<DeletionOutcome> {
    return this.leaderRequests.deleteRecords(order)
  }

  /** Errors: LEADER_NOT_AVAILABLE when no leader of the controllers answers. */
  async quorum(): Promise<QuorumStatus> {
    const controllerId = this.controllerId()
    const answer = controllerId === null ? null : await this.#ask(controllerId, QUORUM, null)
    if (answer === null) throw new StratalogError('LEADER_NOT_AVAILABLE', 'no leader of the controllers answers')
    return answer
  }

  #ownQuorum(): QuorumStatus {
    const { brokerId, image } = this.#context
    const partition = this.#options.metadata()
    const { leaderId, leaderEpoch } = partition.describe()
    const { highWatermark, logEndOffset } = partition.bounds()
    const replicas = replicaStatuses(partition.replicaStates(), image().controllers, { brokerId, logEndOffset })
    return {
      leaderId,
      leaderEpoch,
      highWatermark,
      voters: replicas.filter(({ role }) => role !== 'learner'),
      learners: replicas.filter(({ role }) => role === 'learner'),
    }
  }

  #isUp(brokerId: number): boolean {
    return brokerId === this.#context.brokerId || this.#options.peers.isUp(brokerId)
  }

  /** Asks a broker, which may be this one; null when it is not up or does not answer in time. */
  async #ask<Request, Answer>(
    brokerId: number,
    type: PeerRequestType<Request, Answer>,
    request: Request,
    timeoutMs?: number,
  ): Promise<Answer | null> {
    if (!this.#isUp(brokerId)) return null
    return await unlessRefused(this.#context.requests.ask(brokerId, type, request, timeoutMs))
  }
}
