/**
 * The undelivered jobs of a by-key queue that are first for their key. There is one lane per priority and partition,
 * each in admission order.
 */
import { Heap } from '../consumer-groups/heap.ts'
import type { KeyedJob } from './key-order.ts'
import { HIGHEST_FIRST, PRIORITY_COUNT, PriorityScheduler } from './priorities.ts'
import { type Claim, isIn } from './waiting-workers.ts'

/** Removed jobs are deleted lazily: at the front of their lane, or when they outnumber the ready jobs by this many. */
const STALE_COUNT_MAX = 10_000

export class ReadyLanes {
  /** By priority and partition. */
  readonly #lanes: Map<number, Heap<KeyedJob>>[] = Array.from({ length: PRIORITY_COUNT }, () => new Map())
  readonly #priorities = new PriorityScheduler()
  #count = 0
  #staleCount = 0

  get count(): number {
    return this.#count
  }

  add(member: KeyedJob): void {
    if (member.isReady) return
    member.isReady = true
    this.#count++
    if (member.isInLane) this.#staleCount--
    else this.#laneOf(member).push(member)
    member.isInLane = true
  }

  remove(member: KeyedJob): void {
    if (!member.isReady) return
    member.isReady = false
    this.#count--
    if (++this.#staleCount <= STALE_COUNT_MAX + this.#count) return
    for (const lanes of this.#lanes) for (const lane of lanes.values()) this.#leading(lane, Number.POSITIVE_INFINITY)
  }

  /** The next job to deliver. */
  first(partitions: Claim['partitions']): KeyedJob | null {
    const priority = this.#priorities.next(this.#readyPriorities(partitions))
    return priority === undefined ? null : this.#firstOf(priority, partitions)
  }

  /** Removes the result of {@link first}. */
  take(member: KeyedJob, partitions: Claim['partitions']): void {
    this.#priorities.advance(this.#readyPriorities(partitions), member.priority)
    this.remove(member)
  }

  /** The first `count` jobs of the member's lane. */
  leading(member: KeyedJob, count: number): readonly KeyedJob[] {
    return this.#leading(this.#laneOf(member), count)
  }

  #leading(lane: Heap<KeyedJob>, count: number): readonly KeyedJob[] {
    const members: KeyedJob[] = []
    while (members.length < count && this.#front(lane) !== undefined) members.push(lane.pop()!)
    for (const member of members) lane.push(member)
    return members
  }

  #readyPriorities(partitions: Claim['partitions']): readonly number[] {
    return HIGHEST_FIRST.filter((priority) => this.#firstOf(priority, partitions) !== null)
  }

  #firstOf(priority: number, partitions: Claim['partitions']): KeyedJob | null {
    let first: KeyedJob | null = null
    for (const [partition, lane] of this.#lanes[priority]!) {
      const front = isIn(partitions, partition) ? this.#front(lane) : undefined
      if (front !== undefined && (first === null || front.sequence < first.sequence)) first = front
    }
    return first
  }

  #front(lane: Heap<KeyedJob>): KeyedJob | undefined {
    while (lane.top?.isReady === false) {
      lane.pop()!.isInLane = false
      this.#staleCount--
    }
    return lane.top
  }

  #laneOf({ priority, known }: KeyedJob): Heap<KeyedJob> {
    const lanes = this.#lanes[priority]!
    const lane = lanes.get(known.partition) ?? new Heap<KeyedJob>((left, right) => left.sequence < right.sequence)
    lanes.set(known.partition, lane)
    return lane
  }
}
