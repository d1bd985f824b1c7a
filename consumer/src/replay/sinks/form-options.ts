/** The options that determine the form of an output, and how a checkpoint records them. */
import type { OptionNames } from '@stratalog/proto'
import type { Column, ColumnsMode } from './columns.ts'
import type { FileCompression, FileFormat } from './file-format.ts'

/** The format, compression and columns of an output. */
export interface FormOptions {
  readonly format: FileFormat
  /** Default: zstd for Parquet, none for the others. */
  readonly compression?: FileCompression | undefined
  /**
   * The column mode. `auto` (the default) samples the records. It chooses `json` if 90% of the values are JSON objects
   * or 10% have a schema, `text` if 90% are text, and otherwise `raw`. For NDJSON, `auto` means `text`. Without `fields`,
   * only `auto` decodes Kafka Connect envelopes.
   */
  readonly columns?: ColumnsMode | 'auto' | undefined
  /**
   * The fields to write in `json` mode, in order; `a.b` is a nested field. Default: all fields of the records and of
   * their schemas. With a field named `*`, all are written, and the others declare types.
   */
  readonly fields?: readonly Column[] | undefined
  /**
   * Whether rows in `json` mode begin with the position columns: `_partition`, `_offset`, `_timestamp`, `_key`,
   * `_headers` and `_rest`. `_rest` holds whatever fits no other column. Default true.
   */
  readonly place?: boolean | undefined
  /**
   * By default, CSV has an apostrophe before each text that a spreadsheet would evaluate as a formula. `true` also protects
   * what it would round or reformat, and adds a byte order mark. `false` writes the exact text.
   */
  readonly spreadsheet?: boolean | undefined
}

export const FORM_OPTION_NAMES: OptionNames<FormOptions> = {
  format: true,
  compression: true,
  columns: true,
  fields: 'list',
  place: true,
  spreadsheet: true,
}

/** The values that a later run must repeat. A new option is undefined by default, so that older checkpoints match. */
export function requestedForm(options: FormOptions): Record<keyof FormOptions, unknown> {
  const { format, compression, columns, fields, place, spreadsheet } = options
  return {
    format,
    compression: compression ?? 'default',
    columns: columns ?? 'auto',
    // Checkpoints of earlier releases have `string` for a field without a type.
    fields: fields?.map((column) => (column.type === 'auto' ? { ...column, type: 'string' } : column)) ?? null,
    place: place ?? true,
    spreadsheet: format === 'csv' ? spreadsheet : undefined,
  }
}
