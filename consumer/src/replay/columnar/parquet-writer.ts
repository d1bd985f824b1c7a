/** Writes a table as a Parquet file, one row group at a time. */
import type { ByteTarget } from '../sinks/record-encoder.ts'
import { loadParquet, type ParquetCodec, ParquetFile } from './parquet-file.ts'
import { ParquetRowGroup } from './parquet-row-group.ts'
import { parquetSchema } from './parquet-schema.ts'
import type { TableField, TableValue } from './table-type.ts'
import { isRowGroupFull, type TableWriter } from './table-writer.ts'

export type { ParquetCodec }

/** Returns a factory for writers. Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export async function loadParquetWriter(): Promise<
  (target: ByteTarget, columns: readonly TableField[], codec: ParquetCodec) => TableWriter
> {
  const parquet = await loadParquet()
  return (target, columns, codec) =>
    new ParquetTableWriter(new ParquetFile(parquet, target, parquetSchema(columns), codec), columns)
}

export class ParquetTableWriter implements TableWriter {
  readonly #file: ParquetFile
  readonly #columns: readonly TableField[]
  #rowGroup: ParquetRowGroup | null = null

  /** @param file has the schema of the columns. */
  constructor(file: ParquetFile, columns: readonly TableField[]) {
    this.#file = file
    this.#columns = columns
  }

  /** The bytes of the file so far, with the unfinished row group before its compression. */
  get sizeBytes(): number {
    return this.#file.sizeBytes + (this.#rowGroup?.sizeBytes ?? 0)
  }

  add(row: readonly TableValue[]): void {
    this.#rowGroup ??= new ParquetRowGroup(this.#columns, this.#file.encoding)
    this.#rowGroup.add(row)
    if (isRowGroupFull(this.#rowGroup.rowCount, this.#rowGroup.sizeBytes)) this.#writeRowGroup(this.#rowGroup)
  }

  finish(): void {
    if (this.#rowGroup !== null) this.#writeRowGroup(this.#rowGroup)
    this.#file.finish()
  }

  #writeRowGroup({ columns, rowCount }: ParquetRowGroup): void {
    this.#file.writeRowGroup(columns, rowCount)
    this.#rowGroup = null
  }
}
