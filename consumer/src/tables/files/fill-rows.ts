/**
 * Writes rows again with the values that their change events lacked, which earlier rows have. Those values are large, so
 * a row is written as soon as it is complete.
 */
import type { DataFile } from '@stratalog/iceberg/write'
import { invariant, jsonMembers } from '@stratalog/proto'
import { sourceOf, type TableValue } from '../../replay/columnar/table-type.ts'
import { restColumnText } from '../../replay/sinks/row-shaper.ts'
import { rowFieldsOf } from '../columns/iceberg-types.ts'
import { StoredRows } from '../columns/stored-rows.ts'
import { REST_INDEX, type TableColumns, UNAVAILABLE_FIELD } from '../columns/table-columns.ts'
import { ValueObserver } from '../columns/value-observer.ts'
import { type FileDestination, loadParquetWriter } from './buffered-file.ts'
import { PartitionFiles } from './partition-files.ts'
import { type FileOrigin, type FileReference, withStoredFile } from './stored-file.ts'

export interface RowReference {
  /** An index into a list of files. */
  readonly file: number
  readonly row: number
}

export interface Fill extends RowReference {
  /** For each field that can be filled, the row that has its value. */
  readonly sources: readonly (RowReference & { readonly field: string })[]
}

export interface FillRequest {
  /** Oldest first. */
  readonly files: readonly FileReference[]
  /** Of one partition. */
  readonly fills: readonly Fill[]
  readonly columns: TableColumns
}

export interface FilledRows {
  readonly files: readonly DataFile[]
  /** The number of rows that still lack a value. */
  readonly unresolvedCount: number
}

export async function fillRows(
  request: FillRequest,
  destination: FileDestination,
  origin: FileOrigin,
): Promise<FilledRows> {
  const { fills, columns } = request
  const names = rowFieldsOf(columns).map((field, index) => (index <= REST_INDEX || field.role ? '' : sourceOf(field)))
  const output = new PartitionFiles(await loadParquetWriter(), columns, destination)
  const open = new Map<Fill, { readonly cells: TableValue[]; missingCount: number }>()
  await readRows(request, origin, fills, (fill, cells) => {
    open.set(fill, { cells, missingCount: fill.sources.length })
  })
  let unresolvedCount = 0
  const sources = fills.flatMap((fill) => fill.sources.map((source) => ({ ...source, fill })))
  await readRows(request, origin, sources, async ({ fill, field }, cells) => {
    const target = open.get(fill)!
    copyField(names, field, cells, target.cells)
    if (--target.missingCount > 0) return
    open.delete(fill)
    if (target.cells[names.indexOf(UNAVAILABLE_FIELD)] !== null) unresolvedCount++
    output.add(output.route(target.cells)!, target.cells)
    if (output.hasClosed) await output.uploadClosed()
  })
  invariant(open.size === 0, 'the files must have all rows that are referred to')
  await output.endPass()
  return { files: output.uploaded, unresolvedCount }
}

/** @param names of the field in each cell. */
function copyField(names: readonly string[], field: string, from: readonly TableValue[], to: TableValue[]): void {
  const listIndex = names.indexOf(UNAVAILABLE_FIELD)
  const unavailableOf = (cells: readonly TableValue[]): string[] => JSON.parse(String(cells[listIndex] ?? '[]'))
  const rest = String(from[REST_INDEX] ?? '{}')
  const isRejected = !rest.startsWith('{')
  if (isRejected || unavailableOf(from).includes(field)) return
  const indexes = names.flatMap((name, index) => (name === field || name.startsWith(`${field}.`) ? index : []))
  const misfits = jsonMembers(rest).filter(({ name }) => name === field)
  // A large value is never null, so the earlier row lacks the field, as after a rename.
  if (misfits.length === 0 && indexes.every((index) => (from[index] ?? null) === null)) return
  for (const index of indexes) to[index] ??= from[index]
  if (misfits.length > 0) {
    const members = [...jsonMembers(String(to[REST_INDEX] ?? '{}')), ...misfits]
    to[REST_INDEX] = restColumnText(new Map(members.map(({ name, text }) => [name, [text]])))
  }
  const remaining = unavailableOf(to).filter((name) => name !== field)
  to[listIndex] = remaining.length === 0 ? null : JSON.stringify(remaining)
}

/** Reads the newest files first. A fill has one source at most from before its round, which then completes it. */
async function readRows<Reference extends RowReference>(
  { files, columns }: FillRequest,
  origin: FileOrigin,
  references: readonly Reference[],
  visit: (reference: Reference, cells: TableValue[]) => Promise<void> | void,
): Promise<void> {
  const pending = references.toSorted((a, b) => a.file - b.file || b.row - a.row)
  while (pending.length > 0) {
    const { file } = pending.at(-1)!
    const nextRow = (): number => (pending.at(-1)?.file === file ? pending.at(-1)!.row : Number.POSITIVE_INFINITY)
    await withStoredFile(origin, files[file]!, async ({ fields, fieldIds, groups }) => {
      const rows = new StoredRows(columns, fields, fieldIds, new ValueObserver(columns))
      for (const { startRow, endRow, read } of groups) {
        if (nextRow() >= endRow) continue
        let row = startRow
        for (const stored of await read(rows.stored)) {
          const cells = nextRow() === row ? rows.convert(stored) : []
          while (nextRow() === row) await visit(pending.pop()!, cells)
          if (nextRow() >= endRow) break
          row++
        }
      }
      if (Number.isFinite(nextRow())) throw new Error(`it has no row ${nextRow()}`)
    })
  }
}
