/**
 * Parses the records of a write request.
 *
 * The parser works on the raw text instead of the result of `JSON.parse`. That way JSON values keep all their digits,
 * and a duplicate field is rejected instead of overwritten. Parsing yields to the event loop every few hundred records.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type JsonMember, jsonItems, jsonMembers, nearestName, unitHint } from '@stratalog/proto'
import { keyJson } from '@stratalog/proto/json-text'
import { invalidField } from '../../../../service/invalid-field.ts'
import type { PlainProduceRequest, PlainRecord } from '../../../../service/plain-records/record-types.ts'
import type { ValueToEncode } from '../../../../service/schemas/records/record-types.ts'
import { checkJsonEntries, parseJson, validateJson } from '../../../request-json.ts'
import { type DefaultSchemas, PARTS, type Part, SCHEMA_FIELDS, schemaChoiceOf } from './schema-fields.ts'

export interface ParsedRecord {
  /** A key or value that is still to be encoded is null here. */
  readonly record: PlainRecord
  readonly unencoded: readonly (ValueToEncode & { readonly part: Part })[]
}

interface NewRecords extends Pick<PlainProduceRequest, 'acks'> {
  readonly records: readonly ParsedRecord[]
}

/** Raw text of each field, by name. */
type Fields = ReadonlyMap<string, string>

export const NEW_RECORDS_MAX = 10_000
const RECORDS_PER_TURN = 500
const BODY_FIELDS = ['records', 'acks']
const RECORD_FIELDS = [
  'partition',
  'key',
  'keyBase64',
  'value',
  'valueBase64',
  'headers',
  'timestamp',
  ...SCHEMA_FIELDS,
]
/** The fields of an exported record. Those that describe its original position, or why it was not decoded, are ignored. */
const EXPORTED_RECORD_FIELDS = [...RECORD_FIELDS, 'topic', 'offset', 'leaderEpoch', 'keyError', 'valueError']
const HEADER_FIELDS = ['key', 'value', 'valueBase64']
const PARTITION_MAX = 2 ** 31 - 1
const LONE_SURROGATE = /\p{Surrogate}/u

/** Parses the body of a write request. Errors: INVALID_REQUEST, which names the invalid field. */
export async function readNewRecords(text: string, defaults: DefaultSchemas): Promise<NewRecords> {
  // Validate first, because the raw-text functions require valid JSON.
  validateJson(text)
  const fields = fieldsOf(text, 'body', BODY_FIELDS)
  const acks = fields.get('acks') ?? '"all"'
  if (acks !== '"all"' && acks !== '"leader"') throw invalidField('acks', 'acks is neither "all" nor "leader"')
  const items = itemsOf(fields.get('records') ?? '', 'records', NEW_RECORDS_MAX + 1)
  if (items.length > NEW_RECORDS_MAX) {
    const message = `records has too many items; the limit is ${NEW_RECORDS_MAX} per request`
    throw invalidField('records', message)
  }
  const records: ParsedRecord[] = []
  for (const item of items) {
    records.push(parseRecord(item, `records.${records.length}`, defaults, RECORD_FIELDS))
    if (records.length % RECORDS_PER_TURN === 0) await nextTurn()
  }
  return { acks: acks === '"all"' ? 'all' : 'leader', records }
}

/**
 * Parses one record. It may have been exported from a topic, so the fields of its original position are allowed.
 * Errors: INVALID_REQUEST.
 * @param location the record's JSON path, for error messages.
 * @param text valid JSON.
 */
export function readExportedRecord(text: string, location: string, defaults: DefaultSchemas): ParsedRecord {
  return parseRecord(text, location, defaults, EXPORTED_RECORD_FIELDS)
}

function parseRecord(
  text: string,
  location: string,
  defaults: DefaultSchemas,
  knownFields: readonly string[],
): ParsedRecord {
  const fields = fieldsOf(text, location, knownFields)
  if (!fields.has('value') && !fields.has('valueBase64')) {
    throw invalidField(
      `${location}.value`,
      `${location} has no value; to delete a key in a compacted topic, write null`,
    )
  }
  const timestampMs = integerOf(fields, 'timestamp', location, 1, Number.MAX_SAFE_INTEGER)
  if (timestampMs !== null && !fields.has('offset')) checkTimestampUnit(timestampMs, `${location}.timestamp`)
  const partition = integerOf(fields, 'partition', location, 0, PARTITION_MAX)
  const headers = fields.get('headers')
  if (headers !== undefined) checkJsonEntries(headers, `${location}.headers`)
  const unencoded = PARTS.flatMap((part) => unencodedOf(fields, part, location, defaults))
  const storedBytesOf = (name: Part): Buffer | null =>
    unencoded.some(({ part }) => part === name) ? null : bytesOf(fields, name, location)
  const record = {
    key: storedBytesOf('key'),
    value: storedBytesOf('value'),
    headers: headers === undefined ? [] : itemsOf(headers, `${location}.headers`).map(headerReader(location)),
    ...(timestampMs === null ? {} : { timestampMs }),
    ...(partition === null ? {} : { partition }),
  }
  return { record, unencoded }
}

