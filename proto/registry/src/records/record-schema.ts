/** A parsed schema that reads and writes keys and values in the wire format. */
import type { ParsedSchema, PayloadCodec } from '../formats/format.ts'
import type { SchemaType } from '../schema-types.ts'
import type { RecordPart } from '../subjects.ts'
import type { DataValue } from '../values/data-type.ts'
import { fromInput } from '../values/from-input.ts'
import { ValueError } from '../values/value-error.ts'
import { readFrame, schemaPrefix, unindexedPayload, type WireHeaders } from './wire-format.ts'

export interface DecodedPart {
  /** The same object for all values of one schema and message. Its `type` describes `value`. */
  readonly codec: PayloadCodec
  readonly value: DataValue
}

/** Writing text here and copying it is faster than measuring it first. */
const SCRATCH = Buffer.allocUnsafeSlow(64 * 1024)

export class RecordSchema {
  readonly schemaType: SchemaType
  readonly parsed: ParsedSchema
  /** By message indexes. */
  readonly #codecs = new Map<string, PayloadCodec>()

  constructor(schemaType: SchemaType, parsed: ParsedSchema) {
    this.schemaType = schemaType
    this.parsed = parsed
  }

  /** Errors: ValueError. */
  decode(bytes: Buffer, headers: WireHeaders, part: RecordPart): DecodedPart {
    const { codec, payload } = this.payloadOf(bytes, headers, part)
    return { codec, value: codec.decode(payload) }
  }

  /** Errors: ValueError. */
  validate(bytes: Buffer, headers: WireHeaders, part: RecordPart): void {
    const { codec, payload } = this.payloadOf(bytes, headers, part)
    codec.validate(payload)
  }

  /** Returns the payload of a key or value, and the codec for it. Errors: ValueError. */
  payloadOf(
    bytes: Buffer,
    headers: WireHeaders,
    part: RecordPart,
  ): { readonly codec: PayloadCodec; readonly payload: Buffer } {
    try {
      const { messageIndexes, payload } = readFrame(bytes, headers, part, this.schemaType)
      return { codec: this.codec(messageIndexes), payload }
    } catch (error) {
      const payload = this.schemaType === 'PROTOBUF' ? unindexedPayload(bytes, headers, part) : null
      if (payload === null) throw error
      return { codec: this.codec(), payload }
    }
  }

  /**
   * Returns a function that encodes a user's value with the schema id as its prefix. Errors, also of that function:
   * ValueError.
   * @param message the name of a Protobuf message. Default: the first.
   */
  encoder(id: number, message?: string): (input: unknown) => Buffer {
    const messageIndexes = this.messageIndexesOf(message)
    const codec = this.codec(messageIndexes)
    const prefix = schemaPrefix(id, messageIndexes)
    return (input) => {
      const text = codec.plainText?.(input) ?? null
      if (text === null) return Buffer.concat([prefix, codec.encode(fromInput(codec.type, input))])
      if (3 * text.length > SCRATCH.length) return Buffer.concat([prefix, Buffer.from(text)])
      return Buffer.concat([prefix, SCRATCH.subarray(0, SCRATCH.write(text))])
    }
  }

  /** Errors: ValueError if there is no such message. */
  codec(messageIndexes?: readonly number[]): PayloadCodec {
    const key = messageIndexes?.join() ?? '0'
    let codec = this.#codecs.get(key)
    if (codec === undefined) {
      codec = this.parsed.codec(messageIndexes)
      this.#codecs.set(key, codec)
    }
    return codec
  }

  /**
   * Returns undefined unless the format is Protobuf. Errors: ValueError if there is no such message.
   * @param message undefined selects the first.
   */
  messageIndexesOf(message: string | undefined): readonly number[] | undefined {
    if (message === undefined) return this.schemaType === 'PROTOBUF' ? [0] : undefined
    const indexes = this.parsed.messageIndexesOf?.(message) ?? null
    if (indexes === null) throw new ValueError(`the schema has no Protobuf message ${JSON.stringify(message)}`)
    return indexes
  }
}
