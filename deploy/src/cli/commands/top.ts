/** `stratalog top`: a live view of the brokers, the busiest topics and the groups with the highest lag. */
import type { Command } from 'commander'
import { integerArgument } from './argument-parsers.ts'
import { clusterSubcommand, lazyActions } from './shared-options.ts'

/** `run(name)` returns an action that loads the module on demand and calls its export `name`. */
const run = lazyActions(() => import('../top/run-top.ts'))

export function addTopCommand(program: Command): void {
  clusterSubcommand(program, 'top', 'watch brokers, busy topics and lagging groups, until Ctrl-C')
    .option('--interval <ms>', 'refresh interval', integerArgument(200, 3_600_000), 2000)
    .option('--rows <n>', 'maximum number of topics and of groups to show', integerArgument(1, 1000), 10)
    .option('--count <n>', 'exit after this number of refreshes', integerArgument(1, 1_000_000_000))
    .action(run('runTop'))
}