/**
 * Returns the key or value if a schema applies to it. Null stays null, unless the record itself has a schema id or GUID,
 * as it does after a null was decoded.
 */
function unencodedOf(
  fields: Fields,
  part: Part,
  recordLocation: string,
  defaults: DefaultSchemas,
): ParsedRecord['unencoded'] {
  const read = (name: string): unknown =>
    fields.has(name) ? parseJson(fields.get(name)!, `${recordLocation}.${name}`) : undefined
  const hasSchemaFields = SCHEMA_FIELDS.some((name) => fields.has(name))
  const own = hasSchemaFields ? schemaChoiceOf(part, read, `${recordLocation}.`) : null
  const choice = own ?? defaults[part]
  if (choice === null) return []
  const text = fields.get(part)
  const location = `${recordLocation}.${part}`
  if (fields.has(`${part}Base64`)) {
    if (own === null) return []
    throw invalidField(location, `${recordLocation} has both ${part}Base64 and a schema; only ${part} can be encoded`)
  }
  const encodesNull = own !== null && 'key' in own.schema
  return text === undefined || (text === 'null' && !encodesNull) ? [] : [{ ...choice, part, text, location }]
}

function headerReader(recordLocation: string): (text: string, index: number) => { key: string; value: Buffer | null } {
  return (text, index) => {
    const location = `${recordLocation}.headers.${index}`
    const fields = fieldsOf(text, location, HEADER_FIELDS)
    const key = fields.get('key') ?? ''
    if (!key.startsWith('"')) throw invalidField(`${location}.key`, `${location}.key must be a string`)
    return { key: parseJsonString(key, `${location}.key`), value: bytesOf(fields, 'value', location) }
  }
}

/**
 * Returns a field's value as bytes: the content of a JSON string, or the raw text of any other JSON value. Returns null
 * if the field is null or absent. Binary data is given in the field `<name>Base64` instead.
 */
function bytesOf(fields: Fields, name: string, recordLocation: string): Buffer | null {
  const text = fields.get(name)
  const base64 = fields.get(`${name}Base64`)
  const location = `${recordLocation}.${name}`
  if (text !== undefined && base64 !== undefined) {
    throw invalidField(location, `${recordLocation} has both ${name} and ${name}Base64; write one of them`)
  }
  if (base64 !== undefined)
    return decodeBase64(base64.startsWith('"') ? parseJsonString(base64, location) : '?', `${location}Base64`)
  if (text === undefined || text === 'null') return null
  if (text.startsWith('"')) return Buffer.from(parseJsonString(text, location))
  if (name !== 'key') return Buffer.from(text)
  checkJsonEntries(text, location)
  // The identity of a key must not depend on the layout of the request.
  return Buffer.from(keyJson(text))
}

/** Errors: INVALID_REQUEST. */
export function checkTimestampUnit(timestamp: number, location: string): void {
  const hint = unitHint(timestamp)
  if (hint !== null) throw invalidField(location, `${location} is ${timestamp}. ${hint}`)
}

/** Errors: INVALID_REQUEST. */
export function decodeBase64(encoded: string, location: string): Buffer {
  const bytes = Buffer.from(encoded, 'base64')
  if (bytes.toString('base64') === encoded) return bytes
  throw invalidField(location, `${location} is not padded base64, such as "aGk="`)
}

function parseJsonString(text: string, location: string): string {
  if (!text.includes('\\')) return text.slice(1, -1)
  const content = String(JSON.parse(text))
  if (!LONE_SURROGATE.test(content)) return content
  throw invalidField(location, `${location} has an unpaired surrogate, which UTF-8 cannot encode`)
}

/** Returns null if the field is null or absent. */
function integerOf(fields: Fields, name: string, recordLocation: string, min: number, max: number): number | null {
  const text = fields.get(name) ?? 'null'
  if (text === 'null') return null
  const number = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  if (number >= min && number <= max) return number
  throw invalidField(
    `${recordLocation}.${name}`,
    `${recordLocation}.${name} is ${text}; it must be an integer from ${min} to ${max}`,
  )
}

function itemsOf(text: string, location: string, countMax?: number): string[] {
  if (text.startsWith('[')) return jsonItems(text, countMax)
  throw invalidField(location, text === '' ? `${location} is missing` : `${location} must be a list`)
}

function fieldsOf(text: string, location: string, knownFields: readonly string[]): Fields {
  // One member more than there are fields is either unknown or repeated.
  const members: readonly JsonMember[] | null = text.trimStart().startsWith('{')
    ? jsonMembers(text, knownFields.length + 1)
    : null
  if (members === null) throw invalidField(location, `${location} must be an object`)
  const fields = new Map<string, string>()
  for (const { name, text: value } of members) {
    const field = location === 'body' ? name : `${location}.${name}`
    if (fields.has(name)) throw invalidField(field, `${location} has ${JSON.stringify(name)} twice`)
    if (!knownFields.includes(name)) {
      const suggestion = nearestName(name, knownFields)
      const advice = suggestion === null ? `there are ${knownFields.join(', ')}` : `did you mean ${suggestion}?`
      throw invalidField(field, `${location} has the unknown field ${JSON.stringify(name)}; ${advice}`)
    }
    fields.set(name, value)
  }
  return fields
}
