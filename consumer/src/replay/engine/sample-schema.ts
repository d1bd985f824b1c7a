/**
 * Determines the columns of an export before its first file is written. They are either given in the options or
 * inferred from a sample of records, which is taken across many splits (offset ranges of partitions).
 */
import { isUtf8 } from 'node:buffer'
import { parseVerbatim, SUPPORTS_RAW_JSON } from '@stratalog/proto/exact-json'
import type { ReplayManifest, ReplaySplit } from '../manifest.ts'
import type { ReadSplitOptions } from '../read-options.ts'
import { readSplit } from '../read-split.ts'
import {
  type Column,
  type ColumnsMode,
  checkSchema,
  nameColumns,
  type OutputSchema,
  POSITION_COLUMNS,
  REST_COLUMN,
} from '../sinks/columns.ts'
import { fitsTextColumn } from '../sinks/field-cell.ts'
import { COMPRESSIONS, checkForm, type FileForm, unsupportedFormat } from '../sinks/file-format.ts'
import { SchemaInference } from '../sinks/schema-inference.ts'
import type { FormOptions } from '../sinks/sink.ts'
import type { ReplaySource } from '../source.ts'
import { TimePrecisionInference } from './time-precision.ts'

const SAMPLE_SPLITS_MAX = 64
const SAMPLE_RECORDS_MAX = 131_072
/** Maximum bytes of values in the sample. */
const SAMPLE_BYTES_MAX = 32 * 1024 * 1024
const PREFETCH_BYTES = 256 * 1024
/** At least this many of every ten sampled values must be of one kind, such as JSON, to choose the column mode. */
const MAJORITY_TENTHS = 9
/** Control characters that are normal in text: tab, line feed, form feed, carriage return, escape. */
const TEXT_CONTROLS = [0x09, 0x0a, 0x0c, 0x0d, 0x1b]
/** Partition directories of the output (`topic=T/part=P`), which readers treat as columns. */
const DIRECTORY_COLUMNS = ['topic', 'part']

type SampleOptions = Pick<ReadSplitOptions, 'filter' | 'skipCorrupt' | 'onDeleted' | 'signal'>
type RequestedForm = FormOptions & { readonly kind: 'files' | 'text' }

/**
 * Determines the output's format, compression and schema.
 * Errors: UNSUPPORTED_FORMAT, INVALID_CONFIG; any error from reading the sample.
 */
export async function resolveForm(
  requested: RequestedForm,
  source: ReplaySource,
  manifest: ReplayManifest,
  options: SampleOptions,
): Promise<FileForm> {
  // `place` adds the columns that give each record's position in the log. `rest` adds a column for all other fields.
  const { format, place = true, fields, spreadsheet = false } = requested
  const compression = requested.compression ?? COMPRESSIONS[format]?.[0] ?? 'none'
  const columnsMode = requested.columns ?? (fields === undefined ? 'auto' : 'json')
  checkForm(format, compression, columnsMode === 'auto' ? 'text' : columnsMode)
  if (spreadsheet && format !== 'csv')
    throw unsupportedFormat(`${format} does not support the spreadsheet option`, 'Choose csv.')
  const formWithSchema = (schema: OutputSchema): FileForm => ({
    format,
    compression,
    // If the user selected no fields, NDJSON contains the value unchanged, so there are no columns to check.
    schema: format === 'ndjson' && fields === undefined ? schema : checkSchema(schema),
    ...(spreadsheet ? { spreadsheet } : {}),
  })
  const unparsedValueForm = (mode: ColumnsMode): FileForm => formWithSchema({ mode, fields: [], place: true })
  if (fields !== undefined && (columnsMode === 'raw' || columnsMode === 'text')) {
    throw unsupportedFormat(
      `fields cannot be chosen with ${columnsMode} columns`,
      'Use json columns, or omit the fields.',
    )
  }
  if (format === 'ndjson' && fields === undefined)
    return unparsedValueForm(columnsMode === 'auto' ? 'text' : columnsMode)
  if (columnsMode === 'raw' || columnsMode === 'text') return unparsedValueForm(columnsMode)
  assertExactJsonNumbers()
  const directoryColumnNames = requested.kind === 'files' && format !== 'ndjson' ? DIRECTORY_COLUMNS : []
  const builtInColumnNames = place ? [...POSITION_COLUMNS, REST_COLUMN].map(({ name }) => name) : []
  const jsonForm = (fieldColumns: readonly Column[], chosen: boolean): FileForm =>
    formWithSchema({
      mode: 'json',
      fields: fieldColumns,
      place,
      ...(place ? { rest: true } : {}),
      ...(chosen ? { chosen } : {}),
    })
  if (fields !== undefined) {
    // A duplicate or reserved column name is the application's mistake, so report it before columns are renamed.
    checkSchema({ mode: 'json', fields, place, rest: place })
    const timePrecision = new TimePrecisionInference(
      nameColumns(fields, [...directoryColumnNames, ...builtInColumnNames]),
    )
    if (timePrecision.needsSample && (format === 'parquet' || format === 'arrow')) {
      await takeSample(source, manifest, options, (value) => timePrecision.add(jsonOf(value)))
    }
    return jsonForm(timePrecision.columns(), true)
  }
  const inference = new SchemaInference()
  const counts = { text: 0, printable: 0 }
  await takeSample(source, manifest, options, (value) => {
    const json = jsonOf(value)
    inference.add(json)
    if (!fitsTextColumn(value)) return
    counts.text++
    if (json !== undefined || !value.some(isControl)) counts.printable++
  })
  const { objectCount, nonObjectCount } = inference
  if (columnsMode === 'json' || isMajority(objectCount, objectCount + nonObjectCount)) {
    return jsonForm(nameColumns(inference.fields(), [...directoryColumnNames, ...builtInColumnNames]), false)
  }
  // Short binary values are often valid UTF-8 by chance. Values with control characters therefore count as text only if
  // every value is text.
  const valueCount = objectCount + nonObjectCount
  return unparsedValueForm(counts.text === valueCount || isMajority(counts.printable, valueCount) ? 'text' : 'raw')
}

