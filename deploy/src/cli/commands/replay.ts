/** `stratalog replay`: reads a bounded part of the log in parallel, into files, standard output or another topic. */
import type { Command } from 'commander'
import { withDecodeOptions } from '../schema/registry-options.ts'
import { FILTER_FLAGS, OUTPUT_FLAGS, RANGE_FLAGS, READ_FLAGS, SOURCE_FLAGS, withFlags } from './replay-flags.ts'
import { lazyActions, subcommand, withClusterOptions } from './shared-options.ts'

const DATA_HELP = "read tiered history, a backup or a broker's data directory instead of a cluster (read-only)"
const HELP = `
Positions (--from, --to; --to is exclusive): earliest, latest (the current end), an OFFSET, @TIME (2026-01-31T12:00:00Z, a date or
ms since 1970), a duration ago such as 7d or 12h, or group:NAME (that group's committed offsets).
Times select records by their timestamps. A date or time without a zone is local, also in --after and --before.

With --out, each split of the plan becomes a file, OUT/topic=T/part=P/START-END.FORMAT. The directory also gets a checkpoint, a summary
with counts and SHA-256 sums, and finally _SUCCESS. --resume continues an interrupted replay. Without --out or --into, records are
written to standard output.

--append continues each partition where the export ends, keeps its columns, and finishes an interrupted run. Repeat the same output
options and filters. --from applies to the first run and to new topics and partitions, and --to to every run.

Keys and values with a schema id (Avro, Protobuf, JSON Schema) are decoded, and Parquet and Arrow columns get the schemas' types. So do
Kafka Connect's JSON envelopes, unless --columns json is given. --into copies the bytes and their schemas.

--data needs no broker. It takes a directory, file:///DIRECTORY or s3://BUCKET/PREFIX, with the same parameters as for backup.
S3 keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY by default.

Examples:
  stratalog replay orders --from 7d --format parquet --out week --parallel 8
  stratalog replay orders --out week --resume --format parquet
  stratalog replay orders --format parquet --out lake --append
  stratalog replay orders --data /mnt/backup/broker-1 --format csv --columns json --where 'cents>=10000'
  stratalog replay orders --data s3://logs/prod --format parquet --out history
  stratalog replay orders --into orders-24 --partitions 24 --checkpoint copy --append
`

export function addReplayCommand(program: Command): void {
  const command = subcommand(
    program,
    'replay',
    'read a bounded range of topics in parallel, into files, standard output or another topic',
  ).argument('[topic...]', 'topics to read; in tiered history or a backup, also topic ids')
  withFlags(command.optionsGroup('Range options:'), RANGE_FLAGS)
  withSourceOptions(command, DATA_HELP)
  withFlags(command, READ_FLAGS)
  withFlags(command.optionsGroup('Filter options:'), FILTER_FLAGS)
  withFlags(command.optionsGroup('Output options:'), OUTPUT_FLAGS)
  withDecodeOptions(command)
  command.optionsGroup('Options:').addHelpText('after', HELP)
  withClusterOptions(command).action(lazyActions(() => import('../replay/run-replay.ts'))('runReplay'))
}

/** Adds the options of `SourceOptions`. */
export function withSourceOptions(command: Command, dataDescription: string): Command {
  return withFlags(command.optionsGroup('Source options:').option('--data <dir-or-url>', dataDescription), SOURCE_FLAGS)
}
