/**
 * What an upsert table knows about its source, and whether it has *diverged*: whether its rows may differ from the
 * source in a way that no later event corrects. No side effects.
 *
 * Invariant: a divergence lasts until a resync, and only a snapshot that is later than its cause can end it.
 */
import { pluralize, type TableDivergence, type TableGap } from '@stratalog/proto'
import type { Changes } from '../columns/changes.ts'
import { ENTRY_LENGTH, OFFSET, PARTITION, type Place, TIMESTAMP } from '../columns/key-entries.ts'
import { keyTypeConflict } from '../columns/key-identity.ts'
import type { SnapshotPart } from '../columns/source-events.ts'
import { lacksKey, type SourceTime, shapeConflict } from '../columns/source-shapes.ts'
import { SCHEMA_COUNT_MAX } from '../columns/table-columns.ts'
import { compareSourceTimes, precedes } from './source-order.ts'

export interface SourceState {
  /** By name. Several share a topic if Debezium routes them to it. */
  readonly tables: ReadonlyMap<string, SourceTable>
  /** Of all source tables. */
  readonly divergence: TableDivergence | null
  /** No record that the log has lost is later than this. */
  readonly lostUntilMs: number
  /** The table's gaps up to this time have been taken into account. */
  readonly gapsUntilMs: number
  /** See `Changes.keyTypes`. */
  readonly keyTypes: readonly string[]
  /** Of the last request for a resync that was processed. */
  readonly resyncId: string
}

export interface SourceTable {
  /** The shape of its latest event. */
  readonly latest?: { readonly shape: string; readonly time: SourceTime } | undefined
  readonly divergence?: TableDivergence | undefined
  /** The latest one, and likewise the truncation. */
  readonly snapshot?: Snapshot | undefined
  readonly truncation?: Place | undefined
}

export interface Snapshot extends Pick<SnapshotPart, 'time' | 'startMs' | 'endMs' | 'hasLast'> {
  /** For each partition that has rows of it, the offset of the first. */
  readonly startOffsets: Readonly<Record<number, number>>
  /** Set if the shape has changed since. */
  readonly isOutdated?: true
  /** Set once it has ended and all partitions were read: the number of the table's rows that it lacks. */
  readonly check?: { readonly olderCount: number; readonly atMs: number } | undefined
}

/**
 * `start` stands for the records that were deleted before the table was created, and `compacted` for unread tombstones of
 * a topic whose keys have moved or changed their schema.
 */
export interface Loss extends Pick<TableGap, 'partition' | 'startOffset' | 'endOffset'> {
  readonly cause: TableGap['cause'] | 'start'
}

export const NO_SOURCES: SourceState = {
  tables: new Map(),
  divergence: null,
  lostUntilMs: -1,
  gapsUntilMs: -1,
  keyTypes: [],
  resyncId: '',
}

const TABLE_COUNT_MAX = 10_000
const LOSS_TEXTS: Readonly<Record<Loss['cause'], string>> = {
  start: 'were deleted before the table was created, so it may lack keys',
  deleted: 'were deleted before they were read, so their keys may be missing or outdated',
  compacted: 'have lost tombstones, so deleted keys may have rows from another partition or key schema',
  truncated: 'were lost by the log, so the table may have changes that the log lacks, or miss some',
}

/** Returns the earliest one. */
export function divergenceOfSources({ tables, divergence }: SourceState): TableDivergence | null {
  const all = [divergence, ...[...tables].map(([name, table]) => divergenceOfTable(name, table))]
  return all.filter((each) => each !== null).sort((a, b) => a.foundAtMs - b.foundAtMs)[0] ?? null
}

/** By source table, the snapshots that have all its rows as they are now, as far as the log shows. */
export function wholeSnapshots({ tables, lostUntilMs }: SourceState): Map<string, Snapshot> {
  const isWhole = ({ hasLast, isOutdated, startMs }: Snapshot): boolean =>
    hasLast && !isOutdated && startMs > lostUntilMs
  return new Map(
    [...tables].flatMap(([name, { snapshot }]) => (snapshot && isWhole(snapshot) ? [[name, snapshot]] : [])),
  )
}

export function uncheckedSnapshots(state: SourceState): Map<string, Snapshot> {
  return new Map([...wholeSnapshots(state)].filter(([, { check }]) => check === undefined))
}

/** Ends the divergence of these source tables; null stands for all. */
export function withoutDivergence(state: SourceState, names: readonly string[] | null): SourceState {
  const tables = [...state.tables].map(([name, table]): [string, SourceTable] => {
    const { divergence = state.divergence ?? undefined, snapshot } = table
    if (names !== null && !names.includes(name)) return [name, { ...table, divergence }]
    const check = snapshot?.check && { ...snapshot.check, olderCount: 0 }
    return [name, { ...table, divergence: undefined, snapshot: snapshot && { ...snapshot, check } }]
  })
  return { ...state, tables: new Map(tables), divergence: null }
}

export function withTable(state: SourceState, name: string, changes: SourceTable): SourceState {
  return { ...state, tables: new Map(state.tables).set(name, { ...state.tables.get(name), ...changes }) }
}

/** @param changes those that were read after the losses, if any. */
export function withLosses(state: SourceState, losses: readonly Loss[], nowMs: number, changes?: Changes): SourceState {
  const [first] = losses
  if (first === undefined) return state
  const offsets = `offsets ${first.startOffset} to ${first.endOffset - 1} of partition ${first.partition}`
  const times = losses.map((loss) => (changes && timeAfter(loss, changes)) ?? nowMs)
  return {
    ...state,
    divergence: state.divergence ?? { reason: `${offsets} ${LOSS_TEXTS[first.cause]}`, foundAtMs: nowMs },
    lostUntilMs: Math.max(state.lostUntilMs, ...times),
  }
}

