/** `stratalog table`: writes and inspects the Iceberg tables of topics. */
import { type Command, Option } from 'commander'
import { withRegistryOptions } from '../schema/registry-options.ts'
import { withCatalogOptions } from '../table/catalog-options.ts'
import { integerArgument } from './argument-parsers.ts'
import { lazyActions, subcommand, withClusterOptions, withJsonOption } from './shared-options.ts'

const RUN_HELP = `
A topic has a table if its table.location is set. Several writers share the tables, and take over from each other.

  stratalog topic alter orders --set table.location=s3://lake/orders
  stratalog table run
  stratalog table run orders --once
`
const ADOPT_HELP = `
The table keeps its rows. It continues with the topic's records from:
  start       the first record, for a topic that was re-created
  checkpoint  the table's offsets, for a topic that was restored; do this before producers resume
  end         the next record that is written
`
const RESYNC_HELP = `
With table.envelope=debezium, first take a new snapshot. The table then drops the rows that the snapshot lacks, and gets
its columns and key. Without an envelope, the table is built again from the log. Either is one commit.
`

const resync = lazyActions(() => import('../table/resync-table.ts'))
const run = lazyActions(() => import('../table/run-writer.ts'))
const show = lazyActions(() => import('../table/show-tables.ts'))
const adopt = lazyActions(() => import('../table/adopt-table.ts'))

export function addTableCommand(program: Command): void {
  const table = subcommand(program, 'table', 'write and inspect the Iceberg tables of topics')
  subcommand(table, 'list', 'list tables with their state').action(show('listTables'))
  subcommand(table, 'describe <topic>', "show a table's state, size, columns, partitions and gaps").action(
    show('describeTable'),
  )
  const writer = subcommand(table, 'run', 'backfill tables and keep them current')
    .argument('[topics...]', 'default: all topics that have a table')
    .option('--once', 'exit when the tables are current')
    .option('--name <name>', 'the name of this writer, unique among writers (default: HOST-PID)')
    .option('--parallel <number>', 'worker threads (default: the core count, up to 4)', integerArgument(1, 64))
    .option('--quiet', 'print only warnings and errors')
  withWriterOptions(writer).addHelpText('after', RUN_HELP).action(run('runWriter'))
  const repair = subcommand(table, 'resync <topic>', 'repair a current-state table that has diverged from its source')
    .option('--accept', 'keep all rows and columns, and only clear the diverged state')
    .option('--yes', 'do not ask for confirmation')
  withWriterOptions(repair).addHelpText('after', RESYNC_HELP).action(resync('resync'))
  subcommand(table, 'adopt <topic>', 'continue an existing table with a topic that was re-created or restored')
    .addOption(
      new Option('--from <point>', 'where the table continues')
        .choices(['start', 'checkpoint', 'end'])
        .makeOptionMandatory(),
    )
    .addHelpText('after', ADOPT_HELP)
    .action(adopt('adopt'))
  for (const command of table.commands) withJsonOption(withClusterOptions(command))
}

function withWriterOptions(command: Command): Command {
  return withCatalogOptions(withRegistryOptions(command))
}
