/**
 * The uniform assignor: as balanced as the subscriptions allow, across all topics, with as few moves as possible.
 *
 * 1. Members keep their previous partitions.
 * 2. If all subscribe to the same topics, members above their share release the surplus. Free partitions go to members
 * below their share, preferably in a rack with a replica. The counts then differ by at most one.
 * 3. Otherwise free partitions go to the least loaded subscriber. Then partitions move from more to less loaded members
 * until no single move improves the balance.
 *
 * Racks determine which members get free partitions and which partitions are released first; no partition moves only
 * because of a rack. Modelled on Kafka's UniformAssignor.
 *
 * A member's *load* is the number of partitions that it owns. A partition's *position* is its index in the plan's array
 * of the partitions of all topics.
 */

import { invariant } from '@stratalog/proto'
import type { Assignment } from '../assignment.ts'
import { Heap } from '../heap.ts'
import { type AssignorMember, subscribedTopics } from './assignor.ts'
import { PartitionPlan, UNASSIGNED } from './partition-plan.ts'

interface Entry {
  readonly load: number
  /** The member's index. */
  readonly member: number
}

/**
 * A heap of members, ordered by load (the number of assigned partitions). Loads may change while members are in the
 * heap: a stale entry is corrected when it reaches the top.
 *
 * Invariant: every member has an entry at or below its current load (at or above it, in a max-heap).
 */
class LoadHeap {
  readonly #loads: Int32Array
  readonly #heap: Heap<Entry>

