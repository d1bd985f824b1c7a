/**
 * Converts a line of input to a record. A plain line is the value, or key and value with `--key-separator`. A `jsonl`
 * line is an object with key, value, headers, timestamp and partition, as `consume --format json` prints it.
 * A CSV row or an item of a JSON array arrives here as a plain line of JSON.
 *
 * A JSON value that becomes a key, value or header is copied as source text, because parsing would round long numbers.
 * A key loses its white space, so that its identity does not depend on the layout of a file.
 */
import { type JsonMember, jsonItems, jsonMembers, messageOf, nearestName, unitHint } from '@stratalog/proto'
import { JsonOutline } from '@stratalog/proto/json-outline'
import { keyJson } from '@stratalog/proto/json-text'
import type { RecordPart, SchemaKey } from '@stratalog/registry'
import { CommandError } from '../../diagnostics/command-error.ts'

export interface InputHeader {
  readonly key: string
  readonly value: Buffer | null
}

/** A key or value that is still to be encoded with a schema. */
export interface JsonPart {
  readonly part: RecordPart
  readonly text: string
  /** The schema and the Protobuf message that the line names; null if it names none. */
  readonly schemaKey: SchemaKey | null
  readonly message: string | null
}

/** A record read from the input. If `timestamp` or `partition` is `undefined`, the producer chooses it. */
export interface InputRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly InputHeader[]
  readonly timestamp: number | undefined
  readonly partition: number | undefined
  /** Present if the line was exported from a topic. */
  readonly offset?: number
  /** Once encoded, these replace `key` and `value`. Absent if there are none. */
  readonly jsonParts?: readonly JsonPart[]
}

/** `json` and `json-lines` follow only from the name of a file. Unlike `jsonl`, they hold plain values. */
export type InputFormat = 'lines' | 'jsonl' | 'csv' | 'json-array' | 'whole' | 'json' | 'json-lines'

/** Rules for converting lines to records. */
export interface InputRules {
  readonly format: InputFormat
  /** The separator between key and value in the format `lines`; `null` if lines have no key. */
  readonly keySeparator: Buffer | null
  /** The key of all records. Default: none. */
  readonly key?: Buffer | null
  /** The field of a record's JSON value from which the key is taken; `null` = none. */
  readonly keyField: string | null
  /** Headers that are added to every record, before its own. */
  readonly headers: readonly InputHeader[]
  /** The partition for records that do not specify one. */
  readonly partition: number | undefined
  /** The parts for which the options select a schema. */
  readonly encodedParts?: readonly RecordPart[]
  /** Additional fields that format `jsonl` accepts and ignores. */
  readonly ignoredFields?: readonly string[]
}

export interface LineLocation {
  /** Name of the file; `null` = standard input. */
  readonly source: string | null
  /** One-based. */
  readonly lineNumber: number
  /** Replaces `line 3` in messages. */
  readonly label?: string
}

/** Members of a JSON object: name to JSON text. */
type Fields = ReadonlyMap<string, string>

const RECORD_FIELDS = ['key', 'keyBase64', 'value', 'valueBase64', 'headers', 'timestamp', 'partition']
const PART_FIELDS = {
  key: { id: 'keySchemaId', guid: 'keySchemaGuid', message: 'keyMessage' },
  value: { id: 'valueSchemaId', guid: 'valueSchemaGuid', message: 'valueMessage' },
} as const
const SCHEMA_FIELDS = Object.values(PART_FIELDS).flatMap((names) => Object.values(names))
/** All fields that a `jsonl` line may have, including those that `consume` prints and `produce` ignores. */
const JSONL_FIELDS: readonly string[] = [...RECORD_FIELDS, ...SCHEMA_FIELDS, 'topic', 'offset', 'leaderEpoch']

export const JSON_ARRAY_HINT = 'add --format json-array to read each item of the array as a record'
const LONE_SURROGATE = /\p{Surrogate}/u
const QUOTED_GUID = /^"[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}"$/i
const INT32_MAX = 2 ** 31 - 1
/** `JSON.parse` explains an error best, but needs up to 50 times the memory of a text. */
const EXPLAINED_BYTES_MAX = 1024 * 1024
const OPEN_BRACE = 0x7b
const OUTLINE = new JsonOutline()

