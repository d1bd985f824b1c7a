/** Writes a table as a Parquet file, one row group at a time. */
import type { ByteTarget } from '../sinks/record-encoder.ts'
import { type LeafPosition, ParquetColumn, type RowGroupContext } from './parquet-column.ts'
import { loadParquet, type ParquetCodec, ParquetFile } from './parquet-file.ts'
import { annotationsOf, parquetSchema } from './parquet-schema.ts'
import {
  isScalar,
  type ScalarType,
  STRING_TYPE,
  type TableField,
  type TableType,
  type TableValue,
} from './table-type.ts'
import { isRowGroupFull, type TableWriter } from './table-writer.ts'

type AddValue = (value: never, repetition: number) => void

/**
 * Splits rows into the leaf columns of a Parquet row group. Each value gets a definition level, which counts its
 * ancestors that are present, and a repetition level, which is the depth of the list in which it begins a new item.
 */
class ParquetRowGroup {
  /** In the order of the schema. */
  readonly columns: ParquetColumn[] = []
  rowCount = 0
  readonly #context: RowGroupContext
  readonly #adders: readonly AddValue[]

  constructor(fields: readonly TableField[], context: Omit<RowGroupContext, 'sizeBytes'>) {
    this.#context = { ...context, sizeBytes: 0 }
    this.#adders = fields.map(({ name, type }) =>
      this.#compile(type, { path: [name], definitionMax: 1, repetitionMax: 0 }),
    )
  }

  get sizeBytes(): number {
    return this.#context.sizeBytes
  }

  add(row: readonly TableValue[]): void {
    const adders = this.#adders
    for (let index = 0; index < adders.length; index++) adders[index]!(row[index] as never, 0)
    this.rowCount++
  }

  /** Creates the columns of a type, and returns the function that adds a value or null to them. */
  #compile(type: TableType, position: LeafPosition): AddValue {
    const { path, definitionMax: present, repetitionMax } = position
    if (isScalar(type)) {
      const column = this.#createColumn(type, position)
      return (value, repetition) =>
        value === null ? column.addLevels(present - 1, repetition) : column.add(value, repetition)
    }
    const firstColumnIndex = this.columns.length
    const child = (names: readonly string[], definitions: number, repetitions: number): LeafPosition => {
      return {
        path: [...path, ...names],
        definitionMax: present + definitions,
        repetitionMax: repetitionMax + repetitions,
      }
    }
    const addContent = this.#compileContent(type, child, repetitionMax + 1)
    const columns = this.columns.slice(firstColumnIndex)
    return (value, repetition) => {
      if (value !== null && addContent(value, repetition)) return
      for (const column of columns) column.addLevels(value === null ? present - 1 : present, repetition)
    }
  }

  /**
   * The function returns false, and adds nothing, for an empty list or map.
   * @param nextItem the repetition level of the items after the first.
   */
  #compileContent(
    type: Exclude<TableType, ScalarType>,
    child: (names: readonly string[], definitions: number, repetitions: number) => LeafPosition,
    nextItem: number,
  ): (value: never, repetition: number) => boolean {
    if (type.kind === 'struct') {
      const members = type.fields.map(({ name, type }) => ({ name, add: this.#compile(type, child([name], 1, 0)) }))
      return (struct, repetition) => {
        for (const { name, add } of members) add(struct[name], repetition)
        return true
      }
    }
    if (type.kind === 'list') {
      const add = this.#compile(type.element, child(['list', 'element'], 2, 1))
      return (items: readonly never[], repetition) => {
        for (let index = 0; index < items.length; index++) add(items[index]!, index === 0 ? repetition : nextItem)
        return items.length > 0
      }
    }
    const keyColumn = this.#createColumn(STRING_TYPE, child(['key_value', 'key'], 1, 1))
    const add = this.#compile(type.value, child(['key_value', 'value'], 2, 1))
    return (entries: Readonly<Record<string, never>>, repetition) => {
      const keys = Object.keys(entries)
      for (const [index, key] of keys.entries()) {
        keyColumn.add(key, index === 0 ? repetition : nextItem)
        add(entries[key]!, index === 0 ? repetition : nextItem)
      }
      return keys.length > 0
    }
  }

  #createColumn(type: ScalarType, position: LeafPosition): ParquetColumn {
    const column = new ParquetColumn(this.#context, { name: position.path.at(-1)!, ...annotationsOf(type) }, position)
    this.columns.push(column)
    return column
  }
}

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
