/**
 * Decodes the keys and values that carry a schema id, for printing. It contacts the registry only when it meets an id.
 *
 * Data that cannot be decoded is counted and left as bytes. An unavailable registry is an error, because the output
 * would otherwise change its form without notice.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '@stratalog/client'
import type { ConsumerBatch } from '@stratalog/consumer'
import { isStratalogError, pluralize, StratalogError } from '@stratalog/proto'
import {
  type LoadedSchemas,
  type RecordPart,
  RecordSchema,
  SCHEMA_ID_HEADERS,
  SchemaCache,
  type SchemaKey,
  type SchemaResolver,
  schemaKeyOf,
  ValueError,
  type WireHeaders,
} from '@stratalog/registry'
import { type DecodedJson, payloadJson } from '@stratalog/registry/decoded-json'
import type { OutputFormat } from '../output/printer.ts'
import type { DecodedParts } from '../output/record-format.ts'
import { printWarning } from '../output/warning.ts'
import { foreignRegistry, type RegistryCommandOptions } from './open-registry.ts'
import type { DecodeFlags } from './registry-options.ts'

export interface EncodedRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: WireHeaders
}

export interface DecoderOptions<Source> {
  /** The parts that are printed. Others are not decoded. */
  readonly parts: readonly RecordPart[]
  /** Names a record in the warning, such as `orders-0 at offset 7`. */
  readonly describe: (record: Source) => string
  readonly signal?: AbortSignal
  /** If set, the decoder reports each failed request here, and waits indefinitely for the registry. */
  readonly onOutage?: ((error: StratalogError) => void) | undefined
}

const OUTAGE_RETRY_MS = 1000
const NO_HEADERS: WireHeaders = []

export class OutputDecoder<Source extends EncodedRecord> {
  readonly #options: DecoderOptions<Source>
  readonly #cache: SchemaCache
  readonly #output: OutputFormat
  readonly #decodesKeys: boolean
  readonly #decodesValues: boolean
  #failedCount = 0
  #firstFailure: string | null = null

  constructor(client: Client, flags: RegistryCommandOptions & DecodeFlags, options: DecoderOptions<Source>) {
    const parts = flags.decode ? options.parts : []
    this.#options = options
    this.#cache = new SchemaCache((parts.length === 0 ? null : foreignRegistry(flags)) ?? clusterResolver(client))
    this.#output = flags.output
    this.#decodesKeys = parts.includes('key')
    this.#decodesValues = parts.includes('value')
  }

  /** False if `decode` need not read the headers of the batch's records. */
  needsHeaders(batch: Pick<ConsumerBatch, 'mayHaveHeader'>): boolean {
    return (
      (this.#decodesKeys && batch.mayHaveHeader(SCHEMA_ID_HEADERS.key)) ||
      (this.#decodesValues && batch.mayHaveHeader(SCHEMA_ID_HEADERS.value))
    )
  }

  /**
   * Returns null if the record has no schema id, and a promise only if a schema must be fetched.
   * Errors: those of the registry; the signal's abort reason.
   */
  decode(record: Source, needsHeaders = true): DecodedParts | Promise<DecodedParts> | null {
    const headers = needsHeaders ? record.headers : NO_HEADERS
    const key = this.#decodesKeys ? schemaKeyOf(record.key, headers, 'key') : null
    const value = this.#decodesValues ? schemaKeyOf(record.value, headers, 'value') : null
    if (key === null && value === null) return null
    const schemas = this.#load(new Set([key, value].filter((each) => each !== null)), record)
    if (schemas instanceof Promise) return schemas.then((loaded) => this.#decodeWith(loaded, record, { key, value }))
    return this.#decodeWith(schemas, record, { key, value })
  }

  /** Prints one warning if any record could not be decoded. */
  [Symbol.dispose](): void {
    if (this.#firstFailure === null) return
    const message = `${pluralize(this.#failedCount, 'record')} could not be decoded; the first is ${this.#firstFailure}`
    const hint = 'use --schema-registry URL if another registry issued the ids, or --no-decode for binary data'
    printWarning({ code: 'NOT_DECODED', message, hint }, this.#output)
  }

  #load(keys: ReadonlySet<SchemaKey>, record: Source): LoadedSchemas | Promise<LoadedSchemas> {
    const { signal, onOutage, describe } = this.#options
    const schemas = this.#cache.load(keys, signal)
    if (!(schemas instanceof Promise)) return schemas
    return schemas.catch(async (cause: unknown) => {
      if (signal?.aborted || !isStratalogError(cause)) throw cause
      const { code, metadata } = cause
      const message = `the schema of ${describe(record)} cannot be fetched: ${cause.message}`
      const hint = `${cause.hint.replace(/\.$/, '')}; --no-decode prints records without their schemas`
      const error = new StratalogError(code, message, { cause, hint, metadata })
      if (onOutage === undefined || !cause.retriable) throw error
      onOutage(error)
      await sleep(OUTAGE_RETRY_MS, undefined, { signal })
      return await this.#load(keys, record)
    })
  }

  #decodeWith(schemas: LoadedSchemas, record: Source, keys: Record<RecordPart, SchemaKey | null>): DecodedParts {
    let hasFailed = false
    const decodePart = (part: RecordPart): DecodedJson | null => {
      const schemaKey = keys[part]
      if (schemaKey === null) return null
      const schema = schemas.get(schemaKey)!
      const result = schema instanceof RecordSchema ? decodeToJson(schema, schemaKey, record, part) : schema
      if (!('reason' in result)) return result
      hasFailed = true
      this.#firstFailure ??= `the ${part} of ${this.#options.describe(record)}: ${result.reason}`
      return null
    }
    const decoded = { key: decodePart('key'), value: decodePart('value') }
    if (hasFailed) this.#failedCount++
    return decoded
  }
}

function decodeToJson(
  schema: RecordSchema,
  schemaKey: SchemaKey,
  record: EncodedRecord,
  part: RecordPart,
): DecodedJson | { readonly reason: string } {
  try {
    const { text, message } = payloadJson(schema, schema.decode(record[part]!, record.headers, part))
    return { text, schemaKey, message }
  } catch (error) {
    if (error instanceof ValueError) return { reason: `it does not match schema ${schemaKey}: ${error.message}` }
    throw error
  }
}

/** Binary data may resemble any id, so another user's schema is not an error. */
function clusterResolver({ schemas }: Client): SchemaResolver {
  return {
    resolve: (key, signal) =>
      schemas.resolve(key, signal).catch((cause: unknown) => {
        if (!isStratalogError(cause, 'TOPIC_AUTHORIZATION_FAILED')) throw cause
        throw new StratalogError('INVALID_SCHEMA', cause.message, { cause })
      }),
  }
}