export function isJsonInput(rules: InputRules): boolean {
  return !['lines', 'whole'].includes(rules.format) || rules.keyField !== null || (rules.encodedParts?.length ?? 0) > 0
}

/**
 * Converts a line to a record. Returns `null` for an empty line if lines must contain JSON or a key.
 * Errors: `INPUT_INVALID` naming the line.
 */
export function readInputRecord(line: Buffer, location: LineLocation, rules: InputRules): InputRecord | null {
  if (!isJsonInput(rules)) return plainRecord(line, location, rules)
  if (line[0] !== OPEN_BRACE && line.toString().trim() === '') return null
  if (rules.format === 'jsonl') return jsonRecord(line, location, rules)
  if (rules.keyField !== null) return recordWithKeyField(line, location, rules)
  if (rules.format === 'json-lines') checkJson(line, location)
  const record = plainRecord(line, location, rules)!
  return withJsonParts(record, rules, (part) => String(record[part]))
}

function plainRecord(
  line: Buffer,
  location: LineLocation,
  { key = null, headers, partition, keySeparator }: InputRules,
) {
  if (keySeparator === null) return { key, value: line, headers, timestamp: undefined, partition }
  const at = line.indexOf(keySeparator)
  if (at === -1) {
    if (line.length === 0) return null
    throw invalidLine(location, `has no key separator ${JSON.stringify(keySeparator.toString())}`)
  }
  const value = line.subarray(at + keySeparator.length)
  return { key: line.subarray(0, at), value, headers, timestamp: undefined, partition }
}

function recordWithKeyField(line: Buffer, location: LineLocation, rules: InputRules): InputRecord {
  const name = rules.keyField ?? ''
  const fieldText = keyTextOf(lineMembers(line, location, 'it', name), name, location)
  const isCell = rules.format === 'csv' && fieldText.startsWith('"')
  const keyText = isCell ? JSON.stringify(parseJsonString(fieldText).trim()) : fieldText
  const key = bytesOf(keyText, 'key', location)
  const record = { key, value: line, headers: rules.headers, timestamp: undefined, partition: rules.partition }
  return withJsonParts(record, rules, (part) => (part === 'key' ? keyText : line.toString()))
}

/** Marks the parts for which the options select a schema. A null key stays null. */
function withJsonParts(record: InputRecord, rules: InputRules, textOf: (part: RecordPart) => string): InputRecord {
  const jsonParts = (rules.encodedParts ?? [])
    .filter((part) => record[part] !== null)
    .map((part) => ({ part, text: textOf(part), schemaKey: null, message: null }))
  return jsonParts.length === 0 ? record : { ...record, jsonParts }
}

function jsonRecord(line: Buffer, location: LineLocation, rules: InputRules): InputRecord {
  const fields = fieldsOf(lineMembers(line, location, 'it'), location)
  for (const name of fields.keys()) {
    if (JSONL_FIELDS.includes(name) || rules.ignoredFields?.includes(name)) continue
    const nearest = nearestName(name, JSONL_FIELDS)
    const suggestion = nearest === null ? '' : `; did you mean ${JSON.stringify(nearest)}?`
    throw invalidLine(location, `has the unknown field ${JSON.stringify(name)}${suggestion}`)
  }
  if (!fields.has('value') && !fields.has('valueBase64')) {
    throw invalidLine(location, 'has no field "value"; a tombstone is written as "value": null')
  }
  const value = readBytes(fields, 'value', location)
  const keyFields =
    rules.keyField === null
      ? fields
      : new Map([['key', keyTextOf(valueMembers(value, location, rules.keyField), rules.keyField, location)]])
  const jsonKey = readJsonPart(keyFields, 'key', location, rules)
  const jsonValue = readJsonPart(fields, 'value', location, rules)
  const timestamp = readInteger(fields, 'timestamp', Number.MAX_SAFE_INTEGER, location)
  const isExported = fields.has('offset')
  const hint = isExported ? null : unitHint(timestamp ?? 0)
  if (hint !== null) throw invalidLine(location, `has the timestamp ${timestamp}, which is not in ms`, hint)
  const record = {
    ...(isExported && { offset: Number(fields.get('offset')) }),
    key: readBytes(keyFields, 'key', location),
    value,
    headers: [...rules.headers, ...readHeaders(fields.get('headers') ?? 'null', location)],
    timestamp,
    partition: readInteger(fields, 'partition', INT32_MAX, location) ?? rules.partition,
  }
  if (jsonKey === null && jsonValue === null) return record
  return { ...record, jsonParts: [jsonKey, jsonValue].filter((json) => json !== null) }
}

