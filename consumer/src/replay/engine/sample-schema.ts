/**
 * Determines the output's columns before its first file is written. They are either given in the options or inferred
 * from a sample of records across many splits.
 */
import { isUtf8 } from 'node:buffer'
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
import { parseVerbatim, SUPPORTS_RAW_JSON } from '../sinks/exact-json.ts'
import { fitsTextColumn } from '../sinks/field-cell.ts'
import { COMPRESSIONS, checkForm, type FileForm, unsupportedFormat } from '../sinks/file-format.ts'
import { SchemaInference } from '../sinks/schema-inference.ts'
import type { FormOptions } from '../sinks/sink.ts'
import type { ReplaySource } from '../source.ts'
import { TimePrecisionInference } from './time-precision.ts'

const SPLITS_MAX = 64
const RECORDS_MAX = 131_072
/** Maximum bytes of values in the sample. */
const BYTES_MAX = 32 * 1024 * 1024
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
  const { format, place = true, fields, spreadsheet = false } = requested
  const compression = requested.compression ?? COMPRESSIONS[format]?.[0] ?? 'none'
  const columnsMode = requested.columns ?? (fields === undefined ? 'auto' : 'json')
  checkForm(format, compression, columnsMode === 'auto' ? 'text' : columnsMode)
  if (spreadsheet && format !== 'csv') throw unsupportedFormat(`${format} is not for spreadsheets`, 'Choose csv.')
  const form = (schema: OutputSchema): FileForm => ({
    format,
    compression,
    // Without chosen fields, NDJSON contains the value unchanged, so there are no columns to check.
    schema: format === 'ndjson' && fields === undefined ? schema : checkSchema(schema),
    ...(spreadsheet ? { spreadsheet } : {}),
  })
  const bytesForm = (mode: ColumnsMode): FileForm => form({ mode, fields: [], place: true })
  if (fields !== undefined && (columnsMode === 'raw' || columnsMode === 'text')) {
    throw unsupportedFormat(
      `fields cannot be chosen for columns of the kind ${columnsMode}`,
      'Use columns of the kind json, or omit the fields.',
    )
  }
  if (format === 'ndjson' && fields === undefined) return bytesForm(columnsMode === 'auto' ? 'text' : columnsMode)
  if (columnsMode === 'raw' || columnsMode === 'text') return bytesForm(columnsMode)
  if (!SUPPORTS_RAW_JSON) {
    const message = `Node ${process.versions.node} cannot keep the digits of every JSON number`
    throw unsupportedFormat(message, 'Use Node 22 or later, or columns of the kind text or raw.')
  }
  const directoryColumnNames = requested.kind === 'files' && format !== 'ndjson' ? DIRECTORY_COLUMNS : []
  const builtInColumnNames = place ? [...POSITION_COLUMNS, REST_COLUMN].map(({ name }) => name) : []
  const jsonForm = (named: readonly Column[], chosen: boolean): FileForm =>
    form({ mode: 'json', fields: named, place, ...(place ? { rest: true } : {}), ...(chosen ? { chosen } : {}) })
  if (fields !== undefined) {
    // A duplicate or reserved column name is the application's mistake, so report it before columns are renamed.
    checkSchema({ mode: 'json', fields, place, rest: place })
    const times = new TimePrecisionInference(nameColumns(fields, [...directoryColumnNames, ...builtInColumnNames]))
    if (times.needsSample && (format === 'parquet' || format === 'arrow')) {
      await takeSample(source, manifest, options, (value) => times.add(jsonOf(value)))
    }
    return jsonForm(times.columns(), true)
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
  const { objectCount, otherCount } = inference
  if (columnsMode === 'json' || isMajority(objectCount, objectCount + otherCount)) {
    return jsonForm(nameColumns(inference.fields(), [...directoryColumnNames, ...builtInColumnNames]), false)
  }
  // Short binary values are often valid UTF-8 by chance. Values with control characters therefore count as text only if
  // every value is text.
  const valueCount = objectCount + otherCount
  return bytesForm(counts.text === valueCount || isMajority(counts.printable, valueCount) ? 'text' : 'raw')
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
    const recordCountLimit = Math.ceil((RECORDS_MAX * (index + 1)) / splits.length)
    const bytesLimit = Math.ceil((BYTES_MAX * (index + 1)) / splits.length)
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

/** At most `SPLITS_MAX` splits, evenly spread over all. */
function sampledSplits(splits: readonly ReplaySplit[]): readonly ReplaySplit[] {
  if (splits.length <= SPLITS_MAX) return splits
  return Array.from({ length: SPLITS_MAX }, (_, index) => splits[Math.floor((index * splits.length) / SPLITS_MAX)]!)
}

function jsonOf(value: Buffer): unknown {
  if (!isUtf8(value)) return undefined
  try {
    return parseVerbatim(value.toString('utf8'))
  } catch {
    return undefined
  }
}
