/** Finds problems with consumer groups: stuck records, partitions without progress, and groups without members. */

import { formatCount, pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { joinNames } from '../format-text.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import { stallsOf, stallText } from '../groups/group-stalls.ts'
import type { Problem } from './problem.ts'

/** How long a group may be empty before it is reported. Groups are briefly empty during a deployment. */
const EMPTY_GRACE_MS = 60_000
/** Maximum problems of one kind that are listed individually. A longer list is replaced by a single summary. */
const LISTED_MAX = 10

export function groupProblems(groups: readonly GroupProgress[], nowMs: number): Problem[] {
  const stuck = groups.flatMap((group) => stuckProblems(group, nowMs))
  const ofKind = (wanted: Problem['kind']): Problem[] => stuck.filter(({ kind }) => kind === wanted)
  const empty = groups.flatMap((group) => emptyGroupProblems(group, nowMs))
  return [
    ...summarizeIfMany(ofKind('stuck-group'), 'are stuck'),
    ...summarizeIfMany(ofKind('lagging-group'), 'make no progress'),
    ...summarizeIfMany(empty, 'have no members but have unread records'),
  ]
}

function stuckProblems(progress: GroupProgress, nowMs: number): Problem[] {
  const { groupId: group, lagRecords } = progress
  const stalls = stallsOf(progress, nowMs).filter(({ isStuck }) => isStuck)
  const [first] = stalls
  if (first === undefined) return []
  const { cause, memberId, transaction, topic, partition, offset, sinceAtMs } = first
  const otherCount = new Set(stalls.map((stall) => `${stall.topic}-${stall.partition}`)).size - 1
  const othersText = otherCount === 0 ? '' : ` and ${pluralize(otherCount, 'other partition')}`
  const lagText =
    lagRecords === null || lagRecords <= 1 ? '' : ` The group's lag is ${formatCount(lagRecords)} records.`
  const isUnexplained = cause === 'no-progress'
  return [
    {
      kind: isUnexplained ? 'lagging-group' : 'stuck-group',
      consequence: 'degraded',
      title: `Consumer group ${group} ${isUnexplained ? 'makes no progress' : 'is stuck'} on ${topic}-${partition}${othersText}`,
      text: stallText(first, nowMs) + lagText,
      sinceAtMs,
      place: {
        group,
        topic,
        partition,
        ...(transaction ? { transaction } : { offset }),
        ...(memberId && { memberId }),
      },
      command: transaction ? 'stratalog transaction list' : commandFor(group),
    },
  ]
}

function emptyGroupProblems(
  { groupId: group, memberCount, emptySinceMs, lagRecords }: GroupProgress,
  nowMs: number,
): Problem[] {
  if (memberCount > 0 || emptySinceMs === null || !lagRecords || nowMs - emptySinceMs < EMPTY_GRACE_MS) return []
  return [
    {
      kind: 'group-without-members',
      consequence: 'advisory',
      title: `Consumer group ${group} has no members`,
      text: `Its lag is ${pluralize(lagRecords, 'record')}. Start its consumers, or delete the group if it is no longer needed.`,
      sinceAtMs: emptySinceMs,
      place: { group },
      command: commandFor(group),
    },
  ]
}

function commandFor(group: string): string {
  return cli`group describe ${group}`
}

/**
 * Replaces a long list of problems with one summary.
 * @param titleSuffix the words that follow "N consumer groups" in the summary's title.
 */
function summarizeIfMany(problems: readonly Problem[], titleSuffix: string): readonly Problem[] {
  const [first] = problems
  if (first === undefined || problems.length <= LISTED_MAX) return problems
  const times = problems.flatMap(({ sinceAtMs }) => sinceAtMs ?? [])
  return [
    {
      ...first,
      title: `${pluralize(problems.length, 'consumer group')} ${titleSuffix}`,
      text: `${joinNames(problems.map(({ place }) => place.group ?? ''))}.`,
      sinceAtMs: times.length === 0 ? null : Math.min(...times),
      place: {},
      command: 'stratalog group lag',
    },
  ]
}
