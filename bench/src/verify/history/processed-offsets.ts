/**
 * Checks that consumer groups process each value exactly once in their transactions.
 *
 * A group begins at offset 0. A value beyond the group's last processed value counts as skipped only if the group's
 * committed offset is known and has passed it.
 */
import type { AnomalyLedger } from './anomaly.ts'
import type { PartitionLedger } from './partition-ledger.ts'

export interface GroupOffset {
  readonly group: string
  readonly partition: number
  /** The next offset to read. */
  readonly offset: number
}

interface Range {
  readonly transaction: number
  readonly first: number
  readonly end: number
}

/** The state of one group in one partition. */
interface GroupPartition {
  readonly group: string
  readonly partition: number
  readonly committed: Range[]
  /** Ranges whose transaction has an unknown outcome. */
  readonly uncertain: Range[]
  groupOffset: number | null
}

export interface ProcessedContext {
  readonly anomalies: AnomalyLedger
  partition(number: number): PartitionLedger
  nameOf(transaction: number): string
}

export class ProcessedOffsets {
  readonly #groupPartitions = new Map<string, GroupPartition>()

  constructor(groupOffsets: readonly GroupOffset[]) {
    for (const { group, partition, offset } of groupOffsets)
      this.#groupPartitionOf(group, partition).groupOffset = offset
  }

  /** @param isCommitted whether the transaction is committed; null = unknown */
  add(range: Range & { readonly partition: number }, group: string, isCommitted: true | null): void {
    const { committed, uncertain } = this.#groupPartitionOf(group, range.partition)
    const ranges = isCommitted === null ? uncertain : committed
    ranges.push(range)
  }

  check(context: ProcessedContext): void {
    for (const groupPartition of this.#groupPartitions.values()) checkGroupPartition(groupPartition, context)
  }

  #groupPartitionOf(group: string, partition: number): GroupPartition {
    const key = `${partition}/${group}`
    let groupPartition = this.#groupPartitions.get(key)
    if (groupPartition === undefined) {
      groupPartition = { group, partition, committed: [], uncertain: [], groupOffset: null }
      this.#groupPartitions.set(key, groupPartition)
    }
    return groupPartition
  }
}

function checkGroupPartition(groupPartition: GroupPartition, { anomalies, partition, nameOf }: ProcessedContext): void {
  const { group, committed, uncertain, groupOffset } = groupPartition
  const name = `group ${group}, partition ${groupPartition.partition}`
  const log = partition(groupPartition.partition)
  const checkNoneSkipped = (from: number, to: number): void => {
    const skippedOffset = log.valueBetween(from - 1, to)
    if (skippedOffset === null || uncertain.some(({ first, end }) => first < to && end > from)) return
    anomalies.add(
      'not-processed',
      () => `${name}: it went from offset ${from} to ${to}, and ${skippedOffset} holds a value`,
    )
  }
  committed.sort((a, b) => a.first - b.first)
  let last: Range | null = null
  for (const range of committed) {
    const { first, end, transaction } = range
    const before: Range | null = last
    if (before !== null && first < before.end) {
      const both = `${nameOf(before.transaction)} and by ${nameOf(transaction)}`
      anomalies.add('twice-processed', () => `${name}: offset ${first} was processed by ${both}`)
    } else checkNoneSkipped(before?.end ?? 0, first)
    if (before === null || end > before.end) last = range
  }
  if (groupOffset === null) return
  if (last !== null && last.end > groupOffset && log.valueBetween(groupOffset - 1, last.end) !== null) {
    const { transaction, end } = last
    anomalies.add('torn-transaction', () => {
      return `${nameOf(transaction)} has processed partition ${groupPartition.partition} up to ${end}, and group ${group} has committed ${groupOffset}`
    })
  } else checkNoneSkipped(last?.end ?? 0, groupOffset)
}