/** Throws UNSUPPORTED_FORMAT if this Node version would lose digits of large JSON numbers. */
function assertExactJsonNumbers(): void {
  if (SUPPORTS_RAW_JSON) return
  const message = `Node ${process.versions.node} cannot keep the digits of every JSON number`
  throw unsupportedFormat(message, 'Use Node 22 or later, or text or raw columns.')
}

function isControl(byte: number): boolean {
  return byte < 0x20 && !TEXT_CONTROLS.includes(byte)
}

function isMajority(count: number, allCount: number): boolean {
  return count > 0 && count * 10 >= allCount * MAJORITY_TENTHS
}

async function takeSample(
  source: ReplaySource,
  manifest: ReplayManifest,
  options: SampleOptions,
  onValue: (value: Buffer) => void,
): Promise<void> {
  const splits = sampledSplits(manifest.splits)
  const seen = { recordCount: 0, bytes: 0 }
  for (const [index, split] of splits.entries()) {
    // The limits are cumulative, so budget that a small split leaves unused goes to the following splits.
    const recordCountLimit = Math.ceil((SAMPLE_RECORDS_MAX * (index + 1)) / splits.length)
    const bytesLimit = Math.ceil((SAMPLE_BYTES_MAX * (index + 1)) / splits.length)
    const isEnough = (): boolean => seen.recordCount >= recordCountLimit || seen.bytes >= bytesLimit
    for await (const batch of readSplit(source, split, { ...options, prefetchBytes: PREFETCH_BYTES })) {
      for (const { value } of batch) {
        if (isEnough()) break
        seen.recordCount++
        // A tombstone does not show what values look like.
        if (value === null) continue
        seen.bytes += value.length
        onValue(value)
      }
      if (isEnough()) break
    }
  }
}

/** At most `SAMPLE_SPLITS_MAX` splits, spread evenly over the whole list. */
function sampledSplits(splits: readonly ReplaySplit[]): readonly ReplaySplit[] {
  if (splits.length <= SAMPLE_SPLITS_MAX) return splits
  return Array.from(
    { length: SAMPLE_SPLITS_MAX },
    (_, index) => splits[Math.floor((index * splits.length) / SAMPLE_SPLITS_MAX)]!,
  )
}

function jsonOf(value: Buffer): unknown {
  if (!isUtf8(value)) return undefined
  try {
    return parseVerbatim(value.toString('utf8'))
  } catch {
    return undefined
  }
}
