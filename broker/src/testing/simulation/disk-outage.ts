/**
 * Makes one disk of a healthy cluster hang, crawl, or fail writes or reads, and checks that the cluster works around it. If all
 * disks crawl instead, none may count as having a fault.
 */
import type { Random } from 'raft-ts/testing'
import type { Clients } from './clients.ts'
import type { DiskOutageCoverage, DiskOutageKind } from './disk-outage-options.ts'
import { groupOf } from './observer.ts'
import type { SimBroker } from './sim-broker.ts'
import type { SimCluster } from './sim-cluster.ts'

/** Longer than the interval at which leaderships return to their preferred replicas. */
const OUTAGE_MS = 11_000
const CRAWLING_SYNC_MS = 500
/** The limit for every write and metadata change, and for the handover of all leaderships. */
const BOUND_MS = 5000
const WRITE_EVERY_MS = 400
const RECOVERY_MS_MAX = 25_000

export class DiskOutage {
  readonly #cluster: SimCluster
  readonly #clients: Clients
  readonly #coverage: DiskOutageCoverage
  readonly #random: Random
  readonly #victim: SimBroker

  constructor(cluster: SimCluster, clients: Clients, kind: DiskOutageKind) {
    this.#cluster = cluster
    this.#clients = clients
    this.#coverage = { kind, shortLeaderCount: 0 }
    this.#random = cluster.world.random(115)
    // The metadata log counts too, so the active controller is a likely choice.
    this.#victim = this.#random.pick(cluster.running().filter((broker) => broker.leaderCount() > 0))
  }

  /** Returns null if some partition has too few replicas to do without one. */
  async run(): Promise<DiskOutageCoverage | null> {
    const { world } = this.#cluster
    const { kind } = this.#coverage
    const brokers = this.#cluster.running()
    await this.#untilRecovered(brokers)
    if (brokers.some((broker) => [...broker.partitions()].some((each) => each.members().voters.length < 3))) return null
    const affected = kind === 'all-crawl' ? brokers : [this.#victim]
    world.addTrace(null, () => `---- disk outage of ${affected.map(({ id }) => id)}: ${kind}`)
    for (const { disk } of affected) {
      if (kind === 'refuses-writes') disk.fill(0)
      else if (kind === 'fails-reads') disk.failReads()
      else if (kind === 'crawls' || kind === 'all-crawl') disk.outage = { syncMs: CRAWLING_SYNC_MS }
      else disk.outage = { hangsUntilMs: world.now + OUTAGE_MS + BOUND_MS }
    }
    if (kind === 'hangs-and-loses-power') await this.#losePowerAhead()
    else await this.#writeThroughOutage()
    for (const { disk } of affected) disk.heal()
    await this.#untilRecovered(brokers)
    return this.#coverage
  }

  #untilRecovered(brokers: readonly SimBroker[]): Promise<void> {
    const hasRecovered = (): boolean =>
      brokers.every(({ core }) => core !== null && brokers.every(({ id }) => !core.status.hasDiskFault(id)))
    return this.#within(RECOVERY_MS_MAX, hasRecovered, 'a disk that works again still has a fault')
  }

  async #writeThroughOutage(): Promise<void> {
    const { world } = this.#cluster
    const startMs = world.now
    const isEquallySlow = this.#coverage.kind === 'all-crawl'
    const failsReads = this.#coverage.kind === 'fails-reads'
    const { process } = this.#victim
    while (world.now < startMs + OUTAGE_MS && world.violation === null) {
      const nextMs = world.now + WRITE_EVERY_MS
      if (failsReads) this.#readFromDisk()
      await this.#writeEverything(isEquallySlow ? OUTAGE_MS : BOUND_MS)
      await world.run(() => world.now >= nextMs)
      // A broker that cannot read its metadata log exits, and the simulated read errors end with its process.
      if (failsReads && this.#victim.process !== process) return
      const faulty = this.#cluster.running().filter(({ core }) => core?.status.diskFault)
      const wronged = faulty.find((broker) => isEquallySlow || broker !== this.#victim)
      if (wronged !== undefined)
        world.violate('disk-fault-justified', `the disk of broker ${wronged.id} is no worse than the others`)
      if (!isEquallySlow && world.now > startMs + BOUND_MS && this.#victim.leaderCount() > 0)
        world.violate(
          'progress-with-a-bad-disk',
          `broker ${this.#victim.id} leads ${this.#victim.leaderCount()} partitions`,
        )
    }
  }

  /** Reads old records, as a consumer that is catching up does. */
  #readFromDisk(): void {
    const victim = this.#victim
    victim.process?.runEvent(() => {
      victim.core!.releaseCaches()
      for (const partition of victim.partitions())
        partition.readCommitted(partition.bounds().logStartOffset, 1).catch(() => undefined)
    })
  }

  /** Writes to every partition and to the metadata log. */
  async #writeEverything(limitMs: number): Promise<void> {
    const { process, core } = this.#cluster.running().find((broker) => broker !== this.#victim)!
    let isChanged = false
    process!.runEvent(() => {
      // A rejection shows as a change that never completes.
      core!.controller.reserveProducerIds().then(
        () => (isChanged = true),
        () => undefined,
      )
    })
    this.#clients.produceToAllPartitions()
    const isDone = (): boolean => isChanged && this.#clients.pendingCount === 0
    await this.#within(limitMs, isDone, `a write or a metadata change takes more than ${limitMs} ms`)
  }

  /** Cuts the power before the broker has noticed the hang, so that it restarts without records that it has acknowledged. */
  async #losePowerAhead(): Promise<void> {
    const { world } = this.#cluster
    const victim = this.#victim
    this.#clients.produceToAllPartitions()
    await world.runFor(this.#random.between(100, 1500))
    const ahead = [...victim.partitions()].filter(
      (each) => each.isServing && each.bounds().highWatermark > each.committedEnd,
    )
    this.#coverage.shortLeaderCount = ahead.length
    world.addTrace(victim.id, () => `has acknowledged more than it has synced of ${ahead.map(groupOf)}`)
    victim.losePower()
    world.after(this.#random.below(1000), () => victim.start())
  }

  async #within(limitMs: number, isDone: () => boolean, problem: string): Promise<void> {
    const { world } = this.#cluster
    const deadlineMs = world.now + limitMs
    await world.run(() => isDone() || world.now > deadlineMs)
    if (!isDone()) world.violate('progress-with-a-bad-disk', problem)
  }
}
