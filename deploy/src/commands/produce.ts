/** `stratalog produce`: records from a file or standard input into a topic. */
import { Command } from 'commander'
import { actionsOf, choice, integerArgument, listArgument, withClusterOptions } from './shared-options.ts'

const LINES_MAX = Number.MAX_SAFE_INTEGER
const HELP = `
A byte order mark names the encoding of the input (UTF-8, UTF-16). Without one JSON is UTF-8, and other lines are stored byte for byte.
With a byte order mark or --encoding, lines may also end as on Windows and old Macs; --encoding binary changes nothing.

If it ends early, it prints up to which line all records are acknowledged; --skip-lines continues after that line.
`

export function produceCommand(): Command {
  const command = new Command('produce')
    .description('write records from standard input or a file: one line, one record')
    .argument('<topic>')
    .option('--file <path>', 'read this file instead of standard input (-); repeat for more', listArgument)
    .option('--skip-lines <number>', 'skip so many lines of the first input', integerArgument(1, LINES_MAX))
    .option('--encoding <name>', 'of the input: auto, binary, or utf-16le, windows-1252, ...', 'auto')
    .addOption(
      choice('--format <format>', 'lines: the line is the value; jsonl: {key, value, headers, timestamp, partition}', [
        'lines',
        'jsonl',
      ]),
    )
    .option('--key-separator <text>', 'text between key and value in a line (lines only)')
    .option('--key-field <name>', 'field of the JSON value that is the key, such as id or user.id')
    .option('--header <key=value>', 'a header of every record; repeat for more', listArgument)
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
