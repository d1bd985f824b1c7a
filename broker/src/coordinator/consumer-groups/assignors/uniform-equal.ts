/**
 * The uniform assignor for members that subscribe to the same topics (uniform.ts, step 2).
 *
 * A *position* is a partition's index in the plan. A member's *load* is the number of partitions that it owns.
 */
import { invariant } from '@stratalog/proto'
import { heapsByRack, LoadHeap } from './load-heap.ts'
import { type PartitionPlan, UNASSIGNED } from './partition-plan.ts'

/** Balances the plan with the fewest possible partition moves. */
export function balanceEqual(plan: PartitionPlan): void {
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
