/**
 * Formats of `stratalog consume`: `raw` (the value and a newline), `json` (one object per line, as
 * `produce --format jsonl` reads it) and templates with kcat's placeholders. Keys and values are written unchanged,
 * except on a terminal. In JSON, binary keys and values are base64.
 */

import { bytesAsJson } from '@stratalog/proto'
import { escapeControls } from '@stratalog/proto/terminal-text'
import { usageError } from '../command-error.ts'
import type { ChunkWriter } from './chunk-writer.ts'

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
 * @returns whether to await `out.drain()`.
 */
export type RecordFormat = (record: PrintableRecord, out: ChunkWriter) => boolean

const NEWLINE = 0x0a

/**
 * Returns the record writer for a value of `--format`.
 * Errors: `USAGE` for a template that has no placeholder or an unknown one.
 * @param text `raw`, `json`, its synonym `jsonl`, or a template.
 * @param isTerminal whether to escape control characters in records. The template's text is never escaped.
 */
export function recordFormat(text: string, isTerminal: boolean = process.stdout.isTTY): RecordFormat {
  if (text === 'json' || text === 'jsonl') return isTerminal ? writeEscapedJson : writeJson
  if (text === 'raw') return isTerminal ? templateFormat('%v\n', true) : writeRaw
  return templateFormat(text, isTerminal)
}

/** Writes the value and a newline. A null value gives an empty line. */
function writeRaw(record: PrintableRecord, out: ChunkWriter): boolean {
  if (record.value !== null) out.appendBytes(record.value)
  return out.appendByte(NEWLINE)
}

function writeJson(record: PrintableRecord, out: ChunkWriter): boolean {
  return out.appendText(`${JSON.stringify(recordAsJson(record))}\n`)
}

function writeEscapedJson(record: PrintableRecord, out: ChunkWriter): boolean {
  return out.appendText(`${escapeControls(JSON.stringify(recordAsJson(record)))}\n`)
}

/** Converts a record to JSON. A binary key or value goes into `keyBase64` or `valueBase64`. */
function recordAsJson(record: PrintableRecord): Record<string, unknown> {
  return { topic: record.topic, partition: record.partition, ...contentAsJson(record) }
}

/** Converts a record to JSON, without its topic and partition. */
export function contentAsJson(record: Omit<PrintableRecord, 'topic' | 'partition'>): Record<string, unknown> {
  return {
    offset: record.offset,
    timestamp: record.timestamp < 0 ? null : record.timestamp,
    ...bytesAsJson('key', record.key),
    ...bytesAsJson('value', record.value),
    ...(record.headers.length === 0
      ? {}
      : { headers: record.headers.map(({ key, value }) => ({ key, ...bytesAsJson('value', value) })) }),
  }
}

const EMPTY = Buffer.alloc(0)
const NULL_TEXT = Buffer.from('NULL')

const PLACEHOLDERS: Record<string, (record: PrintableRecord) => string | Buffer> = {
  t: (record) => record.topic,
  p: (record) => String(record.partition),
  o: (record) => String(record.offset),
  k: (record) => record.key ?? EMPTY,
  K: (record) => String(record.key?.length ?? -1),
  v: (record) => record.value ?? EMPTY,
  s: (record) => record.value ?? EMPTY,
  V: (record) => String(record.value?.length ?? -1),
  S: (record) => String(record.value?.length ?? -1),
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

function templateFormat(template: string, isTerminal: boolean): RecordFormat {
  const pieces = parseTemplate(template).map((piece) =>
    isTerminal && typeof piece === 'function'
      ? (record: PrintableRecord) => escapeControls(piece(record).toString())
      : piece,
  )
  return (record, out) => {
    let needsDrain = false
    for (const piece of pieces) {
      const content = typeof piece === 'function' ? piece(record) : piece
      needsDrain = typeof content === 'string' ? out.appendText(content) : out.appendBytes(content)
    }
    return needsDrain
  }
}

function parseTemplate(template: string): (string | ((record: PrintableRecord) => string | Buffer))[] {
  const validFormats =
    'raw, json, or a template of %t topic %p partition %o offset %k key %v value %T timestamp %h headers'
  if (!template.includes('%'))
    throw usageError(`invalid value ${JSON.stringify(template)} for --format`, `use ${validFormats}`)
  return [...template.matchAll(/%(.?)|\\x([0-9a-fA-F]{2})|\\(.)|[^%\\]+|\\/gs)].map(([text, letter, hex, escaped]) => {
    if (letter !== undefined) {
      const piece = PLACEHOLDERS[letter]
      if (piece === undefined)
        throw usageError(`--format has the unknown placeholder %${letter}`, `use ${validFormats}`)
      return piece
    }
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16))
    if (escaped !== undefined) return ESCAPES[escaped] ?? text
    return text
  })
}
