/** Reads one topic: the current snapshot of its table, if it has one, and the records after the table's checkpoint. */

import { join } from 'node:path'
import { openStore } from '@stratalog/bucket'
import type { TableInfo } from '@stratalog/client'
import type { PartitionOffsetRange, ReplayGap, ReplaySplit, SourceTopic } from '@stratalog/consumer'
import {
  BUILT_IN_COLUMNS,
  clusterLog,
  DiskKeyCache,
  EMPTY_VIEW,
  type FileOrigin,
  hasKeySchemaVersions,
  hasMovedKeys,
  hasMovedKeysIn,
  type Omission,
  omissionError,
  planRound,
  randomId,
  runRowTask,
  schemasOf,
  settledBounds,
  TASK_RECORD_COUNT,
  type TableView,
  UpsertRounds,
  upsertColumns,
  withDeclaredFields,
  withPartitioning,
} from '@stratalog/consumer/tables'
import { type Checkpoint, checkTopic, parseTableLocation } from '@stratalog/iceberg'
import { TIMESTAMP_FIELD_ID } from '@stratalog/iceberg/write'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { DEFAULT_TABLE_SETTINGS } from '@stratalog/proto/table-settings'
import type { Warning } from '../../diagnostics/warning.ts'
import { overlaps, regionOfRange } from '../query/selection.ts'
import { currentFiles, type FileSet, LOCAL_FILES, temporaryFile } from './current-files.ts'
import { latestRows, withoutPruning } from './latest-rows.ts'
import { explainWriteError, type LogFiles, type LogPart, planTasks, readLog } from './log-files.ts'
import { mergeRanges, offsetCountOf } from './log-ranges.ts'
import { PositionDeletes } from './position-deletes.ts'
import type { LogContext } from './read-context.ts'
import {
  divergenceWarnings,
  expiryWarning,
  type Gap,
  gapWarnings,
  missingKeysWarning,
  rejectedWarnings,
  upsertGaps,
} from './read-warnings.ts'
import { findHead, localFileOf, type TableFiles, TableSnapshot } from './table-snapshot.ts'
import type { ReadRequest, TopicData, TopicSource } from './topic-data.ts'
import { aliasOf } from './topic-view.ts'

interface OpenTable {
  readonly checkpoint: Checkpoint
  readonly snapshot: TableSnapshot
  /** The log up to the tail's end. It shows which keys remain, if compaction has removed unread tombstones. */
  readonly logRanges: readonly PartitionOffsetRange[]
  readonly tail: LogPart
  readonly gaps: readonly Gap[]
}

export function logSource(context: LogContext): TopicSource {
  const { source, signal } = context
  const readers = new Map<string, TopicReader>()
  let names: Promise<string[]> | undefined
  return {
    async names() {
      names ??= source.topicNames?.({ signal })
      return [...new Set(await names)]
    },
    acceptsIds: source.kind === 'bucket',
    async read(name, request) {
      const reader = readers.get(name) ?? (await openReader(name, context))
      readers.set(name, reader)
      return await reader.read(request)
    },
  }
}

async function openReader(name: string, context: LogContext): Promise<TopicReader> {
  const { source, client, signal } = context
  const topic = await source.topic(name, { signal })
  const selected = [{ ...topic, selected: topic.partitions }]
  const { partitions, omissions } = await settledBounds(source, selected, () => context.allowsIncomplete, { signal })
  const ranges = partitions.map(({ topic, topicId, partition, logStartOffset, visibleEnd }) => {
    return { topic, topicId, partition, startOffset: logStartOffset, endOffset: visibleEnd }
  })
  const [info = null] = (await client?.admin.tables.list({ topics: [name] }, { signal })) ?? []
  const latest = context.latest ?? info?.mode === 'upsert'
  const { configs = {} } = (await client?.metadata.topic(name, { signal })) ?? {}
  const ownEnvelope = configs['table.envelope'] === 'debezium' ? 'debezium' : 'none'
  const envelope = latest ? (context.envelope ?? info?.envelope ?? ownEnvelope) : 'none'
  return new TopicReader(name, topic, ranges, omissions, info, { ...context, latest, envelope })
}

