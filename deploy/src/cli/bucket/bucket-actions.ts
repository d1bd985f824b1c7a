/** `stratalog bucket check`, `status` and `sync`. */

import { type CheckResult, checkStore, openStore, parseBucketUrl } from '@stratalog/bucket'
import type {
  BucketBroker,
  BucketCheck,
  BucketDescription,
  BucketRequestCount,
  SyncedPartition,
  TieredPartition,
  TieredStatus,
} from '@stratalog/client'
import { formatCount, StratalogError } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import type { Command } from 'commander'
import { usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { printDocument, printListing } from '../output/printer.ts'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'

/** The key below which the test objects are written. */
const CHECK_DIRECTORY = 'checks'
const OUTPUT_OPTIONS: ReadonlySet<string> = new Set(['output', 'json'])

const STORE_COLUMNS: readonly Column<CheckResult>[] = [
  leftColumn('CHECK', ({ name }) => name),
  rightColumn('TIME', ({ durationMs }) => formatDuration(durationMs)),
  leftColumn('RESULT', ({ error }) => (error === null ? 'ok' : 'failed')),
]

const CHECK_COLUMNS: readonly Column<BucketCheck>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  leftColumn('BUCKET', ({ url }) => url ?? '-'),
  leftColumn('RESULT', ({ error }) => error?.message ?? 'ok'),
]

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
  options: ClusterOptions<'overwrite' | 'yes'>,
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

/** Prepares a result that carries an error for JSON output. */
function withJsonError({ error, ...fields }: { readonly error: StratalogError | null }): object {
  return { ...fields, error: error && { code: error.code, message: error.message, hint: error.hint } }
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

/**
 * `stratalog bucket check`: tests the cluster's bucket from every live broker, or the store at a URL from this machine.
 * The URL is never sent to a broker.
 * Prints the results. Errors: INVALID_CONFIG; the store's error from the first check that fails.
 */
export async function checkBucket(url: string | undefined, options: ClusterOptions, command: Command): Promise<void> {
  if (url === undefined) return await checkFromBrokers(options)
  const unused = command.options.find(
    (option) => !OUTPUT_OPTIONS.has(option.name()) && option.attributeName() in options,
  )
  if (unused !== undefined) {
    throw usageError(`${unused.long} has no effect with a URL`, "omit the URL to test the cluster's bucket")
  }
  const store = openStore(parseBucketUrl(url), { retryTimeoutMs: 0 })
  const results = await checkStore(store, CHECK_DIRECTORY).finally(() => store.close())
  printListing(results, STORE_COLUMNS, options.output, withJsonError)
  const failed = results.find(({ error }) => error !== null)
  if (failed !== undefined) throw failed.error
}

/** An unreachable broker is listed, but does not fail the check. */
async function checkFromBrokers(options: ClusterOptions): Promise<void> {
  const checks = await withClient(options, ({ admin }) => admin.bucket.check())
  printListing(checks, CHECK_COLUMNS, options.output, withJsonError)
  for (const { brokerId, error } of checks) {
    if (error === null || error.code === 'BROKER_NOT_AVAILABLE') continue
    const message = `broker ${brokerId} cannot use the bucket: ${error.message}`
    throw new StratalogError(error.code, message, { hint: error.hint })
  }
}
