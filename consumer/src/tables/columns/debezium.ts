/** Unwraps Debezium's change events, with or without a schema. */
import { isUtf8 } from 'node:buffer'
import { isJsonObject, parseVerbatim, rawNumberText } from '@stratalog/proto/exact-json'
import type { LogRecord } from '@stratalog/proto/records'
import {
  type DataField,
  type DataObject,
  type DataType,
  type StructType,
  toJsonText,
  UnderlyingValue,
} from '@stratalog/registry'
import {
  type DecodedPart,
  type DecodeResult,
  isDecoded,
  isNullEnvelope,
  type PartDecoder,
} from '../../replay/schemas/decoded-part.ts'
import { type Described, type SourceTime, shapeText } from './source-shapes.ts'

const TEXT = '__debezium_unavailable_value'
const BYTES = Buffer.from(TEXT)
/** For text and JSON, for each `binary.handling.mode`, for `hstore`, and for an item of a UUID array. */
const TEXTS: readonly string[] = [
  TEXT,
  JSON.stringify(TEXT),
  BYTES.toString('base64'),
  BYTES.toString('hex'),
  JSON.stringify({ [TEXT]: TEXT }),
  'b68a35a7-17ad-35b3-af2a-ae46edb4545a',
]

export interface ChangeEvent {
  /** Its value is null unless the event has a row, or is invalid. */
  readonly record: LogRecord
  /** The row; null if the record's value has it as JSON. `undecodable` stands for a value that is no change event. */
  readonly decoded: DecodeResult
  /** In the source database's log; -1 if it is unknown. */
  readonly position: number
  /** When its transaction was committed. Set only if the position is a PostgreSQL LSN. */
  readonly commitMs?: number | undefined
  readonly isTruncation?: boolean
  /** Whether it is the deletion or the creation that together change a primary key. */
  readonly isKeyChange?: boolean
  /** The fields that had a placeholder. They are null in the row. */
  readonly unavailable?: readonly string[]
  /** Absent for a tombstone, and for a value that is no change event. */
  readonly source?: EventSource
}

export interface EventSource {
  /** Such as `shop.public.orders`; empty if the event does not name it. */
  readonly table: string
  /** Null if the event does not show it. */
  readonly shape: string | null
  readonly time: SourceTime
  readonly before: DataObject | null
  /** Such as `first`, `true` or `last`; null unless the event is a row of a snapshot that has such marks. */
  readonly snapshotMark: string | null
}

const ROW_OPERATIONS: readonly unknown[] = ['c', 'u', 'r']
const KEY_CHANGE_HEADERS = ['__debezium.oldkey', '__debezium.newkey']
/** By the types of a row and of its key. */
const ROW_TYPES = new WeakMap<DataType, WeakMap<DataType, StructType>>()
/** By the type of an event. */
const AFTER_TYPES = new WeakMap<DataType, DataType>()
const TABLE_NAME_CHARS_MAX = 300

/** It throws if the decoder does. */
export function unwrapEvent(record: LogRecord, decoder: PartDecoder): ChangeEvent {
  const key = decoder.decode(record, 'key', true, record.key)
  const value = decoder.decode(record, 'value', true, record.value)
  if (record.value === null || isNullEnvelope(value)) return { record, decoded: value, position: -1 }
  const envelope = (isStruct(value) ? (value.value as DataObject) : objectOf(value, record.value)) ?? {}
  const { op, after } = envelope
  const origin = isJsonObject(envelope['source']) ? envelope['source'] : {}
  // A snapshot's position does not order it: a transaction that commits later can have changes at lower positions.
  const position = op !== 'r' ? positionOf(origin) : -1
  const isDeletion = op === 'd' || op === 't'
  if (!isDeletion && !(ROW_OPERATIONS.includes(op) && isJsonObject(after)))
    return { record, decoded: 'undecodable', position }
  const hasLsn = 'lsn' in origin && position >= 0
  const commitMs = hasLsn ? integerOf(origin['ts_ms'] ?? record.timestamp) : undefined
  // Such a header would keep a deleted key in the table.
  const headers = record.headers.filter((header) => !KEY_CHANGE_HEADERS.includes(header.key))
  const isKeyChange = headers.length < record.headers.length && hasLsn
  const keyObject = isStruct(key) && isStruct(value) ? null : objectOf(key, record.key)
  const keyShape = isStruct(key) ? key.type : { plain: keyObject ?? (record.key === null ? {} : { '': '' }) }
  const source = sourceOf(record, envelope, isStruct(value) ? afterTypeOf(value.type) : null, keyShape)
  const common = { position, commitMs, isKeyChange, source }
  if (isDeletion) return { record: { ...record, value: null }, decoded: null, ...common, isTruncation: op === 't' }
  const fields = after as DataObject
  const unavailable = op === 'r' ? [] : Object.keys(fields).filter((name) => isPlaceholder(fields[name]))
  const nulls = Object.fromEntries(unavailable.map((name) => [name, null]))
  if (!isStruct(value)) {
    const json = jsonOf({ ...keyObject, ...fields, ...nulls })
    if (json === null) return { record, decoded: 'undecodable', position }
    return { record: { ...record, headers, value: json }, decoded: null, ...common, unavailable }
  }
  const type = isStruct(key) ? withKeyFields(afterTypeOf(value.type), key.type) : afterTypeOf(value.type)
  const row = { ...(isStruct(key) && (key.value as DataObject)), ...fields, ...nulls }
  const decoded = { type, value: row, registered: value.registered }
  return { record: { ...record, headers }, decoded, ...common, unavailable }
}

