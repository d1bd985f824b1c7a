/**
 * Validates the options of `stratalog replay` before it connects, and converts them to those of the library.
 */

import {
  type FormOptions,
  type PlanReplayOptions,
  parseFields,
  type RecordFilter,
  type ReplayBound,
  type ReplayOptions,
} from '@stratalog/consumer'
import {
  checkOptionRules,
  FORM_OPTION_NAMES,
  type OptionRule,
  PLAN_OPTIONS,
  REPLAY_OPTION_NAMES,
  whereFilterOf,
} from '@stratalog/consumer/option-checks'
import { FILE_FORMATS } from '@stratalog/consumer/option-values'
import { parseDuration } from '@stratalog/proto'
import { rejectIf, usageError } from '../../diagnostics/command-error.ts'
import type { ClusterOptions } from '../cluster/connect.ts'
import { type FlagValues, type LibraryOptions, libraryOptionsOf, type REPLAY_FLAGS } from '../commands/replay-flags.ts'
import { parseRecordPosition } from '../input/record-position.ts'
import { parseTimestamp } from '../input/timestamp.ts'
import { type DecodeFlags, resolveSchemaRegistry } from '../schema/registry-options.ts'
import { checkSourceOptions, type SourceOptions } from './replay-source.ts'

/** A format and a compression, as in `orders.csv.gz`. */
const EXTENSIONS = /(?:\.(parquet|csv|arrow|feather|ndjson|jsonl?|tsv|xlsx?|avro|orc|xml|zip)s?)(?:\.(gz|zst))?[/\\]?$/

export type ReplayCommandOptions = ClusterOptions & DecodeFlags & SourceOptions & FlagValues<typeof REPLAY_FLAGS>

export type ReplayTarget =
  | { readonly kind: 'files'; readonly dir: string }
  | { readonly kind: 'stdout' }
  | {
      readonly kind: 'topic'
      readonly topic: string
      readonly partitionCount: number | null
      readonly checkpointDir: string | null
    }

export interface ReplayRequest {
  readonly topics: readonly string[]
  readonly from: ReplayBound
  readonly to: ReplayBound
  readonly target: ReplayTarget
  readonly outputFormat: FormOptions
  readonly planOptions: PlanReplayOptions
  readonly replayOptions: Partial<ReplayOptions>
}

const OMIT_ONE = 'omit one of them'

export function parseReplayRequest(topics: readonly string[], options: ReplayCommandOptions): ReplayRequest {
  const { plan, from, to, resume, append, data, decode } = options
  const target = targetOf(options)
  const hasSavedPlan = plan !== undefined
  rejectIf(
    topics.length === 0 && !hasSavedPlan && (resume !== true || append === true),
    'no topic given',
    'specify a topic, such as: replay orders',
  )
  rejectIf(
    hasSavedPlan && (topics.length > 0 || from !== undefined || to !== undefined),
    '--plan already defines the range',
    'omit topics, --from and --to',
  )
  checkSourceOptions(options)
  rejectIf(
    data !== undefined && options.bootstrap !== undefined && target.kind !== 'topic',
    '--data and --bootstrap cannot be used together',
    OMIT_ONE,
  )
  const bounds = { from: boundOf('--from', from ?? 'earliest'), to: boundOf('--to', to ?? 'latest') }
  const form = formOf(options)
  const library: LibraryOptions = {
    ...form,
    ...libraryOptionsOf(options),
    topics,
    // An append distinguishes an omitted start from `earliest`.
    from: from === undefined ? undefined : bounds.from,
    to: bounds.to,
    fields: fieldsOf(options),
    filter: filterOf(options),
    decode,
    // The registry that the environment names does not conflict with `--no-decode`.
    schemaRegistry: resolveSchemaRegistry(options, decode ? process.env : {}) ?? undefined,
  }
  const kind = ({ files: 'files', topic: 'records', stdout: options.dryRun ? undefined : 'text' } as const)[target.kind]
  checkOptionRules({ ...library, kind, checkpointDir: options.checkpoint }, (rule) =>
    usageError(...usageTexts(form.format, options.columns)[rule]),
  )
  const columns = library.fields === undefined ? options.columns : 'json'
  return {
    topics,
    ...bounds,
    target,
    outputFormat: { ...pick(library, FORM_OPTION_NAMES), format: form.format, columns },
    planOptions: { ...pick(library, PLAN_OPTIONS), topics },
    replayOptions: pick(library, REPLAY_OPTION_NAMES),
  }
}

