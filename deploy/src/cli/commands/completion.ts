/** `stratalog completion`: shell completion. */
import { Argument, Command } from 'commander'
import { SHELLS } from '../completion/shell-scripts.ts'
import { lazyActions } from './shared-options.ts'

const run = lazyActions(() => import('../completion/completion-actions.ts'))

export function completionCommand(): Command {
  const completion = new Command('completion')
    .description('print a shell completion script for commands, options, and topic, group and profile names')
    .addArgument(new Argument('<shell>', 'target shell').choices(SHELLS))
    .action(run('printScript'))
  completion.command('words [words...]', { hidden: true }).action(run('printCandidates'))
  return completion
}
