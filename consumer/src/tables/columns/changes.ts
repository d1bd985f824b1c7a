/** Collects what the records of a round do to the keys of an upsert table. */
import type { TableSettings } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { DataType } from '@stratalog/registry'
import { type DecodedPart, typeNameOf } from '../../replay/schemas/decoded-part.ts'
import type { ChangeEvent } from './debezium.ts'
import { withDeclaredFields } from './evolve-columns.ts'
import { ENTRY_LENGTH, EntryList, joinEntries, NO_ROW, type Place } from './key-entries.ts'
import { keyFieldsOf } from './key-identity.ts'
import { type ShapeRun, type SnapshotPart, SourceEvents } from './source-events.ts'
import {
  KEY_INDEX,
  POSITION_FIELD,
  REST_INDEX,
  SCHEMA_COUNT_MAX,
  SOURCE_FIELD,
  type TableColumns,
  UNAVAILABLE_FIELD,
} from './table-columns.ts'

export type Envelope = TableSettings['envelope']

/** It can be sent between threads. A *change* is a record with a key, and is identified by the index of its entry. */
export interface Changes {
  /** By partition, then offset. Those with a row are in the order of the rows in the partition's files. */
  readonly entries: Float64Array
  /** The fields for which a change had a placeholder. */
  readonly unavailable: ReadonlyMap<number, readonly string[]>
  /** The deletions and creations that change a primary key. */
  readonly keyChanges: readonly number[]
  /** By change; see {@link ChangeEvent.commitMs}. */
  readonly commitTimes: ReadonlyMap<number, number>
  /** The field names in the keys of the first change event, and of the last one in each partition. */
  readonly keyFields: readonly string[]
  /**
   * Of the keys that have a schema: each is their sorted field names, a space, and the name of their record type. `!`
   * follows a field that is not null by default.
   */
  readonly keyTypes: readonly string[]
  readonly truncations: readonly Truncation[]
  /** For each change event that names another source table than the one before it, that table. */
  readonly tables: readonly (readonly [change: number, table: string])[]
  readonly runs: readonly ShapeRun[]
  readonly snapshots: readonly SnapshotPart[]
  readonly keylessCount: number
  /** The partitions that have lost records before they were read. */
  readonly incomplete: ReadonlySet<number>
}

export interface Truncation extends Place {
  /** The source table; empty for all. */
  readonly table: string
}

/** Adds the columns that the envelope needs. */
export function upsertColumns(columns: TableColumns, envelope: Envelope): TableColumns {
  if (envelope === 'none') return columns
  return withDeclaredFields(columns, `${POSITION_FIELD}:int64,${UNAVAILABLE_FIELD}:string,${SOURCE_FIELD}:string`)
}

export class ChangeCollector {
  readonly incomplete: Set<number> = new Set()
  #keylessCount = 0
  readonly #entries = new EntryList()
  readonly #unavailable = new Map<number, readonly string[]>()
  readonly #keyChanges: number[] = []
  readonly #commitTimes = new Map<number, number>()
  #firstKey: Buffer | string | undefined
  readonly #lastKeys = new Map<number, Buffer | string>()
  readonly #truncations: Truncation[] = []
  readonly #tables: [change: number, table: string][] = []
  readonly #sourceEvents = new SourceEvents()
  readonly #keyTypes = new Map<DataType, string>()

  addKeyType(key: DecodedPart): void {
    const { type } = key
    if (type.kind !== 'struct' || this.#keyTypes.has(type) || this.#keyTypes.size >= SCHEMA_COUNT_MAX) return
    const isProtobuf = key.registered?.schema.schemaType === 'PROTOBUF'
    const fields = type.fields.map(({ name, isFilled, defaultValue }) =>
      isFilled || (isProtobuf && (defaultValue?.() ?? null) !== null) ? `${name}!` : name,
    )
    this.#keyTypes.set(type, `${fields.sort()} ${typeNameOf(key) ?? ''}`)
  }

  /** Returns whether the row is to be written. */
  add({ offset, timestamp }: LogRecord, row: readonly unknown[], event: ChangeEvent | null): boolean {
    const key = row[KEY_INDEX] as Buffer | string | null
    const position = event?.position ?? -1
    const place = { partition: row[0] as number, offset, timestamp: Math.max(timestamp, -1), position }
    const table = event?.source?.table ?? ''
    if (event?.source !== undefined) this.#sourceEvents.add(event.source, place)
    if (event?.isTruncation) this.#truncations.push({ ...place, table })
    else if (key === null) this.#keylessCount++
    if (event?.isTruncation || key === null) return false
    if (event?.source && this.#tables.at(-1)?.[1] !== table) this.#tables.push([this.#entries.count, table])
    if (event?.isKeyChange) this.#keyChanges.push(this.#entries.count)
    if (event?.unavailable?.length) this.#unavailable.set(this.#entries.count, event.unavailable)
    if (event?.commitMs !== undefined) this.#commitTimes.set(this.#entries.count, event.commitMs)
    if (event !== null) {
      this.#firstKey ??= key
      this.#lastKeys.set(place.partition, key)
    }
    const hasRow = row[REST_INDEX] !== 'null'
    this.#entries.add(key, place, hasRow ? 0 : NO_ROW)
    return hasRow
  }

  finish(): Changes {
    return {
      entries: this.#entries.finish(),
      unavailable: this.#unavailable,
      keyChanges: this.#keyChanges,
      commitTimes: this.#commitTimes,
      keyFields: [this.#firstKey ?? '', ...this.#lastKeys.values()].flatMap((key) => keyFieldsOf(key) ?? []),
      keyTypes: [...this.#keyTypes.values()],
      truncations: this.#truncations,
      tables: this.#tables,
      runs: this.#sourceEvents.runs,
      snapshots: this.#sourceEvents.snapshots,
      keylessCount: this.#keylessCount,
      incomplete: this.incomplete,
    }
  }
}

export function joinChanges(parts: readonly Changes[]): Changes {
  const unavailable = new Map<number, readonly string[]>()
  const keyChanges: number[] = []
  const commitTimes = new Map<number, number>()
  const tables: [change: number, table: string][] = []
  let start = 0
  for (const part of parts) {
    for (const [change, table] of part.tables) tables.push([start + change, table])
    for (const [change, names] of part.unavailable) unavailable.set(start + change, names)
    for (const change of part.keyChanges) keyChanges.push(start + change)
    for (const [change, ms] of part.commitTimes) commitTimes.set(start + change, ms)
    start += part.entries.length / ENTRY_LENGTH
  }
  const entries = joinEntries(parts.map((part) => part.entries))
  return {
    entries,
    unavailable,
    keyChanges,
    commitTimes,
    keyFields: parts.flatMap((part) => part.keyFields),
    keyTypes: parts.flatMap((part) => part.keyTypes),
    truncations: parts.flatMap((part) => part.truncations),
    tables,
    runs: parts.flatMap((part) => part.runs),
    snapshots: parts.flatMap((part) => part.snapshots),
    keylessCount: parts.reduce((sum, part) => sum + part.keylessCount, 0),
    incomplete: new Set(parts.flatMap((part) => [...part.incomplete])),
  }
}

/** Returns the source table of a change event. */
export function tableOfChange({ tables }: Changes, change: number): string {
  let [low, high] = [0, tables.length - 1]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (tables[middle]![0] <= change) low = middle
    else high = middle - 1
  }
  return tables[low]?.[1] ?? ''
}
