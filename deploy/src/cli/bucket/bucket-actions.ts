/** `stratalog bucket status` and `stratalog bucket sync`. */
import type {
  BucketBroker,
  BucketDescription,
  BucketRequestCount,
  SyncedPartition,
  TieredPartition,
  TieredStatus,
} from '@stratalog/client'
import { formatCount } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { printDocument, printListing } from '../output/printer.ts'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { withJsonError } from './error-json.ts'

function statusColumn(title: string, cell: (status: TieredStatus) => string | number): Column<TieredPartition> {
  return rightColumn(title, ({ status }) => (status === null ? '?' : cell(status)))
}

const PARTITION_COLUMNS: readonly Column<TieredPartition>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('PARTITION', ({ partition }) => partition),
  rightColumn('LEADER', ({ leaderId }) => leaderId ?? 'none'),
  statusColumn('LOG START', ({ logStartOffset }) => logStartOffset),
  statusColumn('LOCAL START', ({ localStartOffset }) => localStartOffset),
  statusColumn('REMOTE END', ({ remoteEndOffset }) => remoteEndOffset ?? '-'),
  statusColumn('IN BUCKET', ({ remoteBytes }) => formatBytes(remoteBytes)),
  statusColumn('OBJECTS', ({ objectCount }) => formatCount(objectCount)),
  statusColumn('PENDING', ({ pendingBytes }) => formatBytes(pendingBytes)),
  statusColumn('AGE', ({ pendingBytes, pendingAgeMs }) => (pendingBytes === 0 ? '-' : formatDuration(pendingAgeMs))),
  leftColumn('STATE', stateOf),
]

const BROKER_COLUMNS: readonly Column<BucketBroker>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  leftColumn('BUCKET', ({ usage }) => usage?.url ?? '-'),
  rightColumn('MEMORY', ({ usage }) => (usage === null ? '-' : formatBytes(usage.memoryBytes))),
]

const REQUEST_COLUMNS: readonly Column<BucketRequestCount>[] = [
  leftColumn('REQUEST', ({ kind }) => kind.toUpperCase()),
  leftColumn('OUTCOME', ({ outcome }) => outcome),
  rightColumn('COUNT', ({ count }) => formatCount(count)),
  rightColumn('TRANSFERRED', ({ bytes }) => formatBytes(bytes)),
]

const SYNC_COLUMNS: readonly Column<SyncedPartition>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('PARTITION', ({ partition }) => partition),
  rightColumn('REMOTE END', ({ remoteEndOffset }) => remoteEndOffset),
  leftColumn('STATE', ({ hasOpenTransaction }) => (hasOpenTransaction ? 'synced up to an open transaction' : 'synced')),
]

export async function showBucketStatus(topic: string | undefined, options: ClusterOptions): Promise<void> {
  const description = await withClient(options, ({ admin }) => admin.bucket.describe({ topic }))
  const data = { ...description, brokers: description.brokers.map(withJsonError) }
  printDocument(data, () => renderStatus(description), options.output)
}

export async function syncBucket(
  topic: string | undefined,
  options: ClusterOptions & { readonly overwrite?: true; readonly yes?: true },
): Promise<void> {
  const { overwrite, yes } = options
  if (overwrite) {
    if (topic === undefined) throw usageError('--overwrite needs a topic', 'name the topic whose uploads have stopped')
    const warning = `This permanently deletes the records of ${topic} in the bucket that its logs lack or contradict. Export them first with \`stratalog replay\`.`
    const declinedMessage = `--overwrite permanently deletes records of ${topic} from the bucket, so nothing was changed`
    await confirm({ warning, name: topic, declinedMessage }, yes === true)
  }
  const synced = await withClient(options, ({ admin }) =>
    admin.bucket.sync({ topic, overwrite }, { timeoutMs: options.timeout }),
  )
  printListing(synced, SYNC_COLUMNS, options.output)
}

function stateOf({ problems, isUploadEnabled }: TieredPartition): string {
  if (problems.length > 0) return 'problem'
  return isUploadEnabled ? 'ok' : 'uploads disabled'
}

function renderStatus({ partitions, brokers }: BucketDescription): string {
  const requests = totalRequests(brokers)
  const problems = [
    ...brokers.flatMap(({ brokerId, error, usage }) => {
      if (error === null) return (usage?.problems ?? []).map((problem) => `broker ${brokerId}: ${problem}`)
      return error.message.startsWith(`broker ${brokerId} `) ? error.message : `broker ${brokerId}: ${error.message}`
    }),
    ...partitions.flatMap(({ topic, partition, problems }) => problems.map((each) => `${topic}-${partition}: ${each}`)),
  ]
  return [
    renderTable(PARTITION_COLUMNS, partitions),
    ...(brokers.some(({ usage }) => usage !== null) ? [renderTable(BROKER_COLUMNS, brokers)] : []),
    ...(requests.length > 0 ? [renderTable(REQUEST_COLUMNS, requests)] : []),
    ...(problems.length > 0 ? [problems.map((problem) => `problem: ${escapeLine(problem)}\n`).join('')] : []),
  ].join('\n')
}

/** Sums the requests of all brokers by kind and outcome. */
function totalRequests(brokers: readonly BucketBroker[]): BucketRequestCount[] {
  const totals = new Map<string, BucketRequestCount>()
  for (const { kind, outcome, count, bytes } of brokers.flatMap(({ usage }) => usage?.requests ?? [])) {
    const key = `${kind} ${outcome}`
    const before = totals.get(key)
    totals.set(key, { kind, outcome, count: count + (before?.count ?? 0), bytes: bytes + (before?.bytes ?? 0) })
  }
  return [...totals.keys()].sort().map((key) => totals.get(key)!)
}
