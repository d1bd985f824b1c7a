/** `stratalog backup` and `stratalog restore`: save a cluster's records and state to a directory or a bucket, and restore them. */
import { type Command, InvalidArgumentError } from 'commander'
import { byteCountArgument, integerArgument, listArgument, pairArgument } from './argument-parsers.ts'
import { durationOption, lazyActions, localSubcommand, subcommand, withClusterOptions } from './shared-options.ts'

const LOCATION_HELP = `A location is a directory, file:///DIRECTORY, or s3://BUCKET/PREFIX with the optional parameters endpoint, region,
credentials (env, file:PATH or aws), addressing (auto, path or virtual-hosted), encryption (none, sse-s3 or sse-kms),
kms.key.id and kms.bucket.key. By default, S3 keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.`

const BACKUP_HELP = `
${LOCATION_HELP}

The first run saves everything, and later runs are incremental. If a run is interrupted, the next resumes it. Records and topics
that the cluster has deleted stay in the backup, unless --prune is given.

A backup holds records and password verifiers. Only the owner can read its directory; restrict a bucket likewise.

Examples:
  stratalog backup /backup/main
  stratalog backup /backup/orders --topic orders --topic payments --rate-limit 20MiB
  stratalog backup 's3://vault/main?endpoint=https://minio.example:9000'
  stratalog backup 's3://vault/main?encryption=sse-kms&kms.key.id=alias/vault'
  stratalog backup verify /backup/main
`
const run = lazyActions(() => import('../backup/backup-actions.ts'))

export function addBackupCommand(program: Command): void {
  const backup = subcommand(
    program,
    'backup',
    'back up topics, groups, queues, schemas, users, ACLs, quotas and settings to a directory or a bucket, while the cluster is online',
  )
    .argument('<location>', 'a new directory or S3 prefix, or an existing backup to update')
    .option(
      '--topic <name>',
      'only this topic with its groups, delayed jobs and dead letters (repeatable)',
      listArgument,
    )
    .option('--no-access', 'skip users, ACLs and quotas; backing them up requires Alter on the cluster')
    .option('--no-settings', 'skip dynamic broker settings')
    .option('--no-schemas', 'skip the schema registry; backing it up requires DescribeConfigs on the cluster')
    .addOption(durationOption('--transaction-wait <duration>', 'maximum time to wait for open transactions', '10s'))
    .option('--prune', 'remove data from the backup that the cluster has deleted')
    .option('--parallel <number>', 'number of partitions to read concurrently', integerArgument(1, 64), 4)
    .option('--rate-limit <bytes>', 'maximum total bytes read per second, such as 50MiB', byteCountArgument)
    .option('--skip-corrupt', 'skip corrupt batches and report them')
    .option('--allow-incomplete', 'accept a backup that lacks records or state')
    .option('--quiet', 'suppress progress and summary output')
    .addHelpText('after', BACKUP_HELP)
  withClusterOptions(backup).action(run('runBackup'))
  localSubcommand(
    backup,
    'verify <location>',
    "verify a backup, or a copy of a broker's data directory; exit status 6 if corrupt or incomplete",
  )
    .option('--allow-incomplete', 'accept a backup that lacks records or state')
    .option('--quiet', 'no progress')
    .addHelpText('after', `\n${LOCATION_HELP}\n`)
    .action(lazyActions(() => import('../backup/verify-actions.ts'))('verifyBackup'))
}

const RESTORE_HELP = `
${LOCATION_HELP}

Records keep their original offsets, so committed group offsets remain valid. Each topic must be absent, empty, or left by an
interrupted restore, which is then resumed. Stop producers, consumers and workers until the restore is complete.

Examples:
  stratalog restore /backup/main --dry-run
  stratalog restore /backup/main
  stratalog restore 's3://vault/main?region=eu-west-1'
  stratalog restore s3://logs/prod --bootstrap new.example:9400
  stratalog restore s3://logs/prod --exclude mail
  stratalog restore /backup/main --topic orders --rename orders=orders-before --no-groups
`

function renameArgument(text: string, previous: Record<string, string> = {}): Record<string, string> {
  const pair = pairArgument(text)
  if (Object.keys(pair).some((topic) => Object.hasOwn(previous, topic)))
    throw new InvalidArgumentError('A topic can be renamed only once.')
  return { ...previous, ...pair }
}

export function addRestoreCommand(program: Command): void {
  const restore = subcommand(
    program,
    'restore',
    'restore the topics, groups, queues, schemas, users, ACLs, quotas and settings of a backup or of tiered history',
  )
    .argument('<location>', "a directory or URL written by `stratalog backup`, or a cluster's remote.storage.url")
    .option('--cluster-id <id>', 'the cluster to restore, if the bucket has the history of several')
    .option(
      '--topic <name>',
      'only this topic with its groups, delayed jobs, dead letters and subjects (repeatable)',
      listArgument,
    )
    .option('--exclude <name>', 'omit this topic and its dead letters (repeatable)', listArgument)
    .option('--all-schemas', 'with --topic, restore the whole schema registry')
    .option('--rename <old=new>', 'restore the topic under another name (repeatable)', renameArgument)
    .option('--with-deleted', 'include records that the cluster had deleted but the backup still has')
    .option(
      '--replication-factor <number>',
      'replicas per partition (default: as in the backup)',
      integerArgument(1, 100),
    )
    .option('--no-groups', 'skip groups, their offsets and their queue progress')
    .option('--no-settings', 'skip dynamic broker settings')
    .option('--no-access', 'skip users, ACLs and quotas')
    .option('--no-schemas', 'skip the schema registry')
    .option('--no-remote-storage', "restore tiered topics to the brokers' disks, without tiering")
    .option('--parallel <number>', 'number of partitions to write concurrently', integerArgument(1, 64), 4)
    .option('--rate-limit <bytes>', 'maximum total bytes written per second, such as 50MiB', byteCountArgument)
    .option('--allow-incomplete', 'accept that the source lacks records, schemas or other state')
    .option('--dry-run', 'show what would be restored; with --bootstrap also check it against that cluster')
    .option('--quiet', 'suppress progress and summary output')
    .addHelpText('after', RESTORE_HELP)
  withClusterOptions(restore).action(lazyActions(() => import('../backup/restore-actions.ts'))('runRestore'))
}
