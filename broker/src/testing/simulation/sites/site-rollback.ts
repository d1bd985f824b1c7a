/**
 * Restores the active site from snapshots, while the standby site keeps what it has copied since.
 *
 * The restored site repeats leader epochs and offsets with other records. The observer ignores the standby site until that
 * has had time to compare its logs. Whatever it then still holds must be part of the restored history.
 */
import type { Random } from 'raft-ts/testing'
import { Clients } from '../clients.ts'
import { METADATA_GROUP } from '../observed-broker.ts'
import type { Observer } from '../observer.ts'
import type { SimBroker } from '../sim-broker.ts'
import type { SimCluster } from '../sim-cluster.ts'
import type { DiskCopy } from '../sim-disk.ts'
import type { SiteRun } from './site-run.ts'

const SNAPSHOT_AGE_MS = { min: 500, max: 10_000 }
const START_MS_MAX = 60_000
/** The restored logs end before the standby's, or after them. */
const WRITES_MS = [0, 2000, 12_000]
const COMPARISON_MS = 10_000

export class SiteRollback {
  readonly #cluster: SimCluster
  readonly #clients: Clients
  readonly #sites: SiteRun
  readonly #random: Random
  readonly #disks = new Map<SimBroker, DiskCopy>()
  /** By group, the end of what was committed at the snapshots. */
  readonly #committedEnds = new Map<string, number>()

  constructor(cluster: SimCluster, clients: Clients, sites: SiteRun) {
    this.#cluster = cluster
    this.#clients = clients
    this.#sites = sites
    this.#random = cluster.world.random(175)
  }

  /** Schedules the snapshots. Call it at the start of the fault phase, in which the sites must not be switched. */
  start(): void {
    const { world, options } = this.#cluster
    const ageMs = this.#random.between(SNAPSHOT_AGE_MS.min, SNAPSHOT_AGE_MS.max)
    world.after(Math.max(0, options.faultyMs - ageMs), () => this.#takeSnapshots())
  }

  /** Runs until each standby broker follows the restored site, or is ready to rejoin with an empty disk. */
  async run(): Promise<void> {
    const { world } = this.#cluster
    const sites = this.#sites
    const standbys = sites.brokersIn('B')
    sites.checks.isSuspended = true
    sites.setLink({ isCut: this.#random.chance(0.7) })
    for (const broker of standbys) broker.exileWithReplicas()
    await this.#restore()
    if (world.violation !== null) return
    sites.forgetLostTopics()
    const clients = new Clients(this.#cluster, this.#clients.observer, null)
    clients.avoidedSite = 'B'
    clients.addExistingTopics()
    clients.start()
    await world.runFor(this.#random.pick(WRITES_MS))
    clients.stopProducing()
    clients.link.lossRate = 1
    sites.setLink({})
    const endMs = world.now + COMPARISON_MS
    await world.run(() => {
      for (const broker of standbys) broker.isHeldDown = broker.wasRemoved
      return world.now >= endMs
    })
    for (const broker of standbys) this.#endExile(broker)
    sites.coverage.rollbacks++
    sites.heal(this.#random.pick(['A', 'B']))
  }

  #takeSnapshots(): void {
    const { world } = this.#cluster
    const { observer } = this.#clients
    const brokers = this.#sites.brokersIn('A')
    // Brokers that are stopped for their snapshots elect leaders in the very epochs that the restored ones will use.
    for (const broker of this.#random.chance(0.6) ? brokers.filter(({ process }) => process !== null) : []) {
      broker.losePower()
      world.after(broker.id, () => broker.start())
    }
    for (const broker of brokers) this.#disks.set(broker, broker.disk.copy())
    for (const group of observer.ledgers.keys()) this.#committedEnds.set(group, ledgerEnd(observer, group))
    // The snapshots do not know its id.
    this.#clients.addProducer()
  }

  async #restore(): Promise<void> {
    const { world, network, options, brokers } = this.#cluster
    const { observer } = this.#clients
    network.heal()
    network.setConditions({ ...options.link, loss: 0 })
    for (const [broker, copy] of this.#disks) {
      broker.losePower()
      broker.disk.restore(copy)
    }
    observer.forgetTerms()
    observer.deletions.forgetMetadata()
    for (const group of [...observer.ledgers.keys()]) {
      if (group === METADATA_GROUP) observer.forgetHistory(group, true)
      else observer.truncateHistory(group, this.#committedEnds.get(group) ?? 0)
    }
    for (const broker of brokers.values()) {
      broker.heal()
      broker.start()
    }
    const deadlineMs = world.now + START_MS_MAX
    await world.run(() => {
      if (world.now > deadlineMs) world.violate('progress-after-healing', 'the restored site does not start')
      return [...this.#disks.keys()].every(({ core }) => core !== null)
    })
  }

  #endExile(broker: SimBroker): void {
    this.#sites.coverage[broker.wasRemoved ? 'fencedStandbys' : 'keptStandbys']++
    if (!broker.wasRemoved) {
      broker.endExile()
      return
    }
    broker.kill()
    broker.isHeldDown = false
    broker.replaceHost(1)
  }
}

function ledgerEnd(observer: Observer, group: string): number {
  return (observer.compactedLedgerOf(group) ?? observer.ledgerOf(group)).end
}
