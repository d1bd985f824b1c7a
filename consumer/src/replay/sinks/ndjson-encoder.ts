/**
 * Writes one record per line, in the format that `stratalog consume --format json` prints and `stratalog produce
 * --format jsonl` reads.
 *
 * Any record can be written: binary data becomes `keyBase64` and `valueBase64`. In `json` mode, the value is embedded
 * as JSON with its numbers unchanged, and a value that is not JSON becomes `valueBase64`. If the user has chosen
 * fields, the value is an object with only those fields. If the position columns (such as partition and offset) are
 * also disabled, that object is the whole line.
 *
 * In every mode, a key or value with a schema id is embedded as decoded JSON, and followed by that id.
 */
import { isUtf8 } from 'node:buffer'
import { hasBinaryPrefix, messageOf, type TopicPartition } from '@stratalog/proto'
import { JsonOutline } from '@stratalog/proto/json-outline'
import type { LogRecord } from '@stratalog/proto/records'
import { type DecodeResult, isDecoded, lineMembersOf, NO_DECODER, type PartDecoder } from '../schemas/decoded-part.ts'
import { type Column, type ColumnType, type OutputSchema, REST_COLUMN } from './columns.ts'
import { type Cell, headersCell } from './field-cell.ts'
import { type Instant, instantText } from './instant.ts'
import { jsonStringBytesMax, writeJsonString } from './json-text.ts'
import { type Misfit, MisfitLog } from './misfits.ts'
import { type ByteTarget, ChunkBuffer, materialize, type RecordEncoder } from './record-encoder.ts'
import { RowShaper } from './row-shaper.ts'

/** Formats the selected fields of a record as a JSON object, for NDJSON output. */
class NdjsonFields {
  readonly shaper: RowShaper
  /** The `"name":` prefix of each column. */
  readonly #prefixes: readonly string[]
  readonly #hasRestColumn: boolean

  constructor(schema: OutputSchema, topicPartition: TopicPartition, decoder: PartDecoder) {
    // Treat `string` columns as `json`. `string` is the default type and accepts any value, and JSON output need not
    // convert values to text.
    const fields = schema.fields.map(
      (column): Column => (column.type === 'string' ? { ...column, type: 'json' } : column),
    )
    // `place: false` omits the position columns, such as partition and offset.
    this.shaper = new RowShaper({ ...schema, fields, place: false }, topicPartition, undefined, decoder)
    this.#prefixes = this.shaper.columns.map(({ name }) => `${JSON.stringify(name)}:`)
    this.#hasRestColumn = this.shaper.columns[0] === REST_COLUMN
  }

