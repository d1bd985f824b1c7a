/** `stratalog backup` and `stratalog restore`: a cluster's records and state in a folder, and back. */
import { Command, InvalidArgumentError, Option } from 'commander'
import {
  actionsOf,
  byteCountArgument,
  durationArgument,
  integerArgument,
  listArgument,
  pairArgument,
  withClusterOptions,
  withOutputOption,
} from './shared-options.ts'

const BACKUP_HELP = `
The first run creates the directory, and later runs are incremental. A run that was stopped is continued by the next. Records and topics
that the cluster has deleted stay in the backup, unless --prune is given.

The directory holds records and password verifiers, so only its owner can read it.

Examples:
  stratalog backup /backup/main
  stratalog backup /backup/orders --topic orders --topic payments --rate-limit 20MiB
  stratalog backup verify /backup/main
`
const run = actionsOf(() => import('../backup/backup-actions.ts'))

export function backupCommand(): Command {
  const backup = new Command('backup')
    .description(
      'save topics, groups, queues, users, ACLs, quotas and settings to a directory, while the cluster serves',
    )
    .argument('<folder>', 'a new one, or that of an earlier backup')
    .option('--topic <name>', 'only this topic with its groups and delayed jobs; repeat for more', listArgument)
    .option('--no-access', 'without users, ACLs and quotas, which need Alter on the cluster')
    .option('--no-settings', 'without dynamic broker settings')
    .addOption(
      new Option('--transaction-wait <duration>', 'longest wait for open transactions')
        .argParser(durationArgument)
        .default(10_000, '10s'),
    )
    .option('--prune', 'remove from the backup what the cluster does not have any more')
    .option('--parallel <number>', 'partitions that are read at once', integerArgument(1, 64), 4)
    .option('--rate-limit <bytes>', 'bytes read per second, all together, such as 50MiB', byteCountArgument())
    .option('--skip-corrupt', 'skip corrupt batches and report them')
    .option('--quiet', 'no progress and no summary')
    .addHelpText('after', BACKUP_HELP)
  withClusterOptions(backup).action(run('runBackup'))
  withOutputOption(
    backup
      .command('verify <folder>')
      .description('check a backup, or a copy of the data folder of a broker; exit status 6 when damaged'),
  )
    .option('--quiet', 'no progress')
    .action(actionsOf(() => import('../backup/verify-actions.ts'))('verifyBackup'))
  return backup
}

const RESTORE_HELP = `
Every record gets the offset that it had, so the committed offsets of groups mean the same records. Topics must not exist, or be empty, or
come from a run of this command that was stopped, which the next one continues. Keep producers, consumers and workers away until it is done.

Examples:
  stratalog restore /backup/main --dry-run
  stratalog restore /backup/main
  stratalog restore /backup/main --topic orders --rename orders=orders-before --no-groups
`

function renameArgument(text: string, previous: Record<string, string> = {}): Record<string, string> {
  const pairs = pairArgument(text, previous)
  if (Object.keys(pairs).length === Object.keys(previous).length)
    throw new InvalidArgumentError('A topic can be renamed only once.')
  return pairs
}

export function restoreCommand(): Command {
  const restore = new Command('restore')
    .description('restore the topics, groups, queues, users, ACLs, quotas and settings of a backup')
    .argument('<folder>', 'of `stratalog backup`')
    .option('--topic <name>', 'only this topic with its groups and delayed jobs; repeat for more', listArgument)
    .option('--rename <old=new>', 'restore the topic under another name; repeat for more', renameArgument)
    .option('--with-deleted', 'also records that the cluster had deleted and the backup has kept')
    .option('--replication-factor <number>', 'replicas of each partition (default: as it was)', integerArgument(1, 100))
    .option('--no-groups', 'without groups, their offsets and their queue progress')
    .option('--no-settings', 'without dynamic broker settings')
    .option('--no-access', 'without users, ACLs and quotas')
    .option('--parallel <number>', 'partitions that are written at once', integerArgument(1, 64), 4)
    .option('--rate-limit <bytes>', 'bytes written per second, all together, such as 50MiB', byteCountArgument())
    .option('--dry-run', 'show what would be restored; with --bootstrap also check it against that cluster')
    .option('--quiet', 'no progress and no summary')
    .addHelpText('after', RESTORE_HELP)
  return withClusterOptions(restore).action(actionsOf(() => import('../backup/restore-actions.ts'))('runRestore'))
}
