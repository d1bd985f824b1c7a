/** Encodes the JSON keys and values of one write request with their schemas, in a worker thread. */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { schemaPrefix } from '@stratalog/registry'
import type { SchemaThread } from '../worker/schema-thread.ts'
import type { EncodedValue, TopicCaller, ValueToEncode } from './record-types.ts'
import type { SchemaLookup, SelectedSchema } from './schema-lookup.ts'

export interface EncodeResult {
  /** The values before the first that failed. */
  readonly encoded: readonly EncodedValue[]
  /** Names the value that failed; null if all were encoded. */
  readonly error: StratalogError | null
}

interface Item {
  readonly value: ValueToEncode
  readonly schema: SelectedSchema
}

/** Maximum size of the values of one call. Avro's defaults can make them far larger than their JSON. */
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024
/** A task ends when its values and schemas reach this length. */
const TASK_CHARS_MAX = 1024 * 1024
const SELECTIONS_MAX = 100

export class ValueEncoder {
  readonly #lookup: Pick<SchemaLookup, 'select'>
  readonly #thread: Pick<SchemaThread, 'run'>
  readonly #writer: TopicCaller
  /** By the JSON of the selector, so that a subject's latest version is requested once. */
  readonly #selections = new Map<string, SelectedSchema>()

  constructor(lookup: Pick<SchemaLookup, 'select'>, thread: Pick<SchemaThread, 'run'>, writer: TopicCaller) {
    this.#lookup = lookup
    this.#thread = thread
    this.#writer = writer
  }

  /** The result's error is INVALID_RECORD, MESSAGE_TOO_LARGE, or one of {@link SchemaLookup.select}. */
  async encode(values: readonly ValueToEncode[]): Promise<EncodeResult> {
    const encoded: EncodedValue[] = []
    try {
      while (encoded.length < values.length) await this.#runTask(await this.#nextTask(values, encoded.length), encoded)
      return { encoded, error: null }
    } catch (cause) {
      if (!isStratalogError(cause)) throw cause
      const { code, message, hint, metadata } = cause
      const { location } = values[encoded.length]!
      const options = { cause, hint, metadata: { ...metadata, field: location } }
      return { encoded, error: new StratalogError(code, `${location} cannot be encoded: ${message}`, options) }
    }
  }

  /** Throws only if the schema of the first value cannot be selected. Any other such value ends the task. */
  async #nextTask(values: readonly ValueToEncode[], start: number): Promise<Item[]> {
    const items: Item[] = []
    const schemas = new Set<SelectedSchema>()
    for (let chars = 0; start + items.length < values.length && chars < TASK_CHARS_MAX;) {
      const value = values[start + items.length]!
      const name = JSON.stringify(value.schema)
      const known = this.#selections.get(name)
      if (known === undefined && items.length > 0) break
      const schema = known ?? (await this.#select(name, value))
      chars += value.text.length + (schemas.has(schema) ? 0 : schema.source.charCount)
      schemas.add(schema)
      items.push({ value, schema })
    }
    return items
  }

  async #select(name: string, { schema }: ValueToEncode): Promise<SelectedSchema> {
    if (this.#writer.caller.signal.aborted) throw new StratalogError('CANCELLED')
    const selected = await this.#lookup.select(this.#writer, schema)
    if (this.#selections.size >= SELECTIONS_MAX) this.#selections.clear()
    this.#selections.set(name, selected)
    return selected
  }

  /** Appends to `encoded`, and throws the error of the first value that it does not append. */
  async #runTask(task: readonly Item[], encoded: EncodedValue[]): Promise<void> {
    const items = task.map(({ value: { text, message }, schema }) => ({ key: schema.source.key, message, text }))
    const outputBytesMax = encoded.reduce((rest, { payload }) => rest - payload.length, OUTPUT_BYTES_MAX)
    const sources = [...new Set(task.map(({ schema }) => schema.source))]
    const output = await this.#thread.run('encodeValues', { items, outputBytesMax }, sources)
    let start = output.payloads.byteOffset
    for (const [index, { messageIndexes, length }] of output.items.entries()) {
      const prefix = schemaPrefix(task[index]!.schema.schemaKey, messageIndexes)
      encoded.push({ prefix, payload: Buffer.from(output.payloads.buffer, start, length) })
      start += length
    }
    const failed = task[output.items.length]
    if (failed === undefined) return
    if (output.mismatch === null) {
      throw new StratalogError('MESSAGE_TOO_LARGE', `the encoded records exceed the limit of ${OUTPUT_BYTES_MAX} bytes`)
    }
    const { message, field } = output.mismatch
    const { schemaKey } = failed.schema
    throw new StratalogError('INVALID_RECORD', `it does not match schema ${schemaKey}: ${message}`, {
      hint: 'Correct the record, or select another schema.',
      metadata: { schema: String(schemaKey), ...(field === '' ? {} : { schemaField: field }) },
    })
  }
}
