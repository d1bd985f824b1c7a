/**
 * Injects faults one after another, each for a limited time. Their kinds are picked at random from those that the
 * run's seed enables.
 *
 * Invariant: only faults that Raft must survive are injected. A crash loses only unsynced data. A node whose disk is
 * wiped is replaced by a node with a new id.
 */
import type { Cluster } from './cluster.ts'
import type { Operator } from './operator.ts'
import { bridge, halves, isolate, oneWay, ring } from './partition-shapes.ts'
import { Random } from './random.ts'
import type { SimNode } from './sim-node.ts'
import type { FaultKind, LinkOptions } from './sim-options.ts'

/** Injects faults until it is stopped. */
export class Nemesis {
  readonly #cluster: Cluster
  readonly #operator: Operator
  readonly #random: Random
  /** Faults that took effect, by kind. */
  readonly counts: Map<FaultKind, number> = new Map()
  #running = true
  /** Identifies the current network partition, so that the timer of an earlier partition does not heal this one. */
  #partitionId = 0

  constructor(cluster: Cluster, operator: Operator) {
    this.#cluster = cluster
    this.#operator = operator
    this.#random = new Random(cluster.options.seed, 7)
  }

  start(): void {
    const { timeline, options } = this.#cluster
    timeline.after(this.#random.between(1, 2 * options.faultEveryMs), () => {
      if (!this.#running) return
      const kind = this.#random.pick(options.faults)
      if (this.#inject(kind)) {
        this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
        this.#cluster.logEvent(null, () => `---- ${kind}`)
      }
      this.start()
    })
  }

  /** Stops injecting faults. Active faults last until the healing phase. */
  stop(): void {
    this.#running = false
    this.#partitionId++
  }

  /** Injects one fault. Returns whether it took effect. */
  #inject(kind: FaultKind): boolean {
    switch (kind) {
      case 'crash':
      case 'stall':
      case 'slow-disk':
      case 'failing-disk':
      case 'skew':
      case 'campaign':
      case 'forget-leader':
      case 'priority':
      case 'wipe':
      case 'compaction':
        return this.#injectNodeFault(kind)
      case 'power-loss':
        return this.#losePower()
      case 'membership':
        return this.#operator.changeMembers()
      case 'transfer':
        return this.#operator.transferLeadership()
      case 'loss':
        return this.#degradeLinks({ loss: this.#random.pick([0.1, 0.3, 0.6]) })
      case 'delay':
        return this.#degradeLinks({ delayMaxMs: this.#random.pick([300, 1000, 2500]), ordered: false })
      case 'duplication':
        return this.#degradeLinks({ duplication: this.#random.pick([0.3, 1]), late: 0.05 })
      case 'flapping':
        return this.#flapNetwork()
      default:
        return this.#partitionNetwork(kind, this.#random.between(500, 6000))
    }
  }

  /** Picks a running node, with a bias towards leaders. */
  #pickVictim(): SimNode | null {
    const nodes = this.#cluster.running().filter((node) => !node.stalled)
    if (nodes.length === 0) return null
    const leading = nodes.filter((node) => node.isLeader)
    return leading.length > 0 && this.#random.chance(0.4) ? this.#random.pick(leading) : this.#random.pick(nodes)
  }

  #injectNodeFault(kind: FaultKind): boolean {
    const node = this.#pickVictim()
    if (node === null) return false
    const { timeline } = this.#cluster
    const random = this.#random
    switch (kind) {
      case 'crash':
        this.#crash(node, random.pick([0, 50, 500, 3000]))
        return true
      case 'stall':
        node.backlog = []
        timeline.after(random.between(100, 4000), () => this.#cluster.resume(node))
        return true
      case 'slow-disk':
        node.slowDiskUntilMs = timeline.now + random.between(500, 6000)
        return true
      case 'failing-disk':
        node.diskFails = true
        this.#restartLater(node, random.between(500, 4000))
        return true
      case 'skew':
        this.#skewClock(node)
        return true
      case 'campaign':
        this.#cluster.input(node, (raw) => raw.campaign())
        return true
      case 'forget-leader':
        this.#cluster.input(node, (raw) => raw.forgetLeader())
        return true
      case 'priority':
        node.priority = random.pick([0, 1, 5, 10])
        this.#cluster.input(node, (raw) => raw.setPriority(node.priority))
        return true
      case 'wipe':
        return this.#wipe(node)
      default:
        return this.#operator.compact(node)
    }
  }

  #crash(node: SimNode, downMs: number): void {
    this.#cluster.crash(node)
    this.#restartLater(node, downMs + this.#random.below(200))
  }

  #restartLater(node: SimNode, delayMs: number): void {
    this.#cluster.timeline.after(delayMs, () => {
      if (!node.up && !node.wiped && !node.retired) this.#cluster.start(node)
    })
  }

  #losePower(): boolean {
    if (this.#cluster.options.memoryAcks) {
      const node = this.#pickVictim()
      if (node === null || !this.#operator.mayLoseData(node.id)) return false
      this.#cluster.losePower(node)
      this.#restartLater(node, this.#random.below(1500))
      return true
    }
    for (const node of this.#cluster.running()) this.#crash(node, this.#random.below(1500))
    return true
  }

  #wipe(node: SimNode): boolean {
    if (this.#cluster.nodes.size > 40 || !this.#operator.mayLoseData(node.id)) return false
    this.#cluster.crash(node)
    node.wiped = true
    this.#operator.replace(node.id)
    return true
  }

  #skewClock(node: SimNode): void {
    const normalTickMs = node.tickMs
    node.tickMs = Math.max(10, Math.round(normalTickMs * this.#random.pick([0.25, 0.5, 2, 4])))
    this.#cluster.timeline.after(this.#random.between(500, 8000), () => {
      if (this.#running) node.tickMs = normalTickMs
    })
  }

  #degradeLinks(change: Partial<LinkOptions>): boolean {
    const { network, timeline, options } = this.#cluster
    network.link = { ...network.link, ...change }
    timeline.after(this.#random.between(500, 6000), () => {
      if (this.#running) network.link = options.link
    })
    return true
  }

  #flapNetwork(): boolean {
    const electionMs = this.#cluster.options.electionTicks * this.#cluster.options.tickMs
    const shape = this.#random.pick(['isolate', 'halves', 'one-way'] as const)
    const flapCount = this.#random.between(2, 6)
    const periodMs = Math.round(electionMs * (0.5 + 1.5 * this.#random.next()))
    for (let i = 0; i < flapCount; i++) {
      this.#cluster.timeline.after(i * periodMs, () => {
        if (this.#running) this.#partitionNetwork(shape, periodMs >> 1)
      })
    }
    return true
  }

  #partitionNetwork(kind: FaultKind, durationMs: number): boolean {
    const { network, timeline } = this.#cluster
    const random = this.#random
    const ids = [...this.#cluster.nodes.values()].filter((node) => !node.wiped).map((node) => node.id)
    if (ids.length < 2) return false
    network.heal()
    const cut = (from: number, to: number): void => network.cut(from, to)
    const victim = this.#pickVictim()?.id ?? ids[0]!
    if (kind === 'isolate') isolate(ids, victim, cut)
    else if (kind === 'halves') halves(ids, random, cut)
    else if (kind === 'ring') ring(ids, random, cut)
    else if (kind === 'bridge') bridge(ids, random, cut)
    else oneWay(ids, victim, random, cut)
    const partition = ++this.#partitionId
    timeline.after(durationMs, () => {
      if (this.#partitionId === partition) network.heal()
    })
    return true
  }
}
