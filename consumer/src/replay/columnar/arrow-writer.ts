/**
 * Writes a table as an Arrow IPC stream or file with the package flechette: the schema, then one record batch at a time.
 * A file is a stream between a header and a footer.
 *
 * The package encodes only whole tables, so each record batch is encoded as its own table. The schema message is kept
 * only for the first table. Every table's end-of-stream marker is removed, and `finish` writes one at the end.
 */
import zlib from 'node:zlib'
import { bufferOf, invariant } from '@stratalog/proto'
import { setOwn } from '@stratalog/registry'
import type { DataType as ArrowType, Column, Field } from '@uwdata/flechette'
import type { ByteTarget } from '../sinks/record-encoder.ts'
import { isScalar, leavesOf, type ScalarType, type TableField, type TableType, type TableValue } from './table-type.ts'
import { missingFormatPackage, type TableWriter } from './table-writer.ts'

/** The result does not refer to a record's bytes, as a view would keep its whole batch in memory. */
type ToArrowInput = (value: TableValue, size: { bytes: number }) => unknown

/** Estimated memory that a value uses in addition to its text or bytes. */
const VALUE_OVERHEAD_BYTES = 8
const CONTAINER_OVERHEAD_BYTES = 64

/** The package copies a record batch several times, so batches are much smaller than Parquet's row groups. */
const BATCH_BYTES = 4 * 1024 * 1024

/** Collects a column of text or bytes in Arrow's layout. The package would need a JavaScript string for each value. */
class ByteColumn {
  #bytes = Buffer.allocUnsafe(256)
  readonly #offsets = [0]
  readonly #nullRows: number[] = []

