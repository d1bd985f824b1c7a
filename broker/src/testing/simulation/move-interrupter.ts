/**
 * Starts moves, and interferes with each at a random step: it cuts brokers off from the controllers, and then cancels or
 * replaces the move, or decommissions one of its brokers.
 */
import type { ConfState } from 'raft-ts'
import type { Random } from 'raft-ts/testing'
import type { ControllerClient } from '../../controller/controller-client.ts'
import { isRemovedDirectory } from '../../metadata/metadata-image.ts'
import { brokerOfNode } from '../../replication/raft-ids.ts'
import type { Operator } from './operator.ts'
import type { SimCluster } from './sim-cluster.ts'

const STEPS = ['requested', 'assigned', 'learners-added', 'approved', 'joint', 'voters-swapped'] as const
const ACTIONS = [
  'cancel',
  'cancel-twice',
  'cancel-and-repeat',
  'replace',
  'decommission',
  'cancel-decommission',
  'upgrade',
] as const
type Step = (typeof STEPS)[number]
type Action = (typeof ACTIONS)[number]

/** The number of times that each step was reached and each action was taken. */
export type MoveCoverage = Record<Step | Action | 'uninformed-leader' | 'removed-broker', number>

interface Move {
  readonly topic: string
  readonly partition: number
  readonly from: readonly number[]
  readonly to: readonly number[]
}

/** Short enough to see a joint configuration, which lasts for one commit. */
const POLL_MS = 4
const STEP_TIMEOUT_MS = 5000
const REMOVAL_CHECK_MS = 500

export class MoveInterrupter {
  readonly coverage: MoveCoverage = Object.fromEntries(
    [...STEPS, ...ACTIONS, 'uninformed-leader', 'removed-broker'].map((each) => [each, 0]),
  ) as MoveCoverage
  readonly #cluster: SimCluster
  readonly #operator: Operator
  readonly #random: Random
  /** The actions take turns, so that a few seeds cover all of them. */
  #actionIndex: number

  constructor(cluster: SimCluster, operator: Operator) {
    this.#cluster = cluster
    this.#operator = operator
    this.#random = cluster.world.random(140)
    this.#actionIndex = this.#random.below(ACTIONS.length)
  }

  /** Upgrades the brokers of a cluster that began at an earlier feature level, and replaces each decommissioned host. */
  start(): void {
    const { brokers, options, world } = this.#cluster
    for (const broker of options.initialFeatureLevel === undefined ? [] : brokers.values()) {
      broker.kill()
      world.after(1, () => broker.start())
    }
    this.#replaceRemovedHosts()
  }

  /** Returns whether a move was requested. */
  inject(): boolean {
    const random = this.#random
    const topic = this.#operator.randomTopic()
    if (topic === null) return false
    const { partition, replicas } = random.pick(topic.partitions)
    const move = {
      topic: topic.name,
      partition,
      from: replicas.map(({ brokerId }) => brokerId),
      to: this.#randomBrokers(),
    }
    if (random.chance(0.2)) this.#electUninformedReplica(move)
    else this.#awaitStep(move, this.#rarestStep(), this.#cluster.world.now + STEP_TIMEOUT_MS)
    return this.#operator.move(move.topic, partition, move.to)
  }