class TopicReader {
  readonly #topic: SourceTopic
  readonly #info: TableInfo | null
  readonly #context: LogContext
  readonly #wholeLog: LogPart
  readonly #omissions: readonly Omission[]
  /** The partitions whose first records were deleted. */
  readonly #cutPartitions: readonly number[]
  readonly #openedAtMs = Date.now()
  /** Undefined until it is opened; null if only the log is read. */
  #table: OpenTable | null | undefined

  constructor(
    name: string,
    topic: SourceTopic,
    ranges: readonly PartitionOffsetRange[],
    omissions: readonly Omission[],
    info: TableInfo | null,
    context: LogContext,
  ) {
    this.#topic = topic
    this.#omissions = omissions
    this.#info = info
    this.#context = context
    const columns = withDeclaredFields(BUILT_IN_COLUMNS, info?.fields ?? '')
    this.#wholeLog = { name, ranges: mergeRanges(ranges), columns }
    this.#cutPartitions = ranges.flatMap(({ partition, startOffset }) => (startOffset > 0 ? partition : []))
    const needsLog = info?.mode === 'upsert' && !context.latest
    this.#table = info !== null && context.usesTables && !needsLog ? undefined : null
  }

  async read(given: ReadRequest): Promise<TopicData> {
    const context = this.#context
    const { topic } = this.#topic
    const files = await this.#readTable(given)
    const request = this.#widened(given)
    const omission = this.#omissions.find((each) => overlaps(request.selection, regionOfRange(each)))
    if (omission !== undefined)
      throw omissionError(
        omission,
        'To omit those records, give --allow-incomplete, or exclude them by _partition and _offset.',
      )
    const { tail = this.#wholeLog, gaps = [], checkpoint, snapshot } = this.#table ?? {}
    const isUpsert = snapshot?.isUpsert ?? context.envelope === 'debezium'
    const runsRounds = isUpsert && !this.#isTableCurrent
    const rowBudget = Math.max(0, request.rowBudget - (files?.rowCount ?? 0))
    // An empty selection needs only the columns.
    const base = request.selection.length > 0 ? (this.#table ?? null) : null
    const log = runsRounds
      ? await upsertLog(tail, base, context)
      : await readLog(tail, { ...request, rowBudget }, context)
    // A decoded tombstone also has a value in `_rest`, but the checkpoint does not count it.
    const tableRestCount = checkpoint
      ? Math.min(files!.restCount, checkpoint.misfitCount + checkpoint.rejectedCount)
      : 0
    const sets = files === null || runsRounds ? [log] : [files, log]
    const { columns, queries, misfitChange } = await currentFiles(sets, log.columns, context)
    const compacted = (checkpoint?.completeAtMs ?? null) === null ? [] : log.compacted
    const data: TopicData = {
      columns,
      query: queries.join(' UNION ALL '),
      isCutShort: log.isCutShort || files?.isCutShort === true,
      unseenOffsetCount: log.unseenOffsetCount,
      restCount: tableRestCount + log.misfitCount + log.rejectedCount + misfitChange,
      omitsRows: isUpsert || Boolean(files?.deletes),
      warnings: [
        ...gapWarnings(topic, [...gaps, ...log.skipped, ...compacted], request.selection, context.latest === true),
        ...(isUpsert ? this.#upsertWarnings(log, base !== null) : []),
      ],
      report: { topic, table: files?.report ?? null, log: log.report },
    }
    if (isUpsert) return data
    if (!context.latest) return this.#withoutExpired(data)
    const lacksTombstones = log.compacted.length > 0
    const history = {
      gaps: checkpoint?.gaps ?? [],
      cutPartitions: this.#cutPartitions,
      keyTypes: log.keyTypes,
      lacksTombstones,
      hasMovedKeys: lacksTombstones && (await mayHaveOldRecords(tail.name, context)),
    }
    return this.#withoutExpired(await latestRows(context.engine, data, queries, history))
  }

  /** @param isOnTable whether the log's records were applied to the table, rather than to an empty one. */
  #upsertWarnings(log: LogFiles, isOnTable: boolean): Warning[] {
    const { topic } = this.#topic
    const { checkpoint, snapshot } = this.#table ?? {}
    const sources = isOnTable || snapshot === undefined ? (log.sources ?? snapshot!.sources) : snapshot.sources
    return [
      ...divergenceWarnings(topic, sources, snapshot !== undefined),
      ...(this.#cutPartitions.length > 0 && !checkpoint?.offsets.length ? [missingKeysWarning(topic)] : []),
      ...rejectedWarnings(topic, (checkpoint?.rejectedCount ?? 0) + log.rejectedCount, this.#context.envelope),
    ]
  }

  /** Whether the table's rows are exactly the current ones. */
  get #isTableCurrent(): boolean {
    return this.#table?.snapshot.isUpsert === true && this.#table.tail.ranges.length === 0
  }

  #widened(request: ReadRequest): ReadRequest {
    return this.#context.latest && !this.#isTableCurrent ? withoutPruning(request) : request
  }

  /** The result must not depend on whether a row comes from the log, or on when the writer removes its file. */
  #withoutExpired(data: TopicData): TopicData {
    const { usesTables, latest } = this.#context
    const retentionMs = this.#info?.retentionMs ?? -1
    if (retentionMs < 0 || !usesTables) return data
    const isExpired = `epoch_ms(${aliasOf(TIMESTAMP_FIELD_ID)}) < ${this.#openedAtMs - retentionMs}`
    const warnings = [...data.warnings, ...(latest ? [expiryWarning(this.#topic.topic, retentionMs)] : [])]
    return { ...data, query: `FROM (${data.query}) WHERE (${isExpired}) IS NOT TRUE`, omitsRows: true, warnings }
  }

  /** Returns null if the whole log is to be read instead. */
  async #readTable(request: ReadRequest, isRetry = false): Promise<TableFiles | null> {
    if (this.#table === null) return null
    try {
      this.#table ??= await this.#openTable(this.#info!)
      return (await this.#table?.snapshot.read(this.#topic.topic, this.#widened(request), this.#context)) ?? null
    } catch (error) {
      if (!isStratalogError(error) || this.#context.signal.aborted) throw error
      // The snapshot may have expired since it was opened.
      if (error.code === 'OBJECT_NOT_FOUND' && !isRetry) {
        this.#table = undefined
        return await this.#readTable(request, true)
      }
      await this.#fallBackToLog(error)
      return null
    }
  }

  /** Returns null if no writer has created the table yet. */
  async #openTable(info: TableInfo): Promise<OpenTable | null> {
    const { client, signal } = this.#context
    if (info.location === null)
      throw info.error ?? new StratalogError('TABLE_NOT_FOUND', 'its location is not disclosed')
    const location = parseTableLocation(info.location)
    const head = await findHead(location, signal)
    if (head === null && info.state === 'pending') return null
    if (head === null) throw new StratalogError('TABLE_NOT_FOUND', `${location.url} has no table on this host`)
    const checkpoint = checkTopic(location, head, this.#topic)
    const snapshot = new TableSnapshot(location, head)
    snapshot.checkRows(this.#context)
    // The writer's own plan for its next commit, which also detects a log that has lost records and reused their offsets.
    const log = clusterLog(client!, () => ({ ...this.#topic, partitionCount: this.#topic.partitions.length }), signal)
    const plan = await planRound(log, checkpoint, { taskCount: 1, taskBytes: Number.POSITIVE_INFINITY })
    if (plan.error !== null) throw plan.error
    const ranges = plan.tasks.flat().map(({ topic, topicId, partition, startOffset, endOffset }) => {
      return { topic, topicId, partition, startOffset, endOffset }
    })
    const columns = withDeclaredFields(snapshot.columns, info.fields ?? '')
    const tail = { name: this.#wholeLog.name, ranges: mergeRanges(ranges), columns }
    const { topic, topicId } = this.#topic
    const logRanges = plan.ends.flatMap((end, partition) =>
      end instanceof Error
        ? []
        : { topic, topicId, partition, startOffset: end.logStartOffset, endOffset: end.visibleEnd },
    )
    const gaps = snapshot.isUpsert
      ? upsertGaps(checkpoint.gaps, plan.gaps, head.metadata)
      : [...checkpoint.gaps, ...plan.gaps]
    return { snapshot, checkpoint, tail, logRanges, gaps }
  }

  /** Throws unless the log still has all records that the table can have. */
  async #fallBackToLog(cause: StratalogError): Promise<void> {
    const { client, reporter, signal } = this.#context
    const { topic } = this.#topic
    // A user who may not read the settings cannot rule out compaction.
    const configs = await client!.admin.describeTopicConfig(topic, { signal }).catch(() => null)
    const isUncompacted = configs?.some(({ key, value }) => key === 'cleanup.policy' && !value.includes('compact'))
    const message = `the table of ${topic} cannot be used: ${cause.message}`
    if (this.#table?.snapshot.hasDeletes && !this.#table.snapshot.isUpsert) {
      const hint = `The log may have records that another engine has deleted from the table. Give --no-table to query it anyway. ${cause.hint}`
      throw new StratalogError(cause.code, message, { topic, hint, metadata: cause.metadata, cause })
    }
    if (this.#cutPartitions.length > 0 || !isUncompacted) {
      const isUnknown = configs === null && this.#cutPartitions.length === 0
      const reason = isUnknown ? ' (ruling that out needs DescribeConfigs on the topic)' : ''
      const hint = `The log may lack records that the table has${reason}. Give --no-table to query only the log. ${cause.hint}`
      throw new StratalogError(cause.code, message, { topic, hint, metadata: cause.metadata, cause })
    }
    const hint = 'the log still has all records and was read instead; --no-table skips the attempt'
    reporter.warn({ code: 'TABLE_NOT_USED', message, hint })
    this.#table = null
  }
}

/**
 * Applies a log's records to an upsert table, or to an empty one, with the writer's rounds. New files are temporary.
 * All files of the table must have been read, and the result includes them.
 * Errors: those of `readLog` and of the table's store.
 */
async function upsertLog(tail: LogPart, base: OpenTable | null, context: LogContext): Promise<LogFiles> {
  const { directory, parallelism, skipCorrupt, reporter, signal, envelope = 'none' } = context
  const target = { location: { kind: 'directory', path: directory }, baseVersion: 0 } as const
  const { pool, bytes } = await planTasks(tail.name, tail.ranges, context)
  let bytesRead = 0
  using _progress = reporter.showReading(tail.name, bytes, () => Math.min(bytes, bytesRead))
  const onRead = (count: number): void => {
    bytesRead += count
  }
  const pathOf = (key: string): string => base?.snapshot.localPathOf(key) ?? join(directory, key)
  const origin: FileOrigin = { urlOf: pathOf, read: (key, range) => LOCAL_FILES.read(pathOf(key), range) }
  const store = openStore(target.location)
  const keyCache = new DiskKeyCache(directory)
  const rounds = new UpsertRounds({
    url: directory,
    store,
    keyCache,
    parallelism,
    runRowTask: (task, baseVersion) => runRowTask(task, { store, baseVersion, signal }, origin),
    encode: (request) => pool.encode(target, request, signal, onRead),
    randomId,
    // A query does not wait for the second event of a key change.
    nowMs: () => Number.POSITIVE_INFINITY,
  })
  try {
    let view = (await base?.snapshot.loadView(rounds, store, signal)) ?? EMPTY_VIEW
    let columns = withPartitioning(upsertColumns(tail.columns, envelope), { ...DEFAULT_TABLE_SETTINGS, mode: 'upsert' })
    const logRanges = base?.logRanges.map(splitOf) ?? []
    const totals = { misfitCount: 0, rejectedCount: 0, skipped: [] as ReplayGap[] }
    for (let remaining = tail.ranges; remaining.length > 0;) {
      const ranges = firstShare(remaining, parallelism * TASK_RECORD_COUNT)
      const { tasks } = await planTasks(tail.name, ranges, context)
      const unfinished = rangesAfter(remaining, ranges).map(({ partition }) => partition)
      const committedId = columns.lastColumnId
      const request = {
        tasks,
        parallelism,
        columns,
        committedId,
        skipCorrupt,
        onDeleted: 'skip',
        upsert: envelope,
      } as const
      const applied = await rounds.apply(view, {
        request,
        baseVersion: 0,
        unfinished,
        isBehind: unfinished.length > 0,
        isCaughtUp: unfinished.length === 0,
        gaps: base?.checkpoint.gaps ?? [],
        logRanges,
        hasMovedKeys: () => mayHaveOldRecords(tail.name, context),
      })
      view = applied.view
      columns = applied.encoded.columns
      totals.misfitCount += applied.encoded.misfitCount
      totals.rejectedCount += applied.encoded.rejectedCount
      totals.skipped.push(...applied.encoded.deleted)
      remaining = rangesAfter(remaining, ranges, applied.heldAt)
    }
    const files = await filesOf(view, pathOf, context)
    const state = { columns, sources: view.sources, keyTypes: [], compacted: [], isCutShort: false }
    return { ...files, ...totals, ...state, unseenOffsetCount: 0, report: reportOf(tail, bytes) }
  } catch (error) {
    throw explainWriteError(error, directory)
  } finally {
    await keyCache.close()
    await store.close()
  }
}

async function mayHaveOldRecords(
  name: string,
  { client, source, schemaRegistry, signal }: LogContext,
): Promise<boolean> {
  if (await hasKeySchemaVersions(await schemasOf(source, schemaRegistry, signal), name, signal)) return true
  if (client !== null) return await hasMovedKeys(client, name, signal)
  const settings = await source.settings?.(await source.topic(name, { signal }), { signal })
  return await hasMovedKeysIn(source, name, { ...settings?.inheritedConfigs, ...settings?.configs }, signal)
}

function reportOf({ ranges }: LogPart, bytes: number): LogFiles['report'] {
  const offsetCount = offsetCountOf(ranges)
  const partitions = ranges.map(({ partition }) => partition)
  return { partitions, offsetCount, totalOffsetCount: offsetCount, bytes, sampleOffsetCount: 0 }
}

function splitOf(range: PartitionOffsetRange): ReplaySplit {
  return { ...range, id: '', bytes: 0, leaderEpoch: null, hosts: [] }
}

/** Returns the same share of each range, with about `offsetCount` offsets in total. */
function firstShare(ranges: readonly PartitionOffsetRange[], offsetCount: number): PartitionOffsetRange[] {
  const share = Math.min(1, offsetCount / offsetCountOf(ranges))
  return ranges.map((range) => ({ ...range, endOffset: range.startOffset + Math.ceil(offsetCountOf([range]) * share) }))
}

/** @param heldAt by partition, the offset at which a round has stopped before the end of its share. */
function rangesAfter(
  ranges: readonly PartitionOffsetRange[],
  shares: readonly PartitionOffsetRange[],
  heldAt?: ReadonlyMap<number, number>,
): PartitionOffsetRange[] {
  return mergeRanges(
    ranges.map((range, index) => ({ ...range, startOffset: heldAt?.get(range.partition) ?? shares[index]!.endOffset })),
  )
}

async function filesOf({ files }: TableView, pathOf: (key: string) => string, context: LogContext): Promise<FileSet> {
  const deleteFiles = new Set(files.flatMap(({ deletes }) => deletes.map(({ key }) => pathOf(key))))
  const localPaths = new Map(files.map(({ path, key }) => [path, pathOf(key)]))
  return {
    files: files.map(({ key, record, written }) =>
      written ? temporaryFile(written, context.directory) : localFileOf(record!, pathOf(key)),
    ),
    deletes: await PositionDeletes.collect([...deleteFiles], localPaths, context),
  }
}
