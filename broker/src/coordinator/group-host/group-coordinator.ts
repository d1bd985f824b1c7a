/**
 * This broker's group coordinator, with one GroupCoordinatorPartition per local replica of the offsets topic.
 * A group is stored in the partition that its id hashes to, and the leader of that partition is its coordinator.
 */
import { partitionForKey, StratalogError } from '@stratalog/proto'
import type { Partition } from '../../partition/partition.ts'
import { PartitionReplicatedLog } from '../../partition/partition-replicated-log.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import { SerialQueue } from '../../runtime/semaphore.ts'
import type { KeyValueStore } from '../../storage/key-value-store.ts'
import type { ClassicJoin, ClassicSync, JoinResponse, SyncResponse } from '../classic-groups/classic-types.ts'
import type { GroupPosition } from '../consumer-groups/group-progress.ts'
import type { GroupShard } from '../consumer-groups/group-shard.ts'
import type { GroupConfig, GroupSummary, HeartbeatRequest, HeartbeatResponse } from '../consumer-groups/group-types.ts'
import { NO_TOPICS, type TopicCatalog, topicsDelta } from '../consumer-groups/topic-catalog.ts'
import { HostedPartitions } from '../hosted-partitions.ts'
import type { ActiveCoordinator, HeartbeatWait, ShardCommand } from './active-coordinator.ts'
import { GroupCoordinatorPartition } from './group-coordinator-partition.ts'
import { GroupRecordStore } from './group-record-store.ts'

export interface GroupCoordinatorOptions {
  readonly store: KeyValueStore
  readonly config: GroupConfig
  /** Minimum log growth between checkpoints; see CheckpointWriter. */
  readonly checkpointBytesMin: number
  readonly clock: Clock
  /** Resolves when the topic catalog includes all metadata committed before the call. */
  readonly catchUpMetadata: () => Promise<void>
  readonly logger: EventLog
  /** Called when the stored state cannot be read or an invariant is violated. The broker must then stop. */
  readonly onFatal: (error: unknown) => void
}

/** The replicas of the offsets topic on this broker. */
export interface HostedReplicas {
  readonly topic: string
  /** The id of the offsets topic, as 32 hexadecimal digits. */
  readonly topicId: string
  /** The partition count of the whole offsets topic. */
  readonly partitionCount: number
  /** The open replicas of this broker. */
  readonly open: ReadonlyMap<number, Partition>
  /** Partitions that this broker should hold, open or not. */
  readonly assigned: ReadonlySet<number>
}

export function partitionOfGroup(groupId: string, partitionCount: number): number {
  return partitionForKey(Buffer.from(groupId), partitionCount)
}

export class GroupCoordinator {
  readonly #options: GroupCoordinatorOptions
  readonly #hostedPartitions = new HostedPartitions<ActiveCoordinator>()
  readonly #changes = new SerialQueue()
  /** Partitions that are not assigned to this broker and whose rows have already been removed from the store. */
  readonly #cleared = new Set<number>()
  /** The number of group rebalances since the broker started. */
  rebalanceCount = 0
  #hostedReplicas: HostedReplicas | null = null
  #topics: TopicCatalog = NO_TOPICS
  #closed = false

  constructor(options: GroupCoordinatorOptions) {
    this.#options = options
  }

  get heartbeatIntervalMs(): number {
    return this.#options.config.heartbeatIntervalMs
  }

  get config(): GroupConfig {
    return this.#options.config
  }

  get topics(): TopicCatalog {
    return this.#topics
  }

  /**
   * Opens and closes coordinator partitions to match the local replicas. For replicas that moved to other brokers, it
   * removes their rows from the key-value store. Resolves when that is done.
   */
  updateReplicas(hostedReplicas: HostedReplicas): Promise<void> {
    this.#hostedReplicas = hostedReplicas
    return this.#changes.run(() => this.#reconcilePartitions()).catch(this.#options.onFatal)
  }

