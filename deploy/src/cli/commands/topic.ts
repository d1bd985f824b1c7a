/** `stratalog topic`: create, list, describe, alter, grow and delete topics, and delete their oldest records. */
import { Command } from 'commander'
import { type DeletionEnd, parseRecordPosition } from '../input/record-position.ts'
import { integerArgument, lazyActions, listArgument, pairArgument, withClusterOptions } from './shared-options.ts'

const PARTITIONS_MAX = 10_000
const run = lazyActions(() => import('../topic/topic-actions.ts'))

export function topicCommand(): Command {
  const topic = new Command('topic').description('create, list, describe, alter, grow and delete topics')
  withClusterOptions(topic.command('create <name>').description('create a topic'))
    .option('--partitions <count>', "number of partitions (default: the broker's)", integerArgument(1, PARTITIONS_MAX))
    .option(
      '--replication-factor <count>',
      "replicas per partition (default: the broker's)",
      integerArgument(1, 32_767),
    )
    .option('--config <key=value>', 'topic setting (repeatable)', pairArgument)
    .option('--if-not-exists', 'do not fail if the topic exists')
    .option('--dry-run', 'check only')
    .action(run('createTopic'))
  withClusterOptions(topic.command('list').description('list topics'))
    .option('--internal', 'include internal topics (names starting with __)')
    .action(run('listTopics'))
  withClusterOptions(
    topic.command('describe <name...>').description('show partitions, offsets and settings of topics'),
  ).action(run('describeTopics'))
  withClusterOptions(topic.command('alter <name>').description('change settings of a topic'))
    .option('--config <key=value>', 'set a topic setting (repeatable)', pairArgument)
    .option('--unset <key>', "revert a setting to the broker's default (repeatable)", listArgument)
    .option('--dry-run', 'check only')
    .action(run('alterTopic'))
  withClusterOptions(topic.command('add-partitions <name>').description('increase the number of partitions'))
    .requiredOption('--partitions <count>', 'the new total', integerArgument(1, PARTITIONS_MAX))
    .action(run('addPartitions'))
  withClusterOptions(topic.command('delete <name>').description('delete a topic and all its records'))
    .option('--yes', 'do not ask for confirmation')
    .action(run('deleteTopic'))
  withClusterOptions(
    topic.command('delete-records <name>').description('delete the oldest records of a partition, up to an offset'),
  )
    .requiredOption('--partition <number>', 'the partition', integerArgument(0, PARTITIONS_MAX - 1))
    .requiredOption(
      '--before <offset>',
      "first offset to keep; @TIME for the first record at or after that time, 'end' to delete all committed records",
      beforeArgument,
    )
    .option('--yes', 'do not ask for confirmation')
    .option('--dry-run', 'show what would be deleted')
    .action(run('deleteRecords'))
  return topic
}

function beforeArgument(text: string): DeletionEnd {
  if (text === 'end') return 'end'
  if (/^(@|\d{4}-)/.test(text)) {
    const position = parseRecordPosition('--before', text)
    if (position.kind === 'timestamp') return position
  }
  return integerArgument(0, Number.MAX_SAFE_INTEGER)(text)
}
