/** `stratalog bucket`: tests and inspects the object store of tiered storage. */
import { Command } from 'commander'
import { lazyActions, withClusterOptions, withJsonOption, withOutputOption } from './shared-options.ts'

const run = lazyActions(() => import('../bucket/bucket-actions.ts'))
const runCheck = lazyActions(() => import('../bucket/check-bucket.ts'))
const runVerify = lazyActions(() => import('../bucket/verify-bucket.ts'))

export function bucketCommand(): Command {
  const bucket = new Command('bucket').description('test and inspect the bucket of tiered storage')
  withClusterOptions(
    bucket.command('check').description("test the cluster's bucket from every live broker, or a URL from this machine"),
  )
    .argument('[url]', 's3://BUCKET/PREFIX[?endpoint=URL&region=NAME&credentials=SOURCE] or file:///DIRECTORY')
    .action(runCheck('checkBucket'))
  withClusterOptions(
    bucket.command('status').description('show offsets, sizes, pending uploads, requests and problems'),
  )
    .argument('[topic]', 'default: all tiered topics')
    .action(run('showBucketStatus'))
  withClusterOptions(
    bucket
      .command('sync')
      .description('upload all committed records and check all objects; the default timeout is 10 minutes'),
  )
    .argument('[topic]', 'default: all tiered topics')
    .option(
      '--overwrite',
      "delete the topic's records in the bucket that its logs lack or contradict, and resume uploads",
    )
    .option('--yes', 'do not ask for confirmation')
    .action(run('syncBucket'))
  withOutputOption(bucket.command('verify').description('audit tiered history without a broker, and list lost ranges'))
    .argument('<url>', "the brokers' remote.storage.url, in the same form as for `bucket check`, or a directory")
    .option('--topic <name-or-id>', 'only this topic')
    .option('--deep', 'read every object and verify its checksums (default: only its existence and size)')
    .action(runVerify('verifyBucket'))
  for (const command of bucket.commands) withJsonOption(command)
  return bucket
}
