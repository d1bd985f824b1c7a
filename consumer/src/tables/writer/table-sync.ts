/**
 * The steps that keep one table current. Each step begins at the table's head, so nothing needs recovery after a
 * failure, and any number of writers may run them. All I/O goes through the interfaces that are passed in.
 */

import {
  type Checkpoint,
  checkMode,
  checkTopic,
  currentSnapshot,
  divergenceOf,
  loadHead,
  type TableGap,
  type TableHead,
  type TableMode,
  type TopicIdentity,
  tableModeOf,
  withGaps,
} from '@stratalog/iceberg'
import {
  type Append,
  append,
  checkConditionalWrites,
  checkWritable,
  eraseDeletedEntries,
  expireIfDue,
  FileMerger,
  FileRewriter,
  type MergeFiles,
  openTable,
  ownFileAt,
  partitionSourceIds,
  RowExpirer,
  repairHint,
  sweep,
  type TableContext,
} from '@stratalog/iceberg/write'
import type { StratalogError, TableSettings } from '@stratalog/proto'
import { checkTableSettings } from '@stratalog/proto/table-settings'
import { upsertColumns } from '../columns/changes.ts'
import { columnChanges } from '../columns/column-changes.ts'
import { declarationConflict, parseDeclaredFields, withDeclaredFields } from '../columns/evolve-columns.ts'
import { misspelledFields } from '../columns/misspelled-fields.ts'
import { isChangeInProgress, isOutdated, withChangeCompleted } from '../columns/revisions.ts'
import { schemaUpdateOf } from '../columns/schema-update.ts'
import { BUILT_IN_COLUMNS, columnsOfTable, isSameColumns, type TableColumns } from '../columns/table-columns.ts'
import type { EncodeRequest, EncodeResult } from '../files/encode-splits.ts'
import { encodeTopic } from '../files/encode-topic.ts'
import type { KeyCache } from '../files/key-cache.ts'
import { rewriteAll } from '../files/rewrite-all.ts'
import type { RewriteRequest, RewriteResult } from '../files/rewrite-files.ts'
import type { RunRowTask } from '../files/row-tasks.ts'
import { partitionConflict, partitionFieldsOf, withPartitioning } from '../partitions/partition-fields.ts'
import { UpsertMaintenance } from '../upserts/upsert-maintenance.ts'
import { TASK_RECORD_COUNT, UpsertRounds } from '../upserts/upsert-rounds.ts'
import { planRound, type RoundLimits, type RoundPlan } from './plan-round.ts'
import { extendTrails } from './round-trails.ts'
import type { TableEvent } from './table-events.ts'
import type { TopicLog } from './topic-log.ts'
import { hasDeferredWork, type RoundFiles, UpsertCommit } from './upsert-round.ts'

export interface TableSyncParts {
  readonly topic: TopicIdentity
  readonly table: TableContext
  readonly log: TopicLog
  readonly limits: RoundLimits
  /** Returns the value of `table.fields`. */
  readonly declaredFields: () => string
  readonly settings: () => TableSettings
  readonly encode: (request: EncodeRequest, baseVersion: number) => Promise<EncodeResult>
  readonly merge: MergeFiles
  readonly rewrite: (request: RewriteRequest, baseVersion: number) => Promise<RewriteResult>
  readonly runRowTask: RunRowTask
  readonly keyCache: KeyCache
  /** No file is deleted unless it resolves. */
  readonly beforeSweep?: () => Promise<void>
  readonly onEvent: (event: TableEvent) => void
}

export interface RoundResult {
  /** The latest known head. */
  readonly head: TableHead
  /** `lost` means that another commit came first, or that the outcome is unknown. */
  readonly outcome: 'current' | 'behind' | 'lost'
  /** Set if a partition was left out, or if `table.fields` or `table.partition.by` cannot be applied. */
  readonly error: StratalogError | null
}

interface PlannedRound {
  readonly base: TableHead
  readonly checkpoint: Checkpoint
  /** The time before the log's ends were queried. */
  readonly startMs: number
  readonly plan: RoundPlan
}

