/** `stratalog completion`: shell completion. */
import { Argument, type Command } from 'commander'
import { SHELLS } from '../completion/shell-scripts.ts'
import { lazyActions, subcommand } from './shared-options.ts'

const run = lazyActions(() => import('../completion/completion-actions.ts'))

export function addCompletionCommand(program: Command): void {
  const completion = subcommand(
    program,
    'completion',
    'print a shell completion script for commands, options, and topic, group and profile names',
  )
    .addArgument(new Argument('<shell>', 'target shell').choices(SHELLS))
    .action(run('printScript'))
  completion.command('words [words...]', { hidden: true }).helpCommand(false).action(run('printCandidates'))
}