  add(value: string | Buffer | null): number {
    const start = this.#offsets.at(-1)!
    const endMax = start + (typeof value === 'string' ? 3 : 1) * (value?.length ?? 0)
    if (endMax > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes.subarray(0, start)], 2 * endMax)
    let length = value?.length ?? 0
    if (value === null) this.#nullRows.push(this.#offsets.length - 1)
    else if (typeof value === 'string') length = this.#bytes.write(value, start)
    else this.#bytes.set(value, start)
    this.#offsets.push(start + length)
    return VALUE_OVERHEAD_BYTES + length
  }

  /** Returns the values since the last call. The result is valid until the next `add`. */
  take(arrow: Flechette, type: ArrowType): Column<unknown> {
    const offsets = Int32Array.from(this.#offsets)
    const length = offsets.length - 1
    if (length === 0) return new arrow.Column([], type)
    const nullCount = this.#nullRows.length
    const validity = new Uint8Array(nullCount === 0 ? 0 : Math.ceil(length / 8)).fill(0xff)
    for (const row of this.#nullRows.splice(0)) validity[row >> 3]! &= ~(1 << (row & 7))
    this.#offsets.length = 1
    const values = this.#bytes.subarray(0, offsets[length])
    return new arrow.Column([new (arrow.batchType(type))({ length, nullCount, type, validity, offsets, values })], type)
  }
}

/** The position of a record batch in the file. */
interface ArrowBlock {
  readonly offset: number
  /** Including the message's prefix and padding. */
  readonly metadataBytes: number
  readonly bodyBytes: number
}

const MAGIC = Buffer.from('ARROW1')
/** The magic number, padded to 8 bytes. */
const ARROW_FILE_HEADER: Buffer = Buffer.concat([MAGIC], 8)

const METADATA_VERSION_V5 = 4
/** The index of the field `header` in the table `Message`. */
const MESSAGE_HEADER_FIELD = 2
const BLOCK_BYTES = 24
/** The byte positions in the footer. The elements of a vector follow its length, and are aligned to 8 bytes. */
const AT = {
  root: 0,
  vtable: 4,
  table: 16,
  schemaField: 20,
  dictionariesField: 24,
  batchesField: 28,
  versionField: 32,
  dictionaries: 36,
  batches: 44,
  blocks: 48,
} as const

type Flechette = typeof import('@uwdata/flechette')
type ScalarMapping = (arrow: Flechette, type: ScalarType) => ArrowType

export type ArrowCodec = 'none' | 'zstd'
export type ArrowLayout = 'stream' | 'file'

/** Arrow's end-of-stream marker: the continuation marker and a length of zero. */
const END_OF_STREAM = Buffer.from([0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0])
/** Arrow's extension type for JSON; readers that do not know it see text. */
const JSON_EXTENSION = new Map([
  ['ARROW:extension:name', 'arrow.json'],
  ['ARROW:extension:metadata', ''],
])
/** The size of the continuation marker and the length in front of each message's metadata. */
const MESSAGE_PREFIX_BYTES = 8
const UNITS = { 3: 'MILLISECOND', 6: 'MICROSECOND', 9: 'NANOSECOND' } as const

/** Returns a factory for writers. Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export async function loadArrowWriter(
  layout: ArrowLayout = 'stream',
): Promise<(target: ByteTarget, columns: readonly TableField[], codec: ArrowCodec) => TableWriter> {
  const fail = missingFormatPackage(layout === 'file' ? 'feather' : 'arrow', '@uwdata/flechette')
  const arrow = await import('@uwdata/flechette').catch(fail)
  arrow.setCompressionCodec(arrow.CompressionType.ZSTD, {
    encode: (bytes) => zlib.zstdCompressSync(bytes),
    decode: (bytes) => zlib.zstdDecompressSync(bytes),
  })
  return (target, columns, codec) => new ArrowTableWriter(arrow, target, columns, codec, layout)
}

class ArrowTableWriter implements TableWriter {
  readonly #arrow: Flechette
  readonly #target: ByteTarget
  readonly #columns: readonly TableField[]
  readonly #codec: ArrowCodec
  readonly #inputs: readonly ToArrowInput[]
  /** The values of the next record batch, by column. */
  readonly #values: readonly (unknown[] | ByteColumn)[]
  #rowCount = 0
  readonly #size = { bytes: 0 }
  readonly #layout: ArrowLayout
  readonly #blocks: ArrowBlock[] = []
  /** The metadata of the schema message; null until it has been written. */
  #schemaMessage: Buffer | null = null
  #writtenBytes = 0

  constructor(
    arrow: Flechette,
    target: ByteTarget,
    columns: readonly TableField[],
    codec: ArrowCodec,
    layout: ArrowLayout,
  ) {
    this.#arrow = arrow
    this.#target = target
    this.#columns = columns
    this.#codec = codec
    this.#layout = layout
    this.#inputs = columns.map(({ type }) => arrowInput(type))
    this.#values = columns.map(({ type }) => (['string', 'json', 'binary'].includes(type.kind) ? new ByteColumn() : []))
  }

  add(row: readonly TableValue[]): void {
    for (let index = 0; index < this.#values.length; index++) {
      const values = this.#values[index]!
      if (values instanceof ByteColumn) this.#size.bytes += values.add(row[index] as string | Buffer | null)
      else values.push(this.#inputs[index]!(row[index], this.#size))
    }
    this.#rowCount++
    if (this.#size.bytes >= BATCH_BYTES) this.#writeBatch()
  }

  finish(): void {
    if (this.#schemaMessage === null || this.#rowCount > 0) this.#writeBatch()
    this.#write(END_OF_STREAM)
    if (this.#layout === 'file') this.#write(encodeArrowFooter(this.#schemaMessage!, this.#blocks))
  }

  #writeBatch(): void {
    this.#rowCount = 0
    this.#size.bytes = 0
    const arrow = this.#arrow
    const table = arrow.tableFromColumns(
      this.#columns.map(({ name, type }, index) => [name, arrowColumn(arrow, type, this.#values[index]!)]),
    )
    for (const [index, field] of table.schema.fields.entries()) annotate(field, this.#columns[index]!.type)
    const codec = this.#codec === 'zstd' ? { codec: arrow.CompressionType.ZSTD } : {}
    const encoded = arrow.tableToIPC(table, { format: 'stream', ...codec })
    invariant(encoded !== null, 'tableToIPC must return the bytes when it has no sink')
    const bytes = bufferOf(encoded)
    const end = bytes.length - END_OF_STREAM.length
    invariant(bytes.subarray(end).equals(END_OF_STREAM), 'an Arrow stream must end with its end-of-stream marker')
    // A schema message has no body.
    const schemaEnd = metadataBytesOf(bytes)
    if (this.#schemaMessage === null) {
      this.#schemaMessage = Buffer.from(bytes.subarray(MESSAGE_PREFIX_BYTES, schemaEnd))
      if (this.#layout === 'file') this.#write(ARROW_FILE_HEADER)
      this.#write(bytes.subarray(0, schemaEnd))
    }
    const batch = bytes.subarray(schemaEnd, end)
    if (batch.length === 0) return
    const metadataBytes = metadataBytesOf(batch)
    this.#blocks.push({ offset: this.#writtenBytes, metadataBytes, bodyBytes: batch.length - metadataBytes })
    this.#write(batch)
  }

  #write(bytes: Buffer): void {
    this.#target.write(bytes)
    this.#writtenBytes += bytes.length
  }
}

/** The size of a message without its body. The length of the metadata follows the continuation marker. */
function metadataBytesOf(message: Buffer): number {
  return MESSAGE_PREFIX_BYTES + message.readInt32LE(4)
}

function arrowColumn(arrow: Flechette, type: TableType, input: unknown[] | ByteColumn): Column<unknown> {
  if (input instanceof ByteColumn) return input.take(arrow, arrowType(arrow, type, logicalType))
  const { data } = arrow.columnFromArray(input.splice(0), arrowType(arrow, type, storageType))
  return new arrow.Column([...data], arrowType(arrow, type, logicalType))
}

/** The package has no API for extension types, so this sets the field's metadata directly. */
function annotate(field: Field, type: TableType): Field {
  if (type.kind === 'json') field.metadata = JSON_EXTENSION
  return field
}

function arrowType(arrow: Flechette, type: TableType, scalarOf: ScalarMapping): ArrowType {
  const fieldOf = (name: string, child: TableType): Field =>
    annotate(arrow.field(name, arrowType(arrow, child, scalarOf)), child)
  if (isScalar(type)) return scalarOf(arrow, type)
  if (type.kind === 'list') return arrow.list(fieldOf('item', type.element))
  if (type.kind === 'map') return arrow.map(arrow.utf8(), fieldOf('value', type.value))
  return arrow.struct(type.fields.map((field) => fieldOf(field.name, field.type)))
}

/**
 * The package converts dates and timestamps from milliseconds in a double, which loses digits. They are therefore built
 * as integers, which have the same layout.
 */
function storageType(arrow: Flechette, type: ScalarType): ArrowType {
  if (type.kind === 'date') return arrow.int32()
  return type.kind === 'timestamp' ? arrow.int64() : logicalType(arrow, type)
}

function logicalType(arrow: Flechette, type: ScalarType): ArrowType {
  switch (type.kind) {
    case 'boolean':
      return arrow.bool()
    case 'int32':
      return arrow.int32()
    case 'int64':
      return arrow.int64()
    case 'float':
      return arrow.float32()
    case 'double':
      return arrow.float64()
    case 'string':
    case 'json':
      return arrow.utf8()
    case 'binary':
      return arrow.binary()
    case 'decimal':
      return arrow.decimal128(type.precision, type.scale)
    case 'date':
      return arrow.dateDay()
    case 'time':
      return arrow.time(arrow.TimeUnit[UNITS[type.digits]])
    case 'timestamp':
      return arrow.timestamp(arrow.TimeUnit[UNITS[type.digits]], type.isLocal ? null : 'UTC')
  }
}

/**
 * Encodes everything that follows the stream's end-of-stream marker.
 * The footer has the schema and the position of each record batch. The package flechette writes it only for a table
 * that is entirely in memory. It is a FlatBuffers table, whose references are relative and point forward, so the
 * stream's schema message is appended to it unchanged, and the footer refers to the schema inside.
 * @param schemaMessage the metadata of the stream's first message, without its prefix.
 */
function encodeArrowFooter(schemaMessage: Buffer, blocks: readonly ArrowBlock[]): Buffer {
  const head = Buffer.alloc(AT.blocks + blocks.length * BLOCK_BYTES)
  const refer = (from: number, to: number): number => head.writeUInt32LE(to - from, from)
  refer(AT.root, AT.table)
  const fields = [AT.versionField, AT.schemaField, AT.dictionariesField, AT.batchesField]
  const vtable = [AT.table - AT.vtable, AT.dictionaries - AT.table, ...fields.map((position) => position - AT.table)]
  for (const [index, entry] of vtable.entries()) head.writeUInt16LE(entry, AT.vtable + index * 2)
  head.writeInt32LE(AT.table - AT.vtable, AT.table)
  head.writeInt16LE(METADATA_VERSION_V5, AT.versionField)
  refer(AT.schemaField, head.length + schemaPosition(schemaMessage))
  refer(AT.dictionariesField, AT.dictionaries)
  refer(AT.batchesField, AT.batches)
  head.writeUInt32LE(blocks.length, AT.batches)
  for (const [index, { offset, metadataBytes, bodyBytes }] of blocks.entries()) {
    const position = AT.blocks + index * BLOCK_BYTES
    head.writeBigInt64LE(BigInt(offset), position)
    head.writeInt32LE(metadataBytes, position + 8)
    head.writeBigInt64LE(BigInt(bodyBytes), position + 16)
  }
  const length = Buffer.alloc(4)
  length.writeInt32LE(head.length + schemaMessage.length)
  return Buffer.concat([head, schemaMessage, length, MAGIC])
}

function schemaPosition(message: Buffer): number {
  const table = message.readUInt32LE(0)
  const vtable = table - message.readInt32LE(table)
  // A vtable begins with its own size and that of the table.
  const field = table + message.readUInt16LE(vtable + 4 + MESSAGE_HEADER_FIELD * 2)
  return field + message.readUInt32LE(field)
}

/** Converts table values to the input of the package flechette, and estimates the memory that they then use. */
function arrowInput(type: TableType): ToArrowInput {
  const convert = compile(type)
  // A null struct takes a position in each of its fields.
  const bytes = VALUE_OVERHEAD_BYTES * leavesOf(type).length
  return (value, size) => {
    size.bytes += bytes
    return value === null || convert === null ? value : convert(value as never, size)
  }
}

/** Returns null if values stay unchanged and have a fixed size. */
function compile(type: TableType): ((value: never, size: { bytes: number }) => unknown) | null {
  switch (type.kind) {
    case 'string':
    case 'json':
    case 'binary':
      return (value: string | Buffer, size) => {
        size.bytes += value.length
        return type.kind === 'binary' ? Buffer.from(value) : value.toString()
      }
    case 'time':
      return type.digits === 3 ? Number : null
    case 'list': {
      const convert = arrowInput(type.element)
      return (items: readonly TableValue[], size) => {
        size.bytes += CONTAINER_OVERHEAD_BYTES
        return items.map((item) => convert(item, size))
      }
    }
    case 'map': {
      const convert = arrowInput(type.value)
      return (entries: Readonly<Record<string, TableValue>>, size) =>
        Object.entries(entries).map(([key, value]) => {
          size.bytes += CONTAINER_OVERHEAD_BYTES + key.length
          return [key, convert(value, size)]
        })
    }
    case 'struct': {
      const members = type.fields.map(({ name, type }) => ({ name, convert: arrowInput(type) }))
      return (struct: Readonly<Record<string, TableValue>>, size) => {
        size.bytes += CONTAINER_OVERHEAD_BYTES
        const converted = {}
        for (const { name, convert } of members) setOwn(converted, name, convert(struct[name], size))
        return converted
      }
    }
    default:
      return null
  }
}
