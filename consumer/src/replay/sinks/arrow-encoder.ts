/**
 * Writes an Arrow IPC stream (`.arrows`) with the package flechette: the schema, then one record batch at a time.
 *
 * The package encodes only whole tables, so each record batch is encoded as its own table. The schema message is kept
 * only for the first table. Every table's end-of-stream marker is removed, and `finish` writes one at the end.
 */
import { invariant, type TopicPartition } from '@stratalog/proto'
import { nodeZstd } from '@stratalog/proto/records'
import type { Column as ArrowColumn, DataType, Table } from '@uwdata/flechette'
import { ColumnarEncoder, loadFormatPackage, type RowGroupWriter } from './columnar-encoder.ts'
import type { Column, ColumnType, OutputSchema } from './columns.ts'
import type { Cell } from './field-cell.ts'
import { type Instant, toEpochUnits } from './instant.ts'
import type { ByteTarget, RecordEncoder } from './record-encoder.ts'
import { RowShaper } from './row-shaper.ts'

type Flechette = typeof import('@uwdata/flechette')

export type ArrowCodec = 'none' | 'zstd'

/** Arrow's end-of-stream marker: the continuation marker and a length of zero. */
const END_OF_STREAM = Buffer.from([0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0])
/** Arrow's extension type for JSON; readers that do not know it see text. */
const JSON_EXTENSION = new Map([
  ['ARROW:extension:name', 'arrow.json'],
  ['ARROW:extension:metadata', ''],
])
/** The size of the continuation marker and the length in front of each message's metadata. */
const MESSAGE_PREFIX_BYTES = 8

/** Returns a factory for Arrow encoders. Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export async function loadArrow(): Promise<
  (target: ByteTarget, schema: OutputSchema, topicPartition: TopicPartition, codec: ArrowCodec) => RecordEncoder
> {
  const arrow = await loadFormatPackage('arrow', '@uwdata/flechette', () => import('@uwdata/flechette'))
  arrow.setCompressionCodec(arrow.CompressionType.ZSTD, {
    encode: (bytes) => nodeZstd().zstdCompressSync(bytes),
    decode: (bytes) => nodeZstd().zstdDecompressSync(bytes),
  })
  return (target, schema, topicPartition, codec) => {
    const shaper = new RowShaper(schema, topicPartition, 3)
    return new ColumnarEncoder(shaper, new ArrowWriter(arrow, target, shaper.columns, codec))
  }
}

class ArrowWriter implements RowGroupWriter {
  readonly #arrow: Flechette
  readonly #target: ByteTarget
  readonly #columns: readonly Column[]
  readonly #codec: ArrowCodec
  #hasWrittenSchema = false

  constructor(arrow: Flechette, target: ByteTarget, columns: readonly Column[], codec: ArrowCodec) {
    this.#arrow = arrow
    this.#target = target
    this.#columns = columns
    this.#codec = codec
  }

  finish(): void {
    if (!this.#hasWrittenSchema) this.writeRows(this.#columns.map(() => []))
    this.#target.write(END_OF_STREAM)
  }

  writeRows(cells: readonly (readonly Cell[])[]): void {
    const codec = this.#codec === 'zstd' ? { codec: this.#arrow.CompressionType.ZSTD } : {}
    const encoded = this.#arrow.tableToIPC(this.#buildTable(cells), { format: 'stream', ...codec })
    invariant(encoded !== null, 'tableToIPC must return the bytes when it has no sink')
    const bytes = Buffer.from(encoded)
    const end = bytes.length - END_OF_STREAM.length
    invariant(bytes.subarray(end).equals(END_OF_STREAM), 'an Arrow stream must end with its end-of-stream marker')
    // The length of the metadata follows the continuation marker; a schema message has no body.
    const schemaEnd = MESSAGE_PREFIX_BYTES + bytes.readInt32LE(4)
    this.#target.write(bytes.subarray(this.#hasWrittenSchema ? schemaEnd : 0, end))
    this.#hasWrittenSchema = true
  }

  #buildTable(cells: readonly (readonly Cell[])[]): Table {
    const columns = this.#columns
    const table = this.#arrow.tableFromColumns(
      columns.map((column, index) => [column.name, arrowColumn(this.#arrow, column, cells[index]!)]),
    )
    // The package has no API for extension types, so set the field's metadata directly.
    for (const [index, field] of table.schema.fields.entries()) {
      if (columns[index]?.type === 'json') field.metadata = JSON_EXTENSION
    }
    return table
  }
}

function arrowColumn(arrow: Flechette, column: Column, cells: readonly Cell[]): ArrowColumn<unknown> {
  const { type, precision = 3 } = column
  if (precision === 3) return arrow.columnFromArray(arrowCells(column, cells), arrowType(arrow, type))
  // The package converts times to milliseconds in a double, which loses digits. Encode them as int64 instead, which has
  // the same layout.
  const units = cells.map((cell) => (cell === null ? null : toEpochUnits(cell as Instant, precision)))
  const unit = precision === 6 ? arrow.TimeUnit.MICROSECOND : arrow.TimeUnit.NANOSECOND
  return new arrow.Column([...arrow.columnFromArray(units, arrow.int64()).data], arrow.timestamp(unit, 'UTC'))
}

function arrowType(arrow: Flechette, type: ColumnType): DataType {
  switch (type) {
    case 'boolean':
      return arrow.bool()
    case 'int32':
      return arrow.int32()
    case 'int64':
      return arrow.int64()
    case 'double':
      return arrow.float64()
    case 'string':
    case 'json':
      return arrow.utf8()
    case 'binary':
      return arrow.binary()
    case 'timestamp':
      return arrow.timestamp(arrow.TimeUnit.MILLISECOND, 'UTC')
  }
}

function arrowCells(column: Column, cells: readonly Cell[]): unknown[] {
  if (column.type === 'string') return cells.map((cell) => (Buffer.isBuffer(cell) ? cell.toString('utf8') : cell))
  if (column.type === 'int64') return cells.map((cell) => (typeof cell === 'number' ? BigInt(cell) : cell))
  return [...cells]
}
