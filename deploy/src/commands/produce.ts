/** `stratalog produce`: records from a file or standard input into a topic. */
import { Command } from 'commander'
import { withInputOptions } from './input-options.ts'
import { actionsOf, choice, integerArgument, withClusterOptions } from './shared-options.ts'

const HELP = `
A byte order mark names the encoding of the input (UTF-8, UTF-16). Without one JSON is UTF-8, and other lines are stored byte for byte.
With a byte order mark or --encoding, lines may also end as on Windows and old Macs; --encoding binary changes nothing.

If it ends early, it prints up to which line all records are acknowledged; --skip-lines continues after that line.
`

export function produceCommand(): Command {
  const command = new Command('produce')
    .description('write records from standard input or a file: one line, one record')
    .argument('<topic>')
  withInputOptions(command, 'record', '{key, value, headers, timestamp, partition}')
    .option('--partition <number>', 'write to this partition only', integerArgument(0, 2 ** 31 - 1))
    .addOption(choice('--compression <codec>', '', ['none', 'gzip', 'snappy', 'lz4', 'zstd']))
    .addOption(
      choice('--acks <which>', 'all: on disk at a majority; leader: in its memory; none: do not wait', [
        'all',
        'leader',
        'none',
      ]),
    )
    .option('--quiet', 'no progress and no summary')
    .addHelpText('after', HELP)
  return withClusterOptions(command).action(actionsOf(() => import('../produce/run-produce.ts'))('runProduce'))
}