/** Returns null if the part has no schema. A null is encoded only if the line names a schema; else it is a tombstone. */
function readJsonPart(fields: Fields, part: RecordPart, location: LineLocation, rules: InputRules): JsonPart | null {
  const names = PART_FIELDS[part]
  const schemaKey = readSchemaKey(fields, part, location)
  const message = fields.get(names.message) ?? 'null'
  if (schemaKey === null && !rules.encodedParts?.includes(part)) {
    if (message === 'null') return null
    throw invalidLine(location, `has a ${names.message}, but no ${names.id}`)
  }
  if ((fields.get(`${part}Base64`) ?? 'null') !== 'null') {
    throw invalidLine(location, `has a ${part}Base64, but only JSON in "${part}" can be encoded with a schema`)
  }
  if (message !== 'null' && !message.startsWith('"'))
    throw invalidLine(location, `has a ${names.message} that is not a string`)
  const text = fields.get(part) ?? 'null'
  if (text === 'null' && schemaKey === null) return null
  return { part, text, schemaKey, message: message === 'null' ? null : parseJsonString(message) }
}

function readSchemaKey(fields: Fields, part: RecordPart, location: LineLocation): SchemaKey | null {
  const names = PART_FIELDS[part]
  const id = readInteger(fields, names.id, INT32_MAX, location)
  const guid = fields.get(names.guid) ?? 'null'
  if (guid === 'null') return id ?? null
  if (id !== undefined) throw invalidLine(location, `has both a ${names.id} and a ${names.guid}`)
  if (!QUOTED_GUID.test(guid)) throw invalidLine(location, `has a ${names.guid} that is not a GUID`)
  return parseJsonString(guid).toLowerCase()
}

/**
 * Returns the members of the JSON object in a record's value. In the input line, the value may be the object itself or
 * a string that contains it, which is how `consume --format json` prints it.
 */
function valueMembers(value: Buffer | null, location: LineLocation, path: string): JsonMember[] {
  const text = String(value)
  const isObject = text.trimStart().startsWith('{')
  return isObject ? lineMembers(value!, location, 'the value', path) : membersOf(text, location, 'the value')
}

/**
 * Validates JSON, and returns its members.
 * @param path if set, members that it cannot lead through may be omitted.
 */
function lineMembers(json: Buffer, location: LineLocation, subject: string, path?: string): JsonMember[] {
  if (!checkJson(json, location).isPlainObject) return membersOf(json.toString(), location, subject)
  const members: JsonMember[] = []
  for (let index = 0; index < OUTLINE.memberCount; index++) {
    const name = OUTLINE.nameAt(index)
    if (path?.startsWith(name) ?? true) members.push({ name, text: OUTLINE.textAt(index) })
    if (name === path) break
  }
  return members
}

/**
 * Reads the field `name` as bytes. A string gives its UTF-8 bytes, and any other value its JSON text. A missing or null
 * field gives null. If `<name>Base64` is present, it is decoded instead.
 */
function readBytes(fields: Fields, name: string, location: LineLocation): Buffer | null {
  const encoded = fields.get(`${name}Base64`) ?? 'null'
  if (encoded !== 'null') return readBase64(encoded, `${name}Base64`, location)
  return bytesOf(fields.get(name) ?? 'null', name, location)
}

function bytesOf(text: string, name: string, location: LineLocation): Buffer | null {
  if (text === 'null') return null
  if (!text.startsWith('"')) return Buffer.from(name === 'key' ? keyJson(text) : text)
  const content = parseJsonString(text)
  if (!LONE_SURROGATE.test(content)) return Buffer.from(content)
  throw invalidLine(location, `has a ${name} with an unpaired surrogate, which UTF-8 cannot encode`)
}

function readBase64(text: string, name: string, location: LineLocation): Buffer {
  const encoded = text.startsWith('"') ? parseJsonString(text) : '?'
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(encoded) || encoded.length % 4 !== 0) {
    throw invalidLine(location, `has a ${name} that is not base64 text`)
  }
  return Buffer.from(encoded, 'base64')
}

