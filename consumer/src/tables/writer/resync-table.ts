/** Plans the repair of an upsert table, and has a writer carry it out. */
import { type Client, delay } from '@stratalog/client'
import {
  type Checkpoint,
  checkTopic,
  divergenceOf,
  loadHead,
  parseTableLocation,
  summarizeTable,
  type TableHead,
  tableModeOf,
} from '@stratalog/iceberg'
import type { TableContext } from '@stratalog/iceberg/write'
import { asStratalogError, StratalogError, type TableDivergence, type TableInfo } from '@stratalog/proto'
import { hasMovedKeys } from '../../moved-keys.ts'
import { columnsOfTable } from '../columns/table-columns.ts'
import { DiskKeyCache } from '../files/key-cache.ts'
import { type RunRowTask, runRowTask } from '../files/row-tasks.ts'
import { KeyMap } from '../upserts/key-map.ts'
import { sourcesOf } from '../upserts/source-properties.ts'
import { olderThan, type RowTest, SourceRows } from '../upserts/source-rows.ts'
import { type Snapshot, type SourceState, wholeSnapshots } from '../upserts/source-state.ts'
import { loadView } from '../upserts/table-view.ts'
import { type ResyncRequest, requestResync } from './resync-request.ts'
import { runTableWriter } from './run-writer.ts'
import { openTableContext } from './table-context.ts'
import type { TableWriterOptions } from './writer-options.ts'

export interface ResyncPlan {
  readonly rowCount: number
  /** Without an envelope, it includes the rows that only return to an earlier value. */
  readonly droppedCount: number
  /** The rows of other source tables than those of the snapshots. */
  readonly otherCount: number
  /** Empty without an envelope. The time is that of the first record. */
  readonly snapshots: readonly { readonly table: string; readonly startMs: number }[]
}

export interface ResyncOptions extends Pick<TableWriterOptions, 'schemaRegistry' | 'catalog'> {
  /** Whether the table stays as it is, and only stops being diverged. */
  readonly accepts: boolean
  /** Nothing is changed if it rejects. */
  readonly confirm: (plan: ResyncPlan) => Promise<void>
}

export interface ResyncResult {
  readonly rowCount: number
  readonly divergence: TableDivergence | null
  /** Why the writer has failed after the repair, such as in the update of another catalog. */
  readonly writerError: StratalogError | null
}

/** A producer may deliver a snapshot's last row before the rows that it has batched for other partitions. */
const SETTLING_MS = 2000
const SNAPSHOT_HINT =
  'Take a new snapshot with Debezium, wait until it has ended, and try again (docs/current-state-tables.md). An incremental snapshot does not mark its end.'

/**
 * Errors: INVALID_REQUEST for an append table, or without a complete snapshot; INVALID_PARTITIONS; TABLE_NOT_FOUND;
 * OUTPUT_IN_USE; those of a writer.
 */
export async function resyncTable(client: Client, topic: string, options: ResyncOptions): Promise<ResyncResult> {
  const { accepts, confirm, ...writerOptions } = options
  const info = await client.admin.tables.describe(topic)
  if (info.location === null) throw new StratalogError('TOPIC_AUTHORIZATION_FAILED', `a resync needs Read on ${topic}`)
  if (info.mode !== 'upsert') {
    const hint = 'To rebuild it, set table.location to an empty location.'
    throw new StratalogError('INVALID_REQUEST', `the table of ${topic} is an append table`, { topic, hint })
  }
  await using table = openTableContext(parseTableLocation(info.location), () => Number.POSITIVE_INFINITY)
  /** A running writer may overtake this one, and do the same work. */
  const catchUp = async (): Promise<{ head: TableHead; error: StratalogError | null }> => {
    const run = runTableWriter(client, { ...writerOptions, topics: [topic], once: true, onIncomplete: 'ignore' })
    const error = await run.then(() => null, asStratalogError)
    const head = await loadHead(table.store)
    if (head === null) throw error ?? new StratalogError('TABLE_NOT_FOUND', `there is no table at ${table.url}`)
    return { head, error }
  }
  if (info.partitions.length > 1 && info.envelope === 'debezium' && !accepts) await delay(SETTLING_MS)
  const before = await catchUp()
  const snapshots = accepts ? new Map() : usableSnapshots(before.head, before.error)
  const { plan, request } = await planResync({ client, info, table, head: before.head }, snapshots, accepts)
  await confirm(plan)
  const isRequested = await requestResync(table, request)
  const { head, error } = await catchUp()
  if (sourcesOf(head.metadata).resyncId === request.id)
    return { rowCount: summarizeTable(head).rowCount, divergence: divergenceOf(head.metadata), writerError: error }
  const cause = error ?? new StratalogError('OUTPUT_IN_USE', `other writers keep committing to ${table.url}`)
  const hint = `The request is stored, and the table's writer applies it at its next commit. ${cause.hint}`
  throw isRequested ? new StratalogError(cause.code, cause.message, { topic, hint, cause }) : cause
}

interface Target {
  readonly client: Client
  readonly info: TableInfo
  readonly table: TableContext
  readonly head: TableHead
}

function usableSnapshots({ metadata }: TableHead, writerError: StratalogError | null): Map<string, Snapshot> {
  const sources = sourcesOf(metadata)
  const snapshots = new Map([...wholeSnapshots(sources)].filter(([, { check }]) => check !== undefined))
  if (snapshots.size > 0 || tableModeOf(metadata).envelope === 'none') return snapshots
  const message = `the table cannot be repaired yet: ${whyNoSnapshot(sources)}`
  throw writerError ?? new StratalogError('INVALID_REQUEST', message, { hint: SNAPSHOT_HINT })
}

