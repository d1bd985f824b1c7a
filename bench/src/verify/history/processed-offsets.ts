/**
 * Checks that consumer groups process each value exactly once in their transactions.
 *
 * Every group starts reading at offset 0. A value after the last one that a group processed counts as skipped only if
 * the group's committed offset is known and is higher than the value's offset.
 */
import type { AnomalyLedger } from './anomaly.ts'
import type { PartitionLedger } from './partition-ledger.ts'

export interface GroupOffset {
  readonly group: string
  readonly partition: number
  /** The next offset to read. */
  readonly offset: number
}

/** The offsets from `first` up to `end` (exclusive) that one transaction processed. */
interface Range {
  readonly transaction: number
  readonly first: number
  readonly end: number
}

/** The state of one group in one partition. */
interface GroupPartition {
  readonly group: string
  readonly partition: number
  /** Ranges whose transaction committed. */
  readonly committed: Range[]
  /** Ranges whose transaction has an unknown outcome. */
  readonly uncertain: Range[]
  /** The group's committed offset; null if it is unknown. */
  groupOffset: number | null
}

export interface CheckContext {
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

  check(context: CheckContext): void {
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

function checkGroupPartition(groupPartition: GroupPartition, { anomalies, partition, nameOf }: CheckContext): void {
  const { group, committed, uncertain, groupOffset } = groupPartition
  const label = `group ${group}, partition ${groupPartition.partition}`
  const log = partition(groupPartition.partition)
  const checkNoneSkipped = (from: number, to: number): void => {
    const skippedOffset = log.firstValueOffsetBetween(from - 1, to)
    if (skippedOffset === null || uncertain.some(({ first, end }) => first < to && end > from)) return
    anomalies.add(
      'not-processed',
      () => `${label}: it went from offset ${from} to ${to}, and ${skippedOffset} holds a value`,
    )
  }
  committed.sort((a, b) => a.first - b.first)
  let last: Range | null = null
  for (const range of committed) {
    const { first, end, transaction } = range
    const before: Range | null = last
    if (before !== null && first < before.end) {
      const bothTransactions = `${nameOf(before.transaction)} and by ${nameOf(transaction)}`
      anomalies.add('twice-processed', () => `${label}: offset ${first} was processed by ${bothTransactions}`)
    } else checkNoneSkipped(before?.end ?? 0, first)
    if (before === null || end > before.end) last = range
  }
  if (groupOffset === null) return
  if (last !== null && last.end > groupOffset && log.firstValueOffsetBetween(groupOffset - 1, last.end) !== null) {
    const { transaction, end } = last
    anomalies.add('torn-transaction', () => {
      return `${nameOf(transaction)} has processed partition ${groupPartition.partition} up to ${end}, and group ${group} has committed ${groupOffset}`
    })
  } else checkNoneSkipped(last?.end ?? 0, groupOffset)
}
