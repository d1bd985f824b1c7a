/**
 * Writes a Parquet file with the package hyparquet-writer, one row group at a time.
 *
 * String, timestamp (UTC) and JSON columns are annotated with both a logical type and a converted type, because some
 * readers support only one of the two. Every column is nullable.
 */
import { gzipSync } from 'node:zlib'
import type { TopicPartition } from '@stratalog/proto'
import { nodeZstd } from '@stratalog/proto/records'
import type { ParquetWriter } from 'hyparquet-writer'
import { ColumnarEncoder, loadFormatPackage, type RowGroupWriter } from './columnar-encoder.ts'
import type { Column, ColumnType, OutputSchema } from './columns.ts'
import type { Cell } from './field-cell.ts'
import { type Instant, toEpochUnits } from './instant.ts'
import type { ByteTarget, RecordEncoder } from './record-encoder.ts'
import { RowShaper } from './row-shaper.ts'

export type ParquetCodec = 'none' | 'snappy' | 'gzip' | 'zstd'

type SchemaElement = ParquetWriter['schema'][number]
type ParquetModule = typeof import('hyparquet-writer')

const CODECS = { none: 'UNCOMPRESSED', snappy: 'SNAPPY', gzip: 'GZIP', zstd: 'ZSTD' } as const
const COMPRESSORS = {
  GZIP: (bytes: Uint8Array): Uint8Array => gzipSync(bytes),
  ZSTD: (bytes: Uint8Array): Uint8Array => nodeZstd().zstdCompressSync(bytes),
}

/** Returns a factory for Parquet encoders. Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export async function loadParquet(): Promise<
  (target: ByteTarget, schema: OutputSchema, topicPartition: TopicPartition, codec: ParquetCodec) => RecordEncoder
> {
  const parquet = await loadFormatPackage('parquet', 'hyparquet-writer', () => import('hyparquet-writer'))
  return (target, schema, topicPartition, codec) => {
    const shaper = new RowShaper(schema, topicPartition, 3)
    return new ColumnarEncoder(shaper, new ParquetRowGroupWriter(parquet, target, shaper.columns, codec))
  }
}

class ParquetRowGroupWriter implements RowGroupWriter {
  readonly #columns: readonly Column[]
  readonly #schema: SchemaElement[]
  readonly #writer: ParquetWriter

  constructor(parquet: ParquetModule, target: ByteTarget, columns: readonly Column[], codec: ParquetCodec) {
    this.#columns = columns
    this.#schema = parquetSchema(columns)
    this.#writer = new parquet.ParquetWriter({
      writer: writerInto(parquet, target),
      schema: this.#schema,
      codec: CODECS[codec],
      compressors: COMPRESSORS,
      createdBy: 'stratalog replay',
    })
  }

  finish(): void {
    // Older readers recognize JSON only by its converted type. It is set only after all rows are written, because
    // hyparquet-writer would otherwise JSON-encode the text a second time.
    for (const element of this.#schema) if (element.logical_type?.type === 'JSON') element.converted_type = 'JSON'
    void this.#writer.finish()
  }

  writeRows(cells: readonly (readonly Cell[])[], rowCount: number): void {
    const columnData = this.#columns.map((column, index) => ({
      name: column.name,
      data: parquetCells(column, cells[index]!),
    }))
    // The target is synchronous, so the promise is already resolved.
    void this.#writer.write({ columnData, rowGroupSize: rowCount })
  }
}

/** Returns a hyparquet-writer buffer that is flushed to the target after each row group. */
function writerInto(parquet: ParquetModule, target: ByteTarget): ParquetWriter['writer'] {
  const writer = new parquet.ByteWriter(1024 * 1024)
  const flush = (): void => {
    if (writer.index === 0) return
    target.write(writer.getBytes())
    writer.index = 0
  }
  return Object.assign(writer, { flush, finish: flush })
}

function parquetSchema(columns: readonly Column[]): SchemaElement[] {
  return [
    { name: 'root', num_children: columns.length },
    ...columns.map(
      (column): SchemaElement => ({ name: column.name, repetition_type: 'OPTIONAL', ...parquetType(column) }),
    ),
  ]
}

const PARQUET_TYPES: Readonly<Record<ColumnType, Omit<SchemaElement, 'name'>>> = {
  boolean: { type: 'BOOLEAN' },
  int32: { type: 'INT32' },
  int64: { type: 'INT64' },
  double: { type: 'DOUBLE' },
  string: { type: 'BYTE_ARRAY', converted_type: 'UTF8', logical_type: { type: 'STRING' } },
  json: { type: 'BYTE_ARRAY', logical_type: { type: 'JSON' } },
  binary: { type: 'BYTE_ARRAY' },
  timestamp: {
    type: 'INT64',
    converted_type: 'TIMESTAMP_MILLIS',
    logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: 'MILLIS' },
  },
}

/**
 * Returns a column's Parquet type. `precision` is a timestamp's number of fractional digits: 3, 6 or 9. Nanosecond
 * timestamps have no converted type.
 */
function parquetType({ type, precision }: Column): Omit<SchemaElement, 'name'> {
  if (precision !== 6 && precision !== 9) return PARQUET_TYPES[type]
  return {
    type: 'INT64',
    ...(precision === 6 ? { converted_type: 'TIMESTAMP_MICROS' } : {}),
    logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: precision === 6 ? 'MICROS' : 'NANOS' },
  }
}

function parquetCells({ type, precision = 3 }: Column, cells: readonly Cell[]): unknown[] {
  if (precision > 3) return cells.map((cell) => (cell === null ? null : toEpochUnits(cell as Instant, precision)))
  if (type === 'json') return cells.map((cell) => (typeof cell === 'string' ? Buffer.from(cell) : null))
  if (type === 'int64') return cells.map((cell) => (typeof cell === 'number' ? BigInt(cell) : cell))
  return [...cells]
}
