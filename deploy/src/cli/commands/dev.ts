/** `stratalog dev`: a cluster of broker processes on this machine, for trying things out. */
import type { Command } from 'commander'
import { integerArgument } from './argument-parsers.ts'
import { lazyActions, localSubcommand } from './shared-options.ts'

export function addDevCommand(program: Command): void {
  localSubcommand(program, 'dev', 'run a local cluster in the foreground')
    .option('--brokers <count>', 'number of broker processes', integerArgument(1, 100), 3)
    .option('--data <dir>', "parent directory of the brokers' data", './data')
    .option(
      '--port <base>',
      'port of the first broker; peer ports are 100 higher; 0 picks free ports',
      integerArgument(0, 65_535),
      9400,
    )
    .action(lazyActions(() => import('../cluster/run-dev.ts'))('runDev'))
}
