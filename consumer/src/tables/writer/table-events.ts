/** What a table writer reports about its work. */
import type { TableGap } from '@stratalog/iceberg'
import type { StratalogError } from '@stratalog/proto'
import type { ColumnChange } from '../columns/column-changes.ts'

export type TableEvent =
  /** This writer has taken over the table. */
  | { readonly type: 'started'; readonly topic: string; readonly location: string }
  /** Another writer has taken it over, or the topic no longer has it. */
  | { readonly type: 'stopped'; readonly topic: string }
  /** The table's files were removed, so a new table was created from the records that the log still has. */
  | { readonly type: 'replaced'; readonly topic: string; readonly location: string }
  | TableCommitEvent
  /** An upsert table may differ from its source until `stratalog table resync`. Each writer reports a reason once. */
  | { readonly type: 'diverged'; readonly topic: string; readonly reason: string }
  /** New rows lack values that Debezium left out, and that no earlier row has. `_unavailable` names their fields. */
  | { readonly type: 'unavailable'; readonly topic: string; readonly rowCount: number }
  /** No record of a commit had this field of `table.fields`, but some had a similar one. Reported once for each field. */
  | { readonly type: 'misspelled'; readonly topic: string; readonly field: string; readonly similarField: string }
  /** A column has got another name, or a type that Iceberg cannot promote it to. Its earlier rows are then rewritten. */
  | ({ readonly type: 'column-changed'; readonly topic: string } & ColumnChange)
  /** Files have got the current columns. `isComplete` is false while some still lack values in those. */
  | { readonly type: 'rewritten'; readonly topic: string; readonly version: number; readonly isComplete: boolean }
  /** Rows were removed by `table.retention.ms`. */
  | { readonly type: 'expired'; readonly topic: string; readonly version: number }
  /** Rows of a commit have exceeded the limits on partitions, and are in unpartitioned files. */
  | { readonly type: 'unpartitioned'; readonly topic: string; readonly rowCount: number }
  | { readonly type: 'merged'; readonly topic: string; readonly version: number }
  | { readonly type: 'swept'; readonly topic: string; readonly fileCount: number }
  | { readonly type: 'gap'; readonly topic: string; readonly gap: TableGap }
  /** The writer retries. The topic is null if no broker has accepted its heartbeat. */
  | { readonly type: 'failed'; readonly topic: string | null; readonly error: StratalogError }

/** The counts are those of this commit. */
export interface TableCommitEvent {
  readonly type: 'committed'
  readonly topic: string
  readonly version: number
  readonly rowCount: number
  readonly fileCount: number
  /** Rows whose value is in `_rest` as a whole. */
  readonly rejectedCount: number
  /** Rows that have some of their fields in `_rest`. */
  readonly misfitCount: number
  /** Whether the table still lacks records that were committed before the round began. */
  readonly isBehind: boolean
}
