/**
 * Several brokers that replicate one partition, without a real network. The partitions are real, on fake disks and
 * stores. The test moves the clock and delivers, drops or delays messages. Deterministic by seed.
 *
 * Messages are encoded and decoded as on a real network.
 */

import assert from 'node:assert/strict'
import { StratalogError, toBrokerId } from '@stratalog/proto'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import type { Message } from 'raft-ts'
import type { PartitionConfig } from '../config/partition-config.ts'
import { CommitLoop } from '../log/commit-loop.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { TailCacheBudget } from '../log/tail-cache.ts'
import { Partition } from '../partition/partition.ts'
import type { LostReplica, PartitionContext, PartitionSpec } from '../partition/partition-types.ts'
import type { Acks, ProduceOutcome } from '../partition/produce-outcome.ts'
import { CONCURRENT_LOOKUPS_MAX } from '../partition/read-path.ts'
import { SequenceGaps } from '../partition/sequence-gaps.ts'
import { BrokerTraffic } from '../partition/traffic.ts'
import { AMPLE_DISK_SPACE, type ReplicaDiskSpace } from '../replication/disk-space-gate.ts'
import { DormantGroups } from '../replication/dormant-groups.ts'
import { ElectionLimiter } from '../replication/election-limiter.ts'
import { entriesIn } from '../replication/entry-codec.ts'
import { FlushedEndRecorder } from '../replication/flushed-end-recorder.ts'
import { PersistBacklog } from '../replication/persist-backlog.ts'
import { RaftGroupStateStore } from '../replication/raft-group-state-store.ts'
import { RaftGroupTable } from '../replication/raft-group-table.ts'
import { brokerOfNode, type ReplicaId } from '../replication/raft-ids.ts'
import { RaftMeters } from '../replication/raft-meters.ts'
import { ByteBudget } from '../runtime/byte-budget.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { TickLoop } from '../runtime/tick-loop.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import type { CrashLoss } from './disk/fake-disk.ts'
import { FakeFileSystem } from './disk/fake-file-system.ts'
import { MemoryStore } from './disk/memory-store.ts'
import { quietConfig } from './quiet-config.ts'

/** The topic id of the only partition. */
export const REPLICA_TOPIC_ID = '0123456789abcdef0123456789abcdef'
/** The partition's directory on every host. */
export const REPLICA_DIRECTORY = '/data/topics/orders-0'

const TICK_MS = 100
/** Time until brokers detect that they cannot reach each other. */
const CUT_DETECTION_MS = 1000

export interface ReplicaSetOptions {
  /** Brokers that hold the partition from the beginning, the preferred leader first. */
  readonly brokerIds: readonly number[]
  /** The brokers in a second site. Default: none. */
  readonly standbyIds?: readonly number[]
  readonly seed?: number
  readonly config?: Partial<PartitionConfig>
  /** The free disk space that every broker sees. Default: ample. */
  readonly diskSpace?: ReplicaDiskSpace
  /** Size of each broker's tail cache, which holds the newest batches. */
  readonly tailBytes?: number
  /** Catch-up read rate limit per broker; 0 = unlimited. */
  readonly catchUpBytesPerSecond?: number
  /** Number of Raft groups beyond which elections are deferred (see `DormantGroups`). Default: never deferred. */
  readonly awakeGroupsMax?: number
  /** Bytes waiting for a broker's disk above which it drops appends. Default: no limit. */
  readonly persistBacklogBytesMax?: number
  /** False for the behaviour of an internal topic. Default true. */
  readonly acknowledgesAheadOfDisk?: boolean
  /** Chance that a message is lost. */
  readonly lossRate?: number
  /** Chance that a message is postponed to the next delivery round, so that later messages overtake it. */
  readonly delayRate?: number
}

