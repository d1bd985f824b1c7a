/** What a query reports besides its result: progress, warnings, and what it has read. */
import type { Warning } from '../diagnostics/warning.ts'

export interface ReadReport {
  readonly topic: string
  /** Null if no table was used. */
  readonly table: { readonly fileCount: number; readonly totalFileCount: number; readonly bytes: number } | null
  /** With a table, the total counts only the offsets after its checkpoint. */
  readonly log: {
    readonly partitions: readonly number[]
    readonly offsetCount: number
    readonly totalOffsetCount: number
    readonly bytes: number
    /** The offsets that were read in addition, to find the columns. */
    readonly sampleOffsetCount: number
  }
}

export interface Reporter {
  /** Shows the progress of reading a topic until the result is disposed of. */
  showReading(topic: string, totalBytes: number, bytesRead: () => number): Disposable
  /** Shows the progress of a statement until the result is disposed of. */
  showRunning(currentShare: () => number): Disposable
  /** The same warning may be reported more than once. */
  warn(warning: Warning): void
  reportRead(read: ReadReport): void
}