  topicsChanged(topics: TopicCatalog): void {
    const delta = topicsDelta(this.#topics, topics)
    this.#topics = topics
    for (const active of this.activeCoordinators()) active.topicsChanged(delta)
  }

  /**
   * Runs a command on the group's coordinator, and resolves when it is committed.
   *
   * Errors: any error of the command or of CoordinatorPartition.active; OVERLOADED. After NOT_COORDINATOR or
   * COORDINATOR_LOAD_IN_PROGRESS the records may still be committed.
   */
  async run<Response>(groupId: string, command: ShardCommand<Response>): Promise<Response> {
    return await this.activeOf(groupId).run(groupId, command)
  }

  /** Like {@link run}, for a read that must see every acknowledged change, which a deposed leader may lack. */
  async runConfirmed<Response>(groupId: string, command: ShardCommand<Response>): Promise<Response> {
    await this.activeOf(groupId).whenLeadershipConfirmed()
    return await this.run(groupId, command)
  }

  /** Runs `work`, and commits all commands that it issues synchronously in one batch per partition. */
  batched<Value>(work: () => Value): Value {
    const flushes = Array.from(this.activeCoordinators(), (active) => active.beginBatch())
    try {
      return work()
    } finally {
      for (const flush of flushes) flush()
    }
  }

  /** Handles a heartbeat; see ActiveCoordinator.heartbeat. Errors: see {@link run}. */
  async heartbeat(request: HeartbeatRequest, wait: HeartbeatWait): Promise<HeartbeatResponse> {
    return await this.activeOf(request.groupId).heartbeat(request, wait)
  }

  /** See ActiveCoordinator.join. */
  async join(request: ClassicJoin, onGone: HeartbeatWait['onGone']): Promise<JoinResponse> {
    return await this.activeOf(request.groupId).join(request, onGone)
  }

  /** See ActiveCoordinator.sync. */
  async sync(request: ClassicSync): Promise<SyncResponse> {
    return await this.activeOf(request.groupId).sync(request)
  }

  /** Fails long-poll heartbeats and waiting JoinGroup and SyncGroup requests, because the broker is about to stop. */
  failWaitingRequests(): void {
    for (const active of this.activeCoordinators()) active.failParkedHeartbeats(new StratalogError('SHUTTING_DOWN'))
  }

  /** Reads the group's state, and resolves when that state is committed. Errors: see {@link run}. */
  read<Value>(groupId: string, query: (shard: GroupShard, nowMs: number) => Value | StratalogError): Promise<Value> {
    return this.run(groupId, (shard, nowMs) => {
      const response = query(shard, nowMs)
      return response instanceof StratalogError ? response : { records: [], response, wakes: [], events: [] }
    })
  }

  list(): GroupSummary[] {
    return [...this.activeCoordinators()].flatMap((active) => active.shard.list())
  }

  /** The positions of the groups that this broker coordinates. */
  positions(): GroupPosition[] {
    return [...this.activeCoordinators()].flatMap((active) => active.shard.positions())
  }

  /**
   * Returns the offsets of the first unfinished jobs in a topic. The result has one array, indexed by partition, for
   * each group that this broker coordinates; see GroupShard.
   */
  firstUnfinishedOffsets(topicId: string, partitionCount: number): readonly (readonly (number | null)[])[] {
    return [...this.activeCoordinators()].flatMap((active) => active.shard.firstOpenOffsets(topicId, partitionCount))
  }

  /** Whether this broker coordinates the group, and the group has started to consume the topic. */
  hasStartedOn(groupId: string, topicId: string): boolean {
    return [...this.activeCoordinators()].some((active) => active.shard.hasStartedOn(groupId, topicId))
  }

  /** Partitions whose groups this broker coordinates now. */
  activePartitions(): number[] {
    return this.#hostedPartitions.partitions(({ activeOrNull }) => activeOrNull !== null)
  }

  /** Partitions that this broker leads and whose groups it is still loading. */
  loadingPartitions(): number[] {
    return this.#hostedPartitions.partitions(({ isLoading }) => isLoading)
  }

  /** Problem descriptions for operators. */
  problems(): string[] {
    return this.#hostedPartitions.problems()
  }

  /** Closes all coordinator partitions. Waiting requests fail with SHUTTING_DOWN. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#changes.run(() => this.#closeAll(this.#hostedPartitions.partitions()))
  }

  async #reconcilePartitions(): Promise<void> {
    const hostedReplicas = this.#hostedReplicas
    if (hostedReplicas === null || this.#closed) return
    const { open, assigned, partitionCount, topicId } = hostedReplicas
    await this.#closeAll(this.#hostedPartitions.stalePartitions(open))
    for (const [partition, replica] of open) {
      if (this.#hostedPartitions.get(partition) === undefined) await this.#open(hostedReplicas, partition, replica)
    }
    for (let partition = 0; partition < partitionCount; partition++) {
      if (assigned.has(partition)) this.#cleared.delete(partition)
      else if (!this.#cleared.has(partition)) {
        await new GroupRecordStore(this.#options.store, topicId, partition).clear()
        this.#cleared.add(partition)
      }
    }
  }

  async #open({ topic, topicId }: HostedReplicas, partition: number, replica: Partition): Promise<void> {
    const { store } = this.#options
    const rows = new GroupRecordStore(store, topicId, partition)
    await rows.clearIfReplaced(replica.recoveryEpoch, replica.describe().generation)
    const coordinator = await GroupCoordinatorPartition.open({
      ...this.#options,
      topic,
      partition,
      log: new PartitionReplicatedLog(replica),
      store: rows,
      topics: () => this.#topics,
      onRebalance: () => this.rebalanceCount++,
    })
    this.#hostedPartitions.add(partition, replica, coordinator)
  }

  async #closeAll(partitions: readonly number[]): Promise<void> {
    for (const partition of partitions) await this.#hostedPartitions.close(partition)
  }

  /** The coordinators of the partitions that this broker leads. */
  activeCoordinators(): Generator<ActiveCoordinator> {
    return this.#hostedPartitions.activeCoordinators()
  }

  /** The coordinator of a group. Errors: see CoordinatorPartition.active. */
  activeOf(groupId: string): ActiveCoordinator {
    const hostedReplicas = this.#hostedReplicas
    if (hostedReplicas === null) throw this.#notCoordinator(null)
    return this.activeAt(partitionOfGroup(groupId, hostedReplicas.partitionCount))
  }

  /** The coordinator of one partition of the offsets topic. Errors: see {@link activeOf}. */
  activeAt(partition: number): ActiveCoordinator {
    const active = this.#hostedPartitions.get(partition)?.active ?? this.#notCoordinator(partition)
    if (active instanceof StratalogError) throw active
    return active
  }

  #notCoordinator(partition: number | null): StratalogError {
    const { topic } = this.#hostedReplicas ?? {}
    if (topic === undefined || partition === null) {
      return StratalogError.withoutStack('NOT_COORDINATOR', 'this cluster has no groups yet: call FindCoordinator')
    }
    return StratalogError.withoutStack('NOT_COORDINATOR', undefined, { topic, partition })
  }
}
