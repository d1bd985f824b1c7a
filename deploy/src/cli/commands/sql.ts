/** `stratalog sql`: queries topics with DuckDB. */
import { type Command, Option } from 'commander'
import { withRegistryOptions } from '../schema/registry-options.ts'
import { withSourceOptions } from './replay.ts'
import { lazyActions, subcommand, withClusterOptions, withJsonOption } from './shared-options.ts'

const FORMATS = ['table', 'csv', 'json', 'ndjson']
const HELP = `
Each topic is a table with the columns _partition, _offset, _timestamp, _key, _headers and _rest, and a column for each field of
its values. Put a name with a dot or a hyphen in double quotes. The dialect is DuckDB's, and the time zone is UTC.

Conditions on _partition, _offset and _timestamp, and a LIMIT without sorting or aggregation, reduce what is read. A topic with
an Iceberg table is read from the table, plus the newer records in the log. Temporary files go to TMPDIR.

The command needs the package @duckdb/node-api, which is installed separately.

Examples:
  stratalog sql "select status, count(*) from orders group by 1"
  stratalog sql "select * from orders where _timestamp > now() - interval 1 hour" --format csv
  stratalog sql "select * from customers" --latest --envelope debezium
  stratalog sql "describe orders" --data s3://logs/prod
  stratalog sql "copy (from orders join 'customers.csv' using (customer)) to 'orders.parquet'"
  stratalog sql --file report.sql
`

export function addSqlCommand(program: Command): void {
  const command = subcommand(program, 'sql', 'query topics with SQL')
    .argument('[query]', 'statements, separated by semicolons (default: standard input)')
    .option('--file <file>', 'read the statements from a file')
    .addOption(new Option('--format <format>', 'format of results (default: that of --output)').choices(FORMATS))
    .option('--no-spreadsheet', 'with csv: write exact text, without an apostrophe before formulas')
    .option('--latest', 'show only the current row of each key (default for topics with table.mode=upsert)')
    .option('--no-latest', 'show every record, also of topics with table.mode=upsert')
    .addOption(
      new Option(
        '--envelope <envelope>',
        "format of the values for --latest (default: the topic's table.envelope)",
      ).choices(['none', 'debezium']),
    )
    .option('--allow-incomplete', 'warn instead of failing if rows may be missing or outdated')
    .option('--verbose', 'report what was read of each topic')
    .addOption(new Option('--quiet', 'suppress progress output').conflicts('verbose'))
  withSourceOptions(command, "read tiered history, a backup, a broker's data directory or a table instead of a cluster")
    .option('--skip-corrupt', 'skip and report corrupt batches instead of failing')
    .option('--no-table', "read only the log, and not the topics' Iceberg tables")
    .option('--no-prune', 'read all records, so that all of them determine the columns')
  withRegistryOptions(command).optionsGroup('Options:').addHelpText('after', HELP)
  withJsonOption(withClusterOptions(command)).action(lazyActions(() => import('../sql/run-sql.ts'))('runSql'))
}
