/**
 * Formats of `stratalog consume`: `text` and `raw` (the value and a newline), `json` (one object per line, as
 * `produce --format jsonl` reads it) and templates with kcat's placeholders. All but `raw` print decoded keys and values
 * as JSON. Others are written unchanged, except on a terminal. In JSON, binary keys and values are base64.
 */

import { bytesAsJson } from '@stratalog/proto'
import { escapeControls } from '@stratalog/proto/terminal-text'
import type { RecordPart } from '@stratalog/registry'
import { type DecodedJson, membersText } from '@stratalog/registry/decoded-json'
import { usageError } from '../../diagnostics/command-error.ts'
import type { ChunkWriter } from './chunk-writer.ts'

/** A part is null if it was not decoded. */
export type DecodedParts = Readonly<Record<RecordPart, DecodedJson | null>>

export interface PrintableRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** ms since 1970; -1 = none. */
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
}

/**
 * Writes one record.
 * @param decoded null if the record has no schema id.
 * @returns whether to await `out.drain()`.
 */
type WriteRecord = (record: PrintableRecord, out: ChunkWriter, decoded: DecodedParts | null) => boolean
type Placeholder = (record: PrintableRecord, decoded: DecodedParts | null) => string | Buffer

export interface RecordFormat {
  readonly write: WriteRecord
  /** The parts that the format prints as JSON if they carry a schema id. */
  readonly decodedParts: readonly RecordPart[]
}

const NEWLINE = 0x0a

/**
 * Returns the record writer for a value of `--format`.
 * Errors: `USAGE` for a template that has no placeholder or an unknown one.
 * @param text `text`, `raw`, `json`, its synonym `jsonl`, or a template.
 * @param isTerminal whether to escape control characters in records. The template's text is never escaped.
 */
export function recordFormat(text: string, isTerminal: boolean = process.stdout.isTTY): RecordFormat {
  if (text === 'json' || text === 'jsonl') {
    return { write: isTerminal ? writeEscapedJson : writeJson, decodedParts: ['key', 'value'] }
  }
  if (text !== 'text' && text !== 'raw') return templateFormat(text, isTerminal)
  const write = isTerminal ? templateFormat('%v\n', true).write : writeValue
  return { write, decodedParts: text === 'raw' ? [] : ['value'] }
}

/** Writes the value and a newline. A null value gives an empty line. */
function writeValue(record: PrintableRecord, out: ChunkWriter, decoded: DecodedParts | null): boolean {
  if (decoded?.value) out.appendText(decoded.value.text)
  else if (record.value !== null) out.appendBytes(record.value)
  return out.appendByte(NEWLINE)
}

function writeJson(record: PrintableRecord, out: ChunkWriter, decoded: DecodedParts | null): boolean {
  return out.appendText(`${recordJsonText(record, decoded)}\n`)
}

function writeEscapedJson(record: PrintableRecord, out: ChunkWriter, decoded: DecodedParts | null): boolean {
  return out.appendText(`${escapeControls(recordJsonText(record, decoded))}\n`)
}

/** A binary key or value goes into `keyBase64` or `valueBase64`. Decoded JSON is copied, so it keeps all digits. */
function recordJsonText(record: PrintableRecord, decoded: DecodedParts | null): string {
  const { topic, partition, offset } = record
  if (decoded === null) return JSON.stringify({ topic, partition, ...contentAsJson(record) })
  const membersOf = (object: object): string => JSON.stringify(object).slice(1, -1)
  const partMembers = (part: RecordPart): string => {
    const json = decoded[part]
    return json === null ? membersOf(bytesAsJson(part, record[part])) : membersText(part, json, json.schemaKey)
  }
  const place = membersOf({ topic, partition, offset, timestamp: timestampOf(record) })
  const headers = membersOf(headersAsJson(record))
  return `{${place},${partMembers('key')},${partMembers('value')}${headers === '' ? '' : ','}${headers}}`
}

