/** The options that `cluster recover` and `partition recover` share. */
import type { Command } from 'commander'
import { brokerListArgument, withClusterOptions } from './shared-options.ts'

export function withRecoveryOptions(command: Command): Command {
  return withClusterOptions(command)
    .option('--dry-run', 'print the plan only')
    .option('--lost <ids>', 'fail if any other broker than these cannot be reached, such as 2,3', brokerListArgument)
    .option('--allow-empty', 'accept that partitions without a usable replica restart empty')
    .option('--ignore-bucket', 'plan without the bucket, and give up the records that only it has')
    .option('--yes', 'do not ask for confirmation')
}
