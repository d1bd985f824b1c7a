/**
 * Assembles the rows of an Iceberg data file from its levels, with exact values. It is the reverse of
 * parquet-writer.ts. The row reader of hyparquet is not used, because it rounds decimals and timestamps.
 */
import { type DataObject, setOwn } from '@stratalog/registry'
import type { RowGroup, SchemaElement } from 'hyparquet'
import {
  isScalar,
  type ScalarType,
  type TableField,
  type TableType,
  type TableValue,
} from '../../replay/columnar/table-type.ts'
import { leafColumnsOf, type SchemaNode, schemaTreeOf } from './leaf-columns.ts'
import { chunkRangeOf, type DataPage, type ParquetReader, type PhysicalValue, readPages } from './parquet-pages.ts'

/** Reads the next value of a field. */
interface ValueReader {
  readonly leaves: readonly LeafCursor[]
  read(): TableValue
}

const PLAIN_KINDS: Readonly<Record<string, 'boolean' | 'int32' | 'int64' | 'float' | 'double' | 'binary'>> = {
  BOOLEAN: 'boolean',
  INT32: 'int32',
  INT64: 'int64',
  FLOAT: 'float',
  DOUBLE: 'double',
  BYTE_ARRAY: 'binary',
}

export class ParquetRows {
  /** With the types that the file stores. Those that a table cannot have are omitted. */
  readonly fields: readonly TableField[]
  readonly #reader: ParquetReader
  readonly #schema: SchemaElement[]
  readonly #root: SchemaNode

