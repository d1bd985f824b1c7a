/** `stratalog replay`: reads a bounded part of the log in parallel, into files, standard output or another topic. */
import { Command, Option } from 'commander'
import { withDecodeOptions } from '../schema/registry-options.ts'
import {
  byteCountArgument,
  choice,
  integerArgument,
  integerListArgument,
  lazyActions,
  listArgument,
  withClusterOptions,
} from './shared-options.ts'

const COLUMNS_TEXT = 'columns: json = the fields of JSON values and schemas, text, raw = bytes'
const HELP = `
Positions (--from, --to; --to is exclusive): earliest, latest (the current end), an OFFSET, @TIME (2026-01-31T12:00:00Z, a date or
ms since 1970), a duration ago such as 7d or 12h, or group:NAME (that group's committed offsets).
A date or time without a zone is local, also in --after and --before.

With --out, each split of the plan becomes a file, OUT/topic=T/part=P/START-END.FORMAT. The directory also gets a checkpoint, a summary
with counts and SHA-256 sums, and finally _SUCCESS. --resume continues an interrupted replay. Without --out or --into, records are
written to standard output.

--append continues each partition where the export ends, keeps its columns, and finishes an interrupted run. Repeat the same output
options and filters. --from applies to the first run and to new topics and partitions, and --to to every run.

Keys and values with a schema id (Avro, Protobuf, JSON Schema) are decoded, and Parquet and Arrow columns get the schemas' types. So do
Kafka Connect's JSON envelopes, unless --columns json is given. --into copies the bytes.

--data needs no broker. It takes a directory, file:///DIRECTORY or s3://BUCKET/PREFIX[?endpoint=URL&region=NAME&credentials=SOURCE].
S3 keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY by default.

Examples:
  stratalog replay orders --from 7d --format parquet --out week --parallel 8
  stratalog replay orders --out week --resume --format parquet
  stratalog replay orders --format parquet --out lake --append
  stratalog replay orders --data /mnt/backup/broker-1 --format csv --columns json --where 'cents>=10000'
  stratalog replay orders --data s3://logs/prod --format parquet --out history
  stratalog replay orders --into orders-24 --partitions 24 --checkpoint copy
`

export function replayCommand(): Command {
  const command = new Command('replay')
    .description('read a bounded range of topics in parallel, into files, standard output or another topic')
    .argument('[topic...]', 'topics to read; in tiered history or a backup, also topic ids')
  withPlanOptions(command)
  withReadOptions(command)
  withFilterOptions(command)
  withOutputOptions(command)
  withDecodeOptions(command)
  command.optionsGroup('Options:').addHelpText('after', HELP)
  return withClusterOptions(command).action(lazyActions(() => import('../replay/run-replay.ts'))('runReplay'))
}

function withPlanOptions(command: Command): void {
  command
    .optionsGroup('Range options:')
    .option('--from <position>', 'start position (default: earliest)')
    .option('--to <position>', 'end position, exclusive (default: latest)')
    .option('--partition <number>', 'only this partition (repeatable)', integerListArgument(0, 2 ** 31 - 1))
    .option(
      '--clamp',
      'use the nearest offset if a bound is out of range; with --append, accept a source that ends before the export',
    )
    .option('--plan <file>', 'run a saved plan instead of creating one')
    .option('--save-plan <file>', 'write the plan to a file')
    .option('--dry-run', 'print the plan and read nothing')
    .option('--split-size <bytes>', 'approximate size of a split, such as 64MiB', byteCountArgument())
    .option('--splits <number>', 'approximate number of splits', integerArgument(1, 1_000_000))
}

/** Adds the options of `SourceOptions`, and `--parallel`. */
export function withSourceOptions(command: Command, dataDescription: string): Command {
  return command
    .optionsGroup('Source options:')
    .option('--data <dir-or-url>', dataDescription)
    .option('--cluster-id <id>', 'with --data: the cluster to read, if the bucket has the history of several')
    .option(
      '--unsafe-to-log-end',
      'with a data directory: read to the log end, including records that may be uncommitted',
    )
    .addOption(new Option('--read-from <replica>', 'replicas to fetch from').choices(['leader', 'any']))
    .option(
      '--parallel <number>',
      'number of splits to read concurrently (default: CPU cores, at most 8)',
      integerArgument(1, 64),
    )
}

function withReadOptions(command: Command): void {
  withSourceOptions(
    command,
    "read tiered history, a backup or a broker's data directory instead of a cluster (read-only)",
  )
    .option('--rate-limit <bytes>', 'maximum total bytes read per second, such as 50MiB', byteCountArgument())
    .option('--skip-corrupt', 'skip and report corrupt batches instead of failing')
    .option(
      '--skip-deleted',
      'skip and report records deleted since planning, or since the last append, instead of failing',
    )
}

function withFilterOptions(command: Command): void {
  command
    .optionsGroup('Filter options:')
    .option('--key <text>', 'only records with this key (repeatable)', listArgument)
    .option('--key-match <regexp>', 'only records whose key matches')
    .option('--header <name[=value]>', 'only records with this header (repeatable; all must match)', listArgument)
    .option(
      '--where <condition>',
      'filter on the JSON or decoded value: FIELD=VALUE, also != < <= > >= ~ (repeatable; all must match)',
      listArgument,
    )
    .option('--after <time>', 'only records at or after this time')
    .option('--before <time>', 'only records before this time')
}

function withOutputOptions(command: Command): void {
  command
    .optionsGroup('Output options:')
    .option('--out <dir>', 'output directory; must be empty or not exist, except with --append or --resume')
    .option('--append', 'add the records that are new since the last run to the export, or start it if there is none')
    .addOption(
      choice('--format <format>', 'output format; arrow is an Arrow IPC stream, feather an Arrow IPC file', [
        'ndjson',
        'csv',
        'parquet',
        'arrow',
        'feather',
      ]),
    )
    .addOption(choice('--columns <kind>', COLUMNS_TEXT, ['auto', 'raw', 'text', 'json']))
    .option(
      '--fields <name:type,...>',
      'only these fields, in this order; a.b is a nested field; types: auto (default) boolean int32 int64 double string json timestamp timestamp(3|6|9)',
    )
    .option('--no-place', 'omit the columns _partition, _offset, _timestamp, _key, _headers and _rest')
    .option(
      '--spreadsheet',
      'with csv: protect values from formula evaluation and number rounding in spreadsheets such as Excel',
    )
    .addOption(
      new Option('--compress <codec>', 'compression (default: zstd for parquet, else none)').choices([
        'none',
        'gzip',
        'zstd',
        'snappy',
      ]),
    )
    .option('--into <topic>', 'destination topic; created if it does not exist')
    .option(
      '--partitions <number>',
      'with --into: partition count of the destination; records are partitioned by key',
      integerArgument(1, 10_000),
    )
    .option('--checkpoint <dir>', 'with --into: checkpoint directory')
    .option('--resume', 'resume an interrupted replay, or start it if there is none')
    .option('--quiet', 'suppress progress and summary output')
}
