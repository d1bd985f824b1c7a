/**
 * The ready jobs of a by-key queue: undelivered jobs that are first for their key. A lane is a heap of the ready jobs
 * of one priority and partition, in the order in which the coordinator admitted them.
 */
import { Heap } from '../consumer-groups/heap.ts'
import type { KeyedJob } from './key-order.ts'
import { HIGHEST_FIRST, PRIORITY_COUNT, PriorityScheduler } from './priorities.ts'
import { type Claim, isIn } from './waiting-workers.ts'

/**
 * A removed job stays in its lane until it reaches the front. All lanes are compacted when removed jobs outnumber
 * ready jobs by more than this.
 */
const STALE_COUNT_MAX = 10_000

export class ReadyLanes {
  /** The lanes, by priority and then by partition. */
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

  /** The first `count` jobs of the given job's lane. */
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
