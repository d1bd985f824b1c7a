/**
 * Applies ranges of a topic to a view of its upsert table. It writes files but commits nothing, so queries use it too.
 * Each record with a value is written as a row, and position deletes then remove all but the last one of each key.
 */
import type { TableMetadata, TableStorage } from '@stratalog/iceberg'
import { ownFileAt, tombstoneFileKey } from '@stratalog/iceberg/write'
import { mapConcurrently, type TableGap } from '@stratalog/proto'
import type { OffsetRange } from '../../replay/gap.ts'
import { type ReplaySplit, splitId } from '../../replay/manifest.ts'
import { type Changes, joinChanges } from '../columns/changes.ts'
import { OFFSET, ROW, TIMESTAMP } from '../columns/key-entries.ts'
import { hasKeyVersions } from '../columns/key-identity.ts'
import { POSITION_FIELD, type TableColumns } from '../columns/table-columns.ts'
import type { EncodeRequest, EncodeResult } from '../files/encode-splits.ts'
import { type EncodedTopic, type EncodeTopicRequest, encodeTopic } from '../files/encode-topic.ts'
import { ChangedKeys } from './changed-keys.ts'
import { KeyMap, type KeyMapParts } from './key-map.ts'
import { Resolution } from './resolution.ts'
import { findEarlyChanges, findHolds, precedes } from './source-order.ts'
import { olderThan, type RowTest, SourceRows } from './source-rows.ts'
import {
  type Loss,
  type SourceState,
  uncheckedSnapshots,
  withDivergence,
  withEvents,
  withKeyTypes,
  withLosses,
  withTable,
} from './source-state.ts'
import {
  type LiveFile,
  loadView,
  newFile,
  partitionOf,
  referenceTo,
  type TableFile,
  type TableView,
  truncationsOf,
} from './table-view.ts'

interface FileMarks {
  /** One for each row. */
  readonly bits: Uint8Array
  /** Of the file's rows. */
  readonly offsets: { first: number; last: number }
}

/** Finds the rows of a partition whose tombstones compaction has removed: the log no longer has their keys. */
class LoggedRows {
  readonly #map: KeyMap
  readonly #marks = new Map<LiveFile, FileMarks>()

  constructor(map: KeyMap) {
    this.#map = map
  }

  async addFile(file: LiveFile): Promise<void> {
    const offsets = { first: Number.POSITIVE_INFINITY, last: -1 }
    await this.#map.scan(file, null, (entries, at) => {
      offsets.first = Math.min(offsets.first, entries[at + OFFSET]!)
      offsets.last = Math.max(offsets.last, entries[at + OFFSET]!)
    })
    this.#marks.set(file, { bits: new Uint8Array(Math.ceil(file.rowCount / 8)), offsets })
  }

  /**
   * Marks the rows that have the key of one of a range's records. It also marks the rows of those records themselves,
   * because a key looks different once its schema is deleted.
   */
  async mark({ startOffset, endOffset }: OffsetRange, records: Float64Array): Promise<void> {
    const keys = new ChangedKeys(records)
    if (keys.count === 0) return
    const timestamps = new Float64Array(endOffset - startOffset).fill(Number.NaN)
    for (let record = 0; record < keys.count; record++) {
      timestamps[keys.get(record, OFFSET) - startOffset] = keys.get(record, TIMESTAMP)
    }
    for (const [file, { bits, offsets }] of this.#marks) {
      const markRow = (entries: Float64Array, at: number): void => {
        bits[entries[at + ROW]! >> 3]! |= 1 << (entries[at + ROW]! & 7)
      }
      await this.#map.scan(file, keys, markRow)
      if (offsets.last < startOffset || offsets.first >= endOffset) continue
      await this.#map.scan(file, null, (entries, at) => {
        if (timestamps[entries[at + OFFSET]! - startOffset] === entries[at + TIMESTAMP]) markRow(entries, at)
      })
    }
  }

  has(file: LiveFile, row: number): boolean {
    return (this.#marks.get(file)!.bits[row >> 3]! & (1 << (row & 7))) !== 0
  }
}

