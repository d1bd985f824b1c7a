/**
 * `npm run bench`: measures the Raft core alone, to separate the library's cost from the broker's.
 *
 * Groups of three nodes run in memory. Writes are durable immediately, and messages are passed by reference. The
 * benchmark measures proposals per second with 1, 16 and 256 in flight, then the cost of ticking 10,000 idle groups,
 * with and without quiescence (idle groups stop their heartbeats). Use Node's `--cpu-prof` for a profile.
 */
import { confStateOf } from '../../core/conf-change.ts'
import type { Message } from '../../core/messages.ts'
import type { RaftOptions } from '../../core/options.ts'
import { MemoryStorage } from '../../memory-storage.ts'
import { RawNode } from '../../raw-node.ts'

const PAYLOAD = new Uint8Array(1024)

/** CPU time of this process in ms, which excludes the load of other processes. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

/** One node with its storage. */
interface BenchNode {
  readonly node: RawNode<Uint8Array>
  readonly storage: MemoryStorage<Uint8Array>
}

/** Three nodes whose messages are delivered by {@link runUntilIdle}. */
class ThreeNodeGroup {
  readonly nodes: BenchNode[]
  committed = 0
  #inbox: Message<Uint8Array>[] = []

  constructor(options: Partial<RaftOptions<Uint8Array>> = {}) {
    this.nodes = [0, 1, 2].map((id) => {
      const storage = new MemoryStorage<Uint8Array>({ confState: confStateOf([0, 1, 2]) })
      const base = { id, storage, electionTicks: 10, heartbeatTicks: 1, random: () => id / 3 }
      return {
        storage,
        node: new RawNode<Uint8Array>({ ...base, committed: 'positions', persistCommit: false, ...options }),
      }
    })
    this.nodes[0]!.node.campaign()
    this.runUntilIdle()
  }

  get leader(): RawNode<Uint8Array> {
    return this.nodes[0]!.node
  }

  /** Handles all pending work. */
  runUntilIdle(): void {
    for (;;) {
      for (const bench of this.nodes) this.#processReadys(bench)
      if (this.#inbox.length === 0) return
      const due = this.#inbox
      this.#inbox = []
      for (const message of due) this.nodes[message.to]!.node.step(message)
    }
  }

  /** Ticks every node. */
  tick(): void {
    for (const { node } of this.nodes) node.tick()
    for (const { node } of this.nodes) {
      if (node.hasReady()) {
        this.runUntilIdle()
        return
      }
    }
  }

  #processReadys({ node, storage }: BenchNode): void {
    while (node.hasReady()) {
      const ready = node.ready()
      for (const message of ready.messages) this.#inbox.push(message)
      if (ready.persist !== null) {
        storage.write(ready.persist)
        node.persisted(ready.persist)
      }
      if (ready.committed !== null) node.applied(ready.committed.to)
    }
  }
}

function benchProposals(inFlight: number, seconds: number): void {
  const group = new ThreeNodeGroup()
  const { leader } = group
  const run = (untilCpuMs: number): void => {
    let count = 0
    while (cpuMs() < untilCpuMs) {
      for (let i = 0; i < inFlight; i++) leader.propose({ length: 1, bytes: PAYLOAD.length, data: PAYLOAD })
      group.runUntilIdle()
      count += inFlight
      if (count % 65_536 < inFlight) for (const { node, storage } of group.nodes) storage.compactTo(node.commit)
    }
  }
  run(cpuMs() + 500)
  const startCpuMs = cpuMs()
  const commitBefore = leader.commit
  run(startCpuMs + seconds * 1000)
  const elapsedSeconds = (cpuMs() - startCpuMs) / 1000
  const rate = Math.round((leader.commit - commitBefore) / elapsedSeconds)
  console.log(
    `proposals, ${String(inFlight).padStart(3)} in flight: ${rate.toLocaleString('en')} committed entries per second of one core, all three nodes on it`,
  )
}

function benchIdle(groupCount: number, quiesceAfterTicks: number): void {
  const idleGroups = Array.from({ length: groupCount }, () => new ThreeNodeGroup({ quiesceAfterTicks }))
  for (let i = 0; i < 30; i++) for (const group of idleGroups) group.tick()
  const rounds = 20
  const heapBefore = process.memoryUsage().heapUsed
  const startCpuMs = cpuMs()
  for (let i = 0; i < rounds; i++) for (const group of idleGroups) group.tick()
  const tickMs = (cpuMs() - startCpuMs) / rounds
  const tickMsPerNode = tickMs / 3
  const heapGrowthBytes = (process.memoryUsage().heapUsed - heapBefore) / rounds / groupCount / 3
  const name = quiesceAfterTicks === 0 ? 'each heartbeat built, delivered and answered' : 'silent'
  console.log(
    `${groupCount.toLocaleString('en')} idle groups, ${name}: ${tickMsPerNode.toFixed(2)} ms of a core per node and tick, ` +
      `${tickMsPerNode.toFixed(2)} % at 100 ms ticks, ${Math.max(0, Math.round(heapGrowthBytes))} bytes allocated per group and tick`,
  )
}

for (const inFlight of [1, 16, 256]) benchProposals(inFlight, 2)
benchIdle(10_000, 10)
benchIdle(10_000, 0)