interface WrittenRound extends Append, Pick<RoundFiles, 'findings'> {
  /** All gaps of the round. The checkpoint has only the latest ones. */
  readonly gaps: readonly TableGap[]
  readonly countsBefore: NonNullable<RoundFiles['counts']>
}

/** A file keeps deleted rows for the retention of snapshots, but no longer than this. */
const PURGE_DELAY_MS_MAX = 86_400_000

export class TableSync {
  readonly #parts: TableSyncParts
  readonly #merger: FileMerger
  readonly #rewriter: FileRewriter
  readonly #expirer: RowExpirer
  readonly #upserts: UpsertRounds
  readonly #upsertMaintenance: UpsertMaintenance
  /** Settles once the steps that have asked for a turn have ended. */
  #lastTurn: Promise<unknown> = Promise.resolve()
  /** The declared fields that were reported as misspelled. */
  readonly #reportedFields = new Set<string>()
  #isStoreChecked = false
  /** Of the last round's table; null before the first round. */
  #tableUuid: string | null = null
  #divergenceReason: string | null = null

  constructor(parts: TableSyncParts) {
    this.#parts = parts
    this.#merger = new FileMerger(parts.table, parts.merge)
    this.#rewriter = new FileRewriter(parts.table)
    this.#expirer = new RowExpirer(parts.table)
    const parallelism = parts.limits.taskCount
    this.#upserts = new UpsertRounds({ ...parts, ...parts.table, parallelism })
    this.#upsertMaintenance = new UpsertMaintenance(parts.table, this.#upserts, parts.merge, parallelism)
  }

  /** Creates the table if necessary, and commits the records that it lacks, up to the limits of a round. */
  round(): Promise<RoundResult> {
    return this.#parts.settings().mode === 'upsert' ? this.#inTurn(() => this.#round()) : this.#round()
  }

