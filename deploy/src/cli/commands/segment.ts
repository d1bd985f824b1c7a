/** `stratalog segment`: prints and checks segment files without a broker. */
import type { Command } from 'commander'
import { lazyActions, localSubcommand, subcommand } from './shared-options.ts'

const lazyAction = lazyActions(() => import('../segment/segment-actions.ts'))

export function addSegmentCommand(program: Command): void {
  const segment = subcommand(program, 'segment', 'inspect segment files; the broker may be running')
  localSubcommand(segment, 'dump <path>', 'show the batches of a .log file or a partition directory')
    .option('--records', 'show the records of each batch too')
    .action(lazyAction('dumpSegments'))
  localSubcommand(segment, 'verify <path>', 'check every batch and index; exit status 6 if corrupt').action(
    lazyAction('verifySegments'),
  )
}
