/** Renders a snapshot of `stratalog top` as a page of text. */
import { formatCount } from '@stratalog/proto'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { leftColumn, renderTable, rightColumn } from '../output/table.ts'
import type { BrokerActivity, GroupActivity, Snapshot, TopicActivity } from './snapshot.ts'

const UNKNOWN = '-'
const SHOWN_PROBLEMS_MAX = 3

const BROKER_COLUMNS = [
  rightColumn<BrokerActivity>('BROKER', ({ brokerId }) => brokerId),
  leftColumn<BrokerActivity>('STATE', ({ state }) => state),
  rightColumn<BrokerActivity>('LEADS', ({ leaderCount }) => leaderCount),
  rightColumn<BrokerActivity>('RECORDS/S', ({ recordsPerSecond }) => formatRate(recordsPerSecond)),
  rightColumn<BrokerActivity>('SIZE', ({ logBytes }) => formatBytes(logBytes)),
  rightColumn<BrokerActivity>('FREE', ({ diskFreeBytes, diskBytes }) =>
    diskBytes === 0 ? UNKNOWN : `${formatBytes(diskFreeBytes)} of ${formatBytes(diskBytes)}`,
  ),
]
const TOPIC_COLUMNS = [
  leftColumn<TopicActivity>('TOPIC', ({ topic }) => topic),
  rightColumn<TopicActivity>('PARTITIONS', ({ partitionCount }) => partitionCount),
  rightColumn<TopicActivity>('RECORDS/S', ({ recordsPerSecond }) => formatRate(recordsPerSecond)),
  rightColumn<TopicActivity>('SIZE', ({ logBytes }) => formatBytes(logBytes)),
]
const GROUP_COLUMNS = [
  leftColumn<GroupActivity>('GROUP', ({ groupId }) => groupId),
  leftColumn<GroupActivity>('STATE', ({ state }) => state),
  rightColumn<GroupActivity>('MEMBERS', ({ memberCount }) => memberCount),
  rightColumn<GroupActivity>('LAG', ({ lagRecords }) => (lagRecords === null ? UNKNOWN : formatCount(lagRecords))),
  rightColumn<GroupActivity>('BEHIND', ({ lagMs }) => (lagMs === null ? UNKNOWN : formatDuration(lagMs))),
  leftColumn<GroupActivity>('STUCK ON', ({ stuckOn }) => stuckOn ?? ''),
]

/** @param remark text to append to the first line, such as the error of the last refresh. */
export function renderTop(snapshot: Snapshot, at: Date, remark: string | null): string {
  const { clusterId, problems, recordsPerSecond, brokers, topics, groups } = snapshot
  const time = at.toISOString().slice(11, 19)
  const more = problems.length > SHOWN_PROBLEMS_MAX ? [`and ${problems.length - SHOWN_PROBLEMS_MAX} more`] : []
  const health = problems.length === 0 ? ['no known problems'] : [...problems.slice(0, SHOWN_PROBLEMS_MAX), ...more]
  return [
    `${time} UTC  cluster ${clusterId}  ${formatRate(recordsPerSecond)} records/s${remark === null ? '' : `  ${remark}`}`,
    ...health,
    '',
    renderTable(BROKER_COLUMNS, brokers),
    renderTable(TOPIC_COLUMNS, topics),
    renderTable(GROUP_COLUMNS, groups),
  ].join('\n')
}

function formatRate(recordsPerSecond: number | null): string {
  return recordsPerSecond === null ? UNKNOWN : formatCount(Math.round(recordsPerSecond))
}