/** Without `--format`, the name of the output decides its format and compression. Errors: `USAGE`. */
function formOf({ out = '', format }: ReplayCommandOptions): Pick<FormOptions, 'format' | 'compression'> {
  if (format !== undefined) return { format }
  const [, name = 'ndjson', compressed] = EXTENSIONS.exec(out.toLowerCase()) ?? []
  const named = name.startsWith('json') ? 'ndjson' : FILE_FORMATS.find((each) => each === name)
  if (named === undefined)
    throw usageError(`${name} is not an output format`, `rename --out, or add --format ${FILE_FORMATS.join('|')}`)
  return { format: named, ...(compressed && { compression: compressed === 'gz' ? 'gzip' : 'zstd' }) }
}

/** The message and the hint for each of the library's rules, in terms of flags. */
function usageTexts(format: string, columns: string): Record<OptionRule, [string, string]> {
  return {
    appendToFiles: ['--append requires --out, or --into with --checkpoint', 'add --out DIR or --checkpoint DIR'],
    streamAsText: [`${format} cannot be written to standard output`, 'add --out DIR, or use ndjson or csv'],
    distinctTopics: ['a topic is given twice', 'list each topic once'],
    oneSplitOption: ['--splits and --split-size cannot be used together', OMIT_ONE],
    fieldsOfJson: [`--fields requires JSON columns, not --columns ${columns}`, OMIT_ONE],
    spreadsheetAsCsv: [`--spreadsheet is for csv, not ${format}`, 'add --format csv'],
    registryToDecode: ['--no-decode and --schema-registry cannot be used together', OMIT_ONE],
  }
}

function pick<Name extends keyof LibraryOptions>(
  options: LibraryOptions,
  names: Record<Name, unknown>,
): Pick<LibraryOptions, Name> {
  return Object.fromEntries(Object.entries(options).filter(([name]) => name in names)) as Pick<LibraryOptions, Name>
}

export function boundOf(option: string, text: string): ReplayBound {
  if (text.startsWith('group:') && text.length > 'group:'.length) return { group: text.slice('group:'.length) }
  if (parseDuration(text) !== null) return { ago: text }
  try {
    const position = parseRecordPosition(option, text)
    if (position.kind === 'offset') return { offset: position.offset }
    return position.kind === 'timestamp' ? { timestamp: position.timestampMs } : position.kind
  } catch {
    throw usageError(
      `${option} ${JSON.stringify(text)} is not a position`,
      'use earliest, latest, an offset such as 1500, a time such as @2026-01-31T12:00:00Z, a time ago such as 7d, or group:NAME',
    )
  }
}

function targetOf({ out, into, partitions, checkpoint, resume }: ReplayCommandOptions): ReplayTarget {
  rejectIf(out !== undefined && into !== undefined, '--out and --into cannot be used together', OMIT_ONE)
  if (into !== undefined) {
    rejectIf(
      resume === true && checkpoint === undefined,
      '--resume with --into needs --checkpoint',
      'add --checkpoint DIR',
    )
    return { kind: 'topic', topic: into, partitionCount: partitions ?? null, checkpointDir: checkpoint ?? null }
  }
  rejectIf(partitions !== undefined, '--partitions requires --into', 'add --into TOPIC')
  rejectIf(checkpoint !== undefined, '--checkpoint requires --into', 'with --out the checkpoint is in that directory')
  if (out !== undefined) return { kind: 'files', dir: out }
  rejectIf(resume === true, '--resume requires a directory', 'add --out DIR')
  return { kind: 'stdout' }
}

function fieldsOf({ fields, into }: ReplayCommandOptions): FormOptions['fields'] {
  if (fields === undefined) return undefined
  rejectIf(into !== undefined, '--into copies whole records, so --fields cannot be used', OMIT_ONE)
  return parseFields(fields)
}

function filterOf(options: ReplayCommandOptions): RecordFilter | undefined {
  const { key, keyMatch, header, where, after, before } = options
  const filter: RecordFilter = {
    ...(key === undefined ? {} : { keys: key }),
    ...(keyMatch === undefined ? {} : { keyPattern: keyMatch }),
    ...(header === undefined ? {} : { headers: header.map(headerCondition) }),
    ...(where === undefined ? {} : whereFilterOf(where)),
    ...(after === undefined ? {} : { fromTimestampMs: timeOf('--after', after) }),
    ...(before === undefined ? {} : { toTimestampMs: timeOf('--before', before) }),
  }
  return Object.keys(filter).length === 0 ? undefined : filter
}

function headerCondition(text: string): { name: string; value?: string } {
  const at = text.indexOf('=')
  return at < 0 ? { name: text } : { name: text.slice(0, at), value: text.slice(at + 1) }
}

function timeOf(option: string, text: string): number {
  const timestampMs = parseTimestamp(text.replace(/^@/, ''))
  if (timestampMs !== null) return timestampMs
  const forms = 'use a time such as 2026-01-31T12:00:00Z, a day (local time), or ms since 1970'
  throw usageError(`${option} ${JSON.stringify(text)} is not a time`, forms)
}
