/** The part of a simulation that concerns sites: the link between them, their faults, and switches. */
import type { Random } from 'raft-ts/testing'
import { STANDBY_REPLICAS } from '../../../config/site-settings.ts'
import type { Clients } from '../clients.ts'
import { METADATA_GROUP } from '../observed-broker.ts'
import type { Observer } from '../observer.ts'
import type { Operator } from '../operator.ts'
import type { SimBroker } from '../sim-broker.ts'
import type { SimCluster } from '../sim-cluster.ts'
import type { SiteLink } from '../sim-network.ts'
import { SimGroup } from './sim-group.ts'
import { SiteChecks } from './site-checks.ts'
import { otherSite, type Site, SiteCoverage, type SiteFaultKind, type SiteSimOptions } from './site-options.ts'

const POLL_MS = 50
const FIRST_SWITCH_MS_MAX = 2000
const RETRY_MS = 1000

export class SiteRun {
  readonly coverage: SiteCoverage = new SiteCoverage()
  readonly checks: SiteChecks
  readonly #cluster: SimCluster
  readonly #observer: Observer
  readonly #operator: Operator
  readonly #options: SiteSimOptions
  readonly #random: Random
  /** The link while it has no fault. */
  readonly #link: SiteLink
  /** The target of the last switch that was requested. */
  #wantedSite: Site = 'A'
  #isInjecting = true
  #isGroupRunning = false

  /** Must be called before the brokers start. */
  constructor(cluster: SimCluster, clients: Clients, operator: Operator, options: SiteSimOptions) {
    this.#cluster = cluster
    this.#observer = clients.observer
    this.#operator = operator
    this.#options = options
    this.#random = cluster.world.random(172)
    this.checks = new SiteChecks(cluster, clients.observer, this.coverage)
    this.#link = {
      firstSiteSize: options.brokerCounts.A,
      delayMs: options.linkDelayMs,
      bytesPerSecond: Number.POSITIVE_INFINITY,
      isCut: false,
    }
    this.setLink({})
    if (this.#random.chance(0.5)) for (const broker of this.brokersIn('B')) broker.joinId = 1
  }

  get standbySite(): Site {
    return otherSite(this.checks.image.sites.active)
  }

  brokersIn(site: Site): SimBroker[] {
    return [...this.#cluster.brokers.values()].filter((broker) => broker.site === site)
  }

  /** Replaces the link's current fault. */
  setLink(fault: Partial<SiteLink>): void {
    this.#cluster.network.setSiteLink({ ...this.#link, ...fault })
  }

  start(clients: Clients): void {
    this.startGroup(clients)
    // Under faults, a switch that begins later would seldom reach its last phase before they end.
    if (this.#cluster.options.faults.includes('site-switch'))
      this.#later(this.#random.below(FIRST_SWITCH_MS_MAX), () => this.inject('site-switch'))
  }

  startGroup(clients: Clients): void {
    if (!this.#options.hasGroup) return
    this.#isGroupRunning = true
    const isOver = (): boolean => this.#cluster.isHealed && this.#hasSwitched()
    void new SimGroup(clients, this.coverage).run(isOver).then(() => {
      this.#isGroupRunning = false
    })
  }

  /** Returns whether the fault had an effect. */
  inject(kind: SiteFaultKind): boolean {
    if (!this.#isInjecting) return false
    const random = this.#random
    switch (kind) {
      case 'site-link-cut':
        return this.#degradeLink({ isCut: true })
      case 'site-link-slow':
        return this.#degradeLink({ delayMs: random.pick([150, 400]), bytesPerSecond: random.pick([2000, 20_000]) })
      case 'standby-loss':
        return this.#cutPower(this.brokersIn(this.standbySite))
      case 'standby-count': {
        const change = { set: { [STANDBY_REPLICAS]: String(random.between(1, 3)) }, unset: [] }
        return this.#operator.sendCommand(({ controller }) => controller.changeBrokerSettings('all', change))
      }
      case 'site-switch':
        if (random.chance(0.7)) this.#interruptAt(random.pick(['copying', 'moving', 'moving', 'controllers']))
        return this.#switchTo(this.standbySite)
    }
  }

  /** Stops injecting faults, and leaves the link as it is. */
  stop(): void {
    this.#isInjecting = false
  }

  /** Restores the link, and requests the switch to `site` again whenever the cluster is not headed there. */
  heal(site: Site = this.#wantedSite): void {
    this.setLink({})
    this.#wantedSite = site
    const repeat = (): void => {
      const { active, switch: pending } = this.checks.image.sites
      if ((pending?.to ?? active) !== site) this.#switchTo(site)
      this.#cluster.world.after(RETRY_MS, repeat)
    }
    repeat()
  }

  /** Topics that the surviving metadata lacks count as deleted. */
  forgetLostTopics(): void {
    for (const group of this.#observer.ledgers.keys()) {
      const topicId = group.slice('raft/'.length).split('-')[0]!
      if (group !== METADATA_GROUP && !this.checks.image.topicsById.has(topicId))
        this.#cluster.deletedTopicIds.add(topicId)
    }
  }

  /** Describes what has not finished since {@link heal}; null if everything has. */
  problem(): string | null {
    if (!this.#hasSwitched()) return `site ${this.#wantedSite} is not active`
    return this.#isGroupRunning ? 'the group cannot commit' : null
  }

  #hasSwitched(): boolean {
    const { active, switch: pending } = this.checks.image.sites
    return active === this.#wantedSite && pending === null
  }

  #switchTo(site: Site): boolean {
    if (this.#options.brokerCounts[site] < this.#cluster.options.replicationFactor) return false
    this.#wantedSite = site
    return this.#operator.sendCommand(({ controller }) => controller.switchSite(site))
  }

  /** When a switch reaches the phase, reverses it, or disrupts the link, a disk in its target or the controller. */
  #interruptAt(phase: string): void {
    const random = this.#random
    this.#later(POLL_MS, () => {
      const pending = this.checks.image.sites.switch
      if (pending?.phase !== phase) {
        this.#interruptAt(phase)
        return
      }
      const reverse = (): boolean => this.#switchTo(otherSite(pending.to))
      const interrupt = random.pick([
        reverse,
        reverse,
        () => this.#degradeLink({ isCut: true }),
        () => random.pick(this.brokersIn(pending.to as Site)).disk.hangThenFail(this.#drawDurationMs()),
        () => this.#cutPower(this.#cluster.running().filter(({ core }) => core?.controller.isLeader)),
      ])
      this.#later(random.below(random.pick([50, 1000])), interrupt)
    })
  }

  #degradeLink(fault: Partial<SiteLink>): boolean {
    this.setLink(fault)
    this.#later(this.#drawDurationMs(), () => this.setLink({}))
    return true
  }

  #cutPower(brokers: readonly SimBroker[]): boolean {
    const running = brokers.filter(({ process }) => process !== null)
    const downMs = this.#drawDurationMs()
    for (const broker of running) {
      broker.losePower()
      this.#later(downMs + this.#random.below(500), () => broker.start())
    }
    return running.length > 0
  }

  /** The longest faults outlast retention, tombstones, and the time after which a broker counts as lost. */
  #drawDurationMs(): number {
    return this.#random.pick([300, 1500, 3000, 9000]) + this.#random.below(500)
  }

  /** Does nothing if the fault phase ends first. */
  #later(delayMs: number, run: () => void): void {
    this.#cluster.world.after(delayMs, () => {
      if (this.#isInjecting) run()
    })
  }
}
