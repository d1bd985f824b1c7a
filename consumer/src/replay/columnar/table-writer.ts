/** The interface of the Parquet and Arrow writers. They write rows in groups, so that memory does not grow with a file. */
import { StratalogError } from '@stratalog/proto'
import type { TableValue } from './table-type.ts'

export interface TableWriter {
  /** Adds a row, which has a value for each column. The row and its Buffers may be reused once this returns. */
  add(row: readonly TableValue[]): void
  /** Writes the remaining rows and the file's trailer. */
  finish(): void
}

const ROW_COUNT_MAX = 131_072
const BYTES_MAX = 32 * 1024 * 1024

export function isRowGroupFull(rowCount: number, sizeBytes: number): boolean {
  return rowCount >= ROW_COUNT_MAX || sizeBytes >= BYTES_MAX
}

/**
 * Returns a function that throws UNSUPPORTED_FORMAT. Pass it to the `catch` of each `import()` of an optional package:
 * bundlers accept a missing package only in that form.
 */
export function missingFormatPackage(
  format: string,
  name: string,
  hint = `Install ${name}, an optional dependency of @stratalog/consumer, or choose ndjson or csv.`,
): (cause: unknown) => never {
  return (cause) => {
    const text = `format ${format} needs the package ${name}, which is not installed`
    throw new StratalogError('UNSUPPORTED_FORMAT', text, { cause, hint, metadata: { format, package: name } })
  }
}
