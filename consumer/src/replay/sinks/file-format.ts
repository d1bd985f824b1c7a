/** The file formats that a replay can write, with their compression codecs, file name extensions and encoders. */
import { StratalogError, type TopicPartition } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { loadArrowWriter } from '../columnar/arrow-writer.ts'
import { loadParquetWriter } from '../columnar/parquet-writer.ts'
import type { TableField } from '../columnar/table-type.ts'
import type { TableWriter } from '../columnar/table-writer.ts'
import type { FILE_COMPRESSIONS, FILE_FORMATS } from '../option-values.ts'
import { NO_DECODER, type PartDecoder } from '../schemas/decoded-part.ts'
import type { Column, ColumnsMode, OutputSchema } from './columns.ts'
import { CsvEncoder } from './csv-encoder.ts'
import { type Instant, type TimePrecision, toEpochUnits } from './instant.ts'
import type { Misfit } from './misfits.ts'
import { NdjsonEncoder } from './ndjson-encoder.ts'
import type { ByteTarget, RecordEncoder } from './record-encoder.ts'
import { RowShaper } from './row-shaper.ts'
import type { TextCompression } from './stream-compressor.ts'

/** The encoder for Parquet and Arrow, which passes the records' rows to a table writer. */
class ColumnarEncoder implements RecordEncoder {
  readonly #shaper: RowShaper
  readonly #writer: TableWriter
  /** The timestamp columns whose unit is not the millisecond. */
  readonly #fineTimestamps: readonly { readonly index: number; readonly precision: TimePrecision }[]

  constructor(shaper: RowShaper, createWriter: (columns: readonly TableField[]) => TableWriter) {
    this.#shaper = shaper
    this.#writer = createWriter(shaper.columns.map(tableFieldOf))
    this.#fineTimestamps = shaper.columns.flatMap(({ precision = 3 }, index) =>
      precision > 3 ? { index, precision } : [],
    )
  }

  get misfits(): readonly Misfit[] {
    return this.#shaper.misfits.all
  }

  get absentFields(): readonly string[] {
    return this.#shaper.absentFields
  }

  append(record: LogRecord): string | null {
    const rejectReason = this.#shaper.shape(record)
    const { row } = this.#shaper
    for (const { index, precision } of this.#fineTimestamps) {
      if (row[index] !== null) row[index] = toEpochUnits(row[index] as Instant, precision)
    }
    this.#writer.add(row)
    return rejectReason
  }

  finish(): void {
    this.#writer.finish()
  }
}

/** `arrow` is the Arrow IPC stream format, and `feather` the Arrow IPC file format. */
export type FileFormat = (typeof FILE_FORMATS)[number]
/** See {@link COMPRESSIONS} for what each format allows. */
export type FileCompression = (typeof FILE_COMPRESSIONS)[number]

/** The compressions that each format allows. The first is the default. */
export const COMPRESSIONS: Readonly<Record<FileFormat, readonly FileCompression[]>> = {
  ndjson: ['none', 'gzip', 'zstd'],
  csv: ['none', 'gzip', 'zstd'],
  parquet: ['zstd', 'none', 'snappy', 'gzip'],
  arrow: ['none', 'zstd'],
  feather: ['none', 'zstd'],
}

const COLUMN_MODES: Readonly<Record<FileFormat, readonly ColumnsMode[]>> = {
  ndjson: ['text', 'json'],
  csv: ['text', 'json', 'raw'],
  parquet: ['raw', 'text', 'json'],
  arrow: ['raw', 'text', 'json'],
  feather: ['raw', 'text', 'json'],
}

/** The format, compression and schema of an output. Plain JSON, because it is stored in the checkpoint. */
export interface FileForm {
  readonly format: FileFormat
  readonly compression: FileCompression
  readonly schema: OutputSchema
  /** See `FormOptions.spreadsheet`. */
  readonly spreadsheet?: boolean | undefined
  /** Without it and `spreadsheet`, CSV has exact text: an export of release 0.5.0 continues as it began. */
  readonly protectsFormulas?: true
}

/**
 * Creates the encoder for one split, which is an offset range of one partition. `withHeader` controls the CSV header
 * row, and is false if the split is appended to a stream that has already begun.
 */
export type EncoderFactory = (target: ByteTarget, topicPartition: TopicPartition, withHeader: boolean) => RecordEncoder

/** Checks that the format allows the compression and column mode. Errors: UNSUPPORTED_FORMAT naming what is allowed. */
export function checkForm(format: FileFormat, compression: FileCompression, mode: ColumnsMode): void {
  const check = (value: string, allowed: readonly string[], message: string): void => {
    if (!allowed.includes(value)) throw unsupportedFormat(message, `Use one of ${allowed.join(', ')}.`)
  }
  check(format, Object.keys(COMPRESSIONS), `${String(format)} is not a known format`)
  check(compression, COMPRESSIONS[format], `${format} cannot be compressed with ${compression}`)
  check(mode, COLUMN_MODES[format], `${format} does not support ${mode} columns`)
}

/** Whether the format stores typed columns, as opposed to text. */
export function isColumnar(format: FileFormat): boolean {
  return format !== 'ndjson' && format !== 'csv'
}

/** The file name extension, including the dot. */
export function extensionOf({ format, compression }: FileForm): string {
  if (format === 'arrow') return '.arrows'
  if (isColumnar(format)) return `.${format}`
  const compressionExtension = compression === 'gzip' ? '.gz' : compression === 'zstd' ? '.zst' : ''
  return `.${format}${compressionExtension}`
}

/**
 * Returns the compression to apply to the encoder's output. Null if there is none, and for Parquet and Arrow, which
 * compress internally.
 */
export function textCompressionOf({ format, compression }: FileForm): TextCompression | null {
  return !isColumnar(format) && (compression === 'gzip' || compression === 'zstd') ? compression : null
}

/** Loads the packages that the format needs. Errors: UNSUPPORTED_FORMAT when one is not installed. */
export async function encoderFactory(form: FileForm, decoder: PartDecoder = NO_DECODER): Promise<EncoderFactory> {
  const { format, compression, schema } = form
  const columnarShaper = (topicPartition: TopicPartition): RowShaper =>
    new RowShaper(schema, topicPartition, 3, decoder)
  if (format === 'parquet') {
    const createWriter = await loadParquetWriter()
    return (target, topicPartition) =>
      new ColumnarEncoder(columnarShaper(topicPartition), (columns) => createWriter(target, columns, compression))
  }
  if (format === 'arrow' || format === 'feather') {
    const createWriter = await loadArrowWriter(format === 'feather' ? 'file' : 'stream')
    const codec = compression === 'zstd' ? 'zstd' : 'none'
    return (target, topicPartition) =>
      new ColumnarEncoder(columnarShaper(topicPartition), (columns) => createWriter(target, columns, codec))
  }
  return format === 'csv'
    ? (target, topicPartition, withHeader) =>
        new CsvEncoder(target, schema, topicPartition, {
          withHeader,
          spreadsheet: form.spreadsheet ?? (form.protectsFormulas ? undefined : false),
          decoder,
        })
    : (target, topicPartition) => new NdjsonEncoder(target, topicPartition, schema, decoder)
}

export function unsupportedFormat(message: string, hint: string): StratalogError {
  return new StratalogError('UNSUPPORTED_FORMAT', message, { hint })
}

function tableFieldOf({ name, type, dataType, precision = 3 }: Column): TableField {
  if (type === 'auto') return { name, type: dataType! }
  return { name, type: type === 'timestamp' ? { kind: type, digits: precision, isLocal: false } : { kind: type } }
}
