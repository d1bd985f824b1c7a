/** Finds problems with consumer groups: stuck records, partitions without progress, and groups without members. */
import { formatCount, pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { formatDuration, joinNames } from '../format-text.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import type { Problem } from './problem.ts'

/** The processing time after which a record counts as stuck. Consumers report slow records much earlier, after 5 s. */
const STUCK_MS = 60_000
/**
 * Kafka clients do not report slow records. A partition counts as stalled if it has lag and its committed offset has
 * not moved for this time.
 */
const NO_PROGRESS_MS = 10 * 60_000
/** How long a group may be empty before it is reported. Groups are briefly empty during a deployment. */
const EMPTY_GRACE_MS = 60_000
/** Maximum problems of one kind that are listed individually. A longer list is replaced by a single summary. */
const LISTED_MAX = 10

export function groupProblems(groups: readonly GroupProgress[], nowMs: number): Problem[] {
  return [
    ...summarizeIfMany(
      groups.flatMap((group) => stuckRecordProblems(group, nowMs)),
      'are stuck',
    ),
    ...summarizeIfMany(
      groups.flatMap((group) => noProgressProblems(group, nowMs)),
      'make no progress',
    ),
    ...summarizeIfMany(
      groups.flatMap((group) => emptyGroupProblems(group, nowMs)),
      'have no members but have unread records',
    ),
  ]
}

export function isStuck({ stalls }: GroupProgress, nowMs: number): boolean {
  const [longest] = stalls
  return longest !== undefined && nowMs - longest.sinceAtMs >= STUCK_MS
}

function stuckRecordProblems(progress: GroupProgress, nowMs: number): Problem[] {
  const { groupId: group, stalls, lagRecords } = progress
  const [longest] = stalls
  if (longest === undefined || !isStuck(progress, nowMs)) return []
  const { memberId, topic, partition, offset, sinceAtMs } = longest
  const otherPartitionCount = new Set(stalls.map((stall) => `${stall.topic}-${stall.partition}`)).size - 1
  const partitionName = `${topic}-${partition}`
  const othersText = otherPartitionCount === 0 ? '' : ` and ${pluralize(otherPartitionCount, 'other partition')}`
  const duration = formatDuration(nowMs - sinceAtMs)
  const lagText =
    lagRecords === null || lagRecords <= 1 ? '' : ` The group's lag is ${formatCount(lagRecords)} records.`
  return [
    {
      kind: 'stuck-group',
      consequence: 'degraded',
      title: `Consumer group ${group} is stuck on ${partitionName}${othersText}`,
      text: `Member ${memberId} has been processing the record at offset ${offset} for ${duration}.${lagText}`,
      sinceAtMs,
      place: { group, topic, partition, offset, memberId },
      command: commandFor(group),
    },
  ]
}

function noProgressProblems(progress: GroupProgress, nowMs: number): Problem[] {
  // `stop` is the position in the lagging partition that has gone longest without progress.
  const { groupId: group, memberCount, stop, lagRecords } = progress
  if (memberCount === 0 || stop === null || nowMs - stop.sinceAtMs < NO_PROGRESS_MS || isStuck(progress, nowMs))
    return []
  const { topic, partition, offset, sinceAtMs } = stop
  return [
    {
      kind: 'lagging-group',
      consequence: 'degraded',
      title: `Consumer group ${group} makes no progress on ${topic}-${partition}`,
      text: `It has ${pluralize(memberCount, 'member')}, but its committed offset has stayed at ${offset} for ${formatDuration(nowMs - sinceAtMs)}. Its total lag is ${formatCount(lagRecords ?? 0)}.`,
      sinceAtMs,
      place: { group, topic, partition, offset },
      command: commandFor(group),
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
