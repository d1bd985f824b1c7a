/** `group seek`: shows the new committed offsets, asks for confirmation, and sets all of them or none. */

import {
  type AdminClient,
  type OffsetReset,
  type OffsetResetResult,
  type ResetTarget,
  StratalogError,
} from '@stratalog/client'
import { formatCount, parseDuration, pluralize } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { choosePartitions } from '../consume/read-plan.ts'
import { parseRecordPosition } from '../input/record-position.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { printDone } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { noSuchGroup } from './find-group.ts'
import { groupByTopic, parseTopicSelections } from './partition-selection.ts'

const GROUP_PREFIX = 'group:'

type Selection = NonNullable<OffsetReset['partitions']>

interface SeekOptions extends ClusterOptions<'dryRun' | 'yes'> {
  readonly to: string
  readonly topic?: readonly string[]
}

/** Errors: `USAGE`, `GROUP_NOT_EMPTY`, `GROUP_ID_NOT_FOUND`, and the error of the first partition that fails. */
export async function seekGroup(groupId: string, options: SeekOptions): Promise<void> {
  const to = parseSeekTarget(options.to, Date.now())
  const { topic: topics = [], output, dryRun } = options
  const selections = parseTopicSelections(topics)
  await withClient(options, async ({ admin }) => {
    const partitions: Selection = await Promise.all(
      selections.map(async ({ topic, partitions: chosen }) => {
        const [described] = await admin.describeTopics([topic])
        const existing = described?.partitions.map(({ partition }) => partition) ?? []
        return { topic, partitions: choosePartitions(topic, existing, chosen === null ? undefined : [...chosen]) }
      }),
    )
    const plan = await admin.resetOffsets(groupId, { to, partitions, dryRun: true })
    if (plan.length === 0) throw await nothingToMoveError(admin, groupId)
    const moves = plan.filter(({ fromOffset, toOffset }) => fromOffset !== toOffset)
    if (output === 'table') writeOutput(renderTable(COLUMNS, plan))
    throwIfAnyFailed(plan, 'nothing was moved')
    if (dryRun || moves.length === 0) {
      const sentence =
        moves.length === 0
          ? `group ${groupId} is already at these offsets`
          : `${pluralize(moves.length, 'offset')} would move${seekTimeText(to)}`
      printDone(sentence, { moved: false, groupId, resets: plan.map(resetAsJson) }, output)
      return
    }
    const warning = `This moves ${pluralize(moves.length, 'offset')} of group ${groupId}${seekTimeText(to)}.`
    await confirm({ warning, name: groupId, declinedMessage: 'nothing was moved' }, options.yes === true)
    const applied = await admin.resetOffsets(groupId, { to, partitions: groupByTopic(moves) })
    throwIfAnyFailed(applied, 'the others were moved')
    // Show the offsets again if they differ from the preview, which happens if a partition has grown in the meantime.
    if (output === 'table' && targetOffsetsDiffer(applied, moves)) writeOutput(renderTable(COLUMNS, applied))
    const data = { moved: true, groupId, resets: applied.map(resetAsJson) }
    printDone(`moved ${pluralize(applied.length, 'offset')} of group ${groupId}${seekTimeText(to)}`, data, output)
  })
}

function resetAsJson({ topic, partition, fromOffset, toOffset }: OffsetResetResult): Record<string, unknown> {
  return { topic, partition, fromOffset, toOffset }
}

const COLUMNS: readonly Column<OffsetResetResult>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('PARTITION', ({ partition }) => partition),
  rightColumn('FROM', ({ fromOffset }) => fromOffset ?? '-'),
  rightColumn('TO', ({ toOffset, error }) => error?.code ?? String(toOffset)),
  rightColumn('CHANGE', changeText),
]

function changeText({ fromOffset: from, toOffset: to }: OffsetResetResult): string {
  if (to === null) return '-'
  if (from === null) return 'new'
  if (from === to) return 'stays'
  return `${to > from ? '+' : '-'}${formatCount(Math.abs(to - from))}`
}

function throwIfAnyFailed(resets: readonly OffsetResetResult[], consequence: string): void {
  const failed = resets.filter(({ error }) => error !== null)
  const [first] = failed
  if (first === undefined || first.error === null) return
  const { code, message, hint } = first.error
  const more = failed.length === 1 ? '' : `, and ${failed.length - 1} more`
  const text = `${first.topic}-${first.partition} cannot be moved there: ${message}${more}; ${consequence}`
  throw new StratalogError(code, text, { hint: `${hint} Choose the others with --topic.`, cause: first.error })
}

async function nothingToMoveError(admin: AdminClient, groupId: string): Promise<Error> {
  const { groups } = await admin.listGroups()
  if (!groups.some((group) => group.groupId === groupId)) return await noSuchGroup(admin, groupId)
  const text = `group ${groupId} has no committed offsets`
  return usageError(text, 'select topics with --topic')
}

function targetOffsetsDiffer(applied: readonly OffsetResetResult[], shown: readonly OffsetResetResult[]): boolean {
  const expected = new Map(shown.map((each) => [`${each.topic}-${each.partition}`, each.toOffset]))
  return applied.some(({ topic, partition, toOffset }) => expected.get(`${topic}-${partition}`) !== toOffset)
}

/** Parses the target. A duration is counted back from `nowMs`. Errors: `USAGE`, with a list of the valid forms. */
export function parseSeekTarget(text: string, nowMs: number): ResetTarget {
  if (/^[+-]\d+$/.test(text) && Number.isSafeInteger(Number(text))) return { shift: Number(text) }
  if (text.startsWith(GROUP_PREFIX) && text.length > GROUP_PREFIX.length) {
    return { group: text.slice(GROUP_PREFIX.length) }
  }
  const durationMs = parseDuration(text)
  if (durationMs !== null && durationMs <= nowMs) return { timestamp: nowMs - durationMs }
  try {
    const position = parseRecordPosition('--to', text)
    if (position.kind === 'offset') return { offset: position.offset }
    return position.kind === 'timestamp' ? { timestamp: position.timestampMs } : position.kind
  } catch {
    throw usageError(
      `invalid value ${JSON.stringify(text)} for --to`,
      'use earliest, latest, an offset, a time such as 2026-01-31T12:00:00Z, a duration ago such as 2h, +N, -N or group:OTHER',
    )
  }
}

/** Formats a timestamp target as ` to 2026-01-31T00:00:00+09:00`; returns an empty string for other targets. */
function seekTimeText(target: ResetTarget): string {
  return typeof target === 'object' && 'timestamp' in target ? ` to ${formatTimestamp(target.timestamp)}` : ''
}
