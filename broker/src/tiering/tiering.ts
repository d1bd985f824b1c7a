/**
 * Tiered storage on one broker: uploads, local retention, reads from the bucket, and the deletion of history. It exists
 * only if the broker has a bucket, and its code is not loaded otherwise.
 *
 * Invariant: acknowledgement, replication, elections and the start of a broker never wait for the bucket.
 */

import { addLender, FORMAT_LIMITS } from '@stratalog/bucket'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import { FENCE_BUCKET } from '../cluster/recovery/peer-requests.ts'
import type { PartitionConfig } from '../config/partition-config.ts'
import { historyModeOf } from '../config/remote-storage-rules.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import type { TopicOrigin } from '../metadata/topic-origin.ts'
import type { ColdReads } from '../partition/cold-path.ts'
import type { Partition } from '../partition/partition.ts'
import type { PartitionOrigin } from '../partition/partition-types.ts'
import { MemoryLeases } from '../runtime/memory-leases.ts'
import type { ReportedProblem } from '../runtime/reported-problem.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { createPace } from '../runtime/token-bucket.ts'
import type { StoreOperation } from '../storage/key-value-store.ts'
import { attachHistory, type StoredHistory } from './attached-history.ts'
import { type BrokerProbe, BucketProbe } from './bucket-probe.ts'
import type { RequestCount } from './bucket-requests.ts'
import { CachedReads } from './cached-reads.ts'
import { ClusterUploads } from './cluster-uploads.ts'
import { deleteDueHistories, deletedHistoryRows } from './deleted-histories.ts'
import { expiredHistoryBytes, historyRetention } from './expiring-history.ts'
import { FencedBucket } from './fenced-bucket.ts'
import { HistoryCache } from './history-cache.ts'
import { HistoryChecks } from './history-checks.ts'
import { originOf, partitionStore } from './history-directories.ts'
import { ObjectRepairs } from './object-repairs.ts'
import { BUCKET_ORIGIN } from './peer-requests.ts'
import { PointerExchange } from './pointer-exchange.ts'
import { SurvivingHistories } from './surviving-histories.ts'
import type { TieringContext } from './tiered-replica.ts'
import { TieredReplica } from './tiered-replica.ts'
import { TieringProblems } from './tiering-problems.ts'
import type { TieredReplicaStatus, TieringHost, TieringOptions } from './tiering-types.ts'

const TICK_MS = 500
const FENCE_INTERVAL_MS = 2000
const ROUND_INTERVAL_MS = 10_000
const DELETION_INTERVAL_MS_MAX = 60_000
const IN_FLIGHT_MAX = { rounds: 32, sweeps: 2, verifications: 16 }
/** The shares of `remote.storage.memory.bytes`. */
const MEMORY_SHARES = { uploads: 1 / 4, index: 1 / 8, blocks: 5 / 8 }

export class Tiering {
  readonly coldReads: ColdReads
  readonly #host: TieringHost
  readonly #options: TieringOptions & { readonly bucket: FencedBucket }
  readonly #shared: TieringContext
  readonly #uploadMemory: MemoryLeases
  readonly #exchange: PointerExchange
  readonly #probe: BucketProbe
  readonly #repairs: ObjectRepairs
  readonly #clusterUploads: ClusterUploads
  readonly #checks: HistoryChecks
  readonly #problems: TieringProblems
  readonly #replicas = new Map<Partition, TieredReplica>()
  readonly #tasks = new Set<Promise<void>>()
  readonly #abort = new AbortController()
  #cancelTimers: readonly (() => void)[] = []
  #isDeletingHistories = false

