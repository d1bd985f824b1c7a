/**
 * Detects poison records, which crash every process that handles them. An interruption occurs when a member stops
 * sending heartbeats while it owns a partition. The interruption count is stored with the partition's committed offset.
 * See "Records that crash the process" in docs/error-handling.md.
 */

import type { InterruptedOffset } from './group-records.ts'
import type { Member } from './member.ts'
import type { PendingRecords } from './pending-records.ts'

/** The largest interruption count that the record format can store. */
const COUNT_MAX = 2 ** 32 - 1

/**
 * Marks the offsets of a member whose heartbeats stopped, so that the next owners know that a record may have crashed
 * its process. The first interruption always counts. A later one counts only if a member has reported that it is
 * processing the suspect records, which sets `underWay`.
 *
 * @returns each committed offset before and after the change, for {@link withdrawInterruptions}.
 */
export function recordInterruptions(pending: PendingRecords, { current }: Member): InterruptedOffset[] {
  const { offsets } = pending.group
  const interrupted: InterruptedOffset[] = []
  for (const partitions of [current.assigned, current.revoking]) {
    for (const [topicId, list] of partitions) {
      for (const partition of list) {
        const before = offsets.get(topicId, partition)
        if (before === undefined || before.offset < 0 || before.interruption?.underWay === false) continue
        const { count, endOffset } = before.interruption ?? { count: 0, endOffset: 0 }
        const value = { ...before, interruption: { count: Math.min(count + 1, COUNT_MAX), endOffset, underWay: false } }
        pending.putOffset(topicId, partition, value)
        interrupted.push({ topicId, partition, before, after: offsets.get(topicId, partition)! })
      }
    }
  }
  return interrupted
}

/** Withdraws the interruptions of a member that has rejoined, which shows that no record crashed it. */
export function withdrawInterruptions(pending: PendingRecords, interrupted: readonly InterruptedOffset[]): void {
  const { offsets } = pending.group
  for (const { topicId, partition, before, after } of interrupted) {
    if (offsets.get(topicId, partition) !== after) continue
    const { interruption, ...withoutInterruption } = before
    const value =
      interruption === undefined
        ? withoutInterruption
        : { ...withoutInterruption, interruption: { ...interruption, underWay: false } }
    pending.putOffset(topicId, partition, value)
  }
}
