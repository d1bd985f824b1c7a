/** Renders the output of `group describe`, and defines the table columns for a group's members and partitions. */

import {
  formatAddress,
  type GroupDescription,
  type GroupMemberDescription,
  type GroupPartitionDescription,
} from '@stratalog/client'
import { formatCount, pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, renderPairs, renderTable, rightColumn } from '../output/table.ts'
import { type LagTotal, totalLag } from './group-lag.ts'
import { formatTopicPartitions } from './partition-selection.ts'

export const MEMBER_COLUMNS: readonly Column<GroupMemberDescription>[] = [
  leftColumn('MEMBER', ({ instanceId, memberId }) => instanceId || memberId),
  leftColumn('CLIENT', ({ clientId }) => clientId || '-'),
  leftColumn('ADDRESS', ({ address }) => address || '-'),
  rightColumn('EPOCH', ({ memberEpoch }) => memberEpoch),
  leftColumn('OWNS', ({ assigned }) => formatTopicPartitions(assigned)),
  leftColumn('REVOKING', ({ revoking }) => formatTopicPartitions(revoking)),
  leftColumn('WAITS FOR', ({ target, assigned }) => {
    const owned = new Set(assigned.map(({ topic, partition }) => `${topic}-${partition}`))
    return formatTopicPartitions(target.filter(({ topic, partition }) => !owned.has(`${topic}-${partition}`)))
  }),
  leftColumn('LAST HEARTBEAT', ({ silentMs }) => `${formatDuration(silentMs)} ago`),
]

const SETTING_COLUMNS: readonly Column<readonly [string, string]>[] = [
  leftColumn('SETTING', ([name]) => name),
  leftColumn('VALUE', ([, value]) => value),
]

/** The partition columns for a queue's group. Its workers own no partitions and commit no offsets. */
const QUEUE_COLUMNS: readonly Column<GroupPartitionDescription>[] = [
  leftColumn('QUEUE', ({ topic }) => topic),
  rightColumn('PARTITION', ({ partition }) => partition),
  rightColumn('FIRST UNFINISHED', ({ committedOffset }) => committedOffset ?? '?'),
  rightColumn('END', ({ visibleEnd }) => visibleEnd ?? '?'),
  rightColumn('LAG', ({ lagRecords }) => (lagRecords === null ? '?' : formatCount(lagRecords))),
  rightColumn('BEHIND', ({ lagMs }) => (lagMs === null ? '?' : formatDuration(lagMs))),
]

/** @param nowMs wall time, used for the age of commits. */
export function partitionColumns(
  { members, workerCount }: Pick<GroupDescription, 'members' | 'workerCount'>,
  nowMs: number,
): readonly Column<GroupPartitionDescription>[] {
  if (workerCount !== undefined) return QUEUE_COLUMNS
  return [
    leftColumn('TOPIC', ({ topic }) => topic),
    rightColumn('PARTITION', ({ partition }) => partition),
    leftColumn('OWNER', ({ ownerMemberId }) => (ownerMemberId === null ? 'none' : ownerName(ownerMemberId, members))),
    rightColumn('COMMITTED', ({ committedOffset }) => committedOffset ?? '-'),
    rightColumn('END', ({ visibleEnd }) => visibleEnd ?? '?'),
    rightColumn('LAG', (each) => (each.lagRecords === null ? missingLagText(each) : formatCount(each.lagRecords))),
    rightColumn('BEHIND', (each) => (each.lagMs === null ? missingLagText(each) : formatDuration(each.lagMs))),
    rightColumn('LAST COMMIT', ({ committedAtMs }) =>
      committedAtMs === null || committedAtMs < 0 ? '-' : `${formatDuration(Math.max(0, nowMs - committedAtMs))} ago`,
    ),
  ]
}

/**
 * @param nowMs wall time.
 * @param extraHeaderLines label and value pairs to append to the summary at the top.
 */
export function renderGroup(
  group: GroupDescription,
  nowMs: number,
  extraHeaderLines: readonly (readonly [string, string])[] = [],
): string {
  const { groupId, state, groupEpoch, assignor, coordinator, members, workerCount, partitions, reasons } = group
  const head = renderPairs([
    ['group', groupId],
    ['state', state],
    ['type', formatGroupType(group)],
    ...(workerCount === undefined ? [['epoch', `${groupEpoch}, assignor ${assignor || 'none'}`] as const] : []),
    ['coordinator', coordinator === null ? 'none' : `broker ${coordinator.brokerId} (${formatAddress(coordinator)})`],
    workerCount === undefined ? ['members', String(members.length)] : ['workers', String(workerCount)],
    ['lag', lagText(totalLag(partitions))],
    ...extraHeaderLines,
  ])
  const settings = Object.entries(group.settings ?? {})
  const settingTable = settings.length === 0 ? '' : `\n${renderTable(SETTING_COLUMNS, settings)}`
  const memberTable = members.length === 0 ? '' : `\n${renderTable(MEMBER_COLUMNS, members)}`
  const partitionTable = partitions.length === 0 ? '' : `\n${renderTable(partitionColumns(group, nowMs), partitions)}`
  return `${head}${reasonsText(reasons)}${settingTable}${memberTable}${partitionTable}`
}

/** Formats the group type: `consumer`, or `consumer, classic` if the members assign the partitions themselves. */
export function formatGroupType({
  protocolType,
  isClassic,
}: Pick<GroupDescription, 'protocolType' | 'isClassic'>): string {
  return isClassic ? `${protocolType || '-'}, classic` : protocolType
}

/** Formats a lag as `1,234 records, 2.5 s behind`, followed by the number of partitions that it does not include. */
export function lagText({ lagRecords, lagMs, uncommittedCount, unknownCount }: LagTotal): string {
  const time = lagMs === null || lagRecords === 0 ? '' : `, ${formatDuration(lagMs)} behind`
  const uncommitted =
    uncommittedCount === 0 ? '' : `; ${pluralize(uncommittedCount, 'partition')} without a committed offset`
  const unknown = unknownCount === 0 ? '' : `; ${pluralize(unknownCount, 'partition')} whose leader does not respond`
  return `${pluralize(lagRecords, 'record')}${time}${uncommitted}${unknown}`
}

/** The placeholder for a missing lag: `-` without a committed offset, `?` if the end of the partition is unknown. */
function missingLagText({ committedOffset }: GroupPartitionDescription): string {
  return committedOffset === null ? '-' : '?'
}

const SHORT_ID_LENGTH = 8

/** The instance id, or else the shortest unique prefix of the member id with at least `SHORT_ID_LENGTH` characters. */
function ownerName(ownerId: string, members: readonly GroupMemberDescription[]): string {
  const { instanceId = '' } = members.find(({ memberId }) => memberId === ownerId) ?? {}
  if (instanceId !== '') return instanceId
  let length = SHORT_ID_LENGTH
  while (members.some(({ memberId }) => memberId !== ownerId && memberId.startsWith(ownerId.slice(0, length)))) length++
  return ownerId.slice(0, length)
}

export function reasonsText(reasons: readonly string[]): string {
  return reasons.length === 0 ? '' : `\nblocked by:\n${reasons.map((each) => `  ${escapeLine(each)}\n`).join('')}`
}
