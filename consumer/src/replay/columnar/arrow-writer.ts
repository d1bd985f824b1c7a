/**
 * Writes a table as an Arrow IPC stream or file with the package flechette: the schema, then one record batch at a time.
 * A file is a stream between a header and a footer.
 *
 * The package encodes only whole tables, so each record batch is encoded as its own table. The schema message is kept
 * only for the first table. Every table's end-of-stream marker is removed, and `finish` writes one at the end.
 */
import { invariant } from '@stratalog/proto'
import { nodeZstd } from '@stratalog/proto/records'
import type { DataType as ArrowType, Column, Field } from '@uwdata/flechette'
import type { ByteTarget } from '../sinks/record-encoder.ts'
import { ARROW_FILE_HEADER, type ArrowBlock, encodeArrowFooter } from './arrow-footer.ts'
import { arrowInput, type ToArrowInput } from './arrow-input.ts'
import { isScalar, type ScalarType, type TableField, type TableType, type TableValue } from './table-type.ts'
import { isRowGroupFull, missingFormatPackage, type TableWriter } from './table-writer.ts'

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
    encode: (bytes) => nodeZstd().zstdCompressSync(bytes),
    decode: (bytes) => nodeZstd().zstdDecompressSync(bytes),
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
  #values: unknown[][]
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
    this.#values = columns.map(() => [])
  }

  add(row: readonly TableValue[]): void {
    const values = this.#values
    for (let index = 0; index < values.length; index++)
      values[index]!.push(this.#inputs[index]!(row[index], this.#size))
    if (isRowGroupFull(values[0]!.length, this.#size.bytes)) this.#writeBatch()
  }

  finish(): void {
    if (this.#schemaMessage === null || this.#values[0]!.length > 0) this.#writeBatch()
    this.#write(END_OF_STREAM)
    if (this.#layout === 'file') this.#write(encodeArrowFooter(this.#schemaMessage!, this.#blocks))
  }

  #writeBatch(): void {
    const columns = this.#values
    this.#values = columns.map(() => [])
    this.#size.bytes = 0
    const arrow = this.#arrow
    const table = arrow.tableFromColumns(
      this.#columns.map(({ name, type }, index) => [name, arrowColumn(arrow, type, columns[index]!)]),
    )
    for (const [index, field] of table.schema.fields.entries()) annotate(field, this.#columns[index]!.type)
    const codec = this.#codec === 'zstd' ? { codec: arrow.CompressionType.ZSTD } : {}
    const encoded = arrow.tableToIPC(table, { format: 'stream', ...codec })
    invariant(encoded !== null, 'tableToIPC must return the bytes when it has no sink')
    const bytes = Buffer.from(encoded)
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

function arrowColumn(arrow: Flechette, type: TableType, input: unknown[]): Column<unknown> {
  const { data } = arrow.columnFromArray(input, arrowType(arrow, type, storageType))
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
