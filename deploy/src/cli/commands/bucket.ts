/** `stratalog bucket`: tests and inspects the object store of tiered storage. */
import { Command } from 'commander'
import { lazyActions, withOutputOption } from './shared-options.ts'

const runCheck = lazyActions(() => import('../bucket/check-bucket.ts'))

export function bucketCommand(): Command {
  const bucket = new Command('bucket').description('test and inspect the bucket of tiered storage')
  withOutputOption(bucket.command('check').description('test whether an object store is usable, from this machine'))
    .argument('<url>', 's3://BUCKET/PREFIX[?endpoint=URL&region=NAME&credentials=SOURCE] or file:///DIRECTORY')
    .action(runCheck('checkBucket'))
  return bucket
}