  constructor(host: TieringHost, given: TieringOptions) {
    const options = { ...given, bucket: new FencedBucket(given.bucket, host) }
    this.#host = host
    this.#options = options
    this.#problems = new TieringProblems(host.clock, host.logger)
    this.#uploadMemory = new MemoryLeases(options.memoryBytes * MEMORY_SHARES.uploads)
    this.#shared = this.#newShared()
    this.#repairs = new ObjectRepairs(this.#shared)
    this.#clusterUploads = new ClusterUploads(this.#shared)
    this.coldReads = new CachedReads(this.#shared, this.#repairs, new SurvivingHistories(this.#shared))
    this.#checks = new HistoryChecks(this.#shared, () => this.#replicas.values())
    this.#exchange = new PointerExchange(this.#shared)
    this.#probe = new BucketProbe(host, options.bucket)
    host.requests.serve(FENCE_BUCKET, () => options.bucket.fence({ signal: this.#abort.signal }).then(() => null))
    host.requests.serve(BUCKET_ORIGIN, (partition) => this.#leaderOf(partition).describeOrigin())
  }

  /** The bucket's location, without credentials. */
  get url(): string {
    return this.#options.bucket.url
  }

  get requestCounts(): readonly RequestCount[] {
    return this.#options.bucketRequests.counts
  }

  /** The memory that upload buffers and caches use now. */
  get memoryBytes(): number {
    return this.#uploadMemory.usedBytes + this.#shared.cache.usedBytes
  }

  /** Starts the background work. Call it once the partitions are open. */
  start(): void {
    const { clock } = this.#host
    const deletionIntervalMs = Math.min(DELETION_INTERVAL_MS_MAX, this.#options.deleteDelayMs / 2)
    this.#cancelTimers = [
      clock.every(TICK_MS, () => this.#tick()),
      clock.every(
        FENCE_INTERVAL_MS,
        () => void this.#track(this.#options.bucket.watch({ signal: this.#abort.signal })),
      ),
      clock.every(deletionIntervalMs, () => this.#deleteHistories()),
    ]
  }

  /** Cancels all requests, and waits for the background work to end. */
  async close(): Promise<void> {
    for (const cancel of this.#cancelTimers) cancel()
    this.#abort.abort()
    for (const replica of this.#replicas.values()) replica.stopLeading()
    await this.#options.bucket.close()
    while (this.#tasks.size > 0) await Promise.all(this.#tasks)
  }

  /** Returns the key-value rows that must be written atomically with these metadata records. */
  extraWrites(records: readonly MetadataRecord[], before: MetadataImage): readonly StoreOperation[] {
    return deletedHistoryRows(records, before, this.#host.clock.nowMs())
  }

  /** The status of this broker's replicas that are or were tiered. */
  statuses(): TieredReplicaStatus[] {
    return Array.from(this.#replicas.values(), (replica) => replica.status())
  }

  /** Describes this broker's current failures, one sentence each. */
  problems(): readonly ReportedProblem[] {
    return this.#problems.describe(this.statuses(), this.#exchange.problem)
  }

  /** Like {@link problems}, but without those that {@link statuses} reports. */
  brokerProblems(): readonly string[] {
    return this.#problems.describe([], this.#exchange.problem).map(({ text }) => text)
  }

  /**
   * Uploads the committed records of a partition that this broker leads.
   * @param overwrites whether the log replaces the records in the bucket that contradict it.
   * @returns the end of its history. Errors: NOT_LEADER_OR_FOLLOWER; the bucket's.
   */
  async sync(partition: TopicIdPartition, overwrites = false): Promise<number> {
    return await this.#leaderOf(partition).sync(overwrites)
  }

  /** Checks the cluster manifest, and the histories that were checked least recently. {@link problems} has the outcome. */
  async checkNow(): Promise<void> {
    await Promise.all([this.#checks.checkNow(), this.#clusterUploads.checkNow()])
  }

  /** Writes the cluster manifest now. Errors: as {@link ClusterUploads.sync}. */
  syncCluster(overwrites = false): Promise<void> {
    return this.#clusterUploads.sync(overwrites)
  }

  /**
   * Restores a topic from the bucket, whose objects are then kept until it has copied them. Errors: see {@link attachHistory}.
   * @param create creates the topic, and returns its id.
   */
  async attachHistory(
    history: StoredHistory,
    name: string,
    create: (origin: TopicOrigin) => Promise<{ readonly topicId: Buffer }>,
  ): Promise<void> {
    const { bucket } = this.#options
    const { signal } = this.#abort
    const borrower = { clusterId: this.#host.image().clusterId!, directoryName: name }
    const origin = await attachHistory(bucket, history, borrower, signal)
    const { topicId } = await create({ ...origin, restoredAtMs: Math.floor(this.#host.clock.nowMs()) })
    const partitions = origin.partitions.flatMap((each, partition) => (each === null ? [] : partition))
    if (partitions.length === 0) return
    await addLender(bucket, { ...borrower, topicId: topicId.toString('hex') }, history, partitions, { signal })
  }

  /** Asks a partition's leader for the history that a fork begins with. Errors: see TieredReplica.describeOrigin. */
  async requestOrigin(leaderId: number | null, partition: TopicIdPartition): Promise<PartitionOrigin | null> {
    if (leaderId === null)
      throw new StratalogError('LEADER_NOT_AVAILABLE', `partition ${partition.partition} has no leader`)
    return await this.#host.requests.send(leaderId, BUCKET_ORIGIN, partition)
  }

  /**
   * Tests the bucket from every live broker.
   * @param repeatsChecks whether brokers whose store has passed all checks before run them again.
   */
  probeCluster(repeatsChecks = false): Promise<readonly BrokerProbe[]> {
    return this.#probe.probeCluster(repeatsChecks)
  }

  /** The additional bytes that a partition would delete from the bucket with this config. Errors: the bucket's. */
  async expiringBytes(partition: TopicIdPartition, config: PartitionConfig): Promise<number> {
    const history = this.#find(partition)?.history
    const pointer = history?.readPointer ?? null
    if (history === undefined || pointer === null || history.mode === 'delete') return 0
    if (historyModeOf(config) === 'delete') return pointer.bytes
    // A mirror follows the log, whose expiring bytes the caller counts.
    if (pointer.mirror !== undefined) return 0
    const { cache, storeOf } = this.#shared
    const store = storeOf(partition)
    const manifest = await cache.manifest(store, pointer)
    const nowMs = this.#host.clock.nowMs()
    const localBytes = history.bytesFrom(pointer.endOffset)
    const expiredBytes = async (each: PartitionConfig): Promise<number> => {
      const retention = historyRetention(each, this.#host.image().topicsById.get(partition.topicId), nowMs)
      return await expiredHistoryBytes(manifest, (page) => cache.page(store, page), retention, nowMs, localBytes)
    }
    return Math.max(0, (await expiredBytes(config)) - (await expiredBytes(history.config)))
  }

  #tick(): void {
    const { registry, diskPressure } = this.#host
    this.#shared.cache.tick()
    const open = new Set<Partition>()
    for (const partition of registry.all()) if (this.#replicaOf(partition) !== null) open.add(partition)
    const pressure = diskPressure()
    for (const [partition, replica] of this.#replicas) {
      if (open.has(partition)) replica.tick(pressure)
      else {
        replica.stopLeading()
        this.#replicas.delete(partition)
      }
    }
    this.#checks.tick()
    this.#exchange.publish(this.#replicas.values())
    this.#clusterUploads.tick()
  }

  #leaderOf(partition: TopicIdPartition): TieredReplica {
    const replica = this.#find(partition)
    if (replica === null || !replica.partition.isServing) throw new StratalogError('NOT_LEADER_OR_FOLLOWER')
    return replica
  }

  #find({ topicId, partition }: TopicIdPartition): TieredReplica | null {
    const { image, registry } = this.#host
    const topic = image().topicsById.get(topicId)
    const found = topic === undefined ? null : registry.get(topic.name, partition, Buffer.from(topicId, 'hex'))
    return found === null || isStratalogError(found) ? null : this.#replicaOf(found)
  }

  /** Returns null for a partition that was never tiered, has failed, or whose topic is being deleted. */
  #replicaOf(partition: Partition): TieredReplica | null {
    const { history } = partition
    if (history === null || this.#abort.signal.aborted || partition.anyReplicaState().kind !== 'serving') return null
    const known = this.#replicas.get(partition)
    if (known !== undefined) return known
    if (!this.#host.image().topicsById.has(partition.topicId.toString('hex'))) return null
    const replica = new TieredReplica(partition, history, this.#shared)
    this.#replicas.set(partition, replica)
    return replica
  }

  #deleteHistories(): void {
    if (this.#isDeletingHistories) return
    this.#isDeletingHistories = true
    const { bucket, deleteDelayMs } = this.#options
    const deleting = deleteDueHistories(this.#host, bucket, deleteDelayMs, this.#abort.signal).then(
      () => this.#problems.record('deleting the history of deleted topics', null),
      (error: unknown) => this.#problems.record('deleting the history of deleted topics', error),
    )
    void this.#track(
      deleting.finally(() => {
        this.#isDeletingHistories = false
      }),
    )
  }

  #track(task: Promise<void>): Promise<void> {
    this.#tasks.add(task)
    void task.then(() => this.#tasks.delete(task))
    return task
  }

  #newShared(): TieringContext {
    const host = this.#host
    const { clock } = host
    const { bucket, memoryBytes, limits = FORMAT_LIMITS, roundIntervalMs = ROUND_INTERVAL_MS } = this.#options
    const { signal } = this.#abort
    const cache = new HistoryCache({
      indexBytes: memoryBytes * MEMORY_SHARES.index,
      blockBytes: memoryBytes * MEMORY_SHARES.blocks,
      clock,
      pace: createPace(clock, this.#options.downloadBytesPerSecond, signal),
      signal,
      limits,
      onLoaded: (key, error) => this.#problems.recordRead(key, error),
    })
    return {
      host,
      options: this.#options,
      problems: this.#problems,
      cache,
      budget: {
        reserve: (bytes) => this.#uploadMemory.reserve(bytes),
        pace: createPace(clock, this.#options.uploadBytesPerSecond, signal),
        hash: this.#options.hash,
      },
      limits,
      roundLimits: { objectBytesMax: limits.objectBytesMax, intervalMs: roundIntervalMs },
      roundSlots: new Semaphore(IN_FLIGHT_MAX.rounds),
      sweepSlots: new Semaphore(IN_FLIGHT_MAX.sweeps),
      verificationSlots: new Semaphore(IN_FLIGHT_MAX.verifications),
      signal,
      storeOf: (partition) => partitionStore(bucket, host.image(), partition),
      originOf: (partition) => originOf(bucket, host.image(), partition),
      repair: (partition, object) => this.#repairs.run(partition, object),
      track: (task) => this.#track(task),
      replicaOf: (partition) => this.#find(partition),
      onPointerChanged: ({ partition }) => {
        const replica = this.#replicas.get(partition)
        if (replica !== undefined && !signal.aborted) this.#exchange.publish([replica])
      },
    }
  }
}
