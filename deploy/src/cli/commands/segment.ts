/** `stratalog segment`: prints and checks segment files without a broker. */
import { Command } from 'commander'
import { lazyActions, withOutputOption } from './shared-options.ts'

const lazyAction = lazyActions(() => import('../segment/segment-actions.ts'))

export function segmentCommand(): Command {
  const segment = new Command('segment').description('inspect segment files; the broker may be running')
  withOutputOption(
    segment.command('dump <path>').description('show the batches of a .log file or a partition directory'),
  )
    .option('--records', 'show the records of each batch too')
    .action(lazyAction('dumpSegments'))
  withOutputOption(
    segment.command('verify <path>').description('check every batch and index; exit status 6 if corrupt'),
  ).action(lazyAction('verifySegments'))
  return segment
}