  /** @param sign 1: least loaded first; -1: most loaded first. Members with equal loads keep their order. */
  constructor(loads: Int32Array, members: Iterable<number>, sign: 1 | -1 = 1) {
    this.#loads = loads
    this.#heap = new Heap((left, right) =>
      left.load === right.load ? left.member < right.member : (left.load - right.load) * sign < 0,
    )
    for (const member of members) this.push(member)
  }

  /** Adds an entry with the member's current load. Call it for a new member, or one that must move toward the top. */
  push(member: number): void {
    this.#heap.push({ load: this.#loads[member]!, member })
  }

  /** Returns the top member by current load without removing it; null if the heap is empty. */
  peek(): number | null {
    for (let { top } = this.#heap; top !== undefined; { top } = this.#heap) {
      if (top.load === this.#loads[top.member]) return top.member
      this.#heap.pop()
      this.push(top.member)
    }
    return null
  }

  pop(): void {
    this.#heap.pop()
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

/** Assigns the unassigned partitions to the least loaded members, preferring members in the rack of a replica. */
class Distribution {
  readonly #plan: PartitionPlan
  readonly #basePartitionCount: number
  #remainingExtraCount: number
  readonly #allMembers: LoadHeap
  readonly #membersByRack: ReadonlyMap<string, LoadHeap>

  constructor(plan: PartitionPlan, basePartitionCount: number, remainingExtraCount: number) {
    this.#plan = plan
    this.#basePartitionCount = basePartitionCount
    this.#remainingExtraCount = remainingExtraCount
    this.#allMembers = new LoadHeap(plan.loads, plan.members.keys())
    this.#membersByRack = heapsByRack(plan, plan.members.keys())
  }

  distribute(): void {
    const withoutRackMatch: number[] = []
    for (let position = 0; position < this.#plan.size; position++) {
      if (this.#plan.owners[position] !== UNASSIGNED) continue
      const member = this.#leastLoadedIn(this.#plan.racksAt(position))
      if (member === null) withoutRackMatch.push(position)
      else this.#assign(position, member)
    }
    for (const position of withoutRackMatch) {
      const member = this.#allMembers.peek()
      invariant(member !== null && this.#hasCapacity(member), 'no member has capacity for an unassigned partition')
      this.#assign(position, member)
    }
  }

  #assign(position: number, member: number): void {
    if (this.#plan.loads[member] === this.#basePartitionCount) this.#remainingExtraCount--
    this.#plan.assign(position, member)
  }

  #leastLoadedIn(racks: readonly string[]): number | null {
    let best: number | null = null
    for (const rack of racks) {
      const member = this.#membersByRack.get(rack)?.peek() ?? null
      if (member === null || !this.#hasCapacity(member)) continue
      if (best === null || this.#plan.loads[member]! < this.#plan.loads[best]!) best = member
    }
    return best
  }

  #hasCapacity(member: number): boolean {
    const load = this.#plan.loads[member]!
    return load < this.#basePartitionCount || (load === this.#basePartitionCount && this.#remainingExtraCount > 0)
  }
}

/** Computes the assignment, in O(n log n) of partitions and members if all subscribe to the same topics. */
export function assignUniform(members: readonly AssignorMember[]): readonly Assignment[] {
  const plan = new PartitionPlan(members, subscribedTopics(members))
  plan.keepPrevious()
  const [first] = members
  if (members.every(({ topics }) => topics === first!.topics)) balanceEqual(plan)
  else balanceMixed(plan)
  return plan.toAssignments()
}

/** Balances the plan with the fewest possible partition moves. */
function balanceEqual(plan: PartitionPlan): void {
  if (plan.members.length === 0) return
  const basePartitionCount = Math.floor(plan.size / plan.members.length)
  const extraCount = plan.size % plan.members.length
  const remainingExtraCount = dropSurplus(plan, basePartitionCount, extraCount)
  new Distribution(plan, basePartitionCount, remainingExtraCount).distribute()
}

/**
 * Takes surplus partitions from their owners. Each member may keep `basePartitionCount` partitions, and `extraCount`
 * members may keep one more.
 * @returns how many of those extra partitions are still to be assigned.
 */
function dropSurplus(plan: PartitionPlan, basePartitionCount: number, extraCount: number): number {
  let remainingExtraCount = extraCount
  const surplus = plan.loads.map((load) => {
    if (load <= basePartitionCount) return 0
    if (remainingExtraCount === 0) return load - basePartitionCount
    remainingExtraCount--
    return load - basePartitionCount - 1
  })
  if (surplus.every((count) => count === 0)) return remainingExtraCount
  // First drop the partitions that have no replica in their owner's rack.
  drop(plan, surplus, (position, owner) => !plan.isLocal(position, owner))
  drop(plan, surplus, () => true)
  return remainingExtraCount
}

/** Unassigns surplus partitions that match `predicate`, last position first, so that members keep their first ones. */
function drop(plan: PartitionPlan, surplus: Int32Array, predicate: (position: number, owner: number) => boolean): void {
  for (let position = plan.size - 1; position >= 0; position--) {
    const owner = plan.owners[position]!
    if (owner === UNASSIGNED || surplus[owner] === 0 || !predicate(position, owner)) continue
    plan.unassign(position)
    surplus[owner]!--
  }
}

/**
 * Moves partitions until no single move improves the balance. This terminates because every move lowers the sum of the
 * squared loads.
 */
function balanceMixed(plan: PartitionPlan): void {
  assignUnowned(plan)
  for (let hasMoved = true; hasMoved;) {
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
      const pool = pools.getOrInsertComputed(subscribers, () => new SubscriberPool(plan, subscribers))
      plan.assign(position, pool.leastLoaded(plan.racksAt(position)))
    }
  }
}

/** Moves a topic's partitions from its most to its least loaded subscriber until their loads differ by at most one. */
function balanceTopic(plan: PartitionPlan, topicIndex: number): boolean {
  const { subscribers } = plan.topics[topicIndex]!
  const { loads, owners } = plan
  if (!isUneven(plan, topicIndex)) return false
  const positionsByOwner = new Map<number, number[]>()
  for (let position = plan.topicStarts[topicIndex]!; position < plan.topicStarts[topicIndex + 1]!; position++) {
    positionsByOwner.getOrInsert(owners[position]!, []).push(position)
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
    positionsByOwner.getOrInsert(to, []).push(position)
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

/** The members of each rack, least loaded first. */
function heapsByRack({ members, loads }: PartitionPlan, indexes: Iterable<number>): Map<string, LoadHeap> {
  const heaps = new Map<string, LoadHeap>()
  for (const i of indexes) {
    const { rack } = members[i]!
    if (rack !== null) heaps.getOrInsertComputed(rack, () => new LoadHeap(loads, [])).push(i)
  }
  return heaps
}
