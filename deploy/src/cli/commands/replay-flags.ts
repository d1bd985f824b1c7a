/**
 * The flags of `stratalog replay`. A row declares a flag, its type, and the options of the library that it sets. Its key
 * is the flag's name in camel case.
 */
import type { FormOptions, PlanReplayOptions, ReplayOptions } from '@stratalog/consumer'
import {
  COLUMNS_MODES,
  FILE_COMPRESSIONS,
  FILE_FORMATS,
  PARALLELISM,
  PARTITION,
  SPLITS,
} from '@stratalog/consumer/option-values'
import { type Command, Option } from 'commander'
import { byteCountArgument, integerArgument, integerListArgument, listArgument } from './argument-parsers.ts'
import { choice } from './shared-options.ts'

/** Each goes to whichever of the plan, the replay and the sink has an option of that name. */
export type LibraryOptions = Partial<PlanReplayOptions & ReplayOptions & FormOptions>

interface Flag<Value> {
  /** An Option belongs to one command, so each creates its own. */
  readonly createOption: () => Option
  /** The help of the flag's `--no-` form, if it has one. */
  readonly negatedHelp?: string
  /** Not called if the flag is omitted and has no default. */
  readonly sets: ((value: never) => LibraryOptions) | undefined
  /** Never set; it carries the type of the flag's value. */
  readonly value?: [Value]
}

type Sets<Value> = (value: Value) => LibraryOptions

export type FlagValues<Table extends Record<string, Flag<unknown>>> = {
  readonly [Name in keyof Table]: NonNullable<Table[Name]['value']>[0]
}

export const RANGE_FLAGS = {
  from: text('--from <position>', 'start position (default: earliest)'),
  to: text('--to <position>', 'end position, exclusive (default: latest)'),
  partition: parsed(
    '--partition <number>',
    'only this partition (repeatable)',
    integerListArgument(PARTITION.min, PARTITION.max),
    (partitions) => ({ partitions }),
  ),
  clamp: toggle(
    '--clamp',
    'read what the source has, if it lacks the start or the end of the range, or ends before the export',
    { onOutOfRange: 'clamp' },
  ),
  plan: text('--plan <file>', 'run a saved plan instead of creating one'),
  savePlan: text('--save-plan <file>', 'write the plan to a file'),
  dryRun: toggle('--dry-run', 'print the plan and read nothing'),
  splitSize: parsed(
    '--split-size <bytes>',
    'approximate size of a split, such as 64MiB',
    byteCountArgument,
    (splitBytes) => ({ splitBytes }),
  ),
  splits: parsed(
    '--splits <number>',
    'approximate number of splits',
    integerArgument(SPLITS.min, SPLITS.max),
    (splits) => ({ splits }),
  ),
}

/** `stratalog sql` has these too. */
export const SOURCE_FLAGS = {
  clusterId: text('--cluster-id <id>', 'with --data: the cluster to read, if the bucket has the history of several'),
  unsafeToLogEnd: toggle(
    '--unsafe-to-log-end',
    'with a data directory: read to the log end, including records that may be uncommitted',
  ),
  readFrom: oneOf('--read-from <replica>', 'replicas to fetch from', ['leader', 'any']),
  rack: text('--rack <name>', 'prefer the replicas in this rack, including standby replicas'),
  parallel: parsed(
    '--parallel <number>',
    'number of splits to read concurrently (default: CPU cores, at most 8)',
    integerArgument(PARALLELISM.min, PARALLELISM.max),
    (parallelism) => ({ parallelism }),
  ),
}

export const READ_FLAGS = {
  rateLimit: parsed(
    '--rate-limit <bytes>',
    'maximum total bytes read per second, such as 50MiB',
    byteCountArgument,
    (bytesPerSecondMax) => ({ bytesPerSecondMax }),
  ),
  skipCorrupt: toggle('--skip-corrupt', 'skip and report corrupt batches instead of failing', { skipCorrupt: true }),
  skipDeleted: toggle(
    '--skip-deleted',
    'skip and report records deleted since planning or the last append, and accept lost tombstones',
    { onDeleted: 'skip' },
  ),
}

export const FILTER_FLAGS = {
  key: parsed('--key <text>', 'only records with this key (repeatable)', listArgument),
  keyMatch: text('--key-match <regexp>', 'only records whose key matches'),
  header: parsed('--header <name[=value]>', 'only records with this header (repeatable; all must match)', listArgument),
  where: parsed(
    '--where <condition>',
    'filter on the JSON or decoded value: FIELD=VALUE, also != < <= > >= ~, and, or (repeatable; all must match)',
    listArgument,
  ),
  allowAbsentFields: toggle('--allow-absent-fields', 'succeed even if no record has a field of --where or --fields', {
    allowAbsentFields: true,
  }),
  after: text('--after <time>', 'only records at or after this time'),
  before: text('--before <time>', 'only records before this time'),
}

