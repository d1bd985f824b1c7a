/**
 * Decodes the envelope `{"schema": ..., "payload": ...}` that Kafka Connect's JsonConverter writes with
 * `schemas.enable`. This directory imports no library, so that every reader can load it.
 */
import { isUtf8 } from 'node:buffer'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { containerEnd } from '@stratalog/proto/json-text'
import { SCHEMA_BYTES_MAX, SCHEMA_DEPTH_MAX, SOURCE_BYTES_MAX } from '../../limits.ts'
import type { DataType, DataValue } from '../../values/data-type.ts'
import { checkValueDepth } from '../json/json-text.ts'
import { type ConnectSchema, compileSchema } from './connect-schema.ts'

export interface ConnectRecord {
  /** The same object for all records whose schemas have the same text, while that schema is cached. */
  readonly type: DataType
  /** The schema's name, such as `shop.public.orders.Envelope`. */
  readonly name: string | null
  readonly value: DataValue
}

interface CachedSchema {
  /** The start of an envelope, up to the end of its schema. */
  readonly prefix: Buffer
  /** Null if the text is not a Connect schema. */
  readonly schema: ConnectSchema | null
}

const CACHED_COUNT_MAX = 1000
/** The number of schemas that are compared with a record directly, before its schema is scanned and looked up. */
const RECENT_COUNT_MAX = 8
const SCHEMA_START = tokens('{', '"schema"', ':', '{')
const PAYLOAD_START = tokens(',', '"payload"', ':')
const CLOSE_BRACE = 0x7d

export class ConnectEnvelopes {
  /** By prefix, oldest lookup first. */
  readonly #cache = new Map<string, CachedSchema>()
  #cachedBytes = 0
  readonly #recent: CachedSchema[] = []

  /**
   * Returns null unless the bytes are a JSON object with exactly a valid Connect schema and a payload, in this order.
   * Errors: ValueError if the payload does not match the schema.
   */
  decode(bytes: Buffer): ConnectRecord | null {
    const schemaContent = skipTokens(bytes, 0, SCHEMA_START)
    if (schemaContent === null) return null
    const cached = this.#recent.find(({ prefix }) => startsWith(bytes, prefix)) ?? this.#load(bytes, schemaContent - 1)
    if (!cached?.schema) return null
    const payloadStart = skipTokens(bytes, cached.prefix.length, PAYLOAD_START)
    const payloadEnd = bytes.findLastIndex((byte) => !isWhitespace(byte))
    if (payloadStart === null || bytes[payloadEnd] !== CLOSE_BRACE) return null
    checkValueDepth(bytes, payloadStart)
    const payload = parseJson(bytes.subarray(payloadStart, payloadEnd))
    if (payload === undefined) return null
    const { type, name, read } = cached.schema
    return { type, name, value: read(payload, bytes.length) }
  }

  #load(bytes: Buffer, schemaStart: number): CachedSchema | null {
    const head = bytes.subarray(0, SCHEMA_BYTES_MAX)
    const schemaEnd = containerEnd(head, schemaStart, SCHEMA_DEPTH_MAX)
    if (schemaEnd === null || schemaEnd === head.length) return null
    const key = bytes.toString('latin1', 0, schemaEnd)
    const cached = this.#cache.get(key) ?? {
      prefix: Buffer.from(key, 'latin1'),
      schema: compileSchema(parseJson(bytes.subarray(schemaStart, schemaEnd))),
    }
    this.#remember(key, cached)
    return cached
  }

  #remember(key: string, cached: CachedSchema): void {
    if (this.#recent.unshift(cached) > RECENT_COUNT_MAX) this.#recent.pop()
    if (!this.#cache.delete(key)) this.#cachedBytes += key.length
    this.#cache.set(key, cached)
    for (const oldest of this.#cache.keys()) {
      if (this.#cache.size <= CACHED_COUNT_MAX && this.#cachedBytes <= SOURCE_BYTES_MAX) break
      this.#cache.delete(oldest)
      this.#cachedBytes -= oldest.length
    }
  }
}

function tokens(...texts: string[]): readonly Buffer[] {
  return texts.map((text) => Buffer.from(text))
}

/** Returns the offset after the tokens, each of which may follow whitespace; null if they are not at `start`. */
function skipTokens(bytes: Buffer, start: number, expected: readonly Buffer[]): number | null {
  let offset = start
  for (const token of expected) {
    while (isWhitespace(bytes[offset])) offset++
    for (let index = 0; index < token.length; index++) if (bytes[offset++] !== token[index]) return null
  }
  return offset
}

function isWhitespace(byte: number | undefined): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09
}

function startsWith(bytes: Buffer, prefix: Buffer): boolean {
  return bytes.length >= prefix.length && prefix.compare(bytes, 0, prefix.length) === 0
}

/** Returns undefined unless the bytes are one JSON value in UTF-8. */
function parseJson(bytes: Buffer): unknown {
  try {
    return isUtf8(bytes) ? parseVerbatim(bytes.toString()) : undefined
  } catch {
    return undefined
  }
}