/** Converts a record to JSON, without its topic and partition. */
export function contentAsJson(record: Omit<PrintableRecord, 'topic' | 'partition'>): Record<string, unknown> {
  return {
    offset: record.offset,
    timestamp: timestampOf(record),
    ...bytesAsJson('key', record.key),
    ...bytesAsJson('value', record.value),
    ...headersAsJson(record),
  }
}

function timestampOf({ timestamp }: Pick<PrintableRecord, 'timestamp'>): number | null {
  return timestamp < 0 ? null : timestamp
}

function headersAsJson({ headers }: Pick<PrintableRecord, 'headers'>): object {
  if (headers.length === 0) return {}
  return { headers: headers.map(({ key, value }) => ({ key, ...bytesAsJson('value', value) })) }
}

const EMPTY = Buffer.alloc(0)
const NULL_TEXT = Buffer.from('NULL')

const CONTENTS: Readonly<Record<RecordPart, Placeholder>> = {
  key: (record, decoded) => decoded?.key?.text ?? record.key ?? EMPTY,
  value: (record, decoded) => decoded?.value?.text ?? record.value ?? EMPTY,
}

/** The length is that of the printed content, so that a template can use it as a length prefix. */
function lengthOf(part: RecordPart): Placeholder {
  return (record, decoded) => String(record[part] === null ? -1 : Buffer.byteLength(CONTENTS[part](record, decoded)))
}

const PLACEHOLDERS: Record<string, Placeholder> = {
  t: (record) => record.topic,
  p: (record) => String(record.partition),
  o: (record) => String(record.offset),
  k: CONTENTS.key,
  K: lengthOf('key'),
  v: CONTENTS.value,
  s: CONTENTS.value,
  V: lengthOf('value'),
  S: lengthOf('value'),
  T: (record) => String(record.timestamp),
  D: (record) => (record.timestamp < 0 ? '' : new Date(record.timestamp).toISOString()),
  h: (record) =>
    Buffer.concat(
      record.headers.flatMap(({ key, value }, index) => [
        Buffer.from(`${index === 0 ? '' : ','}${key}=`),
        value ?? NULL_TEXT,
      ]),
    ),
  '%': () => '%',
}

const ESCAPES: Record<string, string> = { n: '\n', t: '\t', r: '\r', '0': '\0', '\\': '\\' }

/** Replaces the escapes `\n`, `\t`, `\r`, `\0`, `\\` and `\xHH`, as kcat does. */
export function expandEscapes(text: string): string {
  return text.replace(/\\(?:x([0-9a-fA-F]{2})|(.))/gs, (match, hex: string | undefined, letter: string) =>
    hex === undefined ? (ESCAPES[letter] ?? match) : String.fromCharCode(Number.parseInt(hex, 16)),
  )
}

function templateFormat(template: string, isTerminal: boolean): RecordFormat {
  const parsed = parseTemplate(template)
  const pieces = parsed.map((piece): string | Placeholder =>
    isTerminal && typeof piece === 'function'
      ? (record, decoded) => escapeControls(piece(record, decoded).toString())
      : piece,
  )
  const write: WriteRecord = (record, out, decoded) => {
    let needsDrain = false
    for (const piece of pieces) {
      const content = typeof piece === 'function' ? piece(record, decoded) : piece
      needsDrain = typeof content === 'string' ? out.appendText(content) : out.appendBytes(content)
    }
    return needsDrain
  }
  return { write, decodedParts: (['key', 'value'] as const).filter((part) => parsed.includes(CONTENTS[part])) }
}

function parseTemplate(template: string): (string | Placeholder)[] {
  const validFormats =
    'text, raw, json, or a template of %t topic %p partition %o offset %k key %v value %T timestamp %h headers'
  if (!template.includes('%'))
    throw usageError(`invalid value ${JSON.stringify(template)} for --format`, `use ${validFormats}`)
  return [...template.matchAll(/%(.?)|\\x[0-9a-fA-F]{2}|\\.?|[^%\\]+/gs)].map(([text, letter]) => {
    if (letter !== undefined) {
      const piece = PLACEHOLDERS[letter]
      if (piece === undefined)
        throw usageError(`--format has the unknown placeholder %${letter}`, `use ${validFormats}`)
      return piece
    }
    return expandEscapes(text)
  })
}
