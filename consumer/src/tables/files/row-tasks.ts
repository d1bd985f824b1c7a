/** The work of an upsert table on single rows of its files: reading their keys, and reading and writing position deletes. */
import { type DataFile, DELETE_PATH_FIELD_ID, type Partition, TIMESTAMP_FIELD_ID } from '@stratalog/iceberg/write'
import type { DataObject } from '@stratalog/registry'
import { ParquetColumn } from '../../replay/columnar/parquet-column.ts'
import { parquetSchema } from '../../replay/columnar/parquet-schema.ts'
import type { TableField } from '../../replay/columnar/table-type.ts'
import { EntryList } from '../columns/key-entries.ts'
import { BufferedFile, type FileDestination, loadParquetWriter } from './buffered-file.ts'
import { type FilledRows, type FillRequest, fillRows } from './fill-rows.ts'
import { leafColumnsOf, schemaTreeOf } from './leaf-columns.ts'
import { type FileOrigin, type FileReference, storeOrigin, withStoredFile } from './stored-file.ts'

interface DeleteRequest {
  /** Of the data file. */
  readonly path: string
  readonly partition: Partition
  /** Ascending. */
  readonly rows: Uint32Array
  readonly layout: string
}

export type RowTask =
  | { readonly type: 'read-keys'; readonly file: FileReference; readonly positionId: number | undefined }
  | { readonly type: 'read-column'; readonly file: FileReference; readonly fieldId: number | undefined }
  | { readonly type: 'read-deletes'; readonly file: FileReference }
  | ({ readonly type: 'write-deletes' } & DeleteRequest)
  | ({ readonly type: 'fill' } & FillRequest)

interface RowTaskResults {
  /** An entry for each row with a key. */
  readonly 'read-keys': Float64Array
  /** The cells of a column of strings. */
  readonly 'read-column': readonly (string | null)[]
  /** By the path of the data file. */
  readonly 'read-deletes': ReadonlyMap<string, readonly number[]>
  readonly 'write-deletes': DataFile
  readonly fill: FilledRows
}

export type RowTaskResult<Task extends RowTask = RowTask> = RowTaskResults[Task['type']]
export type RunRowTask = <Task extends RowTask>(task: Task, baseVersion: number) => Promise<RowTaskResult<Task>>

const DELETE_ROW_FIELD_ID = 2147483545
const DELETE_FIELDS: readonly TableField[] = [
  { id: DELETE_PATH_FIELD_ID, name: 'file_path', type: { kind: 'string' } },
  { id: DELETE_ROW_FIELD_ID, name: 'pos', type: { kind: 'int64' } },
]

/** Errors: OBJECT_CORRUPT; those of the origin and the store. */
export function runRowTask<Task extends RowTask>(
  task: Task,
  destination: FileDestination,
  origin?: FileOrigin,
): Promise<RowTaskResult<Task>>
export function runRowTask(
  task: RowTask,
  destination: FileDestination,
  origin: FileOrigin = storeOrigin(destination),
): Promise<RowTaskResult> {
  switch (task.type) {
    case 'read-keys':
      return readKeys(origin, task.file, task.positionId)
    case 'read-column':
      return readColumn(origin, task.file, task.fieldId)
    case 'read-deletes':
      return readDeletes(origin, task.file)
    case 'write-deletes':
      return writeDeletes(task, destination)
    case 'fill':
      return fillRows(task, destination, origin)
  }
}

async function readKeys(
  origin: FileOrigin,
  file: FileReference,
  positionId: number | undefined,
): Promise<Float64Array> {
  const entries = new EntryList()
  const ids = { partition: 1, offset: 2, micros: TIMESTAMP_FIELD_ID, key: 4, position: positionId }
  await scan(origin, file, ids, ({ partition, offset, micros, key, position }, row) => {
    if (typeof key !== 'string') return
    const place = {
      partition: Number(partition ?? -1),
      offset: Number(offset ?? -1),
      timestamp: Math.round(Number(micros ?? -1000) / 1000),
      position: Number(position ?? -1),
    }
    entries.add(key, place, row)
  })
  return entries.finish()
}

async function readColumn(origin: FileOrigin, file: FileReference, id: number | undefined): Promise<(string | null)[]> {
  const cells: (string | null)[] = []
  await scan(origin, file, { partition: 1, cell: id }, ({ cell }) => cells.push(typeof cell === 'string' ? cell : null))
  return cells
}

async function readDeletes(origin: FileOrigin, file: FileReference): Promise<Map<string, number[]>> {
  const rows = new Map<string, number[]>()
  await scan(origin, file, { path: DELETE_PATH_FIELD_ID, row: DELETE_ROW_FIELD_ID }, ({ path, row }) => {
    if (typeof path !== 'string' || typeof row !== 'bigint') throw new Error('a delete lacks its path or position')
    if (!rows.has(path)) rows.set(path, [])
    rows.get(path)!.push(Number(row))
  })
  return rows
}

/** @param ids of the columns to read, by the names that their values are to have. */
function scan(
  origin: FileOrigin,
  file: FileReference,
  ids: Readonly<Record<string, number | undefined>>,
  visit: (values: DataObject, row: number) => void,
): Promise<void> {
  return withStoredFile(origin, file, async ({ fields, groups }) => {
    const wanted = Object.entries(ids).flatMap(([name, id]) =>
      fields.filter((field) => field.id === id).map((field) => ({ ...field, name })),
    )
    let row = 0
    for (const group of groups) {
      for (const values of await group.read(wanted)) visit(values, row++)
    }
  })
}

async function writeDeletes(request: DeleteRequest, destination: FileDestination): Promise<DataFile> {
  const { path, partition, rows, layout } = request
  const schema = parquetSchema(DELETE_FIELDS).map((element, index) =>
    index === 0 ? element : { ...element, repetition_type: 'REQUIRED' as const },
  )
  const file = new BufferedFile(await loadParquetWriter(), schema, layout, partition)
  const context = { ...file.parquet.encoding, sizeBytes: 0 }
  const columns = leafColumnsOf(schemaTreeOf(schema)).map(
    ({ element, position }) => new ParquetColumn(context, element, position),
  )
  for (const row of rows) {
    columns[0]!.add(path, 0)
    columns[1]!.add(row, 0)
  }
  file.parquet.writeRowGroup(columns, rows.length)
  file.parquet.finish()
  const uploaded = await file.upload(destination)
  // Equal bounds tell readers the only data file that the deletes apply to.
  const bound = new TextEncoder().encode(path)
  return {
    ...uploaded,
    columns: uploaded.columns.with(0, { ...uploaded.columns[0]!, lowerBound: bound, upperBound: bound }),
  }
}
