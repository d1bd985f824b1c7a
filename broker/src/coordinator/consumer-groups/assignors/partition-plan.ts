/**
 * An assignment under construction. The partitions of all topics are laid out in one array, and a partition's index in
 * that array is its position. A member's load is the number of partitions that it owns.
 *
 * Invariant: `loads[i]` is the number of partitions that member i owns; only subscribers own a partition.
 */
import { type Assignment, assignmentOf } from '../assignment.ts'
import type { AssignorMember, SubscribedTopic } from './assignor.ts'

export const UNASSIGNED = -1

export class PartitionPlan {
  readonly members: readonly AssignorMember[]
  readonly topics: readonly SubscribedTopic[]
  /** The position of each topic's first partition, and the end of the last topic. */
  readonly topicStarts: Int32Array
  /** The owner at each position: an index in `members`, or {@link UNASSIGNED}. */
  readonly owners: Int32Array
  readonly loads: Int32Array
  /** The topic at each position: an index in `topics`. */
  readonly #topicAt: Int32Array

  constructor(members: readonly AssignorMember[], topics: readonly SubscribedTopic[]) {
    this.members = members
    this.topics = topics
    this.topicStarts = new Int32Array(topics.length + 1)
    for (const [t, { topic }] of topics.entries()) this.topicStarts[t + 1] = this.topicStarts[t]! + topic.partitionCount
    this.owners = new Int32Array(this.size).fill(UNASSIGNED)
    this.#topicAt = new Int32Array(this.size)
    for (const t of topics.keys()) this.#topicAt.fill(t, this.topicStarts[t]!, this.topicStarts[t + 1]!)
    this.loads = new Int32Array(members.length)
  }

  get size(): number {
    return this.topicStarts[this.topics.length]!
  }

  assign(position: number, member: number): void {
    this.unassign(position)
    this.owners[position] = member
    this.loads[member]!++
  }

  unassign(position: number): void {
    const owner = this.owners[position]!
    if (owner === UNASSIGNED) return
    this.owners[position] = UNASSIGNED
    this.loads[owner]!--
  }

  /** Gives members their previous partitions, except those that no longer exist or that they no longer subscribe to. */
  keepPrevious(): void {
    const topicIndexById = new Map(this.topics.map(({ topic }, topicIndex) => [topic.topicId, topicIndex]))
    const topicIdsBySubscription = new Map<readonly unknown[], ReadonlySet<string>>()
    for (const [i, { previous, topics }] of this.members.entries()) {
      const ids = topicIdsBySubscription.getOrInsertComputed(
        topics,
        () => new Set(topics.map(({ topicId }) => topicId)),
      )
      for (const [topicId, partitions] of previous) {
        const topicIndex = topicIndexById.get(topicId)
        if (topicIndex === undefined || !ids.has(topicId)) continue
        for (const partition of partitions) this.#keep(topicIndex, partition, i)
      }
    }
  }

  /** Racks with a replica of the partition; none when unknown. */
  racksAt(position: number): readonly string[] {
    const topicIndex = this.#topicAt[position]!
    return this.topics[topicIndex]!.topic.racks?.[position - this.topicStarts[topicIndex]!] ?? []
  }

  /** Whether a replica of the partition is in the member's rack. */
  isLocal(position: number, member: number): boolean {
    const { rack } = this.members[member]!
    return rack !== null && this.racksAt(position).includes(rack)
  }

  toAssignments(): readonly Assignment[] {
    const entries = this.members.map((): [string, number[]][] => [])
    for (const [t, { topic }] of this.topics.entries()) {
      const base = this.topicStarts[t]!
      for (let partition = 0; partition < topic.partitionCount; partition++) {
        const ownerEntries = entries[this.owners[base + partition]!]!
        const last = ownerEntries.at(-1)
        if (last?.[0] === topic.topicId) last[1].push(partition)
        else ownerEntries.push([topic.topicId, [partition]])
      }
    }
    return entries.map((each) => assignmentOf(each))
  }

  #keep(topicIndex: number, partition: number, member: number): void {
    if (partition >= this.topics[topicIndex]!.topic.partitionCount) return
    const position = this.topicStarts[topicIndex]! + partition
    if (this.owners[position] === UNASSIGNED) this.assign(position, member)
  }
}
