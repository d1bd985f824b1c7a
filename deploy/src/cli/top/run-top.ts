/**
 * `stratalog top`: shows cluster activity periodically. On a terminal it redraws the screen; otherwise it prints one
 * JSON object per line.
 */

import { type AdminClient, delay, isStratalogError } from '@stratalog/client'
import { formatCount } from '@stratalog/proto'
import { FREE_COLUMN } from '../cluster/broker-table.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { LiveScreen } from '../output/live-screen.ts'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import {
  type BrokerActivity,
  type ClusterSample,
  type GroupActivity,
  type Snapshot,
  snapshotOf,
  type TopicActivity,
} from './snapshot.ts'

const UNKNOWN = '-'
const SHOWN_PROBLEMS_MAX = 3

const BROKER_COLUMNS = [
  rightColumn<BrokerActivity>('BROKER', ({ brokerId }) => brokerId),
  leftColumn<BrokerActivity>('STATE', ({ state }) => state),
  rightColumn<BrokerActivity>('LEADS', ({ leaderCount }) => leaderCount),
  rightColumn<BrokerActivity>('RECORDS/S', ({ recordsPerSecond }) => formatRate(recordsPerSecond)),
  rightColumn<BrokerActivity>('SIZE', ({ logBytes }) => formatBytes(logBytes)),
  FREE_COLUMN,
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

interface TopOptions extends ClusterOptions {
  /** Refresh interval in ms. */
  readonly interval: number
  /** Maximum number of rows in the topic table and in the group table. */
  readonly rows: number
  /** Number of refreshes before exiting; `undefined` = until Ctrl-C. */
  readonly count?: number
}

export async function runTop(options: TopOptions): Promise<void> {
  using shutdown = new ShutdownSignal()
  await withClient(options, ({ admin }) => refreshLoop(admin, options, shutdown.signal))
}

/**
 * Samples and prints the cluster at each interval. After the first successful sample, a retriable error does not stop
 * the loop, and is shown only on a terminal. All other errors are thrown.
 */
async function refreshLoop(admin: AdminClient, options: TopOptions, signal: AbortSignal): Promise<void> {
  const { interval, rows, count = Number.POSITIVE_INFINITY, output } = options
  const isInteractive = output === 'table' && process.stdout.isTTY === true
  using screen = new LiveScreen(process.stdout)
  let previousSample: ClusterSample | null = null
  for (let refreshCount = 1; !signal.aborted; refreshCount++) {
    try {
      const sample = await sampleCluster(admin, signal)
      const snapshot = snapshotOf(sample, previousSample, rows)
      if (isInteractive) screen.draw(renderTop(snapshot, new Date(), null))
      else writeOutput(`${JSON.stringify({ atMs: Date.now(), ...snapshot })}\n`)
      previousSample = sample
    } catch (error) {
      if (signal.aborted) return
      if (!isStratalogError(error) || !error.retriable || previousSample === null) throw error
      const remark = `retrying: ${error.code}: ${error.message}`
      if (isInteractive) screen.draw(renderTop(snapshotOf(previousSample, null, rows), new Date(), remark))
    }
    if (refreshCount >= count) return
    await delay(interval, signal).catch(() => undefined)
  }
}

async function sampleCluster(admin: AdminClient, signal: AbortSignal): Promise<ClusterSample> {
  const [cluster, partitions, { groups }] = await Promise.all([
    admin.describeCluster({ signal }),
    admin.describePartitions({}, { signal }),
    admin.listGroups({ signal, withProgress: true, retryTimeoutMs: 0 }),
  ])
  return { atMs: performance.now(), cluster, partitions, groups }
}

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
