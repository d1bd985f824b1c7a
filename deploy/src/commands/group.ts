/** `stratalog group`: consumer groups, their lag and their committed offsets. */
import type { GroupState } from '@stratalog/client'
import { Command, InvalidArgumentError, Option } from 'commander'
import { actionsOf, durationArgument, integerArgument, listArgument, withClusterOptions } from './shared-options.ts'

const STATES: readonly GroupState[] = ['empty', 'assigning', 'reconciling', 'stable']
const INTERVAL_MS_MIN = 100
const INTERVAL_MS_MAX = 3_600_000
const TOPIC_OPTION = [
  '--topic <topic[:partitions]>',
  'only these partitions, as flights or flights:0,2-4; repeat for more',
] as const
const SEEK_HELP = `
Where to (--to): earliest, latest, an OFFSET, a time as 2026-01-31T12:00:00Z or @MS since 1970, a day as 2026-01-31, a
  duration ago as 90s, 15m, 2h or 1d12h, +N or -N from the committed offset, or group:OTHER for the offsets of that group.
  A day or time without a zone is local; the result shows how it was understood.
The group must have no members, as they would go on from their own positions. The changes are shown before they are made.
`
const LAG_HELP = `
Exit status 6 when a group exceeds a limit of --max-records or --max-time, 5 when the lag of a partition is not known
because its leader does not answer, 3 when there is no such group, otherwise 0.
`
const run = actionsOf(() => import('../group/group-actions.ts'))

export function groupCommand(): Command {
  const group = new Command('group').description('show consumer groups and their lag, and move where they read')
  withClusterOptions(group.command('list').description('list the groups of the cluster'))
    .addOption(new Option('--state <state>', `only ${STATES.join(', ')}; repeat for more`).argParser(stateArgument))
    .action(run('listGroups'))
  withClusterOptions(group.command('describe').description('show members, partitions, lag, and what holds it up'))
    .argument('<group>')
    .option('--watch', 'show it again and again until Ctrl-C')
    .option('--interval <ms>', 'of --watch', integerArgument(INTERVAL_MS_MIN, INTERVAL_MS_MAX), 1000)
    .action(run('describeGroup'))
  withClusterOptions(group.command('lag').description('show how far a group, or every group, is behind'))
    .argument('[group]', 'this one, by partition; without it all groups, the worst first')
    .option(...TOPIC_OPTION, listArgument)
    .option('--max-records <count>', 'fail when the total is above', integerArgument(0, Number.MAX_SAFE_INTEGER))
    .option('--max-time <duration>', 'fail when any partition is further behind, as 90s, 15m or 2h', durationArgument)
    .addHelpText('after', LAG_HELP)
    .action(run('showLag'))
  withClusterOptions(group.command('seek').description('move where a group without members goes on reading'))
    .argument('<group>')
    .requiredOption('--to <place>', 'where to')
    .option(...TOPIC_OPTION, listArgument)
    .option('--dry-run', 'show what would move, and move nothing')
    .option('--yes', 'do not ask')
    .addHelpText('after', SEEK_HELP)
    .action(actionsOf(() => import('../group/seek-group.ts'))('seekGroup'))
  withClusterOptions(group.command('delete-offsets').description('forget what a group has read of topics'))
    .argument('<group>')
    .requiredOption(TOPIC_OPTION[0], 'of these partitions, as flights or flights:0,2-4; repeat for more', listArgument)
    .option('--yes', 'do not ask')
    .action(run('deleteOffsets'))
  withClusterOptions(group.command('delete').description('forget a group without members, and all it has read'))
    .argument('<group>')
    .option('--yes', 'do not ask')
    .action(run('deleteGroup'))
  return group
}

function stateArgument(text: string, previous: GroupState[] = []): GroupState[] {
  const state = STATES.find((name) => name === text)
  if (state === undefined) throw new InvalidArgumentError(`It must be one of ${STATES.join(', ')}.`)
  return [...previous, state]
}