  /** Hides the move from the followers, and makes one of them the leader when it is probably complete. */
  #electUninformedReplica({ topic, partition, from, to }: Move): void {
    const core = this.#cluster.randomStartedBroker(this.#random)?.core
    const topicId = core?.image.topicsByName.get(topic)?.topicId
    if (core == null || topicId === undefined) return
    const { leaderId } = core.status.leaderOf(topicId, partition)
    const followerIds = from.filter((id) => id !== leaderId)
    const successorId = followerIds.find((id) => to.includes(id))
    if (successorId === undefined) return
    this.coverage['uninformed-leader']++
    this.#cut(followerIds, [core.controller.leaderId ?? 1], 6000)
    this.#later(2500, () =>
      this.#operator.sendCommand(({ status }) => status.transferLeadership(topicId, partition, successorId)),
    )
  }

  /** Many moves end before a late step, so of two random steps the one reached less often is chosen. */
  #rarestStep(): Step {
    const [first, second] = [this.#random.pick(STEPS), this.#random.pick(STEPS)]
    return this.coverage[first] <= this.coverage[second] ? first : second
  }

  #awaitStep(move: Move, step: Step, deadlineMs: number): void {
    const { world, isHealed } = this.#cluster
    if (isHealed || world.now > deadlineMs) return
    if (!this.#hasReached(move, step)) {
      world.after(POLL_MS, () => this.#awaitStep(move, step, deadlineMs))
      return
    }
    this.coverage[step]++
    const action = ACTIONS[this.#actionIndex++ % ACTIONS.length]!
    world.addTrace(null, () => `---- ${move.topic}-${move.partition} to ${move.to} is ${step}: ${action}`)
    this.#cutOffFromControllers(move)
    // The longer delays let the controller regard the brokers as down.
    this.#later(this.#random.pick([0, 20, 300, 2500, 4000]), () => this.#act(move, action))
  }

  #hasReached({ topic, partition, from, to }: Move, step: Step): boolean {
    if (step === 'requested') return true
    const incoming = to.filter((id) => !from.includes(id))
    const hasIncoming = (nodes: ConfState['voters']): boolean =>
      nodes.some((node) => incoming.includes(brokerOfNode(node)))
    return this.#cluster.running().some(({ core }) => {
      const assigned = core?.image.topicsByName.get(topic)?.partitions[partition]
      if (step === 'assigned') return assigned?.target != null
      if (step === 'approved') return assigned?.approvedBrokerIds !== undefined
      const replica = core?.registry.get(topic, partition)
      if (replica === undefined || replica instanceof Error) return false
      const { voters, votersOutgoing, learners } = replica.members()
      if (step === 'learners-added') return hasIncoming(learners)
      return hasIncoming(voters) && votersOutgoing.length > 0 === (step === 'joint')
    })
  }

  #cutOffFromControllers({ from, to }: Move): void {
    const { options } = this.#cluster
    const random = this.#random
    const activeId = this.#cluster.randomStartedBroker(random)?.core?.controller.leaderId ?? 1
    const allIds = Array.from({ length: options.controllerCount }, (_, index) => index + 1)
    const incoming = to.filter((id) => !from.includes(id))
    const brokerIds = random.pick([[], incoming, incoming, to, from, [random.pick(from)], [...from, ...to]])
    this.#cut(brokerIds, random.pick([[activeId], allIds]), random.between(1000, 7000))
  }

  #cut(brokerIds: readonly number[], controllerIds: readonly number[], forMs: number): void {
    const { network } = this.#cluster
    for (const controllerId of controllerIds) {
      for (const brokerId of brokerIds.filter((id) => id !== controllerId)) {
        network.cut(brokerId, controllerId)
        network.cut(controllerId, brokerId)
      }
    }
    if (brokerIds.length > 0) this.#later(forMs, () => network.heal())
  }

  #act(move: Move, action: Action): void {
    const { topic, partition, from, to } = move
    const random = this.#random
    const send = (command: (controller: ControllerClient) => Promise<unknown>): void => {
      this.#operator.sendCommand(({ controller }) => command(controller))
    }
    const cancel = (): void => send((controller) => controller.cancelMove(topic, partition))
    const soon = (task: () => void): void => this.#later(random.pick([20, 300, 1500]), task)
    // Only brokers that are not controllers, because the healed cluster must have all its controllers.
    const removable = [...from, ...to].filter((id) => id > this.#cluster.options.controllerCount)
    const brokerId = removable.length === 0 ? null : random.pick(removable)
    switch (action) {
      case 'cancel':
        cancel()
        break
      case 'cancel-twice':
        cancel()
        soon(cancel)
        break
      case 'cancel-and-repeat':
        cancel()
        soon(() => this.#operator.move(topic, partition, to))
        break
      case 'replace':
        // A manual move replaces another one only during a balancing round.
        send((controller) => controller.requestBalancing())
        this.#later(50, () => this.#operator.move(topic, partition, this.#randomBrokers()))
        break
      case 'decommission':
      case 'cancel-decommission':
        if (brokerId === null) return
        send((controller) => controller.decommissionBroker(brokerId, true))
        if (action === 'cancel-decommission')
          soon(() => send((controller) => controller.decommissionBroker(brokerId, false)))
        break
      case 'upgrade':
        send((controller) => controller.upgradeCluster(0))
        soon(cancel)
    }
    this.coverage[action]++
  }

  #randomBrokers(): number[] {
    const { brokers, options } = this.#cluster
    return this.#random.shuffled([...brokers.keys()]).slice(0, options.replicationFactor)
  }

  #replaceRemovedHosts(): void {
    const { brokers, world } = this.#cluster
    const images = this.#cluster.running().flatMap((broker) => broker.image() ?? [])
    for (const broker of brokers.values()) {
      if (!images.some((image) => isRemovedDirectory(image, broker.disk.directoryId))) continue
      this.coverage['removed-broker']++
      broker.kill()
      broker.replaceHost(null)
      world.after(1, () => broker.start())
    }
    world.after(REMOVAL_CHECK_MS, () => this.#replaceRemovedHosts())
  }

  /** Runs the task after the delay, unless the faults have ended by then. */
  #later(delayMs: number, task: () => void): void {
    this.#cluster.world.after(delayMs, () => {
      if (!this.#cluster.isHealed) task()
    })
  }
}
