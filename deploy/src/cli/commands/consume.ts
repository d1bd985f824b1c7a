/** `stratalog consume`: prints the records of a topic, or of the partitions that a group assigns to this member. */
import { type Command, Option } from 'commander'
import { withDecodeOptions } from '../schema/registry-options.ts'
import { integerArgument, integerListArgument } from './argument-parsers.ts'
import { lazyActions, subcommand, withClusterOptions } from './shared-options.ts'

const HELP = `
Positions (--from, --until): earliest, latest, an OFFSET, a time ago such as 1h, or @TIME, where TIME is
2026-01-31T12:00:00Z, a date or ms since 1970.
A date or time without a zone is local; the resolved time is printed on standard error.
Without --follow, each partition is read up to its end offset as of the start of the command. --until is exclusive.

With --group, the members share the partitions and read from the committed offsets. --from (earliest, latest, committed or @TIME)
applies to partitions without a committed offset. Printed records are committed every second and on exit. Without --follow, the
command exits when it has read its partitions.

Keys and values with a schema id are printed as JSON. --format raw and --no-decode print the stored bytes.

Templates (--format): %t topic  %p partition  %o offset  %k key  %v value  %T timestamp in ms  %D timestamp as ISO 8601
  %K %V lengths of key and value (-1 = null)  %h headers  %% percent  \\n \\t \\r \\0 \\xHH
`

export function addConsumeCommand(program: Command): void {
  const command = subcommand(program, 'consume', 'print records from a topic, or from several topics as a group member')
    .argument('[topic...]', 'topic to read; several require --group')
    .option('--from <position>', 'start position', 'earliest')
    .addOption(tailOption('--tail <number>', 'start at the last records of all partitions together'))
    .addOption(tailOption('--tail-each <number>', 'start at the last records of each partition').conflicts('tail'))
    .option('--until <position>', 'end position, exclusive')
    .option('--count <number>', 'exit after this number of records', integerArgument(1, Number.MAX_SAFE_INTEGER))
    .option('--partition <number>', 'only this partition (repeatable)', integerListArgument(0, 2 ** 31 - 1))
    .option('--group <name>', 'read as a member of this consumer group')
    .option(
      '--pattern <regexp>',
      'with --group: subscribe to existing and future topics whose full name matches (RE2 syntax)',
    )
    .option('--instance-id <name>', 'with --group: static member, which keeps its partitions across a restart')
    .option('--rack <name>', 'read from replicas in this rack (broker.rack) instead of from the leaders')
    .option('--uncommitted', 'include records of aborted transactions, and with --follow of open ones')
    .option('--follow', 'wait for more records instead of exiting')
    .option(
      '--format <format>',
      'text, raw, json (or jsonl), or a template (default: text, or json with --output json)',
    )
    .option('--quiet', 'no summary')
    .addHelpText('after', HELP)
  withClusterOptions(withDecodeOptions(command)).action(
    lazyActions(() => import('../consume/run-consume.ts'))('runConsume'),
  )
}

function tailOption(flags: string, description: string): Option {
  return new Option(flags, description).argParser(integerArgument(1, 100_000)).conflicts(['from', 'group'])
}
