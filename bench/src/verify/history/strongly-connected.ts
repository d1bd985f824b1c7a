/** A directed graph and its strongly connected components. */
import { ChunkedNumbers } from './chunked-array.ts'

/** A directed graph whose nodes are numbered from 0. Memory use is 8 bytes per node and 4 per edge. */
export class Graph {
  /** The edges of node `n` are stored in `#targets`, from index `#starts[n]` up to `#ends[n]`. */
  readonly #starts = new ChunkedNumbers(0)
  readonly #ends = new ChunkedNumbers(0)
  readonly #targets = new ChunkedNumbers(0)
  #nodeCount = 0

  get nodeCount(): number {
    return this.#nodeCount
  }

  /** Adds all outgoing edges of a node. Call this at most once per node. */
  add(node: number, targets: Iterable<number>): void {
    this.#starts.set(node, this.#targets.length)
    for (const target of targets) {
      this.#targets.set(this.#targets.length, target)
      this.#nodeCount = Math.max(this.#nodeCount, target + 1)
    }
    this.#ends.set(node, this.#targets.length)
    this.#nodeCount = Math.max(this.#nodeCount, node + 1)
  }

  /** The node's `index`th target; null after the last one. */
  target(node: number, index: number): number | null {
    const at = this.#starts.get(node) + index
    return at < this.#ends.get(node) ? this.#targets.get(at) : null
  }
}

/**
 * The strongly connected components of two nodes or more: in each, every node reaches every other one.
 *
 * Uses Tarjan's algorithm with an explicit stack, because chains of transactions would overflow the call stack.
 */
export function stronglyConnected(graph: Graph): number[][] {
  const { nodeCount } = graph
  /** Each node's number in the order of first visits, from 1; 0 = not yet visited. */
  const visitNumbers = new Uint32Array(nodeCount)
  /** Tarjan's low link: the lowest visit number of a node that is known to be in the same component. */
  const lowLinks = new Uint32Array(nodeCount)
  const nextEdgeIndexes = new Uint32Array(nodeCount)
  const components: number[][] = []
  /** Visited nodes that are not yet assigned to a component. */
  const pending: number[] = []
  const isPending = new Uint8Array(nodeCount)
  const path: number[] = []
  let visitCount = 0
  const visit = (node: number): void => {
    visitCount++
    visitNumbers[node] = visitCount
    lowLinks[node] = visitCount
    path.push(node)
    pending.push(node)
    isPending[node] = 1
  }
  const leave = (node: number): void => {
    path.pop()
    const parent = path.at(-1)
    if (parent !== undefined) lowLinks[parent] = Math.min(lowLinks[parent]!, lowLinks[node]!)
    if (lowLinks[node] !== visitNumbers[node]) return
    const component = pending.splice(pending.lastIndexOf(node))
    for (const each of component) isPending[each] = 0
    if (component.length > 1) components.push(component)
  }
  for (let root = 0; root < nodeCount; root++) {
    if (visitNumbers[root] === 0) visit(root)
    for (let node = path.at(-1); node !== undefined; node = path.at(-1)) {
      const target = graph.target(node, nextEdgeIndexes[node]!++)
      if (target === null) leave(node)
      else if (visitNumbers[target] === 0) visit(target)
      else if (isPending[target] === 1) lowLinks[node] = Math.min(lowLinks[node]!, visitNumbers[target]!)
    }
  }
  return components
}

/** Returns a shortest cycle through the first node of a strongly connected component. */
export function cycleIn(graph: Graph, component: readonly number[]): number[] {
  const [start] = component
  const members = new Set(component)
  const predecessors = new Map<number, number>()
  const queue = [start!]
  for (const node of queue) {
    for (let index = 0, target = graph.target(node, 0); target !== null; target = graph.target(node, ++index)) {
      if (target === node || !members.has(target) || predecessors.has(target)) continue
      if (target === start) return pathTo(node, predecessors)
      predecessors.set(target, node)
      queue.push(target)
    }
  }
  return [...component]
}

function pathTo(end: number, predecessors: ReadonlyMap<number, number>): number[] {
  const path: number[] = []
  for (let node: number | undefined = end; node !== undefined; node = predecessors.get(node)) path.unshift(node)
  return path
}
