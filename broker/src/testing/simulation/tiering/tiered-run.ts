/** The part of a simulation that concerns tiered topics: their consumers, their faults, and the final checks. */
import {
  epochOfStamp,
  manifestKey,
  parseKey,
  readCurrentManifest,
  readHistory,
  SubdirectoryStore,
} from '@stratalog/bucket'
import { isStratalogError } from '@stratalog/proto'
import type { Random } from 'raft-ts/testing'
import { isTopicStored } from '../../../metadata/metadata-image.ts'
import type { ClientPartition } from '../client-host.ts'
import type { Clients } from '../clients.ts'
import { type BatchInfo, readBatchInfos } from '../log-image.ts'
import { groupOf, type Observer } from '../observer.ts'
import type { SimCluster } from '../sim-cluster.ts'
import { HistoryConsumer } from './history-consumer.ts'
import type { SimBucket } from './sim-bucket.ts'
import { SimForks } from './sim-forks.ts'
import { type TieredPartition, type TieringCoverage, TieringObserver } from './tiering-observer.ts'
import {
  DISABLED_CONFIGS,
  type TieringFaultKind,
  type TieringSimOptions,
  tieredTopicConfigs,
} from './tiering-options.ts'

const POLL_MS = 500
/** Allows for the longest backoff of a failed round, for timers, and for a complete read of each partition. */
const SETTLING_MS = 60_000
const PAUSED_CONFIGS = { 'remote.log.copy.disable': 'true', 'local.retention.ms': '-2', 'local.retention.bytes': '-2' }

export class TieredRun {
  readonly observer: TieringObserver
  readonly #cluster: SimCluster
  #clients: Clients
  readonly #bucket: SimBucket
  readonly #options: TieringSimOptions
  readonly #random: Random
  readonly #forks: SimForks
  readonly #consumers = new Map<ClientPartition, HistoryConsumer>()
  /** The virtual time until which each topic keeps a changed configuration. */
  readonly #reconfiguredUntilMs = new Map<string, number>()

