/** A simulated cluster that a test drives step by step, without random faults or background clients. */
import assert from 'node:assert/strict'
import type { ControllerClient } from '../../controller/controller-client.ts'
import type { PartitionImage } from '../../metadata/metadata-image.ts'
import { nodeOfReplica } from '../../replication/raft-ids.ts'
import { Observer } from './observer.ts'
import { type BrokerSimOptions, drawBrokerOptions } from './options.ts'
import type { SimBroker } from './sim-broker.ts'
import { SimCluster } from './sim-cluster.ts'
import { World } from './world.ts'

const WAIT_TIMEOUT_MS = 60_000

/** A scripted simulation. Brokers 1, 2 and 3 are the controllers. */
export class Schedule {
  readonly topic = 'orders'
  readonly world: World = new World(1, null)
  readonly cluster: SimCluster

  /** @param changes option overrides; by default the replicas of lost brokers are not moved */
  constructor(brokerCount: number, changes: Partial<BrokerSimOptions> = {}) {
    const balance = { movesMax: 2, lostBrokerMs: 0 }
    const options = { ...drawBrokerOptions(1, false), brokerCount, controllerCount: 3, balance, ...changes }
    this.cluster = new SimCluster(this.world, options, new Observer(this.world))
  }

  get brokers(): SimBroker[] {
    return [...this.cluster.brokers.values()]
  }

  broker(id: number): SimBroker {
    return this.cluster.brokers.get(id)!
  }

  /** Runs until `condition` holds. It is checked after every event. */
  async until(condition: () => boolean, what: string): Promise<void> {
    const deadlineMs = this.world.now + WAIT_TIMEOUT_MS
    await this.world.run(() => condition() || this.world.now > deadlineMs)
    if (this.world.violation !== null) throw this.world.violation
    assert.ok(condition(), `${what}, within ${WAIT_TIMEOUT_MS} ms`)
  }

  async runFor(ms: number): Promise<void> {
    const endMs = this.world.now + ms
    this.world.after(ms, () => undefined)
    await this.until(() => this.world.now >= endMs, 'time passes')
  }

  /** Starts the given brokers, by default all. */
  async startAll(brokers: readonly SimBroker[] = this.brokers): Promise<void> {
    for (const broker of brokers) this.world.after(0, () => broker.start())
    await this.until(() => brokers.every(({ core }) => core !== null), 'the brokers have started')
  }

  /** Sends a command to a running broker. The caller checks its effect. */
  sendCommand(run: (controller: ControllerClient) => Promise<unknown>): void {
    const { core, process } = this.brokers.find((broker) => broker.core !== null)!
    this.world.after(0, () => process!.runEvent(() => void run(core!.controller).catch(() => undefined)))
  }

  createTopic(partitionCount: number, replicationFactor: number): void {
    const command = { name: this.topic, partitionCount, replicationFactor, configs: new Map() }
    this.sendCommand((controller) => controller.createTopic(command))
  }

  /** The topic's partitions in the metadata of the first running broker; empty if the topic does not exist. */
  partitions(): readonly PartitionImage[] {
    const { core } = this.brokers.find((broker) => broker.core !== null)!
    return core!.controller.image.topicsByName.get(this.topic)?.partitions ?? []
  }

  /** Whether the partition has a leader, is not being moved, and its replicas match the assignment. */
  isSettled({ partition, replicas, target }: PartitionImage): boolean {
    if (target !== null) return false
    const open = this.brokers.map(({ core }) => core?.registry.get(this.topic, partition))
    const leader = open.find((found) => found !== undefined && !(found instanceof Error) && found.isServing)
    if (leader === undefined || leader instanceof Error) return false
    const { voters, votersOutgoing, learners } = leader.describe().members
    const hasReplicas = replicas.every((replica) => voters.includes(nodeOfReplica(replica)))
    return hasReplicas && voters.length + votersOutgoing.length + learners.length === replicas.length
  }
}
