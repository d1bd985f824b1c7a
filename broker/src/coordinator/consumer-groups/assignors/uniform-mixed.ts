/**
 * The uniform assignor for members that subscribe to different topics (uniform.ts, step 3).
 *
 * A member's *load* is the number of partitions that it owns. A partition's *position* is its index in the plan's array
 * of the partitions of all topics.
 */
import { invariant } from '@stratalog/proto'
import { heapsByRack, LoadHeap } from './load-heap.ts'
import { type PartitionPlan, UNASSIGNED } from './partition-plan.ts'

/**
 * Moves partitions until no single move improves the balance. This terminates because every move lowers the sum of the
 * squared loads.
 */
export function balanceMixed(plan: PartitionPlan): void {
  assignUnowned(plan)
  for (let hasMoved = true; hasMoved; ) {
    hasMoved = false
    for (const topicIndex of plan.topics.keys()) if (balanceTopic(plan, topicIndex)) hasMoved = true
  }
}

/** Assigns the unowned partitions. Topics with the fewest subscribers go first, because they leave the least choice. */
function assignUnowned(plan: PartitionPlan): void {
  const order = [...plan.topics.keys()].sort((left, right) => {
    const difference = plan.topics[left]!.subscribers.length - plan.topics[right]!.subscribers.length
    return difference === 0 ? left - right : difference
  })
  const pools = new Map<readonly number[], SubscriberPool>()
  for (const topicIndex of order) {
    const { subscribers } = plan.topics[topicIndex]!
    for (let position = plan.topicStarts[topicIndex]!; position < plan.topicStarts[topicIndex + 1]!; position++) {
      if (plan.owners[position] !== UNASSIGNED) continue
      let pool = pools.get(subscribers)
      if (pool === undefined) {
        pool = new SubscriberPool(plan, subscribers)
        pools.set(subscribers, pool)
      }
      plan.assign(position, pool.leastLoaded(plan.racksAt(position)))
    }
  }
}

/** The subscribers of a set of topics, ordered by load, both overall and per rack. */
class SubscriberPool {
  readonly #plan: PartitionPlan
  readonly #all: LoadHeap
  readonly #byRack: ReadonlyMap<string, LoadHeap>

  constructor(plan: PartitionPlan, subscribers: readonly number[]) {
    this.#plan = plan
    this.#all = new LoadHeap(plan.loads, subscribers)
    this.#byRack = heapsByRack(plan, subscribers)
  }

  /** Returns a least loaded member, preferably one in these racks. */
  leastLoaded(racks: readonly string[]): number {
    const leastLoadedMember = this.#all.peek()
    invariant(leastLoadedMember !== null, 'a topic without subscribers is in the plan')
    for (const rack of racks) {
      const member = this.#byRack.get(rack)?.peek() ?? null
      if (member !== null && this.#plan.loads[member] === this.#plan.loads[leastLoadedMember]) return member
    }
    return leastLoadedMember
  }
}

/** Moves a topic's partitions from its most to its least loaded subscriber until their loads differ by at most one. */
function balanceTopic(plan: PartitionPlan, topicIndex: number): boolean {
  const { subscribers } = plan.topics[topicIndex]!
  const { loads, owners } = plan
  if (!isUneven(plan, topicIndex)) return false
  const positionsByOwner = new Map<number, number[]>()
  for (let position = plan.topicStarts[topicIndex]!; position < plan.topicStarts[topicIndex + 1]!; position++) {
    const owner = owners[position]!
    const positions = positionsByOwner.get(owner)
    if (positions === undefined) positionsByOwner.set(owner, [position])
    else positions.push(position)
  }
  const mostLoadedHeap = new LoadHeap(loads, positionsByOwner.keys(), -1)
  const leastLoadedHeap = new LoadHeap(loads, subscribers)
  let hasMoved = false
  for (;;) {
    const from = mostLoadedHeap.peek()
    const to = leastLoadedHeap.peek()
    if (from === null || to === null || loads[from]! - loads[to]! < 2) return hasMoved
    const positions = positionsByOwner.get(from)!
    if (positions.length === 0) {
      mostLoadedHeap.pop()
      continue
    }
    const position = positions.splice(choosePartitionToMove(plan, topicIndex, positions, from, to), 1)[0]!
    plan.assign(position, to)
    hasMoved = true
    leastLoadedHeap.push(from)
    const others = positionsByOwner.get(to)
    if (others === undefined) positionsByOwner.set(to, [position])
    else others.push(position)
    mostLoadedHeap.push(to)
  }
}

function isUneven(plan: PartitionPlan, topicIndex: number): boolean {
  let min = Number.POSITIVE_INFINITY
  for (const i of plan.topics[topicIndex]!.subscribers) min = Math.min(min, plan.loads[i]!)
  for (let position = plan.topicStarts[topicIndex]!; position < plan.topicStarts[topicIndex + 1]!; position++) {
    if (plan.loads[plan.owners[position]!]! - min >= 2) return true
  }
  return false
}

/**
 * Returns the index in `positions` of the partition to move. It prefers a partition that becomes rack-local, then one
 * that does not lose rack locality. Among equally good partitions it takes the last.
 */
function choosePartitionToMove(
  plan: PartitionPlan,
  topicIndex: number,
  positions: readonly number[],
  from: number,
  to: number,
): number {
  const last = positions.length - 1
  if (plan.topics[topicIndex]!.topic.racks === null) return last
  const score = (position: number): number =>
    (plan.isLocal(position, to) ? 1 : 0) - (plan.isLocal(position, from) ? 1 : 0)
  let best = last
  for (let i = last; i >= 0; i--) if (score(positions[i]!) > score(positions[best]!)) best = i
  return best
}
