/** `stratalog consume`: records of a topic, or of what a consumer group gives this member, to standard output. */
import { Command } from 'commander'
import { actionsOf, integerArgument, integerListArgument, withClusterOptions } from './shared-options.ts'

const HELP = `
Positions (--from, --until): earliest, latest, an OFFSET, or @TIME with TIME as 2026-01-31T12:00:00Z, a day or in ms.
A day or time without a zone is local; standard error shows how it was understood.
Without --follow it reads each partition up to its end at the start of the command. --until is exclusive.

With --group the members of the group share the partitions and read them from their committed offsets. --from (earliest, latest,
committed or @TIME) is for partitions without one. Printed records are committed every second and at the end. Without --follow it
ends when its partitions are read.

Templates (--format): %t topic  %p partition  %o offset  %k key  %v value  %T timestamp in ms  %D timestamp as ISO 8601
  %K %V lengths of key and value (-1 = null)  %h headers  %% percent  \\n \\t \\r \\0 \\xHH
`

export function consumeCommand(): Command {
  const command = new Command('consume')
    .description('print records of a topic, or of several as a member of a group')
    .argument('[topic...]', 'one, or several with --group')
    .option('--from <position>', 'where to begin', 'earliest')
    .option('--until <position>', 'where to end, exclusive')
    .option('--count <number>', 'end after so many records', integerArgument(1, Number.MAX_SAFE_INTEGER))
    .option('--partition <number>', 'only this partition; repeat for more', integerListArgument(0, 2 ** 31 - 1))
    .option('--group <name>', 'read as a member of this consumer group')
    .option('--pattern <regexp>', 'with --group: all topics whose whole name matches, also those to come (RE2 syntax)')
    .option('--instance-id <name>', 'with --group: static member, which keeps its partitions across a restart')
    .option('--rack <name>', 'read from replicas in this rack (broker.rack) instead of from the leaders')
    .option('--uncommitted', 'also records of aborted transactions, and with --follow of open ones')
    .option('--follow', 'wait for more records instead of ending')
    .option('--format <format>', 'raw, json or a template (default: raw, or json with --output json)')
    .option('--quiet', 'no summary')
    .addHelpText('after', HELP)
  return withClusterOptions(command).action(actionsOf(() => import('../consume/run-consume.ts'))('runConsume'))
}