export interface ReplicaHost {
  readonly brokerId: number
  fileSystem: FakeFileSystem
  store: MemoryStore
  /** Null while the broker is down. */
  environment: PartitionContext | null
  /** Null while the broker is down, or if the partition could not be opened. */
  partition: Partition | null
  /** The error that prevented the partition from opening, or null. */
  failure: unknown
  /** The generation with which the replica is opened: 0 at first, and higher for the replacement of a lost replica. */
  generation: number
  /** The replicas that this broker has reported as lost. */
  readonly lost: LostReplica[]
}

export class ReplicaSet {
  readonly clock: ManualClock = new ManualClock()
  readonly random: () => number
  readonly hosts: Map<number, ReplicaHost> = new Map()
  /** The brokers that are known to have a disk fault. */
  readonly diskFaultIds: Set<number> = new Set()
  /** Number of messages that were dropped. */
  droppedCount = 0
  /** Called for each message that is about to arrive; false drops it. */
  onDeliver: ((message: Message<Buffer>) => boolean) | null = null
  readonly #options: ReplicaSetOptions
  readonly #initialVoters: readonly ReplicaId[]
  readonly #cutLinks = new Map<string, CutLink>()
  #queuedMessages: Message<Buffer>[] = []

  private constructor(options: ReplicaSetOptions) {
    this.#options = options
    this.#initialVoters = options.brokerIds.map((brokerId) => ({ brokerId, generation: 0 }))
    this.random = seededRandom(options.seed ?? 1)
  }

  static async start(options: ReplicaSetOptions): Promise<ReplicaSet> {
    const set = new ReplicaSet(options)
    for (const brokerId of options.brokerIds) await set.add(brokerId)
    return set
  }

  /** Adds an empty broker and opens its replica. Unless it is in `brokerIds`, the replica starts as a non-member. */
  async add(brokerId: number): Promise<ReplicaHost> {
    const host: ReplicaHost = {
      brokerId,
      fileSystem: new FakeFileSystem(),
      store: new MemoryStore(),
      environment: null,
      partition: null,
      failure: null,
      generation: 0,
      lost: [],
    }
    this.hosts.set(brokerId, host)
    await this.open(brokerId)
    return host
  }

  /** Waits for all pending work that does not depend on a message or a timer. */
  readonly settle: () => Promise<void> = turn

  host(brokerId: number): ReplicaHost {
    return this.hosts.get(brokerId)!
  }

  /** The replica of a broker; fails the test if it is not open. */
  at(brokerId: number): Partition {
    const { partition, failure } = this.host(brokerId)
    assert.ok(partition !== null, `broker ${brokerId} has no partition: ${String(failure)}`)
    return partition
  }

  /** Open replicas. */
  get partitions(): Partition[] {
    return [...this.hosts.values()].flatMap(({ partition }) => (partition === null ? [] : [partition]))
  }

  /** The id of the serving leader, or null. If several brokers claim to lead, the one with the highest term counts. */
  get leaderId(): number | null {
    const serving = [...this.hosts.values()].filter(({ partition }) => partition?.state().kind === 'serving')
    serving.sort((a, b) => b.partition!.bounds().leaderEpoch - a.partition!.bounds().leaderEpoch)
    return serving[0]?.brokerId ?? null
  }

