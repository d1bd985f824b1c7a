/** Switches and the upkeep of standbys, on simulated brokers: 1 to 3 in site A, and 4 to 6 in site B. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import { brokerIdsOf, EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import { Schedule } from '../testing/simulation/schedule.ts'
import type { SimBroker } from '../testing/simulation/sim-broker.ts'
import { drawSiteOptions, type Site } from '../testing/simulation/sites/site-options.ts'

const LOST_BROKER_MS = 20_000
const PARTITION_COUNT = 6

class TwoSites extends Schedule {
  static async start(standbyIds: readonly number[] = [4, 5, 6]): Promise<TwoSites> {
    const sites = { ...drawSiteOptions(1), brokerCounts: { A: 3, B: 3 }, linkDelayMs: 40 }
    const balance = { movesMax: 2, lostBrokerMs: LOST_BROKER_MS }
    const cluster = new TwoSites(6, { sites, balance, initialFeatureLevel: FEATURE_LEVEL_MAX })
    await cluster.startAll([1, 2, 3, ...standbyIds].map((id) => cluster.broker(id)))
    await cluster.runFor(1000)
    cluster.createTopic(PARTITION_COUNT, 2)
    await cluster.until(() => cluster.leaderCountIn('A') === PARTITION_COUNT, 'the partitions have leaders')
    return cluster
  }

  get activeController(): SimBroker | undefined {
    return this.brokers.find(({ core }) => core?.controller.isLeader)
  }

  get image(): MetadataImage {
    return this.activeController?.image() ?? EMPTY_IMAGE
  }

  brokersIn(site: Site): SimBroker[] {
    return this.brokers.filter((broker) => broker.site === site)
  }

  leaderCountIn(site: Site): number {
    const replicas = this.brokersIn(site).flatMap((broker) => [...broker.partitions()])
    return replicas.filter(({ topic, isServing }) => topic === this.topic && isServing).length
  }

  async kill(brokers: readonly SimBroker[]): Promise<void> {
    for (const broker of brokers) this.world.after(0, () => broker.losePower())
    await this.runFor(100)
  }

  async switchUntil(site: Site, phase: string): Promise<void> {
    this.sendCommand((controller) => controller.switchSite(site))
    await this.until(() => this.image.sites.switch?.phase === phase, `the switch is in phase ${phase}`)
  }

  async untilActive(site: Site): Promise<void> {
    const hasEnded = (): boolean => this.image.sites.active === site && this.image.sites.switch === null
    await this.until(() => hasEnded() && this.leaderCountIn(site) === PARTITION_COUNT, `site ${site} is active`)
    assert.equal(this.activeController?.site, site)
  }

  /** Waits until the standbys of all partitions are on these brokers, in any order. */
  untilStandbysOn(brokerIds: readonly number[]): Promise<void> {
    const actual = (): number[] => this.partitions().flatMap(({ standbys }) => brokerIdsOf(standbys))
    return this.until(() => String(actual().sort()) === String(brokerIds), `the standbys are on ${brokerIds}`)
  }
}

for (const phase of ['copying', 'moving', 'controllers']) {
  test(`a switch continues after all brokers, and then the controller, lose power in phase ${phase}`, async () => {
    const cluster = await TwoSites.start()
    await cluster.switchUntil('B', phase)
    await cluster.kill(cluster.brokers)
    await cluster.startAll()
    await cluster.until(() => cluster.activeController !== undefined, 'there is a controller')
    const failed = [cluster.activeController!]
    await cluster.kill(failed)
    await cluster.startAll(failed)
    await cluster.untilActive('B')
    await cluster.untilStandbysOn([1, 1, 2, 2, 3, 3])
  })

  test(`a switch is reversed in phase ${phase}`, async () => {
    const cluster = await TwoSites.start()
    await cluster.switchUntil('B', phase)
    await cluster.runFor(300)
    cluster.sendCommand((controller) => controller.switchSite('A'))
    await cluster.untilActive('A')
    await cluster.untilStandbysOn([4, 4, 5, 5, 6, 6])
  })
}

test('as soon as a switch has ended, the new site restarts without the old one', async () => {
  const cluster = await TwoSites.start()
  await cluster.switchUntil('B', 'copying')
  await cluster.untilActive('B')
  await cluster.kill(cluster.brokers)
  await cluster.startAll(cluster.brokersIn('B'))
  await cluster.untilActive('B')
  await cluster.startAll(cluster.brokersIn('A'))
  await cluster.untilStandbysOn([1, 1, 2, 2, 3, 3])
})

test('a site that joins broker by broker is balanced, and a lost standby broker is replaced within it', async () => {
  const cluster = await TwoSites.start([])
  await cluster.startAll([cluster.broker(4)])
  await cluster.untilStandbysOn([4, 4, 4, 4, 4, 4])
  await cluster.startAll([cluster.broker(5), cluster.broker(6)])
  await cluster.untilStandbysOn([4, 4, 5, 5, 6, 6])
  await cluster.kill([cluster.broker(6)])
  await cluster.untilStandbysOn([4, 4, 4, 5, 5, 5])
})

test('a lost standby site is not rebuilt, and delays neither balancing nor a decommission', async () => {
  const cluster = await TwoSites.start()
  await cluster.kill(cluster.brokersIn('B'))
  await cluster.runFor(LOST_BROKER_MS + 10_000)
  cluster.sendCommand((controller) => controller.decommissionBroker(3, true))
  await cluster.until(() => cluster.image.removedBrokers.has(3), 'the broker is removed')
  assert.ok(cluster.image.balance.isUnderWay)
  await cluster.until(() => !cluster.image.balance.isUnderWay, 'the active site is balanced')
  await cluster.untilStandbysOn([4, 4, 5, 5, 6, 6])
})
