/**
 * Parses the records of a write request.
 *
 * The parser works on the raw text instead of the result of `JSON.parse`. That way JSON values keep all their digits,
 * and a duplicate field is rejected instead of overwritten. Parsing yields to the event loop every few hundred records.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type JsonMember, jsonItems, jsonMembers, nearestName } from '@stratalog/proto'
import { invalidField } from '../../../../service/invalid-field.ts'
import type { PlainProduceRequest, PlainRecord } from '../../../../service/plain-records/record-types.ts'
import { parseJson } from '../../http-call.ts'

type NewRecords = Pick<PlainProduceRequest, 'acks' | 'records'>

/** Raw text of each field, by name. */
type Fields = ReadonlyMap<string, string>

export const NEW_RECORDS_MAX = 10_000
const RECORDS_PER_TURN = 500
const BODY_FIELDS = ['records', 'acks']
const RECORD_FIELDS = ['partition', 'key', 'keyBase64', 'value', 'valueBase64', 'headers', 'timestamp']
/** The fields of an exported record. Those that describe its original position are accepted but ignored. */
const EXPORTED_RECORD_FIELDS = [...RECORD_FIELDS, 'topic', 'offset', 'leaderEpoch']
const HEADER_FIELDS = ['key', 'value', 'valueBase64']
const PARTITION_MAX = 2 ** 31 - 1
const LONE_SURROGATE = /\p{Surrogate}/u

/** Parses the body of a write request. Errors: INVALID_REQUEST, which names the invalid field. */
export async function readNewRecords(text: string): Promise<NewRecords> {
  // Validate first, because the raw-text functions require valid JSON.
  parseJson(text)
  const fields = fieldsOf(text, 'body', BODY_FIELDS)
  const acks = fields.get('acks') ?? '"all"'
  if (acks !== '"all"' && acks !== '"leader"') throw invalidField('acks', 'acks is neither "all" nor "leader"')
  const items = itemsOf(fields.get('records') ?? '', 'records')
  if (items.length > NEW_RECORDS_MAX) {
    const message = `records has ${items.length} items; the limit is ${NEW_RECORDS_MAX} per request`
    throw invalidField('records', message)
  }
  const records: PlainRecord[] = []
  for (const item of items) {
    records.push(parseRecord(item, `records.${records.length}`))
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
export function readExportedRecord(text: string, location: string): PlainRecord {
  return parseRecord(text, location, EXPORTED_RECORD_FIELDS)
}

function parseRecord(text: string, location: string, knownFields: readonly string[] = RECORD_FIELDS): PlainRecord {
  const fields = fieldsOf(text, location, knownFields)
  if (!fields.has('value') && !fields.has('valueBase64')) {
    throw invalidField(
      `${location}.value`,
      `${location} has no value; to delete a key in a compacted topic, write null`,
    )
  }
  const timestampMs = integerOf(fields, 'timestamp', location, 1, Number.MAX_SAFE_INTEGER)
  const partition = integerOf(fields, 'partition', location, 0, PARTITION_MAX)
  const headers = fields.get('headers')
  return {
    key: bytesOf(fields, 'key', location),
    value: bytesOf(fields, 'value', location),
    headers: headers === undefined ? [] : itemsOf(headers, `${location}.headers`).map(headerReader(location)),
    ...(timestampMs === null ? {} : { timestampMs }),
    ...(partition === null ? {} : { partition }),
  }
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
  return Buffer.from(text.startsWith('"') ? parseJsonString(text, location) : text)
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

function itemsOf(text: string, location: string): string[] {
  if (text.startsWith('[')) return jsonItems(text)
  throw invalidField(location, text === '' ? `${location} is missing` : `${location} must be a list`)
}

function fieldsOf(text: string, location: string, knownFields: readonly string[]): Fields {
  const members: readonly JsonMember[] | null = text.trimStart().startsWith('{') ? jsonMembers(text) : null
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
