/** `stratalog group`: consumer groups, their lag and their committed offsets. */
import type { GroupState } from '@stratalog/client'
import type { Command } from 'commander'
import { choiceListArgument, durationArgument, integerArgument, listArgument } from './argument-parsers.ts'
import { clusterSubcommand, lazyActions, subcommand } from './shared-options.ts'

const STATES: readonly GroupState[] = ['empty', 'assigning', 'reconciling', 'stable']
const INTERVAL_MS_MIN = 100
const INTERVAL_MS_MAX = 3_600_000
const TOPIC_OPTION = [
  '--topic <topic[:partitions]>',
  'only these partitions, such as flights or flights:0,2-4 (repeatable)',
] as const
const SEEK_HELP = `
Targets (--to): earliest, latest, an OFFSET, a time (2026-01-31T12:00:00Z, or @MS since 1970), a date (2026-01-31), a duration
  ago (90s, 15m, 2h, 1d12h), +N or -N relative to the committed offset, or group:OTHER to copy that group's offsets.
  A date or time without a zone is local; the output shows the resolved time.
The group must have no members, because they would continue from their own positions. Changes are shown before they are applied.
`
const LAG_HELP = `
Exit status: 6 if a group exceeds --max-records or --max-time, 5 if the lag of a partition is unknown because its leader does not
respond, 3 if the group does not exist, otherwise 0.
`
const groupAction = lazyActions(() => import('../group/group-actions.ts'))

export function addGroupCommand(program: Command): void {
  const group = subcommand(program, 'group', 'inspect consumer groups and their lag, and reset their offsets')
  clusterSubcommand(group, 'list', 'list the groups of the cluster')
    .option('--state <state>', `only ${STATES.join(', ')} (repeatable)`, choiceListArgument(STATES))
    .action(groupAction('listGroups'))
  clusterSubcommand(group, 'describe <group>', 'show members, partitions, lag, and why the group is stalled')
    .option('--watch', 'refresh until Ctrl-C')
    .option('--interval <ms>', 'refresh interval for --watch', integerArgument(INTERVAL_MS_MIN, INTERVAL_MS_MAX), 1000)
    .action(groupAction('describeGroup'))
  clusterSubcommand(group, 'lag', 'show the lag of one group or of all groups')
    .argument('[group]', 'group to show by partition (default: all groups, highest lag first)')
    .option(...TOPIC_OPTION, listArgument)
    .option(
      '--max-records <count>',
      'fail if the total lag exceeds this number of records',
      integerArgument(0, Number.MAX_SAFE_INTEGER),
    )
    .option(
      '--max-time <duration>',
      'fail if the lag of any partition exceeds this time, such as 90s, 15m or 2h',
      durationArgument,
    )
    .addHelpText('after', LAG_HELP)
    .action(groupAction('showLag'))
  clusterSubcommand(group, 'seek <group>', 'reset the committed offsets of a group that has no members')
    .requiredOption('--to <position>', 'target position')
    .option(...TOPIC_OPTION, listArgument)
    .option('--dry-run', 'show the new offsets without applying them')
    .option('--yes', 'do not ask for confirmation')
    .addHelpText('after', SEEK_HELP)
    .action(lazyActions(() => import('../group/seek-group.ts'))('seekGroup'))
  clusterSubcommand(group, 'delete-offsets <group>', "delete a group's committed offsets for topics")
    .requiredOption(TOPIC_OPTION[0], 'topic or partitions, such as flights or flights:0,2-4 (repeatable)', listArgument)
    .option('--yes', 'do not ask for confirmation')
    .action(groupAction('deleteOffsets'))
  clusterSubcommand(group, 'delete <group>', 'delete a group that has no members, with its offsets')
    .option('--yes', 'do not ask for confirmation')
    .action(groupAction('deleteGroup'))
}
