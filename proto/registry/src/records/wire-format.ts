/**
 * Confluent's wire format, in which a key or value names its schema.
 *
 * ```
 *  0x00 | id (int32, big endian) | message indexes (Protobuf only) | payload
 *  0x01 | GUID (16 bytes)        | message indexes (Protobuf only)
 * ```
 * The first form is a prefix of the key or value. Either form may instead be the header `__key_schema_id` or
 * `__value_schema_id`, and the key or value is then only the payload. The message indexes are a count and that many
 * indexes, all zigzag varints; a single 0 stands for `[0]`.
 */
import { SCHEMA_DEPTH_MAX } from '../limits.ts'
import type { SchemaKey, SchemaType } from '../schema-types.ts'
import type { RecordPart } from '../subjects.ts'
import { ValueError } from '../values/value-error.ts'

export const SCHEMA_ID_HEADERS: Readonly<Record<RecordPart, string>> = {
  key: '__key_schema_id',
  value: '__value_schema_id',
}

export type WireHeaders = readonly { readonly key: string; readonly value: Buffer | null }[]

const ID_MAGIC = 0
const GUID_MAGIC = 1
const ID_END = 5
const GUID_END = 17
/** The lowest first byte of a Protobuf message: the tag of field 1. */
const TAG_MIN = 8
const FIRST_MESSAGE: readonly number[] = [0]

/** Returns the schema that a key or value names; null if it names none. No registry issues the id 0. */
export function schemaKeyOf(bytes: Buffer | null, headers: WireHeaders, part: RecordPart): SchemaKey | null {
  if (bytes === null) return null
  const header = headers.length === 0 ? null : idHeaderOf(headers, part)
  if (header !== null && header.length >= GUID_END && header[0] === GUID_MAGIC) {
    return guidText(header.subarray(1, GUID_END))
  }
  const prefix = header ?? bytes
  const id = prefix.length >= ID_END && prefix[0] === ID_MAGIC ? prefix.readInt32BE(1) : 0
  return id > 0 ? id : null
}

export interface Frame {
  /** Undefined unless the format is Protobuf. */
  readonly messageIndexes: readonly number[] | undefined
  /** A view of the key or value. */
  readonly payload: Buffer
}

/** Separates the payload from a key or value for which {@link schemaKeyOf} has found a schema. Errors: ValueError. */
export function readFrame(bytes: Buffer, headers: WireHeaders, part: RecordPart, schemaType: SchemaType): Frame {
  const header = headers.length === 0 ? null : idHeaderOf(headers, part)
  const prefix = header ?? bytes
  const cursor = { at: prefix[0] === GUID_MAGIC ? GUID_END : ID_END }
  const messageIndexes = schemaType === 'PROTOBUF' ? readMessageIndexes(prefix, cursor) : undefined
  return { messageIndexes, payload: header === null ? bytes.subarray(cursor.at) : bytes }
}

/**
 * Returns the bytes after the id if they may be a Protobuf message without message indexes, as
 * `@kafkajs/confluent-schema-registry` writes it; otherwise null. Read as indexes, such a message is invalid or denotes a
 * message that is nested at least four levels deep, so this is the fallback when the indexes denote no message.
 */
export function unindexedPayload(bytes: Buffer, headers: WireHeaders, part: RecordPart): Buffer | null {
  if (idHeaderOf(headers, part) !== null || (bytes[ID_END] ?? TAG_MIN) < TAG_MIN) return null
  return bytes.subarray(ID_END)
}

/**
 * Returns the bytes that precede a payload. With a GUID, they are the value of the id header instead.
 * @param messageIndexes required for Protobuf, and undefined otherwise.
 */
export function schemaPrefix(key: SchemaKey, messageIndexes: readonly number[] | undefined): Buffer {
  const id =
    typeof key === 'number'
      ? [ID_MAGIC, key >>> 24, key >>> 16, key >>> 8, key]
      : [GUID_MAGIC, ...Buffer.from(key.replaceAll('-', ''), 'hex')]
  if (messageIndexes === undefined) return Buffer.from(id)
  const isFirstMessage = messageIndexes.length === 1 && messageIndexes[0] === 0
  const numbers = isFirstMessage ? [0] : [messageIndexes.length, ...messageIndexes]
  return Buffer.from([...id, ...numbers.flatMap(zigzagVarint)])
}

/** Formats the first 16 bytes as a GUID. */
export function guidText(bytes: Buffer): string {
  return bytes.toString('hex', 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** Returns the value of the header that names the schema of the key or value, if there is one. */
export function idHeaderOf(headers: WireHeaders, part: RecordPart): Buffer | null {
  return headers.findLast(({ key }) => key === SCHEMA_ID_HEADERS[part])?.value ?? null
}

function readMessageIndexes(bytes: Buffer, cursor: { at: number }): readonly number[] {
  const count = readIndex(bytes, cursor)
  if (count === 0) return FIRST_MESSAGE
  if (count > SCHEMA_DEPTH_MAX) throw invalidIndexes()
  return Array.from({ length: count }, () => readIndex(bytes, cursor))
}

function readIndex(bytes: Buffer, cursor: { at: number }): number {
  let zigzag = 0
  for (let shift = 0; shift < 28 && cursor.at < bytes.length; shift += 7) {
    const byte = bytes[cursor.at++]!
    zigzag |= (byte & 0x7f) << shift
    if (byte >= 0x80) continue
    if (zigzag % 2 === 0) return zigzag / 2
    break
  }
  throw invalidIndexes()
}

function zigzagVarint(index: number): number[] {
  const bytes: number[] = []
  let rest = index * 2
  for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80)
  return [...bytes, rest]
}

function invalidIndexes(): ValueError {
  return new ValueError('the Protobuf message indexes after the schema id are missing or invalid')
}