/**
 * Returns the type of an event's row, and any other type unchanged. Its fields have no defaults, because a column's
 * current default says nothing about the rows that preceded the column.
 */
export function afterTypeOf(type: DataType): DataType {
  const after = type.kind === 'struct' ? type.fields.find(({ name }) => name === 'after')?.type : undefined
  if (after?.kind !== 'struct') return after ?? type
  if (!AFTER_TYPES.has(type)) AFTER_TYPES.set(type, { ...after, fields: after.fields.map(withoutDefault) })
  return AFTER_TYPES.get(type)!
}

function withoutDefault(field: DataField): DataField {
  return { ...field, defaultValue: undefined }
}

/** @param rowType null without a schema. */
function sourceOf(record: LogRecord, envelope: DataObject, rowType: DataType | null, key: Described): EventSource {
  const { op, before, after } = envelope
  const origin = isJsonObject(envelope['source']) ? envelope['source'] : {}
  const { db, schema, table, snapshot, ts_ms: commitMs } = origin
  const names = typeof table === 'string' ? [db, schema, table].filter((name) => typeof name === 'string' && name) : []
  // Without a schema, a deletion may have only the key's columns.
  const row = rowType?.kind === 'struct' ? rowType : isJsonObject(after) ? { plain: after } : null
  return {
    table: names.join('.').slice(0, TABLE_NAME_CHARS_MAX),
    shape: row === null || op === 't' ? null : shapeText(row, key),
    time: {
      timestamp: integerOf(commitMs) || record.timestamp,
      position: Math.max(positionOf(origin), commitPositionOf(origin)),
    },
    before: isJsonObject(before) ? before : null,
    snapshotMark: op === 'r' && snapshot !== 'incremental' ? String(snapshot) : null,
  }
}

function withKeyFields(row: DataType, key: StructType): DataType {
  if (row.kind !== 'struct') return row
  if (!ROW_TYPES.has(row)) ROW_TYPES.set(row, new WeakMap())
  const byKey = ROW_TYPES.get(row)!
  if (!byKey.has(key)) {
    const missing = key.fields.filter(({ name }) => !row.fields.some((field) => field.name === name))
    byKey.set(key, missing.length === 0 ? row : { ...row, fields: [...missing.map(withoutDefault), ...row.fields] })
  }
  return byKey.get(key)!
}

function isStruct(part: DecodeResult): part is DecodedPart & { readonly type: StructType } {
  return isDecoded(part) && part.type.kind === 'struct'
}

/** Returns null unless the key or value is a JSON object. */
function objectOf(part: DecodeResult, bytes: Buffer | null): DataObject | null {
  if (part === 'undecodable' || bytes === null || (part === null && !isUtf8(bytes))) return null
  const text = part === null ? bytes.toString() : toJsonText(part.type, part.value, 'plain')
  try {
    return /^\s*\{/.test(text) ? (parseVerbatim(text) as DataObject) : null
  } catch {
    return null
  }
}

/** Returns null if the row is nested too deeply. */
function jsonOf(row: DataObject): Buffer | null {
  try {
    return Buffer.from(JSON.stringify(row))
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error
  }
}

function integerOf(value: unknown): number {
  return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : Number.NaN
}

/** PostgreSQL's log sequence number, or MySQL's binary log file and position. */
function positionOf({ lsn, file, pos }: DataObject): number {
  const position =
    typeof file === 'string' ? Number(file.slice(file.lastIndexOf('.') + 1)) * 2 ** 32 + integerOf(pos) : integerOf(lsn)
  return Number.isSafeInteger(position) && position >= 0 ? position : -1
}

/**
 * Oracle's system change number, or the file and block of the commit's log sequence number in SQL Server and Db2. It
 * tells snapshots apart, but does not identify an event.
 */
function commitPositionOf({ scn, commit_lsn: lsn }: DataObject): number {
  const [file = 0, block = Number.NaN] = String(lsn)
    .split(':')
    .map((part) => Number.parseInt(part, 16))
  const position = typeof scn === 'string' ? Number(scn) : file * 2 ** 32 + block
  return Number.isSafeInteger(position) && position >= 0 ? position : -1
}

/**
 * Recognizes what Debezium sends for a large (TOAST) value of PostgreSQL that an update has not changed.
 * @param value decoded with a schema, or parsed from JSON.
 */
export function isPlaceholder(value: unknown): boolean {
  if (typeof value === 'string') return value.length >= TEXT.length && TEXTS.includes(value)
  if (typeof value !== 'object' || value === null) return false
  if (value instanceof Uint8Array) return BYTES.equals(value)
  if (value instanceof UnderlyingValue) return isPlaceholder(value.value)
  if (!Array.isArray(value)) return (value as Record<string, unknown>)[TEXT] === TEXT
  if (value.length === 1) return isPlaceholder(value[0])
  return value.length === BYTES.length && value.every((item, index) => numberOf(item) === BYTES[index])
}

function numberOf(item: unknown): number {
  return Number(typeof item === 'object' ? rawNumberText(item) : item)
}
