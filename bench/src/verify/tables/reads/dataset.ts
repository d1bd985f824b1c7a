/** The form of the data that the engines read. */
import type { EngineName } from '../engine.ts'
import type { Row } from '../rows.ts'
import type { TestTable } from '../test-table.ts'

export interface Dataset {
  readonly name: string
  /** Produces the records. A writer commits them at each `yield`, and at the end. */
  readonly write: (table: TestTable) => AsyncGenerator<void, void>
  /** Whether the snapshot of the first commit must still have its rows. */
  readonly travelsInTime?: true
  /** The lists and maps of structs. PyIceberg 0.12 reads them as empty if they are null. */
  readonly structCollections?: readonly string[]
  readonly filters?: readonly Filter[]
}

/** The bounds or partitions of the files must exclude every day that has no matching row. */
export interface Filter {
  /** Begins with the name of a column. */
  readonly where: string
  readonly matches: (row: Row) => boolean
  /** The engines that do not use bounds for this kind of filter. */
  readonly notPrunedBy: readonly EngineName[]
}

export function filter(where: string, matches: Filter['matches'], ...notPrunedBy: EngineName[]): Filter {
  return { where, matches, notPrunedBy }
}

/** Returns a row's number, or NaN if it is null. The path may name a field of a struct. */
export function numberAt(row: Row, ...path: string[]): number {
  return Number(path.reduce<unknown>((value, name) => (value as Row | null | undefined)?.[name], row) ?? Number.NaN)
}
