/** The options that `cluster recover`, `partition recover` and `site promote` share. */
import { type Command, Option } from 'commander'
import { brokerListArgument, listArgument, pairArgument } from './argument-parsers.ts'
import { withClusterOptions } from './shared-options.ts'

export function withRecoveryOptions(command: Command): Command {
  return withClusterOptions(command)
    .option('--dry-run', 'print the plan only')
    .option('--lost <ids>', 'fail if any broker other than these cannot be reached, such as 2,3', brokerListArgument)
    .option('--allow-empty', 'accept that partitions without a usable replica restart empty')
    .option('--ignore-bucket', 'plan without the bucket, and give up the records that only it has')
    .option('--yes', 'do not ask for confirmation')
}

/** A recovery that includes the controllers can also run on a stopped broker. */
export function withClusterRecoveryOptions(command: Command): Command {
  withRecoveryOptions(command)
  const options = [
    new Option('--data <dir>', 'data directory of a stopped surviving broker; repeatable, for further disks').argParser(
      listArgument,
    ),
    new Option('--processes <count>', 'the number of brokers on that host'),
    new Option('--config <file>', "that broker's configuration file"),
    new Option('--set <name=value>', 'a setting of that broker (repeatable)').argParser(pairArgument),
  ]
  for (const option of options) command.addOption(option.conflicts('bootstrap'))
  return command
}
