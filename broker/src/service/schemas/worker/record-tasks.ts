/** The tasks that convert between payloads and JSON text, for the HTTP API and filters. */
import { isStratalogError, messageOf, shortText } from '@stratalog/proto'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import {
  type PayloadCodec,
  type RecordSchema,
  readFrame,
  SCHEMA_ID_HEADERS,
  ValueError,
  type WireHeaders,
} from '@stratalog/registry'
import {
  comparableJson,
  hasComparableJson,
  JsonBytes,
  type PayloadJson,
  payloadJson,
} from '@stratalog/registry/decoded-json'
import type { ParsedSchemas } from './parsed-schemas.ts'

/** The numbers that describe an item of {@link DecodeInput}. The header's length is 0 if the id is a prefix. */
export const ITEM = { keyIndex: 0, headerLength: 1, length: 2, fieldCount: 3 } as const

/** Lists of objects or strings would take longer to pass between threads than to decode. */
export interface DecodeInput {
  /** The keys of the schemas' sources. */
  readonly keys: readonly string[]
  readonly items: Uint32Array
  /** The id header and the key or value of each item, concatenated. */
  readonly payloads: Uint8Array
  /** The task ends early when its output reaches this length, but not before it has decoded a key and a value. */
  readonly outputCharsMax: number
  /** Whether `comparableText` is needed. */
  readonly isCompared: boolean
  /** Shared memory for the index of the current item. It identifies the cause if the thread exceeds a limit. */
  readonly progress: Int32Array
}

export interface DecodeOutput {
  /** The JSON of the finished items, concatenated. */
  readonly json: Uint8Array
  /** Where the JSON of each finished item ends. */
  readonly ends: Uint32Array
  /** By index, for the items that have any. */
  readonly details: ReadonlyMap<number, DecodeDetails>
}

export type DecodeDetails =
  Omit<PayloadJson, 'text'> | { readonly fault: 'schema' | 'payload' | 'size'; readonly reason: string }

export interface EncodeInput {
  readonly items: readonly { readonly key: string; readonly message: string | null; readonly text: string }[]
  readonly outputBytesMax: number
}

interface EncodedItem {
  readonly messageIndexes: readonly number[] | undefined
  readonly length: number
}

export interface EncodeOutput {
  /** The items before the first that failed, or that made the output exceed its limit. */
  readonly items: readonly EncodedItem[]
  readonly payloads: Uint8Array
  readonly mismatch: { readonly message: string; readonly field: string } | null
}

/** Maximum length of one decoded key or value. */
const TEXT_CHARS_MAX = 8 * 1024 * 1024
/** The usual size of JSON, relative to its payload. */
const USUAL_EXPANSION = 3
const REASON_CHARS_MAX = 500
const TOO_LARGE: DecodeDetails = { fault: 'size', reason: `its JSON has more than ${TEXT_CHARS_MAX} characters` }

const NO_HEADERS: WireHeaders = []

export function decodePayloads(schemas: ParsedSchemas, input: DecodeInput): DecodeOutput {
  const { keys, items, outputCharsMax, isCompared, progress } = input
  const payloads = Buffer.from(input.payloads.buffer, input.payloads.byteOffset, input.payloads.length)
  const output = new JsonBytes(USUAL_EXPANSION * payloads.length)
  const ends: number[] = []
  const allDetails = new Map<number, DecodeDetails>()
  let detailChars = 0
  for (let at = 0, start = 0; at < items.length; at += ITEM.fieldCount) {
    const index = ends.length
    if (output.length + detailChars >= outputCharsMax && index >= 2) break
    Atomics.store(progress, 0, index)
    const headerEnd = start + items[at + ITEM.headerLength]!
    const end = headerEnd + items[at + ITEM.length]!
    const headers =
      headerEnd === start ? NO_HEADERS : [{ key: SCHEMA_ID_HEADERS.value, value: payloads.subarray(start, headerEnd) }]
    const part = {
      key: keys[items[at + ITEM.keyIndex]!]!,
      headers,
      bytes: payloads.subarray(headerEnd, end),
      isCompared,
    }
    const details = decodePayload(schemas, part, output)
    ends.push(output.length)
    start = end
    if (details === null) continue
    allDetails.set(index, details)
    // Parsing would be repeated, and fail, for each further payload of this schema.
    if ('fault' in details && details.fault === 'schema') break
    detailChars +=
      'fault' in details
        ? details.reason.length
        : (details.comparableText?.length ?? 0) + (details.message?.length ?? 0)
  }
  return { json: new Uint8Array(output.bytes), ends: Uint32Array.from(ends), details: allDetails }
}

