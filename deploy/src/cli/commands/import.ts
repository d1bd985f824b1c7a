/** `stratalog import`: moves topics, groups, ACLs, quotas and schemas from Kafka, with the same offsets. */
import { type Command, Option } from 'commander'
import { byteCountArgument, integerArgument, listArgument } from './argument-parsers.ts'
import { lazyActions, subcommand, withClusterOptions } from './shared-options.ts'

const HELP = `
Records keep their offsets, so groups continue where they were. Nothing is written to Kafka. After any interruption, the same
command continues. Without --follow and --finish, one run imports an idle cluster.

Examples:
  stratalog import --from kafka:9092 --dry-run
  stratalog import --from kafka:9092 --follow --rate-limit 50MiB
  stratalog import --from kafka:9092 --finish
  stratalog import --from kafka:9093 --command-config client.properties --group billing --topic 'billing-*'
`

export function addImportCommand(program: Command): void {
  const command = subcommand(
    program,
    'import',
    'move topics, groups, ACLs, quotas and schemas from Kafka, with the same offsets',
  )
    .requiredOption('--from <brokers>', "Kafka's brokers, as HOST:PORT[,...]")
    .option('--command-config <file>', "a client.properties file with Kafka's TLS and SASL settings")
    .option('--from-registry <url>', "Kafka's schema registry (default: schema.registry.url in that file)")
    .addOption(
      new Option('--no-schemas', 'copy no schemas, as when clients keep their registry').conflicts('fromRegistry'),
    )
    .option('--allow-incomplete', 'accept that the state which the dry run names is not copied')
    .option('--dry-run', 'show what would be copied, what will differ, and how much the cutover copies')
    .addOption(new Option('--follow', 'keep copying to the stage while Kafka is in use').conflicts('finish'))
    .option('--finish', 'once the clients have stopped, copy the rest, write it to the cluster and verify it')
    .option('--topic <name>', 'only this topic with its groups; * stands for any text (repeatable)', listArgument)
    .option('--group <name>', 'only this group with the topics that it reads (repeatable)', listArgument)
    .option('--exclude <name>', 'omit this topic; * stands for any text (repeatable)', listArgument)
    .option(
      '--stage <location>',
      "a directory or URL for the copy; with the cluster's bucket, the cutover is quick",
      'stratalog-import',
    )
    .option('--replication-factor <number>', 'replicas per partition (default: as in Kafka)', integerArgument(1, 100))
    .option('--parallel <number>', 'number of partitions to copy concurrently', integerArgument(1, 64), 4)
    .option('--rate-limit <bytes>', 'maximum bytes read from Kafka per second, such as 50MiB', byteCountArgument)
    .option('--quiet', 'suppress progress output')
    .addHelpText('after', HELP)
  withClusterOptions(command).action(lazyActions(() => import('../import/run-import.ts'))('runKafkaImport'))
}
