/** The interface of a schema format. Its functions are synchronous, and do no I/O. */

import { StratalogError } from '@stratalog/proto'
import type { SchemaSource } from '../schema-types.ts'
import type { DataType, DataValue } from '../values/data-type.ts'
import type { JsonBytes } from '../values/json-bytes.ts'

/** Converts the payloads of one schema. A payload is what follows the schema id and Protobuf's message indexes. */
export interface PayloadCodec {
  /** The full name of the Avro record or Protobuf message, or the title of a JSON Schema; null if there is none. */
  readonly name: string | null
  /** The type of the decoded values. It is `json` for JSON Schema, whose payloads are passed on unchanged. */
  readonly type: DataType
  /** For JSON Schema: the type that the schema declares, with `json` wherever it does not determine one. */
  readonly declaredType?: DataType
  /** For a JSON Schema with Kafka Connect's logical types: rewrites a payload to the JSON form of `declaredType`. */
  readonly declaredJson?: ((text: string) => string) | undefined
  /**
   * Decodes the whole payload. Time and memory are proportional to its size, whatever it contains. A JSON payload is
   * only checked to be JSON. Errors: ValueError.
   */
  decode(payload: Buffer): DataValue
  /** Checks that the payload decodes, and meets every constraint of the schema. Errors: ValueError. */
  validate(payload: Buffer): void
  /** Absent fields take their defaults. Errors: ValueError. */
  encode(value: DataValue): Buffer
  /** For Avro: appends `toJsonText` of `decode`, in one pass. Errors: ValueError, without a path; those of `output`. */
  writeJson?(payload: Buffer, output: JsonBytes): void
  /** For JSON Schema: `toNative` of `decode`, and `validate` if requested, in one parse. Errors: ValueError. */
  decodeNative?(payload: Buffer, validates: boolean): unknown
  /** For JSON Schema: validates a user's value and returns its payload; null unless it is plain data. Errors: ValueError. */
  plainText?(input: unknown): string | null
}

export interface ParsedSchema {
  /** The text that the registry stores and returns. Texts that differ only in formatting have the same. */
  readonly text: string
  /** Like `text`, but also independent of order where it has no meaning. It is used with `normalize=true`. */
  normalizedText(): string
  /** Avro and JSON Schema: the reasons for which strict parsing rejects the schema. Each names its location. */
  defects?(): readonly string[]
  /** Protobuf only: the schema as a base64 FileDescriptorProto. */
  serializedText?(): string
  /** Avro only: the text of an equivalent schema that defines the referenced types itself. */
  resolvedText?(isNormalized: boolean): string
  /**
   * Lists the reasons why a reader with this schema could not read all data written with `writer`. Each names its
   * location. Empty if it can.
   * @param writer a schema of the same format.
   */
  incompatibilitiesWith(writer: ParsedSchema): readonly string[]
  /**
   * Errors: ValueError if there is no such message.
   * @param messageIndexes for Protobuf: the message's position in the file, then in its enclosing messages. Default:
   * the first message.
   */
  codec(messageIndexes?: readonly number[]): PayloadCodec
  /**
   * Avro only: reads the payloads of `writer` as values of this schema, by Avro's schema resolution. `decode` throws a
   * ValueError for a payload that contains something this schema cannot read. Decoded values share their defaults.
   * @param writer a schema of the same format.
   */
  resolvingCodec?(writer: ParsedSchema): Pick<PayloadCodec, 'type' | 'decode'>
  /** Protobuf only: the indexes of a message, by its full or unqualified name; null if there is no such message. */
  messageIndexesOf?(name: string): readonly number[] | null
}

export interface ParseOptions {
  /**
   * True for a new registration. Otherwise defects that do not prevent decoding are tolerated, because other registries
   * hold such schemas.
   */
  readonly isStrict: boolean
}

/** Errors: INVALID_SCHEMA. */
export type ParseSchema = (source: SchemaSource, options: ParseOptions) => ParsedSchema

export function invalidSchema(reason: string, cause?: unknown): StratalogError {
  return new StratalogError('INVALID_SCHEMA', `invalid schema: ${reason}`, { cause })
}
