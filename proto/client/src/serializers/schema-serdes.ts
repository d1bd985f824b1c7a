/**
 * The serializers that use a schema registry and Confluent's wire format. Those that an application creates hold only
 * their options: each producer, consumer and queue caches schemas and ids, so one object can serve several clusters.
 */

import { isStratalogError, messageOf, type StratalogError } from '@stratalog/proto'
import type { RecordBytes } from '@stratalog/proto/records'
import { subjectOf } from '@stratalog/registry/client'
import type { AsyncDeserializer, AsyncSerializer, PendingBytes, Serde, SerdeContext } from '../serde.ts'
import { RegistryAccess, type RegistryTask } from './registry-access.ts'
import {
  type AvroOptions,
  checkedName,
  type JsonSchemaOptions,
  type ProtobufOptions,
  resolveSchemaOptions,
  type SchemaSerdeConfig,
} from './schema-options.ts'
import type { SchemaReader } from './schema-reader.ts'
import { jsonSnapshotOf, snapshotOf } from './value-snapshot.ts'
import type { WriterSchema } from './writer-schema.ts'

interface SubjectState {
  readonly subject: string
  writer: WriterSchema | null
  /** When the latest version, or the id of the application's schema, is requested again, as a `performance.now()` value. */
  refreshAtMs: number
  /** The last permanent failure. It fails all values that were waiting at the time, but no later ones. */
  failure: { readonly error: unknown } | null
}

const GONE_CODES: readonly string[] = ['SCHEMA_NOT_FOUND', 'INCOMPATIBLE_SCHEMA']

/** Writes the keys or values of one producer or queue in the wire format. It caches the schema of each subject. */
class SchemaSerializer<T> implements AsyncSerializer<T> {
  /** Readers prefer a schema id in this header to the one that precedes the payload. */
  readonly obsoleteHeader: string
  readonly #config: SchemaSerdeConfig
  readonly #context: SerdeContext
  readonly #access: RegistryAccess
  readonly #statesByTopic = new Map<string, SubjectState>()

  constructor(config: SchemaSerdeConfig, context: SerdeContext) {
    this.obsoleteHeader = `__${context.part}_schema_id`
    this.#config = config
    this.#context = context
    this.#access = new RegistryAccess(config.registry, context)
  }

  get outage(): StratalogError | null {
    return this.#access.outage
  }

  serialize(value: T, topic: string): RecordBytes | PendingBytes {
    if (this.#access.isCacheOutdated()) this.#statesByTopic.clear()
    const state = this.#statesByTopic.get(topic) ?? this.#addTopic(topic)
    const { writer, refreshAtMs } = state
    if (writer === null) return this.#defer(state, value)
    if (refreshAtMs !== Infinity && performance.now() >= refreshAtMs) void this.#refresh(state)
    return writer.encode(value)
  }

  #addTopic(topic: string): SubjectState {
    const { subject: option = subjectOf } = this.#config
    const subject = typeof option === 'string' ? option : checkedName('subject()', option(topic, this.#context.part))
    const state = { subject, writer: null, refreshAtMs: Infinity, failure: null }
    this.#statesByTopic.set(topic, state)
    return state
  }

  #defer(state: SubjectState, original: T): PendingBytes {
    const { value, sizeBytes } = this.#config.schemaType === 'JSON' ? jsonSnapshotOf(original) : snapshotOf(original)
    const earlierFailure = state.failure
    return {
      sizeBytes,
      finish: async (signal) => {
        if (state.writer !== null) return state.writer.encode(value)
        if (state.failure !== null && state.failure !== earlierFailure) throw state.failure.error
        return (await this.#load(state, signal)).encode(value)
      },
    }
  }

  async #load(state: SubjectState, signal: AbortSignal): Promise<WriterSchema> {
    try {
      state.writer = await this.#access.retry(state.subject, this.#taskFor(state), signal)
      state.refreshAtMs = performance.now() + this.#config.refreshMs
      return state.writer
    } catch (error) {
      if (!signal.aborted) state.failure = { error }
      throw error
    }
  }

  /** Requests the schema again in the background. Until that succeeds, values are written with the previous one. */
  async #refresh(state: SubjectState): Promise<void> {
    const { subject } = state
    const { client, signal } = this.#context
    const noticeSubject = `schema of ${subject}`
    state.refreshAtMs = Infinity
    try {
      state.writer = await this.#access.attempt(subject, this.#taskFor(state))
      client.notices.settle(noticeSubject, 'the schema of the subject has been refreshed', { subject })
    } catch (error) {
      // An outage has already been reported.
      if (signal.aborted || (isStratalogError(error) && error.retriable)) return
      // The subject no longer has the application's schema, so records with the cached id might never be decoded.
      const isGone = this.#config.definition !== null && isStratalogError(error) && GONE_CODES.includes(error.code)
      if (isGone) state.writer = null
      client.notices.reportOnce(noticeSubject, {
        code: 'SCHEMA_NOT_REFRESHED',
        message: `the schema of the subject '${subject}' cannot be refreshed: ${messageOf(error)}`,
        hint: isGone
          ? 'Records fail until the subject has the schema again.'
          : 'Records are written with the version that was loaded last. Check the subject.',
        details: { subject },
      })
    } finally {
      state.refreshAtMs = performance.now() + this.#config.refreshMs
    }
  }

  #taskFor({ subject, writer }: SubjectState): RegistryTask<WriterSchema> {
    return async (registry, options) => {
      const { loadWriterSchema } = await import('./writer-schema.ts')
      return await loadWriterSchema({ config: this.#config, subject, registry, options }, writer)
    }
  }
}

/** Avro with a schema id. `T` is not compared with the schema. Errors: INVALID_CONFIG. */
export function avro<T = unknown>(options: AvroOptions = {}): Serde<T> {
  return schemaSerde(resolveSchemaOptions('AVRO', options))
}

/** Protobuf with a schema id. Values are plain objects, so no generated code is needed. Errors: INVALID_CONFIG. */
export function protobuf<T = unknown>(options: ProtobufOptions = {}): Serde<T> {
  return schemaSerde(resolveSchemaOptions('PROTOBUF', options))
}

/** JSON with a schema id, validated against a JSON Schema. Errors: INVALID_CONFIG. */
export function jsonSchema<T = unknown>(options: JsonSchemaOptions = {}): Serde<T> {
  return schemaSerde(resolveSchemaOptions('JSON', options))
}

function schemaSerde<T>(config: SchemaSerdeConfig): Serde<T> {
  return {
    serialize: rejectDirectCall,
    deserialize: rejectDirectCall,
    bindSerializer: (context) => new SchemaSerializer(config, context),
    bindDeserializer: (context) => schemaDeserializer(config, context) as AsyncDeserializer<T>,
  }
}

function schemaDeserializer(config: SchemaSerdeConfig, context: SerdeContext): AsyncDeserializer<unknown> {
  const access = new RegistryAccess(config.registry, context)
  let reader: SchemaReader | null = null
  const open = async (signal: AbortSignal): Promise<SchemaReader> => {
    const { SchemaReader } = await import('./schema-reader.ts')
    const opened = await SchemaReader.open(config, context.part, access, signal)
    reader ??= opened
    return reader
  }
  return {
    get outage() {
      return access.outage
    },
    load: (fields, _topic, signal) => {
      if (access.isCacheOutdated()) reader = null
      return reader?.load(fields, signal) ?? open(signal).then((opened) => opened.load(fields, signal))
    },
  }
}

function rejectDirectCall(): never {
  throw new TypeError(
    'a serializer that uses a schema registry cannot be called directly; pass it to a producer, consumer or queue',
  )
}
