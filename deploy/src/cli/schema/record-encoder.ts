/**
 * Encodes the JSON keys and values of input lines with the schemas that the options or the lines name.
 *
 * The schema id is a prefix, unless the record has an id header or the schema is named by its GUID.
 */

import type { Client } from '@stratalog/client'
import { messageOf, StratalogError } from '@stratalog/proto'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { cli } from '@stratalog/proto/terminal-text'
import {
  fromInput,
  type LoadedSchemas,
  type PayloadCodec,
  type RecordPart,
  RecordSchema,
  SCHEMA_ID_HEADERS,
  SchemaCache,
  type SchemaKey,
  schemaPrefix,
  ValueError,
} from '@stratalog/registry'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type InputRecord, invalidLine, type JsonPart, type LineLocation } from '../input/input-record.ts'
import { type EncodeFlags, encodedPartsOf, selectedSchemaId } from './encode-flags.ts'
import { foreignRegistry, type RegistryCommandOptions } from './open-registry.ts'

interface SelectedSchema {
  readonly id: number
  readonly schema: RecordSchema
  readonly message: string | null
}

interface MessageCodec {
  readonly codec: PayloadCodec
  /** Undefined unless the format is Protobuf. */
  readonly indexes: readonly number[] | undefined
}

/** By schema and message name. Finding a message takes time proportional to the size of its schema. */
const messageCodecs = new WeakMap<RecordSchema, Map<string | null, MessageCodec>>()

export class RecordEncoder {
  readonly #cache: SchemaCache
  readonly #signal: AbortSignal
  /** The schemas that the options select. They take precedence over those that the lines name. */
  readonly #selected = new Map<RecordPart, SelectedSchema>()

  /** Contacts the registry only if the options select a schema. Errors: those of the registry; `NOT_FOUND`. */
  static async create(
    client: Client,
    options: RegistryCommandOptions & EncodeFlags,
    topic: string,
    signal: AbortSignal,
  ): Promise<RecordEncoder> {
    const registry = foreignRegistry(options) ?? client.schemas
    const encoder = new RecordEncoder(new SchemaCache(registry), signal)
    for (const part of encodedPartsOf(options)) {
      const id = await selectedSchemaId(registry, options, topic, part, signal)
      await encoder.#select(part, id, options[`${part}Message`] ?? null)
    }
    return encoder
  }

  private constructor(cache: SchemaCache, signal: AbortSignal) {
    this.#cache = cache
    this.#signal = signal
  }

  /**
   * Returns a promise only if a schema must be fetched. Errors: `INPUT_INVALID` naming the line, the field and the
   * reason; those of the registry.
   */
  encode(input: InputRecord, location: LineLocation): InputRecord | Promise<InputRecord> {
    if (input.jsonParts === undefined) return input
    const { jsonParts, ...record } = input
    const keys = jsonParts.flatMap(({ part, schemaKey }) => (this.#selected.has(part) ? [] : (schemaKey ?? [])))
    const encodeWith = (schemas: LoadedSchemas): InputRecord =>
      jsonParts.reduce<InputRecord>((result, json) => this.#withPart(result, json, schemas, location), record)
    const schemas = this.#cache.load(new Set(keys), this.#signal)
    return schemas instanceof Promise ? schemas.then(encodeWith) : encodeWith(schemas)
  }

  /** Returns null if the options select no schema for the part. */
  selectedCodec(part: RecordPart): PayloadCodec | null {
    const selected = this.#selected.get(part)
    return selected === undefined ? null : codecOf(selected.schema, selected.message).codec
  }

  async #select(part: RecordPart, id: number, message: string | null): Promise<void> {
    const schema = (await this.#cache.load(new Set([id]), this.#signal)).get(id)!
    if (!(schema instanceof RecordSchema)) {
      throw new StratalogError(schema.kind === 'unknown' ? 'SCHEMA_NOT_FOUND' : 'INVALID_SCHEMA', schema.reason)
    }
    try {
      codecOf(schema, message)
    } catch (error) {
      if (!(error instanceof ValueError)) throw error
      const hint = `see \`${cli`schema get --id ${id}`}\``
      throw new CommandError('NOT_FOUND', `the ${part} cannot be encoded: ${error.message}`, hint)
    }
    this.#selected.set(part, { id, schema, message })
  }

  #withPart(record: InputRecord, json: JsonPart, schemas: LoadedSchemas, location: LineLocation): InputRecord {
    const { part } = json
    const selected = this.#selected.get(part)
    const key = selected?.id ?? json.schemaKey!
    const schema = selected?.schema ?? schemas.get(key)!
    if (!(schema instanceof RecordSchema)) {
      const hint = `specify the registry that issued the id with --schema-registry, or a schema with --${part}-subject`
      throw invalidLine(location, `has a ${part} that cannot be encoded: ${schema.reason}`, hint)
    }
    const ignoresMessage = selected !== undefined && schema.schemaType !== 'PROTOBUF'
    try {
      const { codec, indexes } = codecOf(schema, selected?.message ?? (ignoresMessage ? null : json.message))
      const payload = encodePayload(codec, json.schemaKey === null ? unquoted(json.text, codec) : json.text)
      return withSchemaId(record, part, key, schemaPrefix(key, indexes), payload)
    } catch (error) {
      if (!(error instanceof ValueError)) throw error
      throw invalidLine(location, `has a ${part} that does not match schema ${key}: ${error.message}`)
    }
  }
}

/** Errors: ValueError if there is no such message. */
function codecOf(schema: RecordSchema, message: string | null): MessageCodec {
  const known = messageCodecs.get(schema) ?? new Map<string | null, MessageCodec>()
  let found = known.get(message)
  if (found === undefined) {
    const indexes = schema.messageIndexesOf(message ?? undefined)
    found = { codec: schema.codec(indexes), indexes }
    messageCodecs.set(schema, known.set(message, found))
  }
  return found
}

/** Accepts an object inside a JSON string, which is how `consume --format json` prints JSON that has no schema. */
function unquoted(text: string, { type, declaredType }: PayloadCodec): string {
  if (!/^"\s*\{/.test(text) || (declaredType ?? type).kind !== 'struct') return text
  return String(parseJson(text))
}

/** Errors: ValueError. */
export function encodePayload(codec: PayloadCodec, text: string): Buffer {
  // JSON Schema payloads are stored as they are written.
  return codec.encode(codec.type.kind === 'json' ? text : fromInput(codec.type, parseJson(text)))
}

function parseJson(text: string): unknown {
  try {
    return parseVerbatim(text)
  } catch (error) {
    throw new ValueError(
      error instanceof RangeError ? 'it is nested too deeply' : `it is not JSON: ${messageOf(error)}`,
    )
  }
}

function withSchemaId(record: InputRecord, part: RecordPart, key: SchemaKey, id: Buffer, payload: Buffer): InputRecord {
  const header = { key: SCHEMA_ID_HEADERS[part], value: id }
  const at = record.headers.findLastIndex((each) => each.key === header.key)
  if (record.headers[at]?.value) return { ...record, [part]: payload, headers: record.headers.with(at, header) }
  if (typeof key === 'string') return { ...record, [part]: payload, headers: [...record.headers, header] }
  return { ...record, [part]: Buffer.concat([id, payload]) }
}
