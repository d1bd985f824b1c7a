/** Decodes keys or values with the schemas that they name. This file is loaded on first use. */
import {
  type LoadedSchemas,
  type ParsedSchema,
  type PayloadCodec,
  parseSchema,
  RecordSchema,
  SchemaCache,
  type SchemaKey,
  schemaKeyOf,
  toNative,
  ValueError,
} from '@stratalog/registry'
import type { SerdeContext, StoredField } from '../serde.ts'
import type { RegistryAccess } from './registry-access.ts'
import type { SchemaSerdeConfig } from './schema-options.ts'

type Decoder = Pick<PayloadCodec, 'type' | 'decode'>

export class SchemaReader {
  readonly #config: SchemaSerdeConfig
  readonly #part: SerdeContext['part']
  readonly #cache: SchemaCache
  /** Avro's reader schema; null = values have the writer's type. */
  readonly #readerSchema: ParsedSchema | null
  /** By the writer's codec. */
  readonly #decoders = new WeakMap<PayloadCodec, Decoder>()

  /** Errors: INVALID_SCHEMA for the reader schema; permanent errors of the registry; the signal's reason. */
  static async open(
    config: SchemaSerdeConfig,
    part: SerdeContext['part'],
    access: RegistryAccess,
    signal: AbortSignal,
  ): Promise<SchemaReader> {
    const { definition } = config
    if (definition?.schemaType !== 'AVRO') return new SchemaReader(config, part, access, null)
    const source =
      definition.references.length === 0
        ? { ...definition, dependencies: [] }
        : await access.retry('reader', (registry, options) => registry.sourceOf(definition, options), signal)
    return new SchemaReader(config, part, access, await parseSchema(source))
  }

  private constructor(
    config: SchemaSerdeConfig,
    part: SerdeContext['part'],
    access: RegistryAccess,
    readerSchema: ParsedSchema | null,
  ) {
    this.#config = config
    this.#part = part
    this.#readerSchema = readerSchema
    this.#cache = new SchemaCache({
      resolve: (key, signal) =>
        access.retry(String(key), (registry, call) => registry.resolve(key, call.signal, call.timeoutMs), signal),
    })
  }

  /** See `AsyncDeserializer.load`. */
  load(fields: readonly StoredField[], signal: AbortSignal): (() => unknown)[] | Promise<(() => unknown)[]> {
    const keys = fields.map(({ bytes, headers }) => schemaKeyOf(bytes, headers, this.#part))
    const readersWith = (schemas: LoadedSchemas): (() => unknown)[] =>
      fields.map((field, index) => () => this.#decode(field, keys[index] ?? null, schemas))
    const schemas = this.#cache.load(new Set(keys.filter((key) => key !== null)), signal)
    return schemas instanceof Promise ? schemas.then(readersWith) : readersWith(schemas)
  }

  #decode({ bytes, headers }: StoredField, key: SchemaKey | null, schemas: LoadedSchemas): unknown {
    if (key === null) throw new ValueError('it has no schema id')
    const schema = schemas.get(key)!
    if (!(schema instanceof RecordSchema)) throw new ValueError(schema.reason)
    const { schemaType } = this.#config
    if (schema.schemaType !== schemaType) {
      throw new ValueError(`schema ${key} has the type ${schema.schemaType}, but the deserializer reads ${schemaType}`)
    }
    const { codec, payload } = schema.payloadOf(bytes, headers, this.#part)
    let decoder = this.#decoders.get(codec)
    if (decoder === undefined) {
      decoder = this.#decoderFor(schema, codec)
      this.#decoders.set(codec, decoder)
    }
    if (codec.decodeNative !== undefined) return codec.decodeNative(payload, this.#config.validateOnRead)
    return toNative(decoder.type, decoder.decode(payload))
  }

  #decoderFor(writer: RecordSchema, codec: PayloadCodec): Decoder {
    const { message } = this.#config
    if (message !== undefined) {
      const indexes = writer.parsed.messageIndexesOf?.(message) ?? null
      if (indexes === null || writer.codec(indexes) !== codec) {
        throw new ValueError(`it is the Protobuf message ${codec.name}, not ${message}`)
      }
    }
    return this.#readerSchema?.resolvingCodec?.(writer.parsed) ?? codec
  }
}
