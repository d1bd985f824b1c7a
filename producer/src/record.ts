/** The producer's input records and their validation. */
import { types } from 'node:util'
import type { Bytes } from '@stratalog/client'
import { nearestName, type OptionNames, StratalogError } from '@stratalog/proto'
import { describeObject, fieldsOf } from '@stratalog/proto/input-values'
import type { RecordBytes, RecordHeaderInput } from '@stratalog/proto/records'

type HeaderValues = RecordBytes | readonly RecordBytes[]

/** Headers, as an object, a Map or a list. A key that has a list of values is repeated; one with `undefined` is absent. */
export type RecordHeaders =
  | readonly RecordHeaderInput[]
  | Readonly<Record<string, HeaderValues | undefined>>
  | ReadonlyMap<string, HeaderValues | undefined>

export interface ProducerRecord<K = Bytes, V = Bytes> {
  readonly topic: string
  /** Default null: no key. */
  readonly key?: K | null | undefined
  /** null is a tombstone in a compacted topic. */
  readonly value: V | null
  readonly headers?: RecordHeaders | undefined
  /** Default: chosen by the `partitioner` option, else by key. Records without a key use sticky partitioning. */
  readonly partition?: number | undefined
  /** In ms since 1970; default: now. A topic can be configured to use the broker's append time instead. */
  readonly timestamp?: number | undefined
}

/**
 * Rejects unknown fields, so that a misspelled one is not silently ignored. `offset` and `leaderEpoch` are allowed, so
 * that a consumed record can be forwarded unchanged.
 *
 * This runs for every record, so it uses a switch, which takes about 30 ns. A table or set lookup takes four times as
 * long.
 * Errors: INVALID_RECORD naming the field.
 */
export function checkFields(record: ProducerRecord<unknown, unknown>): void {
  if (typeof record !== 'object' || record === null) throw notARecordError(record)
  for (const name in record) {
    switch (name) {
      case 'topic':
      case 'key':
      case 'value':
      case 'headers':
      case 'partition':
      case 'timestamp':
      case 'offset':
      case 'leaderEpoch':
        continue
    }
    rejectUnknownField(record, name)
  }
}

/** Returns the error for a record without a topic or value. Only null is a tombstone, not undefined. */
export function missingFieldError(record: ProducerRecord<unknown, unknown>): StratalogError {
  return typeof record.topic === 'string'
    ? invalidRecordError(record, 'value', 'has no value; a tombstone is written as `value: null`')
    : invalidRecordError(record, 'topic', `has no topic: it is ${String(record.topic)}`)
}

function notARecordError(given: unknown): StratalogError {
  const actualType = given === null ? 'null' : `a ${typeof given}`
  return invalidRecordError({ topic: undefined }, 'record', `is an object, not ${actualType}`)
}

/** The field names, for error messages. The compiler checks that they match ProducerRecord. */
const FIELDS: OptionNames<ProducerRecord> = {
  topic: true,
  key: true,
  value: true,
  headers: true,
  partition: true,
  timestamp: true,
}

/** Rejects an unknown field, unless it is undefined or inherited. */
function rejectUnknownField(record: ProducerRecord<unknown, unknown>, name: string): void {
  if (!Object.hasOwn(record, name) || (record as unknown as Record<string, unknown>)[name] === undefined) return
  const names = Object.keys(FIELDS)
  const nearest = nearestName(name, names)
  const suggestion = nearest === null ? `its fields are ${names.join(', ')}` : `did you mean ${nearest}?`
  throw invalidRecordError(record, name, `has the unknown field ${name}: ${suggestion}`)
}

function invalidRecordError({ topic }: { readonly topic: unknown }, field: string, problem: string): StratalogError {
  const hasTopic = typeof topic === 'string'
  return new StratalogError('INVALID_RECORD', `a record${hasTopic ? ` for topic ${topic}` : ''} ${problem}`, {
    hint: 'A record is {topic, key, value, headers, partition, timestamp}; topic and value are needed.',
    metadata: { field },
    ...(hasTopic ? { topic } : {}),
  })
}

/** Errors: TypeError for a header that cannot be stored as it is. */
export function headerList(headers: RecordHeaders | undefined): readonly RecordHeaderInput[] | undefined {
  if (headers === undefined) return undefined
  const list = isList(headers) ? headers : listOf(headers)
  for (const header of list) {
    if (typeof header?.key !== 'string') throw new TypeError('each header of a list is {key, value} with a string key')
    const { key, value } = header
    if (typeof value !== 'string' && value !== null && !types.isUint8Array(value)) {
      const found = typeof value === 'object' ? describeObject(value) : typeof value
      throw new TypeError(`header values are strings, Uint8Arrays or null, but that of ${key} is ${found}`)
    }
  }
  return list
}

function listOf(headers: Exclude<RecordHeaders, readonly RecordHeaderInput[]>): RecordHeaderInput[] {
  if (typeof headers !== 'object' || headers === null) {
    throw new TypeError(`headers are an object, a Map or a list, not ${headers === null ? 'null' : typeof headers}`)
  }
  const list: RecordHeaderInput[] = []
  for (const [key, value] of fieldsOf(headers)) {
    if (Array.isArray(value)) for (const each of value) list.push({ key, value: each })
    else if (value !== undefined) list.push({ key, value: value as RecordBytes })
  }
  return list
}

function isList(headers: RecordHeaders): headers is readonly RecordHeaderInput[] {
  return Array.isArray(headers)
}
