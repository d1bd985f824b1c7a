/** `stratalog topic`: create, list, describe, alter, grow, delete and undelete topics, and delete records. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { type DeletionEnd, parseRecordPosition } from '../input/record-position.ts'
import { integerArgument, listArgument, pairArgument } from './argument-parsers.ts'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const PARTITIONS_MAX = 10_000
const REPLICATION_FACTOR_MAX = 32_767
const factorArgument = integerArgument(1, REPLICATION_FACTOR_MAX)
const runDeletion = lazyActions(() => import('../topic/deletion-actions.ts'))
const run = lazyActions(() => import('../topic/topic-actions.ts'))

export function addTopicCommand(program: Command): void {
  const topic = subcommand(program, 'topic', 'create, list, describe, alter, grow, delete and undelete topics')
  clusterSubcommand(topic, 'create <name>', 'create a topic')
    .option('--partitions <count>', "number of partitions (default: the broker's)", integerArgument(1, PARTITIONS_MAX))
    .option('--replication-factor <count>', "replicas per partition (default: the broker's)", factorArgument)
    .option('--config <key=value>', 'topic setting (repeatable)', pairArgument)
    .addOption(setOption())
    .option('--if-not-exists', 'do not fail if the topic exists')
    .option('--dry-run', 'check only')
    .action(run('createTopic'))
  clusterSubcommand(topic, 'fork <source> <name>', 'create a writable copy of a tiered topic, with the same offsets')
    .option('--replication-factor <count>', "replicas per partition (default: the source's)", factorArgument)
    .option('--config <key=value>', "topic setting that replaces the source's (repeatable)", pairArgument)
    .addOption(setOption())
    .option('--dry-run', 'check only')
    .action(run('forkTopic'))
  clusterSubcommand(topic, 'list', 'list topics')
    .option('--internal', 'include internal topics (names starting with __)')
    .addOption(new Option('--deleted', 'list the deleted topics that can be undeleted').conflicts('internal'))
    .action(run('listTopics'))
  clusterSubcommand(topic, 'describe <name...>', 'show partitions, offsets and settings of topics').action(
    run('describeTopics'),
  )
  clusterSubcommand(topic, 'alter <name...>', 'change settings or the replication factor of topics')
    .option('--config <key=value>', 'set a topic setting (repeatable)', pairArgument)
    .addOption(setOption())
    .option('--unset <key>', "revert a setting to the broker's default (repeatable)", listArgument)
    .addOption(
      new Option('--replication-factor <count>', 'add or remove replicas until every partition has this many')
        .argParser(factorArgument)
        .conflicts(['config', 'unset']),
    )
    .option('--wait', 'wait until the replication factor has changed')
    .option('--dry-run', 'check only')
    .option('--yes', 'do not ask for confirmation if disabling remote storage deletes records')
    .action(run('alterTopics'))
  clusterSubcommand(topic, 'add-partitions <name>', 'increase the number of partitions')
    .requiredOption('--partitions <count>', 'the new total', integerArgument(1, PARTITIONS_MAX))
    .action(run('addPartitions'))
  addDeletionCommands(topic)
  clusterSubcommand(topic, 'delete-records <name>', 'delete the oldest records of a partition, up to an offset')
    .requiredOption('--partition <number>', 'the partition', integerArgument(0, PARTITIONS_MAX - 1))
    .requiredOption(
      '--before <offset>',
      "first offset to keep; @TIME for the first record at or after that time, 'end' to delete all committed records",
      beforeArgument,
    )
    .option('--yes', 'do not ask for confirmation')
    .option('--force', 'delete even if misplaced keys may get an older value')
    .option('--dry-run', 'show what would be deleted')
    .action(run('deleteRecords'))
}

function addDeletionCommands(topic: Command): void {
  const idHelp = 'the topic id, if several deleted topics have this name'
  clusterSubcommand(topic, 'delete <name>', 'delete a topic and all its records')
    .option('--permanent', 'delete without a grace period, so that the topic cannot be undeleted')
    .option('--yes', 'do not ask for confirmation')
    .action(runDeletion('deleteTopic'))
  clusterSubcommand(topic, 'undelete <name>', 'restore a deleted topic with its records and group offsets')
    .option('--id <id>', idHelp, topicIdArgument)
    .option('--as <name>', 'restore it under another name', newNameArgument)
    .option('--dry-run', 'check only')
    .action(runDeletion('undeleteTopic'))
  clusterSubcommand(topic, 'purge <name>', 'permanently delete a topic that is already deleted')
    .option('--id <id>', idHelp, topicIdArgument)
    .option('--yes', 'do not ask for confirmation')
    .action(runDeletion('purgeTopic'))
}

function topicIdArgument(text: string): string {
  if (!/^[0-9a-f]{32}$/i.test(text)) throw new InvalidArgumentError('A topic id has 32 hexadecimal digits.')
  return text
}

function newNameArgument(text: string): string {
  if (text === '') throw new InvalidArgumentError('The name must not be empty.')
  return text
}

function beforeArgument(text: string): DeletionEnd {
  if (text === 'end') return 'end'
  if (/^(@|\d{4}-)/.test(text)) {
    const position = parseRecordPosition('--before', text)
    if (position.kind === 'timestamp') return position
  }
  return integerArgument(0, Number.MAX_SAFE_INTEGER)(text)
}

/** Another name for `--config`. Both add to the same settings. */
function setOption(): Option {
  const option = new Option('--set <key=value>', 'the same as --config (repeatable)').argParser(pairArgument)
  return Object.assign(option, { attributeName: () => 'config' })
}
