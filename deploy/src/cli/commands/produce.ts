/** `stratalog produce`: writes records from a file or standard input to a topic. */
import type { Command } from 'commander'
import { integerArgument } from './argument-parsers.ts'
import { withEncodeOptions } from './encode-options.ts'
import { withInputOptions } from './input-options.ts'
import { choice, lazyActions, subcommand, withClusterOptions } from './shared-options.ts'

const HELP = `
Input is UTF-8, unless a byte order mark or --encoding names another encoding. --encoding binary keeps all bytes.

With --format csv, each row becomes a JSON object. Numbers with leading zeros and long ids stay text.

  stratalog produce orders --key-field id --column-type zip=string --file orders.csv

With a schema, keys or values are read as JSON and encoded. --format jsonl also reads the schema ids that \`consume --format json\` prints.

  stratalog produce orders --value-subject orders-value < orders.jsonl
  stratalog produce orders --value-schema-file order.proto --value-message Order --key-field id < orders.jsonl

If the command exits early, it prints the line up to which all records are acknowledged; use --skip-lines to resume after it.
`

export function addProduceCommand(program: Command): void {
  const command = subcommand(
    program,
    'produce <topic>',
    'produce records from lines, CSV or JSON on standard input or in a file',
  )
  withInputOptions(command, 'record', '{key, value, headers, timestamp, partition}')
    .option('--key <key>', 'the key of every record')
    .option('--partition <number>', 'write to this partition only', integerArgument(0, 2 ** 31 - 1))
    .addOption(choice('--compression <codec>', '', ['none', 'gzip', 'snappy', 'lz4', 'zstd']))
    .addOption(
      choice(
        '--acks <which>',
        "all: on disk on a majority of replicas; leader: in the leader's memory; none: do not wait",
        ['all', 'leader', 'none'],
      ),
    )
    .option('--quiet', 'suppress progress and summary output')
    .addHelpText('after', HELP)
  withClusterOptions(withEncodeOptions(command, ['value', 'key'])).action(
    lazyActions(() => import('../produce/run-produce.ts'))('runProduce'),
  )
}
