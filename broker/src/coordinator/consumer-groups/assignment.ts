/**
 * Sets of partitions by topic, used for a member's owned, target and revoking partitions.
 *
 * Immutable. Invariant: the partitions of a topic are ascending and distinct, and topics without partitions are
 * omitted, so that equal sets have equal entries.
 */
import { invariant } from '@stratalog/proto'

/** Topic id (32 hexadecimal digits) to partitions. */
export type Assignment = ReadonlyMap<string, readonly number[]>

export const EMPTY_ASSIGNMENT: Assignment = new Map()

/** Builds an assignment from entries in any order, ignoring duplicate partitions. */
export function assignmentOf(entries: Iterable<readonly [string, Iterable<number>]>): Assignment {
  const partitionsByTopic = new Map<string, number[]>()
  for (const [topicId, partitions] of entries) {
    const list = partitionsByTopic.get(topicId)
    if (list === undefined) partitionsByTopic.set(topicId, Array.from(partitions))
    else for (const partition of partitions) list.push(partition)
  }
  const set = new Map<string, readonly number[]>()
  for (const [topicId, list] of partitionsByTopic) if (list.length > 0) set.set(topicId, sortedDistinct(list))
  return set
}

export function partitionCount(set: Assignment): number {
  let count = 0
  for (const partitions of set.values()) count += partitions.length
  return count
}

export function hasPartition(set: Assignment, topicId: string, partition: number): boolean {
  const partitions = set.get(topicId)
  return partitions !== undefined && sortedIncludes(partitions, partition)
}

export function hasMatchingPartition(
  set: Assignment,
  predicate: (topicId: string, partition: number) => boolean,
): boolean {
  for (const [topicId, partitions] of set) {
    if (partitions.some((partition) => predicate(topicId, partition))) return true
  }
  return false
}

export function sameAssignment(left: Assignment, right: Assignment): boolean {
  if (left === right) return true
  if (left.size !== right.size) return false
  for (const [topicId, partitions] of left) {
    const others = right.get(topicId)
    if (others === undefined || !sameItems(partitions, others)) return false
  }
  return true
}

/** Keeps the partitions that match the predicate. Returns `set` itself if all of them do. */
export function filterAssignment(
  set: Assignment,
  predicate: (topicId: string, partition: number) => boolean,
): Assignment {
  let changed = false
  const kept = new Map<string, readonly number[]>()
  for (const [topicId, partitions] of set) {
    const passing = partitions.filter((partition) => predicate(topicId, partition))
    if (passing.length !== partitions.length) changed = true
    if (passing.length > 0) kept.set(topicId, passing.length === partitions.length ? partitions : passing)
  }
  return changed ? kept : set
}

export function difference(left: Assignment, right: Assignment): Assignment {
  return left === right
    ? EMPTY_ASSIGNMENT
    : filterAssignment(left, (id, partition) => !hasPartition(right, id, partition))
}

export function intersection(left: Assignment, right: Assignment): Assignment {
  return left === right ? left : filterAssignment(left, (id, partition) => hasPartition(right, id, partition))
}

export function union(left: Assignment, right: Assignment): Assignment {
  if (right.size === 0) return left
  if (left.size === 0) return right
  const all = new Map(left)
  for (const [topicId, partitions] of right) {
    const others = all.get(topicId)
    all.set(topicId, others === undefined ? partitions : sortedDistinct([...others, ...partitions]))
  }
  return all
}

/** Throws InvariantError unless the set satisfies the invariant in the file header. */
export function checkAssignment(set: Assignment): void {
  for (const [topicId, partitions] of set) {
    invariant(partitions.length > 0, () => `topic ${topicId} has no partitions in a set`)
    for (let i = 1; i < partitions.length; i++) {
      invariant(partitions[i - 1]! < partitions[i]!, () => `partitions of topic ${topicId} are out of order`)
    }
  }
}

function sortedDistinct(list: number[]): readonly number[] {
  list.sort((left, right) => left - right)
  return list.filter((partition, i) => i === 0 || partition !== list[i - 1])
}

export function sameItems<Item>(left: readonly Item[], right: readonly Item[]): boolean {
  return left === right || (left.length === right.length && left.every((item, i) => item === right[i]))
}

/** Binary search in an ascending list. */
export function sortedIncludes<Item extends number | string>(items: readonly Item[], item: Item): boolean {
  let low = 0
  let high = items.length - 1
  while (low <= high) {
    const middle = (low + high) >> 1
    const found = items[middle]!
    if (found === item) return true
    if (found < item) low = middle + 1
    else high = middle - 1
  }
  return false
}