  /**
   * Formats a record as a JSON object. The `_rest` column, which holds the data that fits no other column, is omitted
   * if it is null. `rejectReason` describes data that the object could not hold; null if there is none.
   */
  shape(record: LogRecord): { readonly text: string; readonly rejectReason: string | null } {
    const rejectReason = this.shaper.shape(record)
    const { row, columns } = this.shaper
    const members = row.map((cell, index) => this.#prefixes[index] + jsonOf(cell, columns[index]!.type))
    if (this.#hasRestColumn && row[0] === null) members.shift()
    return { text: `{${members.join(',')}}`, rejectReason }
  }
}

/** Maximum bytes of a line in addition to key, value and headers. */
const LINE_OVERHEAD_BYTES = 160
const OUTLINE = new JsonOutline()

export class NdjsonEncoder implements RecordEncoder {
  readonly #out: ChunkBuffer
  readonly #prefix: Buffer
  readonly #embedsJson: boolean
  /** Counts the values that could not be written in their expected form. */
  readonly #misfits: MisfitLog
  /** Null unless fields are chosen. */
  readonly #fields: NdjsonFields | null
  readonly #hasPositionColumns: boolean
  readonly #decoder: PartDecoder

  constructor(
    target: ByteTarget,
    topicPartition: TopicPartition,
    schema: OutputSchema,
    decoder: PartDecoder = NO_DECODER,
  ) {
    this.#decoder = decoder
    this.#out = new ChunkBuffer(target)
    this.#prefix = Buffer.from(
      `{"topic":${JSON.stringify(topicPartition.topic)},"partition":${topicPartition.partition},"offset":`,
    )
    this.#embedsJson = schema.mode === 'json'
    this.#fields = schema.chosen === true ? new NdjsonFields(schema, topicPartition, decoder) : null
    this.#hasPositionColumns = schema.place
    this.#misfits = this.#fields?.shaper.misfits ?? new MisfitLog(topicPartition)
  }

  get misfits(): readonly Misfit[] {
    return this.#misfits.all
  }

  get absentFields(): readonly string[] {
    return this.#fields?.shaper.absentFields ?? []
  }

  append(view: LogRecord): string | null {
    const record = materialize(view)
    const { value } = record
    const decodedKey = this.#hasPositionColumns ? this.#decoder.decode(record, 'key', false, record.key) : null
    const keyMembers = membersOf('key', record.key, decodedKey)
    if (this.#fields !== null) {
      const { text, rejectReason } = this.#fields.shape(record)
      if (this.#hasPositionColumns)
        this.#writeLine(record, keyMembers, value === null ? null : `,"value":${text}`, true)
      else this.#out.appendText(`${text}\n`)
      return rejectReason
    }
    const valueMembers = membersOf('value', value, this.#decoder.decode(record, 'value', false, value))
    const jsonError = this.#embedsJson && value !== null && valueMembers === null ? jsonErrorOf(value) : null
    if (jsonError !== null) this.#misfits.add('no-object', null, record.offset, () => jsonError)
    this.#writeLine(record, keyMembers, valueMembers, jsonError === null)
    return null
  }

  finish(): void {
    this.#out.flush()
  }

  /**
   * @param keyMembers the text to write in place of the key's bytes, or null. `valueMembers` is the same for the value.
   * @param isJson whether the record's value is JSON; ignored unless the mode is `json`.
   */
  #writeLine(record: LogRecord, keyMembers: string | null, valueMembers: string | null, isJson: boolean): void {
    const { key, value } = record
    const headers = headersCell(record.headers)
    const bytes =
      this.#prefix.length +
      LINE_OVERHEAD_BYTES +
      (keyMembers === null ? jsonStringBytesMax(key?.length ?? 0) : keyMembers.length * 3) +
      (valueMembers === null ? jsonStringBytesMax(value?.length ?? 0) : valueMembers.length * 3) +
      (headers?.length ?? 0) * 3
    const chunk = this.#out.ensureCapacity(bytes)
    let at = this.#out.position
    this.#prefix.copy(chunk, at)
    at += this.#prefix.length
    at += chunk.write(String(record.offset), at, 'latin1')
    at += chunk.write(record.timestamp < 0 ? ',"timestamp":null' : `,"timestamp":${record.timestamp}`, at, 'latin1')
    at = keyMembers === null ? writeBytes(chunk, at, 'key', key) : at + chunk.write(keyMembers, at)
    if (valueMembers !== null) at += chunk.write(valueMembers, at)
    else if (!this.#embedsJson || value === null) at = writeBytes(chunk, at, 'value', value)
    else at = isJson ? writeJson(chunk, at, value) : writeBase64(chunk, at, 'value', value)
    if (headers !== null) at += chunk.write(`,"headers":${headers}`, at)
    at += chunk.write('}\n', at, 'latin1')
    this.#out.position = at
  }
}

/** Returns null for data without a known schema. */
function membersOf(part: 'key' | 'value', bytes: Buffer | null, decoded: DecodeResult): string | null {
  if (decoded === null) return null
  return isDecoded(decoded) ? lineMembersOf(part, decoded) : `,"${part}Base64":"${bytes!.toString('base64')}"`
}

function writeBytes(chunk: Buffer, position: number, name: string, bytes: Buffer | null): number {
  if (bytes === null) return position + chunk.write(`,"${name}":null`, position, 'latin1')
  if (hasBinaryPrefix(bytes)) return writeBase64(chunk, position, name, bytes)
  const start = position + chunk.write(`,"${name}":`, position, 'latin1')
  const end = writeJsonString(chunk, start, bytes)
  return end >= 0 ? end : writeBase64(chunk, position, name, bytes)
}

function writeBase64(chunk: Buffer, position: number, name: string, bytes: Buffer): number {
  return position + chunk.write(`,"${name}Base64":"${bytes.toString('base64')}"`, position, 'latin1')
}

/** Writes the value's JSON text. Line breaks become spaces, which is safe because JSON has them only between tokens. */
function writeJson(chunk: Buffer, position: number, value: Buffer): number {
  let at = position + chunk.write(',"value":', position, 'latin1')
  for (let index = 0; index < value.length; index++) {
    const byte = value[index]!
    chunk[at++] = byte === 0x0a || byte === 0x0d ? 0x20 : byte
  }
  return at
}

function jsonErrorOf(value: Buffer): string | null {
  if (!isUtf8(value)) return 'the value is not UTF-8'
  if (OUTLINE.scan(value)) return null
  try {
    JSON.parse(value.toString('utf8'))
    return null
  } catch (error) {
    return `the value is not JSON: ${messageOf(error)}`
  }
}

function jsonOf(cell: Cell, type: ColumnType): string {
  if (cell === null) return 'null'
  const time = type === 'timestamp' ? instantText(cell as Instant) : null
  return time === null ? String(cell) : `"${time}"`
}