function whyNoSnapshot({ tables }: SourceState): string {
  const snapshots = [...tables.values()].flatMap(({ snapshot }) => snapshot ?? [])
  if (snapshots.length === 0) return 'its writer has seen no snapshot'
  const isUnfinished = snapshots.some(({ hasLast, isOutdated }) => !hasLast && !isOutdated)
  return isUnfinished
    ? 'the latest snapshot has not ended'
    : 'the latest snapshot precedes a change or a loss of records'
}

async function planResync(
  target: Target,
  snapshots: ReadonlyMap<string, Snapshot>,
  accepts: boolean,
): Promise<{ readonly plan: ResyncPlan; readonly request: ResyncRequest }> {
  const { info, table, head } = target
  const { rowCount } = summarizeTable(head)
  const checkpoint = checkTopic(table, head, info)
  const listed = [...snapshots].map(([name, { startMs }]) => ({ table: name, startMs }))
  const wanted = [...snapshots].map(([name, { endMs }]) => [name, endMs] as const)
  const request = { id: table.randomId(), snapshots: wanted, startOffsets: null, accepts }
  if (accepts) return { plan: { rowCount, droppedCount: 0, otherCount: 0, snapshots: [] }, request }
  const logStarts = await offsetsAt(target, 'earliest')
  const isPlain = info.envelope === 'none'
  if (isPlain) await assertRebuildable(target, logStarts)
  const isDropped = isPlain ? notInLog(logStarts, checkpoint) : olderThan(snapshots, checkpoint.gaps)
  const isOther: RowTest = (_, name) => !isPlain && (name === null || !snapshots.has(name))
  const [droppedCount = 0, otherCount = 0] = await countRows(target, [isDropped, isOther])
  const plan = { rowCount, droppedCount, otherCount, snapshots: listed }
  if (isPlain || otherCount > 0) return { plan, request: { ...request, startOffsets: isPlain ? logStarts : null } }
  const startOffsets = await startOffsetsOf(target, [...snapshots.values()], checkpoint)
  if (startOffsets.every((offset, partition) => offset >= logStarts[partition]!))
    return { plan, request: { ...request, startOffsets } }
  const message = 'the table cannot be repaired: the log no longer has the latest snapshot'
  throw new StratalogError('INVALID_REQUEST', message, { hint: SNAPSHOT_HINT })
}

async function assertRebuildable({ client, info: { topic } }: Target, logStarts: readonly number[]): Promise<void> {
  if (!(await hasMovedKeys(client, topic))) return
  const { configs } = await client.metadata.topic(topic)
  if (!configs['cleanup.policy']?.includes('compact') && logStarts.every((offset) => offset === 0)) return
  const text = `the table of ${topic} cannot be rebuilt: partitions were added, so the log may have old values of deleted keys`
  const hint = 'Keep its rows with --accept, or see docs/keys.md#added-partitions.'
  throw new StratalogError('INVALID_PARTITIONS', text, { topic, hint })
}

function notInLog(logStarts: readonly number[], { gaps }: Checkpoint): RowTest {
  return ({ partition, offset, timestamp }) =>
    offset < (logStarts[partition] ?? Number.POSITIVE_INFINITY) ||
    gaps.some(
      (gap) =>
        gap.cause === 'truncated' &&
        gap.partition === partition &&
        offset >= gap.startOffset &&
        offset < gap.endOffset &&
        timestamp < gap.foundAtMs,
    )
}

/** In a partition without rows of the snapshots, the records that follow them begin at their end. */
async function startOffsetsOf(
  target: Target,
  snapshots: readonly Snapshot[],
  { offsets }: Checkpoint,
): Promise<number[]> {
  const later = await offsetsAt(target, { timestamp: Math.min(...snapshots.map(({ endMs }) => endMs)) })
  return later.map((offset, partition) =>
    Math.min(
      offset,
      offsets[partition] ?? 0,
      ...snapshots.flatMap(({ startOffsets }) => startOffsets[partition] ?? []),
    ),
  )
}

async function offsetsAt(
  { client, info }: Target,
  position: 'earliest' | { readonly timestamp: number },
): Promise<number[]> {
  const queries = info.partitions.map(({ partition }) => ({ topic: info.topic, partition, position }))
  return (await client.admin.listOffsets(queries)).map(({ error, offset, logStartOffset }) => {
    if (error !== null) throw error
    return position === 'earliest' ? logStartOffset : (offset ?? Number.POSITIVE_INFINITY)
  })
}

async function countRows({ table, head }: Target, tests: readonly RowTest[]): Promise<number[]> {
  const { store } = table
  const { signal } = new AbortController()
  const keyCache = new DiskKeyCache()
  const parts = { store, keyCache, parallelism: 1 }
  const run: RunRowTask = (task, baseVersion) => runRowTask(task, { store, baseVersion, signal })
  try {
    const view = await loadView(table, head.metadata, run)
    const rows = new SourceRows(new KeyMap({ ...parts, runRowTask: run }), run, view, columnsOfTable(head.metadata))
    const counts: number[] = []
    for (const test of tests) counts.push([...(await rows.count(view.files, test)).values()].reduce((a, b) => a + b, 0))
    return counts
  } finally {
    await keyCache.close()
  }
}