export interface UpsertParts extends KeyMapParts {
  readonly url: string
  readonly encode: (request: EncodeRequest, baseVersion: number) => Promise<EncodeResult>
  readonly randomId: () => string
  readonly nowMs: () => number
}

export interface UpsertRound {
  /** Its splits are ordered by partition, then offset. */
  readonly request: EncodeTopicRequest
  readonly baseVersion: number
  /** The partitions that may have records after the round, including unavailable and uncommitted ones. */
  readonly unfinished: readonly number[]
  /** The records that partitions have lost just before their splits. */
  readonly losses?: readonly Loss[]
  /** The table's gaps, including those of this round. */
  readonly gaps?: readonly Pick<TableGap, 'cause' | 'partition'>[]
  /** Whether all partitions are available, and the round reads them to their ends. */
  readonly isCaughtUp: boolean
  /** Called only if the round has missed tombstones. */
  readonly hasMovedKeys?: (() => Promise<boolean>) | undefined
  /** Whether the next round follows at once. */
  readonly isBehind: boolean
  /** The whole log of each partition that is available. */
  readonly logRanges: readonly ReplaySplit[]
}

export interface AppliedRound {
  readonly view: TableView
  readonly encoded: EncodedTopic
  /** The offsets at which partitions have stopped before the end of their splits. */
  readonly heldAt: ReadonlyMap<number, number>
  /** The number of new rows that lack a value for a placeholder. */
  readonly unresolvedCount: number
  readonly keylessCount: number
}

/** Bounds the memory of a round, which has an entry for each record. */
export const TASK_RECORD_COUNT = 250_000
const FILL_ROW_COUNT = 20_000
/** A new delete file absorbs those of up to this many rows, and those of up to twice its own. */
const SMALL_DELETE_ROW_COUNT = 1024
/** A topic that always has an open transaction is never read to its end. */
const TOMBSTONE_FILE_COUNT_MAX = { behind: 4096, current: 64 }
/** A smaller tombstone file is absorbed by the next one. */
const TOMBSTONE_FILE_BYTES = 1024 * 1024
const KEY_FIELD_LIST_COUNT_MAX = 8
const FILES_IN_FLIGHT_MAX = 8

/** The name of a delete file has the time of its oldest delete in place of a layout. That of another engine counts as old. */
export function deletedSinceMs(deletes: readonly TableFile[]): number {
  return Math.min(...deletes.map(({ path }) => Number.parseInt(ownFileAt(path)?.layout ?? '0', 16)))
}

export class UpsertRounds {
  readonly keys: KeyMap
  readonly #parts: UpsertParts

  constructor(parts: UpsertParts) {
    this.#parts = parts
    this.keys = new KeyMap(parts)
  }