  /** Opens the replica of a broker that is down, with its current generation. */
  async open(brokerId: number): Promise<void> {
    const host = this.host(brokerId)
    const environment: PartitionContext = await this.#createEnvironment(host, (message) => {
      // Code of a crashed broker may still be running. Drop the messages that it sends.
      if (host.environment === environment) this.#queuedMessages.push(copyAsReceived(message))
    })
    host.environment = environment
    for (const other of this.hosts.values()) {
      if (other === host || other.environment === null) continue
      other.environment.groups.peerUp(brokerId)
      environment.groups.peerUp(other.brokerId)
    }
    host.failure = null
    try {
      host.partition = await Partition.open(this.#spec(host), environment)
    } catch (error) {
      host.partition = null
      host.failure = error
    }
    await turn()
  }

  async stop(brokerId: number): Promise<void> {
    const host = this.host(brokerId)
    const { partition } = host
    host.partition = null
    if (partition !== null) await partition.close(new StratalogError('SHUTTING_DOWN'))
    await host.environment?.openFiles.close()
    await host.store.close()
    host.store = host.store.crash()
    this.#onHostDown(host)
  }

  /**
   * Crashes a broker.
   * @param loss What the power loss does to unsynced data. Null kills only the process.
   */
  crash(brokerId: number, loss: CrashLoss | null): void {
    const host = this.host(brokerId)
    const { fileSystem } = host
    host.fileSystem = loss === null ? fileSystem.kill() : fileSystem.crash(loss)
    host.store = host.store.crash()
    // Code of the crashed broker that is still running must not change the disk.
    fileSystem.stopAtOperation(0)
    host.partition = null
    this.#onHostDown(host)
  }

  /** Drops all messages between two brokers. */
  cut(a: number, b: number): void {
    if (this.#cutLinks.has(linkOf(a, b))) return
    this.#cutLinks.set(linkOf(a, b), { brokerIds: [a, b], sinceMs: this.clock.monotonicMs(), isDetected: false })
  }

  /** Drops all messages to and from a broker. */
  isolate(brokerId: number): void {
    for (const other of this.hosts.keys()) if (other !== brokerId) this.cut(brokerId, other)
  }

  /** Restores all cut links. */
  heal(): void {
    for (const { brokerIds, isDetected } of this.#cutLinks.values()) {
      if (isDetected) this.#notifyBoth(brokerIds, (groups, other) => groups.peerUp(other))
    }
    this.#cutLinks.clear()
  }

  /** Delivers messages until there are none. */
  async deliver(): Promise<void> {
    await turn()
    for (let round = 0; round < 200 && this.#queuedMessages.length > 0; round++) await this.deliverOnce()
  }

  /** Runs one delivery round, for the messages that are queued now. */
  async deliverOnce(): Promise<void> {
    const { delayRate = 0 } = this.#options
    for (const message of this.#queuedMessages.splice(0)) {
      if (delayRate > 0 && this.random() < delayRate) this.#queuedMessages.push(message)
      else this.#deliver(message)
    }
    await turn()
  }

  /** Lets time pass, tick by tick, with all messages delivered. */
  async run(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += TICK_MS) {
      await this.deliver()
      await this.clock.advance(TICK_MS, turn)
      this.#detectCutLinks()
    }
    await this.deliver()
  }

  /** Lets time pass until `condition` holds; fails the test when that takes too long. */
  async until(condition: () => boolean, what: string, limitMs = 60_000): Promise<void> {
    for (let passedMs = 0; !condition(); passedMs += TICK_MS) {
      assert.ok(passedMs < limitMs, `${what}, within ${limitMs} ms; ${this.describe()}`)
      await this.run(TICK_MS)
    }
  }

  /** Waits for a serving leader. If `brokerIds` is given, the leader must be one of those brokers. */
  async awaitLeader(brokerIds?: readonly number[]): Promise<Partition> {
    const isElected = (): boolean =>
      this.leaderId !== null && (brokerIds === undefined || brokerIds.includes(this.leaderId))
    await this.until(isElected, 'a leader')
    return this.at(this.leaderId!)
  }

  /** Sends a batch to the leader, or to the given broker, without waiting. */
  send(
    batch: Buffer,
    done: (outcome: ProduceOutcome) => void,
    acks: Acks = 'all',
    brokerId: number | null = this.leaderId,
  ): void {
    assert.ok(brokerId !== null, 'there is no leader')
    this.at(brokerId).produce(batch, { acks, timeoutMs: 1e9 }, done)
  }

  /** Produces a batch on the leader and runs until it completes. */
  async produce(batch: Buffer, acks: Acks = 'all'): Promise<ProduceOutcome> {
    let outcome: ProduceOutcome | null = null
    this.send(batch, (result) => (outcome = result), acks)
    await this.until(() => outcome !== null, 'a produce response')
    return outcome!
  }

  /** Runs until every open replica has everything that is committed. */
  async runUntilCaughtUp(): Promise<void> {
    await this.awaitLeader()
    const isCaughtUp = (): boolean => {
      const ends = this.partitions.map((partition) => partition.bounds())
      const end = Math.max(...ends.map(({ logEndOffset }) => logEndOffset))
      return this.leaderId !== null && ends.every((b) => b.logEndOffset === end && b.highWatermark === end)
    }
    await this.until(isCaughtUp, 'all replicas caught up')
  }

  /** Returns the concatenated segments of a broker's log. */
  logBytes(brokerId: number): Buffer {
    const { fileSystem } = this.host(brokerId)
    const paths = fileSystem.paths.filter((path) => path.startsWith(`${REPLICA_DIRECTORY}/`) && path.endsWith('.log'))
    return Buffer.concat(paths.map((path) => fileSystem.contentOf(path)))
  }

  /** Returns the content of a stopped broker's leader epoch checkpoint file. */
  epochFile(brokerId: number): string {
    return this.host(brokerId).fileSystem.contentOf(`${REPLICA_DIRECTORY}/leader-epoch-checkpoint`).toString()
  }

  /** Throws if an open replica violates its invariants, or if the replicas differ. */
  assertIdentical(): void {
    const [first, ...others] = [...this.hosts.values()].filter(({ partition }) => partition !== null)
    for (const { brokerId } of others) {
      const same = this.logBytes(first!.brokerId).equals(this.logBytes(brokerId))
      assert.ok(same, `the logs of brokers ${first!.brokerId} and ${brokerId} differ`)
    }
    for (const partition of this.partitions) partition.checkInvariants()
  }

  async close(): Promise<void> {
    for (const [brokerId, { environment }] of this.hosts) if (environment !== null) await this.stop(brokerId)
  }

  /** A one-line summary of all replicas. */
  describe(): string {
    return [...this.hosts.values()]
      .map(({ brokerId, partition, failure }) => {
        if (partition === null) return `${brokerId}: down ${failure === null ? '' : String(failure)}`
        const { logStartOffset, highWatermark, logEndOffset, leaderEpoch } = partition.bounds()
        const { leaderId, members } = partition.describe()
        const state = partition.state()
        const stateText = state.kind === 'serving' ? 'serving' : state.error.code
        return `${brokerId}: ${stateText} epoch ${leaderEpoch} leader ${leaderId} log ${logStartOffset}..${highWatermark}..${logEndOffset} voters ${members.voters} learners ${members.learners}`
      })
      .join('; ')
  }

  #onHostDown(host: ReplicaHost): void {
    host.environment?.ticks.stop()
    host.environment?.flushedEnds.stop()
    host.environment = null
    this.#queuedMessages = this.#queuedMessages.filter(({ from }) => brokerOfNode(from) !== host.brokerId)
    for (const other of this.hosts.values()) other.environment?.groups.peerLost(host.brokerId)
  }

  /**
   * Reports the peer as lost once a link has been cut for `CUT_DETECTION_MS`, as the real network does. An idle Raft
   * group sends no messages, so it would not detect the cut by itself.
   */
  #detectCutLinks(): void {
    for (const cut of this.#cutLinks.values()) {
      if (cut.isDetected || this.clock.monotonicMs() - cut.sinceMs < CUT_DETECTION_MS) continue
      cut.isDetected = true
      this.#notifyBoth(cut.brokerIds, (groups, other) => groups.peerLost(other))
    }
  }

  #notifyBoth([a, b]: readonly [number, number], notify: (groups: RaftGroupTable, other: number) => void): void {
    const [first, second] = [this.host(a).environment, this.host(b).environment]
    if (first === null || second === null) return
    notify(first.groups, b)
    notify(second.groups, a)
  }

  #deliver(message: Message<Buffer>): void {
    const { lossRate = 0 } = this.#options
    const to = brokerOfNode(message.to)
    const isCut = this.#cutLinks.has(linkOf(brokerOfNode(message.from), to))
    const isLost = isCut || (lossRate > 0 && this.random() < lossRate)
    const { environment } = this.hosts.get(to) ?? {}
    if (isLost || !environment || this.onDeliver?.(message) === false) this.droppedCount++
    else environment.groups.step(message)
  }

  #spec(host: ReplicaHost): PartitionSpec {
    const isInitialVoter = this.#options.brokerIds.includes(host.brokerId) && host.generation === 0
    return {
      topic: 'orders',
      topicId: REPLICA_TOPIC_ID,
      topicIdBytes: Buffer.from(REPLICA_TOPIC_ID, 'hex'),
      partition: 0,
      generation: host.generation,
      initialVoters: isInitialVoter ? this.#initialVoters : null,
      config: quietConfig(this.#options.config),
      directory: REPLICA_DIRECTORY,
    }
  }

  async #createEnvironment(host: ReplicaHost, send: (message: Message<Buffer>) => void): Promise<PartitionContext> {
    const { fileSystem, store, brokerId, lost } = host
    const { awakeGroupsMax, brokerIds, standbyIds = [] } = this.#options
    const remoteIds = new Set(standbyIds.includes(brokerId) ? brokerIds : standbyIds)
    const ticks = new TickLoop(this.clock, TICK_MS)
    const silent = (): void => undefined
    return {
      brokerId: toBrokerId(brokerId),
      fileSystem,
      flusher: new Semaphore(8),
      openFiles: new OpenFileCache({ fileSystem }),
      tailCaches: new TailCacheBudget(this.#options.tailBytes),
      lookups: new Semaphore(CONCURRENT_LOOKUPS_MAX),
      proposedKeyBudget: new ByteBudget(2 ** 20),
      sequenceGaps: new SequenceGaps(this.clock),
      groupStates: await RaftGroupStateStore.open(store),
      commitLoop: new CommitLoop(),
      groups: new RaftGroupTable(this.clock),
      elections: new ElectionLimiter(),
      dormant: awakeGroupsMax === undefined ? null : new DormantGroups(ticks, () => 1, awakeGroupsMax),
      ticks,
      flushedEnds: new FlushedEndRecorder(this.clock),
      meters: new RaftMeters(this.clock),
      diskSpace: this.#options.diskSpace ?? AMPLE_DISK_SPACE,
      transport: { send },
      remoteBrokers: () => remoteIds,
      random: this.random,
      disks: { conditionOf: (brokerId) => (this.diskFaultIds.has(brokerId) ? 'poor' : 'good') },
      acknowledgesAheadOfDisk: this.#options.acknowledgesAheadOfDisk ?? true,
      persistBacklog: new PersistBacklog(this.#options.persistBacklogBytesMax ?? Number.POSITIVE_INFINITY),
      catchUpThrottle: new TokenBucket(this.clock, this.#options.catchUpBytesPerSecond ?? 0),
      standbyThrottle: new TokenBucket(this.clock, this.#options.catchUpBytesPerSecond ?? 0),
      onReplicaLost: (replica) => lost.push(replica),
      onLeadership: () => undefined,
      traffic: new BrokerTraffic(),
      internalTraffic: new BrokerTraffic(),
      limits: { uncommittedBytesMax: 32 * 1024 * 1024, producerCountMax: 1000, producerIdExpirationMs: 1e12 },
      logger: { info: silent, warn: silent, error: silent },
    }
  }
}

/** A cut link between two brokers. */
interface CutLink {
  readonly brokerIds: readonly [number, number]
  readonly sinceMs: number
  isDetected: boolean
}

function linkOf(a: number, b: number): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`
}

/** Returns the message as its receiver gets it: a copy whose entries are decoded from their batches. */
function copyAsReceived(message: Message<Buffer>): Message<Buffer> {
  if (message.type === 'snapshot' && Buffer.isBuffer(message.snapshot.data)) {
    const copy = structuredClone(message)
    return { ...copy, snapshot: { ...copy.snapshot, data: Buffer.from(message.snapshot.data) } }
  }
  if (message.type !== 'append') return structuredClone(message)
  const bytes = Buffer.concat(message.entries.map(({ data }) => data!))
  const { entries: _, ...header } = message
  return { ...structuredClone(header), entries: entriesIn(bytes) }
}
