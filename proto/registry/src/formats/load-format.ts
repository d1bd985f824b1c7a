/** Loads the parser of a format on first use, so that a process pays only for the formats that it meets. */
import type { SchemaSource, SchemaType } from '../schema-types.ts'
import { checkLimits } from './check-limits.ts'
import { invalidSchema, type ParsedSchema, type ParseOptions, type ParseSchema } from './format.ts'

const LOADERS: Readonly<Record<SchemaType, () => Promise<ParseSchema>>> = {
  AVRO: async () => (await import('./avro/index.ts')).parseAvro,
  PROTOBUF: async () => (await import('./protobuf/index.ts')).parseProtobuf,
  JSON: async () => (await import('./json/index.ts')).parseJsonSchema,
}

/** Returns a parser that enforces the limits on size and depth. */
export async function loadFormat(schemaType: SchemaType): Promise<ParseSchema> {
  const parse = await LOADERS[schemaType]()
  return (source, options) => {
    checkLimits(source)
    try {
      return parse(source, options)
    } catch (error) {
      // Named types can form a long chain in a text that is not deeply nested.
      throw error instanceof RangeError ? invalidSchema('its types are nested too deeply', error) : error
    }
  }
}

/** Parses in the calling thread. Errors: INVALID_SCHEMA. */
export async function parseSchema(
  source: SchemaSource,
  options: ParseOptions = { isStrict: false },
): Promise<ParsedSchema> {
  return (await loadFormat(source.schemaType))(source, options)
}