  /** See {@link loadView}. */
  load(storage: TableStorage, metadata: TableMetadata): Promise<TableView> {
    return loadView(storage, metadata, this.#parts.runRowTask)
  }

  /** Prepares the search for a view's rows. It ends with the next round. */
  async rowsOf(view: TableView, columns: TableColumns): Promise<SourceRows> {
    await this.keys.follow(view, columns.fields.find(({ name }) => name === POSITION_FIELD)?.id)
    return new SourceRows(this.keys, this.#parts.runRowTask, view, columns)
  }

  /** Deletes the rows that pass the test. */
  async without(view: TableView, columns: TableColumns, test: RowTest, baseVersion: number): Promise<TableView> {
    const rows = await this.rowsOf(view, columns)
    const files: LiveFile[] = []
    for (const file of view.files)
      files.push(...(await this.#deleteRows(file, await rows.find(file, test), baseVersion)))
    return { ...view, files }
  }

  async #followSources(
    base: SourceState,
    round: UpsertRound,
    encoded: EncodedTopic,
    changes: Changes,
  ): Promise<SourceState> {
    const nowMs = this.#parts.nowMs()
    const deleted = encoded.deleted.map((gap): Loss => ({ ...gap, cause: 'deleted' }))
    // A rebuild does not remove a row whose record is still in the log, in another partition or with an earlier schema.
    const hasOldRecords = async (): Promise<boolean | undefined> =>
      hasKeyVersions([...base.keyTypes, ...changes.keyTypes]) || (await round.hasMovedKeys?.())
    const missed = encoded.compacted.length > 0 && (await hasOldRecords()) ? encoded.compacted : []
    const compacted = missed.map((gap): Loss => ({ ...gap, cause: 'compacted' }))
    const sources = withLosses(base, [...(round.losses ?? []), ...deleted, ...compacted], nowMs, changes)
    return round.request.upsert === 'debezium'
      ? withEvents(sources, changes, nowMs)
      : withKeyTypes(sources, changes.keyTypes, nowMs)
  }

  /** Applies the truncations that `view` has in addition to those of `base`. */
  async #truncate(base: TableView, view: TableView, columns: TableColumns, baseVersion: number): Promise<TableView> {
    const known = truncationsOf(base)
    const added = new Map([...truncationsOf(view)].filter(([name, place]) => place !== known.get(name)))
    if (added.size === 0) return view
    let hasUnknownRows = false
    const isTruncated: RowTest = (place, table) => {
      const preceded = (name: string): boolean => added.has(name) && precedes(place, added.get(name)!)
      hasUnknownRows ||= table === null && !added.has('') && [...added.keys()].some(preceded)
      return preceded('') || (table !== null && preceded(table))
    }
    const truncated = await this.without(view, columns, isTruncated, baseVersion)
    if (!hasUnknownRows) return truncated
    const reason = `${[...added.keys()][0]} was truncated, but rows of an earlier release do not name their source table`
    return { ...truncated, sources: withDivergence(view.sources, reason, this.#parts.nowMs()) }
  }

  /** Counts the rows that each new snapshot lacks. */
  async #checkSnapshots(view: TableView, columns: TableColumns, { gaps = [] }: UpsertRound): Promise<TableView> {
    const snapshots = uncheckedSnapshots(view.sources)
    if (snapshots.size === 0) return view
    const counts = await (await this.rowsOf(view, columns)).count(view.files, olderThan(snapshots, gaps))
    let { sources } = view
    for (const [name, snapshot] of snapshots) {
      const check = { olderCount: counts.get(name) ?? 0, atMs: this.#parts.nowMs() }
      sources = withTable(sources, name, { snapshot: { ...snapshot, check } })
    }
    return { ...view, sources }
  }

  /**
   * Calls must not overlap.
   * @param mayShorten whether partitions that are ahead of the others may stop early.
   */
  async apply(base: TableView, round: UpsertRound, mayShorten: boolean = round.isBehind): Promise<AppliedRound> {
    const { baseVersion, unfinished, isBehind, logRanges } = round
    const { encoded, heldAt } = await this.#encode(round)
    const changes = joinChanges(encoded.changes)
    const keyFields = [...new Set([...base.keyFields, ...changes.keyFields])].slice(-KEY_FIELD_LIST_COUNT_MAX)
    const followed = { ...base, keyFields, sources: await this.#followSources(base.sources, round, encoded, changes) }
    await this.rowsOf(followed, encoded.columns)
    const truncated = await this.#truncate(base, followed, encoded.columns, baseVersion)
    const added = encoded.files.map((file) => newFile(this.#parts.url, file))
    const resolution = new Resolution(truncated, added, changes)
    await resolution.resolve(this.keys)
    const early = findEarlyChanges(changes.entries, mayShorten ? resolution.withoutLocalSource : [], unfinished)
    if (early.size > 0) {
      const request = { ...round.request, tasks: tasksUntil(round.request, early), columns: encoded.columns }
      const rest = { unfinished: [...unfinished, ...early.keys()], isCaughtUp: false }
      const shorter = await this.apply(base, { ...round, request, ...rest }, false)
      return { ...shorter, heldAt: new Map([...early, ...shorter.heldAt]) }
    }
    const filled = await this.#fill(resolution, encoded.columns, baseVersion)
    const remaining = await mapConcurrently([...resolution.files.entries()], FILES_IN_FLIGHT_MAX, ([index, file]) =>
      this.#deleteRows(file, resolution.deleted[index]!, baseVersion),
    )
    let files = [...remaining.flat(), ...filled.files]
    const unverified = new Set([...base.unverified, ...encoded.compacted.map(({ partition }) => partition)])
    for (const range of isBehind ? [] : logRanges) {
      if (unverified.delete(range.partition)) files = await this.#rebuild(files, range, round)
    }
    const isComplete = unfinished.length === 0 && heldAt.size === 0
    const tombstones = isComplete ? [] : await this.#keep(base.tombstones, resolution.tombstones, baseVersion)
    const countMax = Math.max(base.tombstones.length, TOMBSTONE_FILE_COUNT_MAX[isBehind ? 'behind' : 'current'])
    const reason = doubtOf(round, changes, resolution)
    const view = {
      ...truncated,
      sources: withDivergence(truncated.sources, reason, this.#parts.nowMs()),
      files,
      dangling: [],
      tombstones: tombstones.slice(-countMax),
      unverified: [...unverified],
      skippedDeletes: resolution.skippedDeletes,
    }
    return {
      view: round.isCaughtUp && heldAt.size === 0 ? await this.#checkSnapshots(view, encoded.columns, round) : view,
      encoded,
      heldAt,
      unresolvedCount: resolution.unresolvedCount + filled.unresolvedCount,
      keylessCount: changes.keylessCount,
    }
  }

  async #encode(round: UpsertRound): Promise<Pick<AppliedRound, 'encoded' | 'heldAt'>> {
    const { request, baseVersion, unfinished, isBehind } = round
    const encode = (task: EncodeRequest): Promise<EncodeResult> => this.#parts.encode(task, baseVersion)
    const startMs = this.#parts.nowMs()
    const encoded = await encodeTopic(request, encode)
    const hasKeyChanges = encoded.changes.some(({ keyChanges }) => keyChanges.length > 0)
    const heldAt = findHolds(joinChanges(hasKeyChanges ? encoded.changes : []), unfinished, startMs)
    const tasks = tasksUntil(request, heldAt)
    // If all partitions wait although the log has more records, they wait for events that it has lost.
    if (heldAt.size === 0 || (tasks.length === 0 && isBehind)) return { encoded, heldAt: new Map() }
    return { encoded: await encodeTopic({ ...request, tasks, columns: encoded.columns }, encode), heldAt }
  }

  async #fill(
    resolution: Resolution,
    columns: TableColumns,
    baseVersion: number,
  ): Promise<{ readonly files: LiveFile[]; readonly unresolvedCount: number }> {
    const { url, runRowTask, parallelism } = this.#parts
    const files = resolution.files.map(referenceTo)
    const batches: Resolution['fills'][] = []
    // In this order, a batch reads few of the earlier files.
    for (const fill of resolution.fills.sort(
      (a, b) => a.file - b.file || a.sources.at(-1)!.file - b.sources.at(-1)!.file,
    )) {
      const batch = batches.at(-1)
      if (batch?.[0]?.file === fill.file && batch.length < FILL_ROW_COUNT) batch.push(fill)
      else batches.push([fill])
    }
    const results = await mapConcurrently(batches, parallelism, (fills) =>
      runRowTask({ type: 'fill', files, fills, columns }, baseVersion),
    )
    return {
      files: results.flatMap((result) => result.files.map((file) => newFile(url, file))),
      unresolvedCount: results.reduce((sum, result) => sum + result.unresolvedCount, 0),
    }
  }

  /** Adds the entries of deleted keys to the tombstone files. Within a file, the newest come first. */
  async #keep(fileKeys: readonly string[], entries: Float64Array, baseVersion: number): Promise<readonly string[]> {
    if (entries.length === 0) return fileKeys
    const { store, randomId } = this.#parts
    const last = fileKeys.length === 0 ? [] : [await store.get(fileKeys.at(-1)!)]
    const absorbed = last.filter(({ length }) => length < TOMBSTONE_FILE_BYTES)
    const key = tombstoneFileKey(baseVersion, randomId())
    await store.put(key, Buffer.concat([Buffer.from(entries.buffer), ...absorbed]))
    return [...fileKeys.slice(0, fileKeys.length - absorbed.length), key]
  }

  /** Deletes a partition's rows whose keys its log no longer has, unless retention has removed their records. */
  async #rebuild(
    files: readonly LiveFile[],
    log: ReplaySplit,
    { request, baseVersion }: UpsertRound,
  ): Promise<LiveFile[]> {
    const own = files.filter((file) => partitionOf(file) === log.partition)
    const logged = new LoggedRows(this.keys)
    for (const file of own) await logged.addFile(file)
    let logStart = log.startOffset
    for (let start = log.startOffset; start < log.endOffset && own.length > 0; start += TASK_RECORD_COUNT) {
      const tasks = [partOf(log, start, start + TASK_RECORD_COUNT)]
      const read = await encodeTopic({ ...request, tasks, readsOnlyKeys: true }, (task) =>
        this.#parts.encode(task, baseVersion),
      )
      logStart = Math.max(logStart, ...read.deleted.map(({ endOffset }) => endOffset))
      await logged.mark(tasks[0]![0]!, read.changes[0]!.entries)
    }
    const remaining = files.filter((file) => partitionOf(file) !== log.partition)
    for (const file of own) {
      const rows: number[] = []
      await this.keys.scan(file, null, (entries, at) => {
        if (entries[at + OFFSET]! >= logStart && !logged.has(file, entries[at + ROW]!)) rows.push(entries[at + ROW]!)
      })
      remaining.push(...(await this.#deleteRows(file, rows, baseVersion)))
    }
    return remaining
  }

  /** Returns nothing if no row remains. A file has few delete files, because their sizes grow geometrically. */
  async #deleteRows(file: LiveFile, added: readonly number[], baseVersion: number): Promise<LiveFile[]> {
    if (added.length === 0) return [file]
    const { url, runRowTask, nowMs } = this.#parts
    const mayBeEmpty = file.deletes.reduce((sum, { rowCount }) => sum + rowCount, added.length) >= file.rowCount
    if (mayBeEmpty && (await this.keys.deletedRows(file, added)).length === file.rowCount) return []
    const absorbed: TableFile[] = []
    let count = added.length
    for (const each of file.deletes.toSorted((a, b) => a.rowCount - b.rowCount)) {
      if (ownFileAt(each.path) === null || each.rowCount > Math.max(SMALL_DELETE_ROW_COUNT, 2 * count)) continue
      absorbed.push(each)
      count += each.rowCount
    }
    const rows = await this.keys.deletedRows({ ...file, deletes: absorbed }, added)
    const sinceMs = Math.floor(Math.min(nowMs(), deletedSinceMs(absorbed), Number.MAX_SAFE_INTEGER))
    const layout = Math.max(sinceMs, 0).toString(16).padStart(16, '0')
    const { path, partition } = file
    const deleteFile = newFile(
      url,
      await runRowTask({ type: 'write-deletes', path, partition, rows, layout }, baseVersion),
    )
    await this.keys.addDeletes(file, deleteFile, rows)
    return [{ ...file, deletes: [...file.deletes.filter((each) => !absorbed.includes(each)), deleteFile] }]
  }
}

/** Returns why the round's rows may be wrong or incomplete; null if they are right. */
function doubtOf({ losses = [] }: UpsertRound, changes: Changes, resolution: Resolution): string | null {
  if (resolution.isFilledFrom(new Set([...changes.incomplete, ...losses.map(({ partition }) => partition)])))
    return 'unchanged large values were taken from earlier rows, but the log has lost records that may have changed them'
  return changes.keylessCount > 0 ? 'records without a key have no row' : null
}

function tasksUntil({ tasks }: EncodeTopicRequest, endOffsets: ReadonlyMap<number, number>): ReplaySplit[][] {
  return tasks
    .map((splits) => splits.flatMap((split) => partOf(split, split.startOffset, endOffsets.get(split.partition))))
    .filter((splits) => splits.length > 0)
}

/** Returns nothing if the part is empty. */
function partOf(split: ReplaySplit, startOffset: number, endMax: number = split.endOffset): ReplaySplit[] {
  const endOffset = Math.min(split.endOffset, endMax)
  const id = splitId(split.topic, split.partition, startOffset, endOffset)
  return startOffset < endOffset ? [{ ...split, id, startOffset, endOffset }] : []
}
