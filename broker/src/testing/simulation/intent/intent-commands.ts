/** Sends the commands of a simulation of convergence, and remembers what the operator has asked for. */

import type { Random } from 'raft-ts/testing'
import type { BrokerCore } from '../../../broker-core.ts'
import { CONTROLLER_COUNT } from '../../../config/shared-settings.ts'
import type { Operator } from '../operator.ts'
import type { SimCluster } from '../sim-cluster.ts'
import { defaultFactorOf, type IntentCoverage } from './intent-options.ts'

/** A replication factor, null for the default, or the brokers of the only partition. */
export type Wish = number | null | readonly number[]

const TOPIC_COUNT_MAX = 5
const CHANGE_DELAY_MS_MAX = 4000
const HOST_RESTART_MS = 3000

export class IntentCommands {
  /** By topic. There are several while the outcome of a command is unknown. */
  readonly wishes: Map<string, Wish[]> = new Map()
  readonly controllerCounts: number[] = [3]
  /** The topics that may have been placed by hand. A later change of their replication factor does not spread them. */
  readonly manualTopics: Set<string> = new Set()
  /** The broker whose decommissioning was requested. */
  leavingId: number | null = null
  readonly #cluster: SimCluster
  readonly #operator: Operator
  readonly #coverage: IntentCoverage
  readonly #random: Random
  readonly #inFlight = new Set<{ readonly core: BrokerCore }>()
  #hasChangedControllers = false
  #hasRestartedHost = false

  constructor(cluster: SimCluster, operator: Operator, coverage: IntentCoverage) {
    this.#cluster = cluster
    this.#operator = operator
    this.#coverage = coverage
    this.#random = cluster.world.random(181)
  }

  /** Whether a running broker is still trying to execute a command. */
  get isWaiting(): boolean {
    return [...this.#inFlight].some(({ core }) => this.#cluster.running().some((broker) => broker.core === core))
  }

  sendRandom(): void {
    const create = (): void => this.#createTopic()
    this.#random.pick([
      create,
      create,
      () => this.#createTopicDuringHostRestart(),
      () => this.#sendCommand(({ controller }) => controller.ensureOffsetsTopic(2)),
      () => this.#sendCommand(({ controller }) => controller.pauseBalancing(this.#random.chance(0.5))),
      () => this.#changeControllers(),
      () => this.#decommission(),
    ])()
  }

  #createTopic(): void {
    const { world, brokers } = this.#cluster
    if (this.wishes.size >= TOPIC_COUNT_MAX) return
    const name = `wanted-${this.wishes.size}`
    const wish = this.#random.chance(0.6) ? defaultFactorOf(this.#cluster.options.intent!) : this.#drawWish()
    const wishes = [wish]
    this.wishes.set(name, wishes)
    if (isAssignment(wish)) this.manualTopics.add(name)
    const isDuringOutage = [...brokers.values()].some(({ core, isRetired }) => core === null && !isRetired)
    this.#sendCommand(async ({ controller }) => {
      const assigned = isAssignment(wish)
        ? { replicationFactor: wish.length, assignments: [wish] }
        : { replicationFactor: wish }
      await controller.createTopic({ name, partitionCount: 1, configs: new Map(), ...assigned })
      if (isDuringOutage) this.#coverage.topicsCreatedDuringOutages++
      if (this.#random.chance(0.5))
        world.after(this.#random.below(CHANGE_DELAY_MS_MAX), () => this.#changeTopic(name, wishes))
    })
  }

  /** Restarts one host in a run, if the others outlive it. */
  #createTopicDuringHostRestart(): void {
    const { world, brokers, options } = this.#cluster
    const hosts = options.intent!.brokers.map(({ host }) => host)
    const host = this.#random.pick(hosts)
    const restarts = !this.#hasRestartedHost && new Set(hosts).size >= 3 && options.sites === undefined
    this.#hasRestartedHost = true
    for (const broker of brokers.values()) {
      if (!restarts || hosts[broker.id - 1] !== host || broker.core === null) continue
      broker.kill()
      world.after(HOST_RESTART_MS, () => broker.start())
    }
    world.after(restarts ? HOST_RESTART_MS / 2 : 0, () => this.#cluster.isHealed || this.#createTopic())
  }

  #changeTopic(name: string, wishes: Wish[]): void {
    const wish = this.#drawWish()
    if (isAssignment(wish)) this.manualTopics.add(name)
    this.#send(wishes, wish, async ({ controller }) => {
      if (isAssignment(wish)) await controller.movePartition(name, 0, wish)
      else await controller.changeReplicationFactor(name, wish)
      this.#coverage[isAssignment(wish) ? 'manualAssignments' : 'factorChanges']++
    })
  }

  /** The checks of sites expect three replicas that the cluster has placed. */
  #drawWish(): number | readonly number[] {
    if (this.#cluster.options.sites !== undefined) return 3
    const count = this.#random.between(1, 3)
    return this.#random.chance(0.6) ? count : this.#random.shuffled([...this.#cluster.brokers.keys()]).slice(0, count)
  }

  #changeControllers(): void {
    if (this.#hasChangedControllers || this.#random.chance(0.5)) return
    this.#hasChangedControllers = true
    const count = this.#random.pick([1, 5, 5])
    const change = { set: { [CONTROLLER_COUNT]: String(count) }, unset: [] }
    this.#send(this.controllerCounts, count, ({ controller }) => controller.changeBrokerSettings('all', change))
  }

  /** Waits until all brokers have joined, because they join through the first. */
  #decommission(): void {
    const { brokers, options } = this.#cluster
    const haveJoined = [...brokers.values()].every(({ hasEverStarted }) => hasEverStarted)
    if (this.leavingId !== null || brokers.size <= 3 || options.sites !== undefined || !haveJoined) return
    const brokerId = this.#random.pick([...brokers.keys()])
    this.leavingId = brokerId
    this.#sendCommand(({ controller }) => controller.decommissionBroker(brokerId, true))
  }

  /** Sends the only command that changes this wish. Unless it succeeds, either wish may hold. */
  #send<Value>(wishes: Value[], wish: Value, run: (core: BrokerCore) => Promise<unknown>): void {
    if (this.#cluster.isHealed) return
    wishes.push(wish)
    this.#sendCommand((core) => run(core).then(() => wishes.shift()))
  }

  #sendCommand(run: (core: BrokerCore) => Promise<unknown>): void {
    this.#operator.sendCommand((core) => {
      const command = { core }
      this.#inFlight.add(command)
      return run(core).finally(() => this.#inFlight.delete(command))
    })
  }
}

export function isAssignment(wish: Wish): wish is readonly number[] {
  return Array.isArray(wish)
}