  /** The rounds and the maintenance of an upsert table would fail each other's commits, so they take turns. */
  #inTurn<Result>(step: () => Promise<Result>): Promise<Result> {
    const result = this.#lastTurn.then(step)
    this.#lastTurn = result.catch(() => {})
    return result
  }

  /** Runs a step of an upsert table's maintenance on the head that it has when its turn comes. */
  #maintainInTurn(base: TableHead, step: (head: TableHead) => Promise<TableHead | null>): Promise<TableHead | null> {
    return this.#inTurn(async () => {
      const head = await loadHead(this.#parts.table.store)
      return head?.metadata['table-uuid'] === base.metadata['table-uuid'] ? await step(head) : null
    })
  }

  async #round(): Promise<RoundResult> {
    const { table } = this.#parts
    // Until the append has registered its base version, this writer's own maintenance must not raise the fence.
    const planning = { baseVersion: 0 }
    table.pendingWork.add(planning)
    let planned: PlannedRound
    try {
      planned = await this.#plan()
    } finally {
      table.pendingWork.delete(planning)
    }
    const { base, checkpoint, plan, startMs } = planned
    const { isBehind } = plan
    const completeAtMs = isBehind || plan.error !== null ? checkpoint.completeAtMs : startMs
    const resultOf = (head: TableHead, outcome: RoundResult['outcome']): RoundResult => {
      this.#reportDivergence(head)
      return { head, outcome, error: plan.error ?? this.#settingsConflict(head) }
    }
    if (!this.#hasWork(base, checkpoint, plan, completeAtMs) && !hasDeferredWork(base, plan))
      return resultOf(base, 'current')
    let written: WrittenRound | undefined
    const head = await append(table, base, async () => {
      written = await this.#write(base, { ...checkpoint, completeAtMs }, plan)
      return written
    })
    if (head === null) return resultOf(base, 'lost')
    if (written!.schema !== null) this.#reportColumnChanges(base, head)
    this.#report(head, written!, isBehind)
    this.#reportMisspelledFields(head, written!)
    return resultOf(head, isBehind ? 'behind' : 'current')
  }

  /** Gives some of the outdated files the current columns. Returns the new head; null if nothing was changed. */
  rewrite(base: TableHead): Promise<TableHead | null> {
    if (!isUpsert(base)) return this.#rewrite(base, this.#rewriter)
    return this.#maintainInTurn(base, (head) => this.#rewrite(head, this.#upsertMaintenance))
  }

  async #rewrite(base: TableHead, rewriter: Pick<FileRewriter, 'rewrite'>): Promise<TableHead | null> {
    const { topic, limits, rewrite, onEvent } = this.#parts
    const columns = columnsOfTable(base.metadata)
    let hasEvolved = false
    const head = await rewriter.rewrite(base, {
      isOutdated: ({ file_path, upper_bounds }) =>
        isOutdated(
          columns,
          ownFileAt(file_path)?.layout ?? '',
          (id) => upper_bounds?.find(({ key }) => key === id)?.value,
        ),
      rewrite: async (files) => {
        const result = await rewriteAll(files, columns, limits.taskCount, (request) => rewrite(request, base.version))
        hasEvolved = 'fields' in result
        return 'fields' in result ? schemaUpdateOf(result) : result
      },
      finalSchema: isChangeInProgress(columns)
        ? schemaUpdateOf(withChangeCompleted(columns, partitionSourceIds(base.metadata)))
        : null,
    })
    if (head === null) return null
    const isComplete = !isChangeInProgress(columnsOfTable(head.metadata))
    if (hasEvolved) this.#reportColumnChanges(base, head)
    else onEvent({ type: 'rewritten', topic: topic.topic, version: head.version, isComplete })
    return head
  }

  /** Removes some of the rows that are beyond `table.retention.ms`. Returns the new head; null if nothing was changed. */
  async expire(base: TableHead): Promise<TableHead | null> {
    const { topic, table, limits, rewrite, onEvent } = this.#parts
    const settings = this.#parts.settings()
    if (settings.retentionMs === -1 || settings.mode !== 'append') return null
    checkMode(table, base, settings)
    const head = await this.#expirer.expire(base, settings.retentionMs, async (files, cutoffMs) => {
      const trim = (request: RewriteRequest): Promise<RewriteResult> => rewrite({ ...request, cutoffMs }, base.version)
      const result = await rewriteAll(files, columnsOfTable(base.metadata), limits.taskCount, trim)
      return 'fields' in result ? schemaUpdateOf(result) : result
    })
    if (head === null) return null
    if (head.metadata['current-schema-id'] !== base.metadata['current-schema-id']) this.#reportColumnChanges(base, head)
    else onEvent({ type: 'expired', topic: topic.topic, version: head.version })
    return head
  }

  /**
   * Merges some of the small files. Returns the new head; null if nothing was merged.
   * @param purgeUntilMs see {@link UpsertMaintenance.merge}.
   */
  async merge(base: TableHead, purgeUntilMs?: number): Promise<TableHead | null> {
    const head = isUpsert(base)
      ? await this.#maintainInTurn(base, (latest) => this.#upsertMaintenance.merge(latest, purgeUntilMs))
      : await this.#merger.merge(base)
    if (head !== null) this.#parts.onEvent({ type: 'merged', topic: this.#parts.topic.topic, version: head.version })
    return head
  }

  /** Writes the files of an upsert table again that have kept deleted rows for long enough. Returns the latest known head. */
  async #purge(base: TableHead): Promise<TableHead> {
    const { table } = this.#parts
    const untilMs = table.nowMs() - Math.min(table.snapshotRetentionMs(), PURGE_DELAY_MS_MAX)
    let head = base
    for (let next: TableHead | null = base; next !== null; next = await this.merge(head, untilMs)) head = next
    return head
  }

  /** Purges deleted rows, expires snapshots, and deletes the files that are no longer needed. */
  async sweep(base: TableHead): Promise<void> {
    const { topic, table, onEvent } = this.#parts
    let head = base
    try {
      if (isUpsert(base)) head = await this.#purge(base)
    } finally {
      head = await eraseDeletedEntries(table, await expireIfDue(table, head))
      await this.#parts.beforeSweep?.()
      const fileCount = await sweep(table, head)
      if (fileCount > 0) onEvent({ type: 'swept', topic: topic.topic, fileCount })
    }
  }

  async #plan(): Promise<PlannedRound> {
    const { topic, table, log, limits } = this.#parts
    const settings = this.#parts.settings()
    const conflict = checkTableSettings(settings)
    if (conflict !== null) throw conflict
    const base = await openTable(table, topic, schemaUpdateOf(this.#configured(BUILT_IN_COLUMNS, settings)), settings)
    const checkpoint = checkTopic(table, base, topic)
    checkMode(table, base, settings)
    checkWritable(table, base)
    this.#reportIfReplaced(base)
    if (!this.#isStoreChecked) await checkConditionalWrites(table, base)
    this.#isStoreChecked = true
    await repairHint(table, base)
    const startMs = table.nowMs()
    const roundLimits = isUpsert(base) ? upsertLimitsOf(limits) : limits
    return { base, checkpoint, startMs, plan: await planRound(log, checkpoint, roundLimits) }
  }

  /** Applies the current settings, but with the table's own mode, because the topic's can change during a round. */
  #configured(columns: TableColumns, { mode, envelope }: TableMode): TableColumns {
    const { declaredFields, settings } = this.#parts
    return withPartitioning(upsertColumns(withDeclaredFields(columns, declaredFields()), envelope), {
      ...settings(),
      mode,
    })
  }

  #settingsConflict({ metadata }: TableHead): StratalogError | null {
    const columns = columnsOfTable(metadata)
    // The first records may still bring the partition columns.
    const hasRows = currentSnapshot(metadata) !== null
    return declarationConflict(columns, this.#parts.declaredFields()) ?? (hasRows ? partitionConflict(columns) : null)
  }

  #reportDivergence({ metadata }: TableHead): void {
    const { reason = null } = divergenceOf(metadata) ?? {}
    if (reason !== null && reason !== this.#divergenceReason)
      this.#parts.onEvent({ type: 'diverged', topic: this.#parts.topic.topic, reason })
    this.#divergenceReason = reason
  }

  #reportIfReplaced({ metadata }: TableHead): void {
    const { topic, table, onEvent } = this.#parts
    const isReplaced = this.#tableUuid !== null && this.#tableUuid !== metadata['table-uuid']
    this.#tableUuid = metadata['table-uuid']
    if (isReplaced) onEvent({ type: 'replaced', topic: topic.topic, location: table.url })
  }

  #hasWork({ metadata }: TableHead, checkpoint: Checkpoint, plan: RoundPlan, completeAtMs: number | null): boolean {
    const columns = columnsOfTable(metadata)
    if (!isSameColumns(columns, this.#configured(columns, tableModeOf(metadata)))) return true
    if (plan.tasks.length > 0 || plan.gaps.length > 0) return true
    const endsBackfill = checkpoint.completeAtMs === null && completeAtMs !== null
    return endsBackfill || plan.offsets.some((offset, partition) => offset !== checkpoint.offsets[partition])
  }

  async #write(base: TableHead, checkpoint: Checkpoint, planned: RoundPlan): Promise<WrittenRound> {
    const { version, metadata } = base
    const { topic, table, log, limits, encode } = this.#parts
    const committed = columnsOfTable(metadata)
    const mode = tableModeOf(metadata)
    const request = {
      tasks: planned.tasks,
      parallelism: limits.taskCount,
      columns: this.#configured(committed, mode),
      committedId: committed.lastColumnId,
      onDeleted: 'skip',
    } as const
    const foundAtMs = table.nowMs()
    const unused = { ...BUILT_IN_COLUMNS, lastColumnId: committed.lastColumnId }
    const parts = { rounds: this.#upserts, table, log, limits: upsertLimitsOf(limits), base, checkpoint, foundAtMs }
    const written: RoundFiles = isUpsert(base)
      ? await new UpsertCommit({ ...parts, plan: planned, emptyColumns: this.#configured(unused, mode) }).write(request)
      : { encoded: await encodeTopic(request, (task) => encode(task, version)), plan: planned }
    const { encoded, plan, counts = checkpoint, ...upserted } = written
    const trails = await extendTrails(log, checkpoint, plan.advances, encoded.trails)
    // What compaction had removed before the backfill, the table never had, unless a key's previous partition has it.
    const isBackfill = checkTopic(table, base, topic).completeAtMs === null
    const isHarmless = encoded.compacted.length === 0 || (isBackfill && !(await log.hasMovedKeys?.()))
    const compacted = isHarmless ? [] : encoded.compacted
    const deleted = [...encoded.deleted, ...compacted].map(({ cause, partition, startOffset, endOffset }) => {
      return { cause: cause === 'compacted' ? cause : 'deleted', partition, startOffset, endOffset } as const
    })
    const isEmpty = currentSnapshot(metadata) === null && isChangeInProgress(encoded.columns)
    const columns = isEmpty ? withChangeCompleted(encoded.columns, partitionSourceIds(metadata)) : encoded.columns
    const gaps = [...plan.gaps, ...deleted].map((gap) => ({ ...gap, foundAtMs }))
    return {
      ...upserted,
      files: encoded.files,
      countsBefore: counts,
      gaps,
      schema: isSameColumns(committed, columns) ? null : schemaUpdateOf(columns),
      checkpoint: {
        ...withGaps(checkpoint, gaps),
        completeAtMs: (plan === planned ? checkpoint : checkTopic(table, base, topic)).completeAtMs,
        offsets: plan.offsets,
        leaderEpochs: plan.leaderEpochs,
        trails,
        rejectedCount: counts.rejectedCount + encoded.rejectedCount,
        misfitCount: counts.misfitCount + encoded.misfitCount,
      },
    }
  }

  #report({ version, metadata }: TableHead, written: WrittenRound, isBehind: boolean): void {
    const { files, checkpoint, gaps, countsBefore: before } = written
    const { onEvent } = this.#parts
    const { topic } = this.#parts.topic
    const { unresolvedCount = 0, keylessCount = 0 } = written.findings ?? {}
    const rowCountOf = (some: typeof files): number => some.reduce((sum, { rowCount }) => sum + rowCount, 0)
    if (unresolvedCount > 0) onEvent({ type: 'unavailable', topic, rowCount: unresolvedCount })
    for (const gap of gaps) onEvent({ type: 'gap', topic, gap })
    const unpartitioned = files.filter(({ partition }) => Object.keys(partition).length === 0)
    if (unpartitioned.length > 0 && partitionFieldsOf(columnsOfTable(metadata)).length > 0)
      onEvent({ type: 'unpartitioned', topic, rowCount: rowCountOf(unpartitioned) })
    onEvent({
      type: 'committed',
      topic,
      version,
      rowCount: rowCountOf(files),
      fileCount: files.length,
      rejectedCount: checkpoint.rejectedCount - before.rejectedCount - keylessCount,
      misfitCount: checkpoint.misfitCount - before.misfitCount - unresolvedCount,
      isBehind,
    })
  }

  #reportColumnChanges(base: TableHead, head: TableHead): void {
    const { topic, onEvent } = this.#parts
    for (const change of columnChanges(columnsOfTable(base.metadata), columnsOfTable(head.metadata))) {
      onEvent({ type: 'column-changed', topic: topic.topic, ...change })
    }
  }

  #reportMisspelledFields({ metadata }: TableHead, { files }: WrittenRound): void {
    const { topic, declaredFields, onEvent } = this.#parts
    const declared = parseDeclaredFields(declaredFields()).map(({ name }) => name)
    if (declared.length === 0) return
    for (const found of misspelledFields(declared, columnsOfTable(metadata), files)) {
      if (!this.#reportedFields.has(found.field)) onEvent({ type: 'misspelled', topic: topic.topic, ...found })
      this.#reportedFields.add(found.field)
    }
  }
}

function isUpsert({ metadata }: TableHead): boolean {
  return tableModeOf(metadata).mode === 'upsert'
}

function upsertLimitsOf(limits: RoundLimits): RoundLimits {
  return { taskRecordCount: TASK_RECORD_COUNT, ...limits }
}
