/**
 * Writes rows to one data file per partition, in bounded memory. Only so many files can be open, so the rows are read in
 * *passes*, each of which admits some of the partitions. Rows beyond the limits on partitions go to an unpartitioned
 * file, which readers skip only by its column bounds.
 */

import { createHash } from 'node:crypto'
import { type DataFile, type Partition, TIMESTAMP_FIELD_ID } from '@stratalog/iceberg/write'
import { mapConcurrently } from '@stratalog/proto'
import type { ParquetModule } from '../../replay/columnar/parquet-file.ts'
import { parquetSchema, type SchemaElement } from '../../replay/columnar/parquet-schema.ts'
import { ParquetTableWriter } from '../../replay/columnar/parquet-writer.ts'
import type { TableField, TableValue } from '../../replay/columnar/table-type.ts'
import { rowFieldsOf } from '../columns/iceberg-types.ts'
import { layoutOf, revisionOf } from '../columns/revisions.ts'
import { TABLE_NOTE_ID, type TableColumns } from '../columns/table-columns.ts'
import { partitionFieldsOf, type RowPartitionField } from '../partitions/partition-fields.ts'
import { BufferedFile, type FileDestination } from './buffered-file.ts'

interface OpenFile {
  readonly file: BufferedFile
  readonly writer: ParquetTableWriter
}

/** A partition, and the pass that writes its rows. */
export interface Route {
  readonly partition: Partition
  readonly pass: number
}

/** These bound the files and the time of a task whose partitions come from `table.partition.by`. */
const PARTITION_COUNT_MAX = 2048
const PASS_COUNT_MAX = 16
const UNPARTITIONED: Route = { partition: {}, pass: 0 }
/** When the values in the open files have this size, the files are closed. */
const BUFFERED_BYTES_MAX = 48 * 1024 * 1024
/** Of all open files. A column without values takes about 1.5 KB. */
const OPEN_COLUMN_COUNT_MAX = 10_000
const UPLOADS_IN_FLIGHT_MAX = 8

export class PartitionFiles {
  /** Whether {@link route} needs the cells after `_timestamp`. */
  readonly needsWholeRow: boolean
  readonly uploaded: DataFile[] = []
  readonly #module: ParquetModule
  readonly #fields: readonly TableField[]
  readonly #destination: FileDestination
  readonly #schema: SchemaElement[]
  readonly #layout: string
  readonly #open = new Map<Route, OpenFile>()
  readonly #closed: BufferedFile[] = []
  readonly #partitionFields: readonly RowPartitionField[]
  readonly #routes = new Map<unknown, Route>()
  readonly #routesPerPass: number
  readonly #routeCountMax: number
  #pass = 0
  #bufferedBytes = 0

  constructor(module: ParquetModule, columns: TableColumns, destination: FileDestination, isUnpartitioned = false) {
    const fields = rowFieldsOf(columns)
    this.#module = module
    this.#fields = fields
    this.#destination = destination
    this.#schema = parquetSchema(fields).map(withoutJsonType)
    this.#layout = layoutOf(
      revisionOf(columns),
      createHash('sha256').update(JSON.stringify(this.#schema)).digest('hex'),
    )
    this.#partitionFields = isUnpartitioned ? [] : partitionFieldsOf(columns)
    this.needsWholeRow = this.#partitionFields.some(({ sourceId }) => sourceId > TIMESTAMP_FIELD_ID)
    this.#routesPerPass = Math.ceil(OPEN_COLUMN_COUNT_MAX / this.#schema.length)
    // Release 0.3.0 and upserts rely on every file having the default partitioning of its mode.
    const isDefault = [undefined, '_partition_id'].includes(columns.notes[TABLE_NOTE_ID]?.partitionBy)
    this.#routeCountMax = isDefault ? Infinity : Math.min(PARTITION_COUNT_MAX, PASS_COUNT_MAX * this.#routesPerPass)
  }

  /** Whether {@link uploadClosed} has work. The caller must call it soon, which bounds the memory. */
  get hasClosed(): boolean {
    return this.#closed.length > 0
  }

  /** Returns null if the row belongs to another pass. */
  route(row: readonly TableValue[]): Route | null {
    const fields = this.#partitionFields
    // The usual case allocates nothing.
    const route = (fields.length === 1 && this.#routes.get(fields[0]!.valueIn(row))) || this.#routeOf(row)
    return route.pass === this.#pass ? route : null
  }

  #routeOf(row: readonly TableValue[]): Route {
    const values = this.#partitionFields.map(({ valueIn }) => valueIn(row))
    if (values.length === 0 || values.includes(undefined)) return UNPARTITIONED
    const key = values.length === 1 ? values[0] : JSON.stringify(values.map((value) => value?.toString()))
    const known = this.#routes.get(key)
    if (known !== undefined) return known
    if (this.#routes.size >= this.#routeCountMax) return UNPARTITIONED
    const partition = Object.fromEntries(this.#partitionFields.map(({ name }, index) => [name, values[index] ?? null]))
    const route = { partition, pass: Math.floor(this.#routes.size / this.#routesPerPass) }
    this.#routes.set(key, route)
    return route
  }

  /** Uploads the files of this pass. Returns whether another pass is needed. */
  async endPass(): Promise<boolean> {
    this.#closeAll()
    await this.uploadClosed()
    this.#pass++
    return this.#routes.size > this.#pass * this.#routesPerPass
  }

  add(route: Route, row: readonly TableValue[]): void {
    const { writer } = this.#open.get(route) ?? this.#openFile(route)
    const sizeBefore = writer.sizeBytes
    writer.add(row)
    this.#bufferedBytes += writer.sizeBytes - sizeBefore
    if (this.#bufferedBytes >= BUFFERED_BYTES_MAX) this.#closeAll()
  }

  #closeAll(): void {
    for (const { file, writer } of this.#open.values()) {
      writer.finish()
      this.#closed.push(file)
    }
    this.#open.clear()
    this.#bufferedBytes = 0
  }

  async uploadClosed(): Promise<void> {
    const upload = (file: BufferedFile): Promise<DataFile> => file.upload(this.#destination)
    for (const file of await mapConcurrently(this.#closed.splice(0), UPLOADS_IN_FLIGHT_MAX, upload)) {
      this.uploaded.push(file)
    }
  }

  #openFile(route: Route): OpenFile {
    const file = new BufferedFile(this.#module, this.#schema, this.#layout, route.partition)
    const open = { file, writer: new ParquetTableWriter(file.parquet, this.#fields) }
    this.#open.set(route, open)
    return open
  }
}

/** Iceberg has no JSON type, and its readers expect a string column to be annotated as one. */
function withoutJsonType(element: SchemaElement): SchemaElement {
  if (element.converted_type !== 'JSON') return element
  return { ...element, converted_type: 'UTF8', logical_type: { type: 'STRING' } }
}
