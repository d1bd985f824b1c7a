/** `stratalog bucket`: tests and inspects the object store of tiered storage. */
import { Command, Option } from 'commander'
import { lazyActions, withOutputOption } from './shared-options.ts'

const runCheck = lazyActions(() => import('../bucket/check-bucket.ts'))
const runVerify = lazyActions(() => import('../bucket/verify-bucket.ts'))

export function bucketCommand(): Command {
  const bucket = new Command('bucket').description('test and inspect the bucket of tiered storage')
  withOutputOption(bucket.command('check').description('test whether an object store is usable, from this machine'))
    .argument('<url>', 's3://BUCKET/PREFIX[?endpoint=URL&region=NAME&credentials=SOURCE] or file:///DIRECTORY')
    .action(runCheck('checkBucket'))
  addVerifyCommand(bucket)
  return bucket
}

function addVerifyCommand(bucket: Command): void {
  withOutputOption(bucket.command('verify').description('audit tiered history without a broker, and list lost ranges'))
    .argument('<url>', "the brokers' remote.storage.url, in the same form as for `bucket check`, or a directory")
    .option('--topic <name-or-id>', 'only this topic')
    .option('--deep', 'read every object and verify its checksums (default: only its existence and size)')
    .addOption(new Option('--json', 'print the report as JSON').implies({ output: 'json' }))
    .action(runVerify('verifyBucket'))
}
