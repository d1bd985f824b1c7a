/** `stratalog bucket`: tests and inspects the object store of tiered storage. */
import type { Command } from 'commander'
import { listArgument } from './argument-parsers.ts'
import {
  clusterSubcommand,
  durationOption,
  lazyActions,
  localSubcommand,
  subcommand,
  withJsonOption,
} from './shared-options.ts'

const run = lazyActions(() => import('../bucket/bucket-actions.ts'))
const runVerify = lazyActions(() => import('../bucket/verify-bucket.ts'))
const runRemoval = lazyActions(() => import('../bucket/remove-cluster.ts'))

export function addBucketCommand(program: Command): void {
  const bucket = subcommand(program, 'bucket', 'test and inspect the bucket of tiered storage')
  clusterSubcommand(bucket, 'check', "test the cluster's bucket from every live broker, or a URL from this machine")
    .argument('[url]', 's3://BUCKET/PREFIX with the same parameters as for `backup`, or file:///DIRECTORY')
    .action(run('checkBucket'))
  clusterSubcommand(bucket, 'status', 'show offsets, sizes, pending uploads, requests and problems')
    .argument('[topic]', 'default: all tiered topics')
    .action(run('showBucketStatus'))
  clusterSubcommand(
    bucket,
    'sync',
    'upload all committed records and check all objects; the default timeout is 10 minutes',
  )
    .argument('[topic]', 'default: all tiered topics')
    .option(
      '--overwrite',
      "delete the topic's records in the bucket that its logs lack or contradict, and resume uploads",
    )
    .option('--yes', 'do not ask for confirmation')
    .action(run('syncBucket'))
  localSubcommand(bucket, 'verify', 'audit tiered history without a broker, and list lost ranges')
    .argument('<url>', "the brokers' remote.storage.url, in the same form as for `bucket check`, or a directory")
    .option('--topic <name-or-id>', 'only this topic')
    .option('--deep', 'read every object and verify its checksums (default: only its existence and size)')
    .action(runVerify('verifyBucket'))
  clusterSubcommand(bucket, 'remove-cluster', "permanently delete a lost cluster's history, after its restore")
    .argument('<url>', "the lost cluster's remote.storage.url, in the same form as for `bucket verify`")
    .requiredOption('--cluster-id <id>', 'the lost cluster; its founding id if several clusters have the same id')
    .addOption(durationOption('--idle-for <duration>', 'refuse if its history was written more recently', '1h'))
    .option(
      '--reused-address <host:port>',
      "a lost broker's address that another server now has (repeatable)",
      listArgument,
    )
    .option('--dry-run', 'only show what would be deleted')
    .option('--yes', 'do not ask for confirmation')
    .action(runRemoval('removeCluster'))
  for (const command of bucket.commands) withJsonOption(command)
}