/** Parses `{"name": "text"}`, where names may repeat, or `[{"key": "name", "value": "text"}]`. */
function readHeaders(text: string, location: LineLocation): InputHeader[] {
  if (text === 'null') return []
  if (!text.startsWith('[')) {
    const members = membersOf(text, location, 'headers')
    return members.map(({ name, text: value }) => ({ key: name, value: bytesOf(value, 'header', location) }))
  }
  return jsonItems(text).map((item) => {
    const header = fieldsOf(membersOf(item, location, 'a header'), location)
    const key = header.get('key') ?? ''
    if (!key.startsWith('"')) throw invalidLine(location, 'has a header without a string "key"')
    return { key: parseJsonString(key), value: readBytes(header, 'value', location) }
  })
}

function readInteger(fields: Fields, name: string, highest: number, location: LineLocation): number | undefined {
  const text = fields.get(name) ?? 'null'
  if (text === 'null') return undefined
  const content = text.startsWith('"') ? Number.NaN : Number(text)
  if (Number.isInteger(content) && content >= 0 && content <= highest) return content
  throw invalidLine(location, `has a ${name} that is not an integer from 0 to ${highest}`)
}

function keyTextOf(members: readonly JsonMember[], name: string, location: LineLocation): string {
  const [first, second] = membersAt(members, name)
  if (first === undefined) throw invalidLine(location, `has no field ${JSON.stringify(name)} to take the key from`)
  if (second !== undefined) throw invalidLine(location, `has the field ${JSON.stringify(name)} twice`)
  return first.text
}

/** Returns the members with exactly this name; otherwise treats the name as a path, such as `user.id` or `items.0`. */
function membersAt(members: readonly JsonMember[], path: string): JsonMember[] {
  const named = members.filter(({ name }) => name === path)
  if (named.length > 0) return named
  return members.flatMap(({ name, text }) =>
    path.startsWith(`${name}.`) ? membersAt(childrenOf(text), path.slice(name.length + 1)) : [],
  )
}

/** Returns the members of an object, or the items of an array named by their index. */
function childrenOf(text: string): readonly JsonMember[] {
  if (text.startsWith('{')) return jsonMembers(text)
  return text.startsWith('[') ? jsonItems(text).map((item, index) => ({ name: String(index), text: item })) : []
}

/** Errors: `INPUT_INVALID` if the object has a field twice. */
function fieldsOf(members: readonly JsonMember[], location: LineLocation): Fields {
  const fields = new Map<string, string>()
  for (const member of members) {
    if (fields.has(member.name)) throw invalidLine(location, `has the field ${JSON.stringify(member.name)} twice`)
    fields.set(member.name, member.text)
  }
  return fields
}

function membersOf(text: string, location: LineLocation, subject: string): JsonMember[] {
  if (text.trimStart().startsWith('{')) return jsonMembers(text)
  const isArrayInput =
    subject === 'it' && location.lineNumber === 1 && !location.label && text.trimStart().startsWith('[')
  throw invalidLine(
    location,
    `is rejected because ${subject} is not a JSON object`,
    isArrayInput ? JSON_ARRAY_HINT : undefined,
  )
}

function parseJsonString(text: string): string {
  return text.includes('\\') ? String(JSON.parse(text)) : text.slice(1, -1)
}

export function isJsonText(text: string): boolean {
  return OUTLINE.scan(Buffer.from(text))
}

/** Returns the outline, which is valid until the next call. Errors: `INPUT_INVALID` naming the line. */
export function checkJson(json: Buffer, location: LineLocation): JsonOutline {
  if (OUTLINE.scan(json)) return OUTLINE
  let reason = `it cannot continue at byte ${OUTLINE.position}`
  try {
    if (json.length <= EXPLAINED_BYTES_MAX) JSON.parse(json.toString())
  } catch (error) {
    reason = messageOf(error)
  }
  throw invalidLine(location, `is not JSON: ${reason}`)
}

/**
 * Creates an `INPUT_INVALID` error for a line.
 * @param problem the part of the message after the line number, such as `is not JSON`.
 */
export function invalidLine(location: LineLocation, problem: string, hint = 'fix the line'): CommandError {
  return new CommandError('INPUT_INVALID', `${lineText(location)} ${problem}`, hint)
}

/** `line 3`, or `line 3 of export.txt`. */
export function lineText({ source, lineNumber, label = `line ${lineNumber}` }: LineLocation): string {
  return source === null ? label : `${label} of ${source}`
}