/** For records without an envelope. */
export function withKeyTypes(state: SourceState, added: readonly string[], nowMs: number): SourceState {
  const keyTypes = [...new Set([...state.keyTypes, ...added])].slice(-SCHEMA_COUNT_MAX)
  return withDivergence({ ...state, keyTypes }, keyTypeConflict(state.keyTypes, added), nowMs)
}

/** Keeps an earlier divergence. @param reason null for none. */
export function withDivergence(state: SourceState, reason: string | null, foundAtMs: number): SourceState {
  return reason === null ? state : { ...state, divergence: state.divergence ?? { reason, foundAtMs } }
}

/** Follows the snapshots, shapes and truncations of change events. */
export function withEvents(state: SourceState, changes: Changes, nowMs: number): SourceState {
  const tables = new Map(state.tables)
  const update = (name: string, change: (table: SourceTable) => SourceTable): void => {
    const table = tables.get(name) ?? {}
    tables.delete(name)
    tables.set(name, { ...table, ...change(table) })
  }
  for (const part of changes.snapshots.toSorted((a, b) => compareSourceTimes(a.time, b.time)))
    update(part.table, (table) => withSnapshotPart(table, part))
  const points = changes.runs.flatMap(({ table, partition, shape, first, last, filledNames }) => [
    // An earlier event that compaction has removed may have set these values.
    { table, shape, time: first, filledNames: changes.incomplete.has(partition) ? [] : filledNames },
    { table, shape, time: last, filledNames: [] },
  ])
  for (const point of points.sort((a, b) => compareSourceTimes(a.time, b.time)))
    update(point.table, (table) => withShape(table, point, nowMs))
  for (const { table: name, ...place } of changes.truncations)
    update(name, ({ truncation }) => ({ truncation: truncation && !precedes(truncation, place) ? truncation : place }))
  const forgotten = [...tables].slice(0, -TABLE_COUNT_MAX)
  for (const [name] of forgotten) tables.delete(name)
  const divergence = state.divergence ?? divergenceOfSources({ ...NO_SOURCES, tables: new Map(forgotten) })
  return { ...state, tables, divergence }
}

function divergenceOfTable(name: string, { divergence, snapshot }: SourceTable): TableDivergence | null {
  const { olderCount = 0, atMs = 0 } = snapshot?.check ?? {}
  if (divergence !== undefined || olderCount === 0) return divergence ?? null
  return {
    reason: `a new snapshot of ${nameOf(name)} lacks ${pluralize(olderCount, 'row')} of the table`,
    foundAtMs: atMs,
  }
}

/** All rows of a snapshot have the same position. Its parts in different partitions can arrive in any order. */
function withSnapshotPart(table: SourceTable, part: SnapshotPart): SourceTable {
  const { time, partition, startOffset, startMs, endMs, hasLast } = part
  const known = table.snapshot
  // Without a position, only a mark or a change shows that the known one has ended.
  const hasEnded = known?.check !== undefined || (time.position < 0 && (part.hasFirst || known?.isOutdated === true))
  const isSame = known?.time.position === time.position && !(hasEnded && startMs > known.endMs)
  if (isSame) {
    const startOffsets = { [partition]: startOffset, ...known.startOffsets }
    const times = { startMs: Math.min(known.startMs, startMs), endMs: Math.max(known.endMs, endMs) }
    return { snapshot: { ...known, ...times, startOffsets, hasLast: known.hasLast || hasLast, check: undefined } }
  }
  if (known !== undefined && compareSourceTimes(time, known.time) < 0) return {}
  const snapshot = { time, startMs, endMs, hasLast, startOffsets: { [partition]: startOffset } }
  return { snapshot, divergence: divergenceOfTable(part.table, table) ?? undefined }
}

/** An event can be older than the latest one, if its partition lags or the connector repeats it. */
function withShape(
  { latest, divergence, snapshot }: SourceTable,
  point: NonNullable<SourceTable['latest']> & { readonly table: string; readonly filledNames: readonly string[] },
  nowMs: number,
): SourceTable {
  const event = { shape: point.shape, time: point.time }
  const isLate = latest !== undefined && compareSourceTimes(event.time, latest.time) < 0
  const [older, newer] = isLate ? [event, latest] : [latest ?? event, event]
  const isNewlyKeyless = lacksKey(event.shape) && !isLate
  const conflict = isNewlyKeyless
    ? 'it has no primary key'
    : shapeConflict(older.shape, newer.shape, isLate ? [] : point.filledNames)
  if (conflict === null) return { latest: newer }
  const isAfterSnapshot = snapshot !== undefined && compareSourceTimes(older.time, snapshot.time) >= 0
  return {
    latest: newer,
    divergence: divergence ?? { reason: `in ${nameOf(point.table)}, ${conflict}`, foundAtMs: nowMs },
    snapshot: isAfterSnapshot ? { ...snapshot, isOutdated: true } : snapshot,
  }
}

/** Returns a time that no lost record exceeds; undefined if no later record of the partition was read. */
function timeAfter(
  { cause, partition, startOffset, endOffset }: Loss,
  { entries, snapshots }: Changes,
): number | undefined {
  const nextOffset = cause === 'truncated' ? startOffset : endOffset
  for (let at = 0; at < entries.length; at += ENTRY_LENGTH) {
    if (entries[at + PARTITION] !== partition || entries[at + OFFSET]! < nextOffset) continue
    const isFirstRow = (part: SnapshotPart): boolean =>
      part.hasFirst && part.partition === partition && part.startOffset === entries[at + OFFSET]
    return entries[at + TIMESTAMP]! - Number(snapshots.some(isFirstRow))
  }
  return undefined
}

function nameOf(table: string): string {
  return table === '' ? 'the source table' : table
}
