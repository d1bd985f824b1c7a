/** The Avro format. */
import { invariant, messageOf } from '@stratalog/proto'
import type { SchemaSource } from '../../schema-types.ts'
import type { DataValue } from '../../values/data-type.ts'
import { invalidSchema, type ParsedSchema, type ParseOptions, type ParseSchema, type PayloadCodec } from '../format.ts'
import type { AvroType, NamedType, RecordType } from './avro-type.ts'
import { incompatibilities } from './compatibility.ts'
import { dataTypeOf } from './data-type-of.ts'
import { payloadDecoder } from './decoder.ts'
import { Defaults, invalidDefaults } from './defaults.ts'
import { payloadEncoder } from './encoder.ts'
import { payloadTranscoder } from './json-transcoder.ts'
import { TypeParser } from './parse-types.ts'
import { schemaText } from './schema-text.ts'

export const parseAvro: ParseSchema = (source, options) => new AvroSchema(source, options)

class AvroSchema implements ParsedSchema {
  readonly text: string
  readonly #root: AvroType
  readonly #isExternal: (type: NamedType) => boolean
  readonly #ownRecords: readonly RecordType[]
  readonly #invalidNames: string[] = []
  readonly #defaults = new Defaults()
  #codec: PayloadCodec | undefined

  constructor({ schema, dependencies }: SchemaSource, { isStrict }: ParseOptions) {
    const parser = new TypeParser()
    for (const dependency of dependencies) parseDependency(parser, dependency)
    const external = new Set(parser.namedTypes())
    this.#isExternal = (type) => external.has(type)
    this.#root = parser.parse(schema, (defect) => this.#invalidNames.push(defect))
    this.#ownRecords = parser
      .namedTypes()
      .filter((type): type is RecordType => type.kind === 'record' && !external.has(type))
    const [defect] = isStrict ? this.defects() : []
    if (defect !== undefined) throw invalidSchema(defect)
    this.text = schemaText(this.#root, { isExternal: this.#isExternal, isNormalized: false })
  }

  defects(): readonly string[] {
    return [...this.#invalidNames, ...invalidDefaults(this.#ownRecords)]
  }

  normalizedText(): string {
    return schemaText(this.#root, { isExternal: this.#isExternal, isNormalized: true })
  }

  resolvedText(isNormalized: boolean): string {
    return schemaText(this.#root, { isExternal: () => false, isNormalized })
  }

  incompatibilitiesWith(writer: ParsedSchema): readonly string[] {
    return incompatibilities(this.#root, AvroSchema.#rootOf(writer))
  }

  codec(): PayloadCodec {
    this.#codec ??= createCodec(this.#root, this.#defaults)
    return this.#codec
  }

  resolvingCodec(writer: ParsedSchema): Pick<PayloadCodec, 'type' | 'decode'> {
    return { type: this.codec().type, decode: payloadDecoder(this.#root, AvroSchema.#rootOf(writer), this.#defaults) }
  }

  static #rootOf(schema: ParsedSchema): AvroType {
    invariant(#root in schema, "the writer's schema must be an Avro schema")
    return schema.#root
  }
}

/** A dependency is already registered, so it is never parsed strictly. */
function parseDependency(parser: TypeParser, { name, schema }: SchemaSource['dependencies'][number]): void {
  try {
    parser.parse(schema, () => undefined)
  } catch (error) {
    throw invalidSchema(`reference ${name}: ${messageOf(error).replace(/^invalid schema: /, '')}`, error)
  }
}

function createCodec(root: AvroType, defaults: Defaults): PayloadCodec {
  const decode = payloadDecoder(root, root, defaults)
  let encode: ((value: DataValue) => Buffer) | undefined
  let writeJson: PayloadCodec['writeJson']
  return {
    name: root.kind === 'record' ? root.fullName : null,
    type: dataTypeOf(root, defaults),
    decode,
    validate: (payload) => void decode(payload, true),
    writeJson: (payload, output) => {
      writeJson ??= payloadTranscoder(root, defaults)
      writeJson(payload, output)
    },
    encode: (value) => {
      encode ??= payloadEncoder(root, defaults)
      return encode(value)
    },
  }
}
