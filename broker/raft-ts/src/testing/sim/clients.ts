/** Simulated clients that send proposals and read requests, both to leaders and to other nodes. */
import type { Cluster } from './cluster.ts'
import { Random } from './random.ts'
import type { SimNode } from './sim-node.ts'

/** Sends proposals and read requests at random intervals until it is stopped. */
export class Clients {
  readonly #cluster: Cluster
  readonly #random: Random
  #running = true
  #nextPayload = 1
  #nextReadId = 1

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#random = new Random(cluster.options.seed, 5)
  }

  /** Proposals made so far, accepted or not. */
  get proposalCount(): number {
    return this.#nextPayload - 1
  }

  start(): void {
    this.#scheduleProposal()
    this.#scheduleRead()
  }

  stop(): void {
    this.#running = false
  }

  #scheduleProposal(): void {
    const { timeline, options } = this.#cluster
    timeline.after(this.#random.between(1, 2 * options.proposeEveryMs), () => {
      if (!this.#running) return
      const node = this.#pickTargetNode()
      // Bursts fill the leader's in-flight windows and produce appends with several entries.
      const count = this.#random.chance(0.1) ? this.#random.between(2, 12) : 1
      for (let i = 0; i < count; i++) if (node !== null) this.propose(node)
      this.#scheduleProposal()
    })
  }

  /** Sends a node one proposal with a simulated size of at least `minBytes`. Returns its payload, a unique id. */
  propose(node: SimNode, minBytes = 0): number {
    const { spanMax: maxOffsetsPerProposal, payloadMaxBytes } = this.#cluster.options
    const payload = this.#nextPayload++
    const offsetCount = this.#random.between(1, maxOffsetsPerProposal)
    const bytes = Math.max(minBytes, this.#random.between(0, payloadMaxBytes))
    this.#cluster.input(node, (rawNode) => {
      const result = rawNode.propose({ length: offsetCount, bytes, data: payload })
      if (result.kind !== 'accepted') return
      node.proposals.push({ end: result.end, term: result.term, payload })
      this.#cluster.logEvent(
        node.id,
        () => `accepts proposal #${payload} at [${result.base},${result.end})@${result.term}`,
      )
    })
    return payload
  }

  #scheduleRead(): void {
    const { timeline, options } = this.#cluster
    timeline.after(this.#random.between(1, 2 * options.readEveryMs), () => {
      if (!this.#running) return
      const node = this.#random.chance(0.5) ? this.#pickTargetNode() : this.#randomNode()
      if (node !== null) this.#read(node)
      this.#scheduleRead()
    })
  }

  #read(node: SimNode): void {
    const { reads, ledger } = this.#cluster
    const readId = this.#nextReadId++
    // Save the current end offset of the committed log, to check the read's result against it later.
    reads.set(readId, ledger.committedEnd)
    this.#cluster.input(node, (rawNode) => {
      if (rawNode.readIndex(readId).kind !== 'pending') reads.delete(readId)
    })
  }

  /** Picks the node for a request, usually one that believes it is the leader. Several nodes may believe so. */
  #pickTargetNode(): SimNode | null {
    const leading = this.#responsiveNodes().filter((node) => node.isLeader)
    if (leading.length === 0 || this.#random.chance(0.05)) return this.#randomNode()
    return this.#random.pick(leading)
  }

  #randomNode(): SimNode | null {
    const nodes = this.#responsiveNodes()
    return nodes.length === 0 ? null : this.#random.pick(nodes)
  }

  #responsiveNodes(): SimNode[] {
    return this.#cluster.running().filter((node) => !node.stalled)
  }
}
