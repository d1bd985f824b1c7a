/**
 * Restores all brokers from snapshots of their disks, while the bucket keeps what they have uploaded since.
 *
 * The restored cluster repeats leader epochs and offsets with other records. It has a new observer, whose ledgers begin
 * with the batches that were committed at the snapshot, so any record of the lost log that it serves or continues is a
 * violation. An operator finally overwrites the histories that are reported as diverged.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ClientPartition } from '../client-host.ts'
import { Clients } from '../clients.ts'
import type { DeletionChecks } from '../deletion-checks.ts'
import { Healing } from '../healing.ts'
import type { BatchInfo } from '../log-image.ts'
import { Observer } from '../observer.ts'
import { Operator } from '../operator.ts'
import { SimCluster } from '../sim-cluster.ts'
import type { DiskCopy } from '../sim-disk.ts'
import { TieredRun } from './tiered-run.ts'

/** A Raft group at the time of the snapshots. */
interface SavedGroup {
  readonly committed: readonly BatchInfo[]
  /** The greatest end of any replica. */
  readonly logEnd: number
}

const SNAPSHOT_AGE_MS = { min: 500, max: 12_000 }
/** Long enough that the restored logs usually pass the end of the bucket. */
const WRITES_MS = 15_000
const START_MS_MAX = 60_000
const OVERWRITE_MS_MAX = 120_000
const RETRY_MS = 500

export class Rollback {
  readonly #cluster: SimCluster
  readonly #observer: Observer
  readonly #tiered: TieredRun
  readonly #disks = new Map<number, DiskCopy>()
  readonly #groups = new Map<string, SavedGroup>()
  #restoreChecks: (checks: DeletionChecks) => void = () => undefined

  constructor(cluster: SimCluster, observer: Observer, tiered: TieredRun) {
    this.#cluster = cluster
    this.#observer = observer
    this.#tiered = tiered
  }

  /** Schedules the snapshots. Call it at the start of the fault phase. */
  start(): void {
    const { world, options } = this.#cluster
    const ageMs = world.random(145).between(SNAPSHOT_AGE_MS.min, SNAPSHOT_AGE_MS.max)
    world.after(Math.max(0, options.faultyMs - ageMs), () => this.#takeSnapshots())
  }

  /** Restores the cluster, and runs it until its bucket is complete again. Resolves with the time of its healing, ms. */
  async run(lostClients: Clients): Promise<number> {
    const { world, options, bucket } = this.#cluster
    lostClients.link.lossRate = 1
    for (const broker of this.#cluster.brokers.values()) {
      broker.isHeldDown = true
      broker.losePower()
    }
    const silentAtMs = bucket!.settledAtMs
    await world.run(() => world.now > silentAtMs)
    const observer = new Observer(world)
    this.#restoreChecks(observer.deletions)
    const cluster = new SimCluster(world, options, observer, bucket!)
    const clients = new Clients(cluster, observer, null)
    const tiered = new TieredRun(cluster, clients, observer, this.#tiered)
    for (const before of this.#tiered.observer.partitions) {
      const { committed = [], logEnd = 0 } = this.#groups.get(before.group) ?? {}
      tiered.observer.goBack(before, committed, logEnd, 'keeps-producers')
    }
    for (const broker of cluster.brokers.values()) {
      broker.continueFrom(this.#cluster.brokers.get(broker.id)!)
      broker.disk.restore(this.#disks.get(broker.id)!)
      world.after(broker.id, () => broker.start())
    }
    await this.#runUntil(
      () => [...cluster.brokers.values()].every(({ core }) => core !== null),
      START_MS_MAX,
      'the restored brokers do not start',
    )
    clients.addExistingTopics()
    clients.start()
    tiered.start()
    const writesEndMs = world.now + WRITES_MS
    await world.run(() => world.now >= writesEndMs)
    clients.stopProducing()
    const tookMs = await new Healing(cluster, new Operator(cluster, clients), clients, observer).run()
    const unsynced = new Set(clients.partitions)
    for (const partition of unsynced) this.#sync(cluster, partition, () => unsynced.delete(partition))
    await this.#runUntil(() => unsynced.size === 0, OVERWRITE_MS_MAX, 'uploads do not resume after the restore')
    if (world.violation === null) await tiered.finish()
    return tookMs
  }

  #takeSnapshots(): void {
    const { world } = this.#cluster
    const brokers = [...this.#cluster.brokers.values()]
    // Brokers that are stopped for their snapshots elect leaders in the very epochs that the restored ones will use.
    for (const broker of world.random(146).chance(0.7) ? this.#cluster.running() : []) {
      broker.losePower()
      world.after(broker.id, () => broker.start())
    }
    for (const broker of brokers) this.#disks.set(broker.id, broker.disk.copy())
    this.#restoreChecks = this.#observer.deletions.save()
    for (const { group, ledger } of this.#tiered.observer.partitions) {
      const ends = brokers.map((broker) => this.#observer.contentOf(broker, group)?.end ?? 0)
      this.#groups.set(group, { committed: [...ledger.batches], logEnd: Math.max(ledger.end, ...ends) })
    }
  }

  /** Syncs until that succeeds, and overwrites only once a sync has reported that the bucket has other records. */
  #sync(cluster: SimCluster, partition: ClientPartition, onSynced: () => void, overwrites = false): void {
    const { world } = cluster
    const name = { topicId: partition.topicId.toString('hex'), partition: partition.partition }
    const retry = (isDiverged: boolean): void =>
      world.after(RETRY_MS, () => this.#sync(cluster, partition, onSynced, isDiverged))
    const leaderId = cluster.running()[0]?.core?.status.leaderOf(name.topicId, name.partition).leaderId
    const { core = null, process = null } = cluster.brokers.get(leaderId ?? -1) ?? {}
    if (core === null) {
      retry(overwrites)
      return
    }
    process!.runEvent(() => {
      core.tiering!.sync(name, overwrites).then(onSynced, (error: unknown) => {
        if (!isStratalogError(error)) throw error
        world.addTrace(leaderId!, () => `fails to sync ${partition.topic}-${name.partition}: ${error.message}`)
        retry(overwrites || error.metadata['conflict'] === 'diverged')
      })
    })
  }

  async #runUntil(isDone: () => boolean, withinMs: number, problem: string): Promise<void> {
    const { world } = this.#cluster
    const deadlineMs = world.now + withinMs
    await world.run(() => {
      if (world.now > deadlineMs) world.violate('progress-after-healing', problem)
      return isDone()
    })
  }
}
