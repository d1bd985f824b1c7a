/**
 * The serializers that use a schema registry and Confluent's wire format. They hold only their options: schemas and ids
 * are cached by each producer, consumer and queue, so one object can serve several clusters.
 */
import type { AsyncDeserializer, Serde, SerdeContext } from '../serde.ts'
import { RegistryAccess } from './registry-access.ts'
import {
  type AvroOptions,
  type JsonSchemaOptions,
  type ProtobufOptions,
  resolveSchemaOptions,
  type SchemaSerdeConfig,
} from './schema-options.ts'
import type { SchemaReader } from './schema-reader.ts'
import { SchemaSerializer } from './schema-serializer.ts'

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