  constructor(cluster: SimCluster, clients: Clients, observer: Observer, earlier?: TieredRun) {
    this.#cluster = cluster
    this.#clients = clients
    this.#bucket = cluster.bucket!
    this.#options = cluster.options.tiering!
    this.observer = new TieringObserver(cluster, observer, this.#bucket, this.#options, earlier?.observer)
    this.#random = cluster.world.random(142)
    this.#forks = new SimForks(cluster, clients, observer, this.observer)
  }

  get coverage(): TieringCoverage {
    return this.observer.coverage
  }

  /** Keeps starting consumers for new topics, and reverting changes of configuration. */
  start(): void {
    const { world } = this.#cluster
    for (const partition of this.#partitions()) {
      if (this.#consumers.has(partition)) continue
      const consumer = new HistoryConsumer(this.#clients, this.observer, partition)
      this.#consumers.set(partition, consumer)
      void consumer.run()
    }
    for (const [topic, untilMs] of this.#reconfiguredUntilMs) {
      if (world.now >= untilMs && this.#isReconfigured(topic)) this.#alter(topic, tieredTopicConfigs(this.#options))
    }
    world.after(POLL_MS, () => this.start())
  }

  /** Replaces the clients after a disaster. */
  useClients(clients: Clients): void {
    this.#clients = clients
  }

  /** Returns whether the fault had an effect. */
  inject(kind: TieringFaultKind): boolean {
    const random = this.#random
    const partition = random.pick(this.#partitions())
    if (kind === 'fork') return this.#forks.fork(partition)
    if (kind === 'delete-records') return this.#deleteRecords(partition)
    if (kind === 'pause-uploads' || kind === 'disable-tiering') {
      this.#reconfiguredUntilMs.set(partition.topic, this.#cluster.world.now + random.between(500, 6000))
      const configs = kind === 'pause-uploads' ? PAUSED_CONFIGS : DISABLED_CONFIGS
      return this.#alter(partition.topic, new Map(Object.entries(configs)))
    }
    this.#bucket.inject(kind, random.chance(0.5) ? this.#clients.leaderOf(partition) : null)
    return true
  }

  /** Ends the bucket's faults, and waits for its late writes. */
  async heal(): Promise<void> {
    const { world } = this.#cluster
    this.#bucket.heal()
    const { settledAtMs } = this.#bucket
    await world.run(() => world.now > settledAtMs)
  }

  /** Checks that the bucket of the healed cluster ends up with the committed history, and with nothing else. */
  async finish(): Promise<void> {
    const { world } = this.#cluster
    const { deleteDelayMs, uploadIntervalMs, retentionMs } = this.#options
    const fromMs = world.now
    const deadlineMs = fromMs + SETTLING_MS + uploadIntervalMs + 2 * deleteDelayMs + Math.max(0, retentionMs)
    for (const consumer of this.#consumers.values()) consumer.abandonPass()
    let nextMs = fromMs
    await world.run(() => {
      if (world.now < nextMs) return false
      nextMs = world.now + POLL_MS
      this.#overwriteExpiredHistories()
      const problem = this.#uploadProblem(fromMs) ?? this.#garbageProblem()
      if (problem !== null && world.now > deadlineMs) world.violate('bucket-converges', problem)
      return problem === null
    })
    world.check(() => this.observer.checkMirrors())
    for (const partition of this.#partitions()) {
      const difference = await this.#offlineDifference(this.observer.partitionOf(groupOf(partition)))
      if (difference !== null) world.violate('history-kept', `${partition.topic}-${partition.partition}: ${difference}`)
    }
  }

  /**
   * Retention can pass a history that no leader has been able to read. A broker cannot tell it from that of a lost log,
   * so it reports it. The operator overwrites it, here only if the model confirms that all its records have expired.
   */
  #overwriteExpiredHistories(): void {
    for (const { core, process } of this.#cluster.running()) {
      for (const { topicId, partition, isLeader, problem } of core?.tiering?.statuses() ?? []) {
        if (!isLeader || !problem?.includes('cannot be compared with the log')) continue
        const model = this.observer.partitionOf(groupOf({ topicId: Buffer.from(topicId, 'hex'), partition }))
        if ((model.current?.manifest.endOffset ?? 0) > this.observer.firstKeptOffset(model)) continue
        process!.runEvent(() => void core!.tiering!.sync({ topicId, partition }, true).catch(ignoreClientError))
      }
    }
  }

  #partitions(): ClientPartition[] {
    return this.#clients.partitions.filter((each) => !each.isCompacted && !this.#clients.isDeleted(each))
  }

  #isReconfigured(topic: string): boolean {
    const wanted = [...tieredTopicConfigs(this.#options)]
    return this.#cluster.running().some((broker) => {
      const configs = broker.image()?.topicsByName.get(topic)?.configs
      return configs !== undefined && wanted.some(([key, value]) => configs.get(key) !== value)
    })
  }

  #alter(name: string, set: ReadonlyMap<string, string>): boolean {
    const broker = this.#cluster.randomStartedBroker(this.#random)
    broker?.process?.runEvent(() => {
      broker.core?.controller.alterTopicConfig({ name, set, unset: [] }).catch(ignoreClientError)
    })
    return broker !== null
  }

  /** Deletes up to a random offset, which may be inside a batch, an object or an open transaction. */
  #deleteRecords({ topic, partition, topicId }: ClientPartition): boolean {
    const model = this.observer.partitionOf(groupOf({ topicId, partition }))
    for (const { core, process } of this.#cluster.running()) {
      const replica = core?.registry.get(topic, partition, topicId)
      if (replica === undefined || isStratalogError(replica) || !replica.isServing || process!.isPaused) continue
      const { logStartOffset, visibleEnd, leaderEpoch } = replica.bounds('uncommitted')
      if (visibleEnd <= logStartOffset) return false
      const fraction = this.#random.pick([0.1, 0.3, 0.6, 1]) * this.#random.pick([this.#random.next(), 1])
      const endOffset = logStartOffset + 1 + Math.floor((visibleEnd - logStartOffset - 1) * fraction)
      model.history.deletableEnd = Math.max(model.history.deletableEnd, endOffset)
      this.#cluster.world.addTrace(null, () => `deletes the records of ${topic}-${partition} below ${endOffset}`)
      process!.runEvent(() => {
        replica.deleteRecords(endOffset).then(() => {
          // Retention may also satisfy the request, and then other replicas need not follow.
          const isCommitted = (replica.history?.deletedEnd ?? 0) >= endOffset
          if (isCommitted && endOffset > model.deletion.endOffset) {
            model.deletion = { endOffset, leaderEpoch: Math.max(leaderEpoch, replica.bounds().leaderEpoch) }
          }
        }, ignoreClientError)
      })
      return true
    }
    return false
  }

  /** Describes a partition that is not uploaded completely, or was not read completely since `fromMs`. */
  #uploadProblem(fromMs: number): string | null {
    for (const partition of this.#partitions()) {
      const name = `${partition.topic}-${partition.partition}`
      const model = this.observer.partitionOf(groupOf(partition))
      const { startOffset = 0, endOffset = 0, objectCount = 0 } = model.current?.manifest ?? {}
      const firstKept = this.observer.firstKeptOffset(model)
      const [waiting] = model.history.visibleBatches(Math.max(firstKept, endOffset), model.ledger.end)
      if (waiting !== undefined) return `offset ${waiting.base} of ${name} is not uploaded`
      if (
        model.current?.directory.includes(partition.topicId.toString('hex')) === false ||
        model.current?.manifest.origin
      )
        return `${name} still borrows objects`
      if (objectCount > 0 && startOffset < model.deletion.endOffset) return `the bucket has deleted records of ${name}`
      if ((this.#consumers.get(partition)?.completedPassFromMs ?? -1) < fromMs) return `${name} cannot be read`
    }
    return null
  }

  /** Describes a key that the current manifests do not need. */
  #garbageProblem(): string | null {
    // A date that was ahead postpones sweeps.
    if (this.#cluster.options.faults.some((kind) => kind === 'skew' || kind === 'clock-jump')) return null
    const needed = new Set<string>()
    for (const { current } of this.observer.partitions) {
      if (current === null) continue
      const { directory, manifest, keys } = current
      for (const key of keys) needed.add(key)
      for (const { stamp } of [manifest, manifest.mark]) needed.add(`${directory}/${manifestKey(stamp)}`)
      if (this.#cluster.options.hasRollback)
        for (const key of this.#keysOfLaterEpochs(directory, manifest.stamp)) needed.add(key)
    }
    const image = this.#cluster.running()[0]!.image()!
    const { overdueKeys } = this.#bucket
    // A deleted topic's history is removed once, after the delete delay. A PUT that arrives even later stays.
    const mayStay = (key: string): boolean =>
      [...this.#cluster.deletedTopicIds].some(
        (topicId) => key.includes(topicId) && (isTopicStored(image, topicId) || overdueKeys.has(key)),
      )
    const garbage = [...this.#bucket.store.objects.keys()].find(
      (key) => key.includes('/topics/') && !needed.has(key) && !mayStay(key),
    )
    return garbage === undefined ? null : `${garbage} is never deleted`
  }

  /** Uploads of leaders that a rollback has undone. A sweep must keep them, because a successor's look the same. */
  #keysOfLaterEpochs(directory: string, stamp: string): string[] {
    return [...this.#bucket.store.objects.keys()].filter((key) => {
      const parsed = key.startsWith(`${directory}/`) ? parseKey(key.slice(directory.length + 1)) : null
      return parsed !== null && epochOfStamp(parsed.stamp) > epochOfStamp(stamp)
    })
  }

  /** Reads the partition from the bucket alone. Describes a difference from the committed history, or returns null. */
  async #offlineDifference(model: TieredPartition): Promise<string | null> {
    if (model.current === null) return null
    const store = new SubdirectoryStore(this.#bucket.store, model.current.directory)
    const manifest = (await readCurrentManifest(store))!
    const fromOffset = Math.min(this.observer.firstKeptOffset(model), model.ledger.end)
    const batches: BatchInfo[] = []
    const range = { fromOffset, endOffset: manifest.endOffset, prefetchBytes: 10_000 }
    for await (const piece of readHistory(store, manifest, range)) {
      if (piece.kind === 'lost') return piece.error.message
      batches.push(...readBatchInfos(piece.bytes).filter(({ end }) => end > fromOffset))
    }
    return model.history.differenceOf(batches, fromOffset, model.ledger.end)
  }
}

function ignoreClientError(error: unknown): void {
  if (!isStratalogError(error)) throw error
}
