/** Renders a snapshot of `stratalog top` as a page of text. */
import { formatCount } from '@stratalog/proto'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { left, renderTable, right } from '../output/table.ts'
import type { BrokerActivity, GroupActivity, Snapshot, TopicActivity } from './snapshot.ts'

const UNKNOWN = '-'
const PROBLEMS_MAX = 3

const BROKERS = [
  right<BrokerActivity>('BROKER', ({ brokerId }) => brokerId),
  left<BrokerActivity>('STATE', ({ state }) => state),
  right<BrokerActivity>('LEADS', ({ leaderCount }) => leaderCount),
  right<BrokerActivity>('RECORDS/S', ({ recordsPerSecond }) => rate(recordsPerSecond)),
  right<BrokerActivity>('SIZE', ({ logBytes }) => formatBytes(logBytes)),
  right<BrokerActivity>('FREE', ({ diskFreeBytes, diskBytes }) =>
    diskBytes === 0 ? UNKNOWN : `${formatBytes(diskFreeBytes)} of ${formatBytes(diskBytes)}`,
  ),
]
const TOPICS = [
  left<TopicActivity>('TOPIC', ({ topic }) => topic),
  right<TopicActivity>('PARTITIONS', ({ partitionCount }) => partitionCount),
  right<TopicActivity>('RECORDS/S', ({ recordsPerSecond }) => rate(recordsPerSecond)),
  right<TopicActivity>('SIZE', ({ logBytes }) => formatBytes(logBytes)),
]
const GROUPS = [
  left<GroupActivity>('GROUP', ({ groupId }) => groupId),
  left<GroupActivity>('STATE', ({ state }) => state),
  right<GroupActivity>('MEMBERS', ({ memberCount }) => memberCount),
  right<GroupActivity>('LAG', ({ lagRecords }) => (lagRecords === null ? UNKNOWN : formatCount(lagRecords))),
  right<GroupActivity>('BEHIND', ({ lagMs }) => (lagMs === null ? UNKNOWN : formatDuration(lagMs))),
  left<GroupActivity>('STUCK ON', ({ stuckOn }) => stuckOn ?? ''),
]

/** @param remark for example the error of the last refresh. */
export function renderTop(snapshot: Snapshot, at: Date, remark: string | null): string {
  const { clusterId, problems, recordsPerSecond, brokers, topics, groups } = snapshot
  const time = at.toISOString().slice(11, 19)
  const more = problems.length > PROBLEMS_MAX ? [`and ${problems.length - PROBLEMS_MAX} more`] : []
  const health = problems.length === 0 ? ['no problem known'] : [...problems.slice(0, PROBLEMS_MAX), ...more]
  return [
    `${time} UTC  cluster ${clusterId}  ${rate(recordsPerSecond)} records/s${remark === null ? '' : `  ${remark}`}`,
    ...health,
    '',
    renderTable(BROKERS, brokers),
    renderTable(TOPICS, topics),
    renderTable(GROUPS, groups),
  ].join('\n')
}

function rate(recordsPerSecond: number | null): string {
  return recordsPerSecond === null ? UNKNOWN : formatCount(Math.round(recordsPerSecond))
}