  constructor(reader: ParquetReader, schema: SchemaElement[]) {
    this.#reader = reader
    this.#schema = schema
    this.#root = schemaTreeOf(schema)
    this.fields = fieldsOf(this.#root)
  }

  /**
   * Throws an Error if the row group is corrupt.
   * @param bytes the part of the file from `start` on that has the row group.
   * @param fields some of {@link fields}, with the names that their values are to have.
   */
  *read(
    group: RowGroup,
    bytes: Buffer,
    start: number,
    fields: readonly TableField[],
  ): Generator<DataObject, void, undefined> {
    const chunks = new Map(leafColumnsOf(this.#root).map((leaf, index) => [leaf, group.columns[index]!.meta_data!]))
    const row = structReader(this.#root, fields, (leaf) => {
      const chunk = chunks.get(leaf)!
      const range = chunkRangeOf(chunk)
      const stored = bytes.subarray(range.start - start, range.end - start)
      return new LeafCursor(readPages(this.#reader, stored, chunk, this.#schema, leaf), leaf.position.definitionMax)
    })
    for (let count = Number(group.num_rows); count > 0; count--) yield row.read() as DataObject
    if (row.leaves.some(({ definition }) => definition !== -1)) throw new Error('a column has too many values')
  }
}

class LeafCursor {
  /** The levels of the next value; -1 after the last one. */
  definition = -1
  repetition = -1
  readonly #pages: Iterator<DataPage, void>
  readonly #definitionMax: number
  #page: DataPage | undefined
  #levelIndex = 0
  #valueIndex = 0

  constructor(pages: Iterator<DataPage, void>, definitionMax: number) {
    this.#pages = pages
    this.#definitionMax = definitionMax
    this.#page = pages.next().value ?? undefined
    this.#loadLevels()
  }

  /** Returns null unless the value is present. */
  take(): PhysicalValue | null {
    if (this.#page === undefined) throw new Error('a column has too few values')
    const value = this.definition === this.#definitionMax ? this.#page.values[this.#valueIndex++]! : null
    this.#levelIndex++
    this.#loadLevels()
    return value
  }

  #loadLevels(): void {
    while (this.#levelIndex === this.#page?.levelCount) {
      this.#page = this.#pages.next().value ?? undefined
      this.#levelIndex = 0
      this.#valueIndex = 0
    }
    this.definition =
      this.#page === undefined ? -1 : (this.#page.definitionLevels[this.#levelIndex] ?? this.#definitionMax)
    this.repetition = this.#page === undefined ? -1 : (this.#page.repetitionLevels[this.#levelIndex] ?? 0)
  }
}

type OpenLeaf = (leaf: SchemaNode) => LeafCursor

function valueReader(node: SchemaNode, type: TableType, open: OpenLeaf): ValueReader {
  if (isScalar(type)) {
    const leaf = open(node)
    const isText = type.kind === 'string' || type.kind === 'json'
    const convert = isText ? String : type.kind === 'decimal' ? BigInt : null
    const read = (): TableValue => {
      const value = leaf.take()
      return value === null || convert === null ? value : convert(value as number)
    }
    return { leaves: [leaf], read }
  }
  const content =
    type.kind === 'struct' ? structReader(node, type.fields, open) : entriesReader(node.children[0]!, type, open)
  const { leaves } = content
  const read = (): TableValue => {
    if (leaves[0]!.definition >= node.position.definitionMax) return content.read()
    for (const leaf of leaves) leaf.take()
    return null
  }
  return { leaves, read }
}

function structReader(node: SchemaNode, fields: readonly TableField[], open: OpenLeaf): ValueReader {
  const children = new Map(node.children.map((child) => [child.element.field_id, child]))
  const members = fields.map(({ id, name, type }) => ({ name, ...valueReader(children.get(id)!, type, open) }))
  const read = (): TableValue => {
    const struct: Record<string, TableValue> = {}
    for (const member of members) setOwn(struct, member.name, member.read())
    return struct
  }
  return { leaves: members.flatMap(({ leaves }) => leaves), read }
}

/** @param repeated the group within a list or a map. */
function entriesReader(
  repeated: SchemaNode,
  type: TableType & { readonly kind: 'list' | 'map' },
  open: OpenLeaf,
): ValueReader {
  const { definitionMax, repetitionMax } = repeated.position
  const [first, second] = repeated.children
  const key = type.kind === 'map' ? valueReader(first!, { kind: 'string' }, open) : null
  const item = type.kind === 'map' ? valueReader(second!, type.value, open) : valueReader(first!, type.element, open)
  const leaves = [...(key?.leaves ?? []), ...item.leaves]
  const read = (): TableValue => {
    const entries = key === null ? [] : {}
    if (leaves[0]!.definition < definitionMax) {
      for (const leaf of leaves) leaf.take()
      return entries
    }
    do {
      if (key === null) (entries as TableValue[]).push(item.read())
      else setOwn(entries, key.read() as string, item.read())
    } while (leaves[0]!.repetition >= repetitionMax)
    return entries
  }
  return { leaves, read }
}

function fieldsOf({ children }: SchemaNode): TableField[] {
  return children.flatMap((child) => {
    const { name, field_id: id } = child.element
    if (id === undefined) throw new Error(`column ${name} has no field id`)
    const type = typeOf(child)
    return type === null ? [] : { id, name, type }
  })
}

function typeOf(node: SchemaNode): TableType | null {
  const { element, children } = node
  if (element.type !== undefined) return scalarOf(element)
  const annotation = element.logical_type?.type ?? element.converted_type
  if (annotation !== 'LIST' && annotation !== 'MAP') return { kind: 'struct', fields: fieldsOf(node) }
  const item = typeOf(children[0]!.children.at(-1)!)
  return item && (annotation === 'LIST' ? { kind: 'list', element: item } : { kind: 'map', value: item })
}

function scalarOf({ type, converted_type, logical_type, precision = 0, scale = 0 }: SchemaElement): ScalarType | null {
  if (logical_type?.type === 'TIMESTAMP') {
    const digits = ({ MILLIS: 3, MICROS: 6, NANOS: 9 } as const)[logical_type.unit]
    return { kind: 'timestamp', digits, isLocal: !logical_type.isAdjustedToUTC }
  }
  const annotation = converted_type ?? logical_type?.type
  if (annotation === 'DECIMAL' && type !== 'BYTE_ARRAY') return { kind: 'decimal', precision, scale }
  if (annotation === 'DATE') return { kind: 'date' }
  if (annotation === 'UTF8' || annotation === 'STRING') return { kind: 'string' }
  const kind = annotation === undefined || annotation.startsWith('INT') ? PLAIN_KINDS[type!] : undefined
  return kind === undefined ? null : { kind }
}
