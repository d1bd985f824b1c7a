/** Compares the rows and the checkpoint of each version with the model log. */
import { type Checkpoint, NOT_STARTED, type TableGap } from '@stratalog/iceberg'
import { isCommitted, type ModelEntry, type ModelLog } from './model-log.ts'
import { check } from './sim-world.ts'

export class RecordChecker {
  readonly #log: ModelLog
  #rows: ReadonlySet<number> = new Set()
  /** All that were ever recorded, by their JSON. */
  readonly #gaps = new Map<string, TableGap>()
  /** For the partitions of the first checkpoint, an upper bound on the offset at which the backfill began. */
  #backfillStarts: (number | null)[] = []

  constructor(log: ModelLog) {
    this.#log = log
  }

  get gaps(): TableGap[] {
    return [...this.#gaps.values()]
  }

  checkVersion(rowList: readonly number[], checkpoint: Checkpoint): void {
    const { records, partitions } = this.#log
    const rows = new Set(rowList)
    for (const id of this.#rows) check(rows.has(id), 'rows-kept', () => `${describe(records[id]!)} has disappeared`)
    for (const id of rows) check(isCommitted(records[id]!), 'committed-only', () => describe(records[id]!))
    this.#rows = rows
    for (const gap of checkpoint.gaps) this.#addGap(gap)
    if (rows.size < rowList.length) this.#checkDuplicates(rowList)
    if (this.#backfillStarts.length === 0) this.#backfillStarts = checkpoint.offsets.map(() => null)
    for (const [index, offset] of checkpoint.offsets.entries()) {
      const partition = partitions[index]
      if (offset === NOT_STARTED || partition === undefined) continue
      if (this.#backfillStarts[index] === null) this.#backfillStarts[index] = partition.logStartOffset
      // These entries may have replaced those that the table has, which a later round detects.
      const mayBeNew = ({ epoch, isReused }: ModelEntry): boolean =>
        epoch > checkpoint.leaderEpochs[index]! || (isReused && partition.wasRolledBack)
      const passed = partition.entries.slice(0, offset).filter((entry) => !mayBeNew(entry))
      for (const entry of passed) check(this.#isAccountedFor(entry), 'nothing-skipped', () => describe(entry))
    }
  }

  /** Returns a record that the table has yet to add or to report, or null. No transaction may be open. */
  findOutstanding(): string | null {
    const { records, partitions } = this.#log
    const missing = partitions.flatMap(({ entries }) => entries).find((entry) => !this.#isAccountedFor(entry))
    if (missing !== undefined) return `${describe(missing)} is missing`
    for (const id of this.#rows) {
      const record = records[id]!
      const { entries, logStartOffset } = partitions[record.partition]!
      if (entries[record.offset] === record || record.offset < logStartOffset) continue
      if (!this.#isInGap(record, 'truncated')) return `${describe(record)} was truncated, and is in no gap`
    }
    return null
  }

  /** After a rollback, a gap may begin too early. The records between its start and the rollback are then added again. */
  #checkDuplicates(rowList: readonly number[]): void {
    for (const id of rowList.filter((each, index) => rowList.indexOf(each) !== index)) {
      const record = this.#log.records[id]!
      const isExpected = this.#log.partitions[record.partition]!.wasRolledBack && this.#isInGap(record, 'truncated')
      check(isExpected, 'exactly-once', () => `${describe(record)} has several rows`)
    }
  }

  #addGap(gap: TableGap): void {
    const { entries, logStartOffset, wasRolledBack } = this.#log.partitions[gap.partition]!
    const reusedOffset = wasRolledBack ? gap.endOffset - 1 : gap.startOffset
    const isReal = gap.cause === 'deleted' ? gap.endOffset <= logStartOffset : (entries[reusedOffset]?.isReused ?? true)
    const isValid = gap.startOffset >= 0 && gap.startOffset < gap.endOffset
    check(isReal && isValid, 'gaps-are-real', () => JSON.stringify(gap))
    this.#gaps.set(JSON.stringify(gap), gap)
  }

  #isAccountedFor(entry: ModelEntry): boolean {
    const { id, partition, offset, transaction, isReused } = entry
    if (id === null || transaction?.state === 'aborted' || this.#rows.has(id)) return true
    if (offset < (this.#backfillStarts[partition] ?? 0) || this.#isInGap(entry, 'deleted')) return true
    // Retention can delete the evidence of a truncation.
    return isReused && offset < this.#log.partitions[partition]!.logStartOffset
  }

  #isInGap({ partition, offset }: ModelEntry, cause: TableGap['cause']): boolean {
    return this.gaps.some(
      (gap) =>
        gap.cause === cause && gap.partition === partition && gap.startOffset <= offset && offset < gap.endOffset,
    )
  }
}

function describe({ id, partition, offset, epoch }: ModelEntry): string {
  return `record ${id} (partition ${partition}, offset ${offset}, epoch ${epoch})`
}
