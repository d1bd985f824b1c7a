/** What a table writer reports about its work. */
import type { TableGap } from '@stratalog/iceberg'
import type { StratalogError } from '@stratalog/proto'

export type TableEvent = { readonly topic: string } & (
  | /** This writer has taken over the table. */ { readonly type: 'started'; readonly location: string }
  | /** Another writer has taken it over, or the topic no longer has it. */ { readonly type: 'stopped' }
  | {
      readonly type: 'committed'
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
  | { readonly type: 'merged'; readonly version: number }
  | { readonly type: 'swept'; readonly fileCount: number }
  | { readonly type: 'gap'; readonly gap: TableGap }
  /** The writer retries. */
  | { readonly type: 'failed'; readonly error: StratalogError }
)
