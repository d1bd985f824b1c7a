/** The interface between the statements of a script and the topics that they read. */
import type { TableColumns } from '@stratalog/consumer/tables'
import type { Warning } from '../../diagnostics/warning.ts'
import type { Selection } from '../query/selection.ts'
import type { ReadReport } from '../reporter.ts'

export interface ReadRequest {
  /** More records than these may be read. */
  readonly selection: Selection
  /** Reading may stop after this many rows or offsets. Infinite for no limit. */
  readonly rowBudget: number
  /** Whether the columns themselves are the result, so that all records must determine them. */
  readonly isDescribed: boolean
  /** If set, the lower-case names of the only columns whose values matter. */
  readonly usedColumns?: readonly string[] | undefined
}

/** Records of a topic in local Parquet files, each at most once. */
export interface TopicData {
  readonly columns: TableColumns
  /** Returns the rows, with the aliases of `filesQuery`. */
  readonly query: string
  /** Whether the budget ended the read before the selection was complete. */
  readonly isCutShort: boolean
  /** The number of log offsets that were not read, and so may have fields without a column. */
  readonly unseenOffsetCount: number
  /** The number of rows with data that fits no column. */
  readonly restCount: number
  /** Whether the query may omit rows of its files, so that `restCount` is only an upper bound. */
  readonly omitsRows: boolean
  readonly warnings: readonly Warning[]
  readonly report: ReadReport
}

export interface TopicSource {
  /** Returns the names of all topics. */
  names(): Promise<readonly string[]>
  /** Whether topics can also be named by their ids. */
  readonly acceptsIds: boolean
  /** All reads of a topic see it as it was at the first one. */
  read(topic: string, request: ReadRequest): Promise<TopicData>
}