interface EncodedPart {
  readonly key: string
  readonly headers: WireHeaders
  readonly bytes: Buffer
  readonly isCompared: boolean
}

/** Appends the JSON, unless there is a fault. */
function decodePayload(schemas: ParsedSchemas, part: EncodedPart, output: JsonBytes): DecodeDetails | null {
  try {
    const schema = schemas.get(part.key)
    const { codec, payload } = schema.payloadOf(part.bytes, part.headers, 'value')
    const needsComparable = part.isCompared && hasComparableJson(codec)
    if (!needsComparable && tryWriteJson(codec, payload, output)) return null
    const value = codec.decode(payload)
    // Field names are repeated for each element of a list, so a small payload can have gigabytes of JSON.
    if (remainingChars(value, TEXT_CHARS_MAX) < 0) return TOO_LARGE
    const { text, message } = payloadJson(schema, { codec, value })
    if (text.length > TEXT_CHARS_MAX) return TOO_LARGE
    const comparableText = needsComparable ? comparableJson(codec, value)! : text
    output.appendText(text)
    if (comparableText !== text) return { message, comparableText }
    return message === null ? null : { message }
  } catch (error) {
    const fault = isStratalogError(error, 'INVALID_SCHEMA') ? 'schema' : 'payload'
    return { fault, reason: shortText(messageOf(error), REASON_CHARS_MAX) }
  }
}

/** If this fails, decoding the value gives the exact reason. */
function tryWriteJson(codec: PayloadCodec, payload: Buffer, output: JsonBytes): boolean {
  if (codec.writeJson === undefined) return false
  const start = output.length
  output.lengthMax = start + TEXT_CHARS_MAX
  try {
    codec.writeJson(payload, output)
    if (output.length <= output.lengthMax) return true
  } catch (error) {
    if (!(error instanceof ValueError || error instanceof RangeError)) throw error
  } finally {
    output.lengthMax = Number.POSITIVE_INFINITY
  }
  output.length = start
  return false
}

/** Subtracts a lower bound of the value's JSON length from `chars`, and stops when the result is negative. */
function remainingChars(value: unknown, chars: number): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return chars - value.length - 1
  if (typeof value !== 'object' || value === null) return chars - 1
  let remaining = chars - 2
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length && remaining >= 0; i++) remaining = remainingChars(value[i], remaining)
    return remaining
  }
  for (const name in value) {
    if (remaining < 0) break
    remaining = remainingChars((value as Record<string, unknown>)[name], remaining - name.length)
  }
  return remaining
}

/** Errors: INVALID_SCHEMA. */
export function encodeValues(schemas: ParsedSchemas, input: EncodeInput): EncodeOutput {
  const items: EncodedItem[] = []
  const payloads: Buffer[] = []
  let mismatch: EncodeOutput['mismatch'] = null
  let outputBytes = 0
  try {
    for (const { key, message, text } of input.items) {
      const { messageIndexes, payload } = encodeValue(schemas.get(key), message, text)
      outputBytes += payload.length
      if (outputBytes > input.outputBytesMax) break
      items.push({ messageIndexes, length: payload.length })
      payloads.push(payload)
    }
  } catch (error) {
    if (error instanceof RangeError) mismatch = { message: 'it is too large or nested too deeply', field: '' }
    else if (!(error instanceof ValueError)) throw error
    else mismatch = { message: shortText(error.message, REASON_CHARS_MAX), field: error.field }
  }
  return { items, payloads: Buffer.concat(payloads), mismatch }
}

function encodeValue(schema: RecordSchema, message: string | null, text: string): ReturnType<typeof readFrame> {
  // The id is a placeholder, because the caller builds the prefix.
  const encode = schema.encoder(1, message ?? undefined)
  if (schema.schemaType === 'JSON') return { messageIndexes: undefined, payload: schema.codec().encode(text) }
  return readFrame(encode(parseVerbatim(text)), [], 'value', schema.schemaType)
}