export const OUTPUT_FLAGS = {
  out: text('--out <dir>', 'output directory; must be empty or not exist, except with --append or --resume'),
  append: toggle(
    '--append',
    'add the records that are new since the last run to the export or copy, or start it if there is none',
    { append: true },
  ),
  format: oneOf(
    '--format <format>',
    'output format (default: the extension of --out, else ndjson); arrow is an Arrow IPC stream, feather an Arrow IPC file',
    FILE_FORMATS,
    (format) => ({ format }),
  ),
  columns: firstOf(
    '--columns <kind>',
    'columns: json = the fields of JSON values and schemas, text, raw = bytes',
    ['auto', ...COLUMNS_MODES],
    (columns) => ({ columns }),
  ),
  fields: text(
    '--fields <name:type,...>',
    'only these fields, in this order; a.b is a nested field, * all others; types: auto (default) boolean int32 int64 double string json timestamp timestamp(3|6|9)',
  ),
  metadataColumns: toggle(
    '--no-metadata-columns',
    'omit the columns _partition, _offset, _timestamp, _key, _headers and _rest',
    { place: false },
  ),
  spreadsheet: eitherWay(
    '--spreadsheet',
    'with csv: protect values from number rounding in spreadsheets such as Excel, and not only from formula evaluation',
    'with csv: write exact text, without an apostrophe before formulas',
    (spreadsheet) => ({ spreadsheet }),
  ),
  compress: oneOf(
    '--compress <codec>',
    'compression (default: zstd for parquet, else none)',
    FILE_COMPRESSIONS,
    (compression) => ({ compression }),
  ),
  into: text(
    '--into <topic>',
    'destination topic; created with the settings and subjects of the source if it does not exist',
  ),
  partitions: parsed(
    '--partitions <number>',
    'with --into: partition count of the destination; records are partitioned by key',
    integerArgument(1, 10_000),
  ),
  checkpoint: text('--checkpoint <dir>', 'with --into: checkpoint directory'),
  resume: toggle('--resume', 'resume an interrupted replay, or start it if there is none', { resume: true }),
  quiet: toggle('--quiet', 'suppress progress and summary output'),
}

export const REPLAY_FLAGS = { ...RANGE_FLAGS, ...SOURCE_FLAGS, ...READ_FLAGS, ...FILTER_FLAGS, ...OUTPUT_FLAGS }

export function withFlags(command: Command, flags: Readonly<Record<string, Flag<unknown>>>): Command {
  for (const { createOption, negatedHelp } of Object.values(flags)) {
    const option = createOption()
    command.addOption(option)
    if (negatedHelp !== undefined) command.option(`--no-${option.name()}`, negatedHelp)
  }
  return command
}

export function libraryOptionsOf(values: FlagValues<typeof REPLAY_FLAGS>): LibraryOptions {
  const options = Object.entries(REPLAY_FLAGS).map(([name, { sets }]) => {
    const value = values[name as keyof typeof values]
    return value === undefined ? undefined : sets?.(value as never)
  })
  return Object.assign({}, ...options)
}

/** A flag without an argument. The value of one that begins with `--no-` is false if it is given, and true otherwise. */
function toggle(syntax: string, help: string, options: LibraryOptions = {}): Flag<boolean | undefined> {
  const sets = (value: boolean): LibraryOptions => (value === syntax.startsWith('--no-') ? {} : options)
  return { createOption: () => new Option(syntax, help), sets }
}

/** A flag with a `--no-` form. Its value is undefined if neither is given. */
function eitherWay(flag: string, help: string, negatedHelp: string, sets: Sets<boolean>): Flag<boolean | undefined> {
  return { createOption: () => new Option(flag, help), negatedHelp, sets }
}

function text(syntax: string, help: string, sets?: Sets<string>): Flag<string | undefined> {
  return { createOption: () => new Option(syntax, help), sets }
}

function parsed<Value>(
  syntax: string,
  help: string,
  parse: (text: string, previous?: Value) => Value,
  sets?: Sets<Value>,
): Flag<Value | undefined> {
  return { createOption: () => new Option(syntax, help).argParser(parse), sets }
}

function oneOf<const Value extends string>(
  syntax: string,
  help: string,
  choices: readonly Value[],
  sets?: Sets<Value>,
): Flag<Value | undefined> {
  return { createOption: () => new Option(syntax, help).choices(choices), sets }
}

/** Like {@link oneOf}, but the first choice is the default. */
function firstOf<const Value extends string>(
  syntax: string,
  help: string,
  choices: readonly Value[],
  sets: Sets<Value>,
): Flag<Value> {
  return { createOption: () => choice(syntax, help, choices), sets }
}
