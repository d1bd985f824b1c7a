/** Shorthands for the tests of the Protobuf format. */
import type { ParsedSchema } from '../../format.ts'
import { parseProtobuf } from '../index.ts'

/** @param imports the referenced schemas, by import path. */
export function parse(schema: string, imports: Record<string, string> = {}, isStrict = true): ParsedSchema {
  const dependencies = Object.entries(imports).map(([name, text]) => ({ name, schema: text }))
  return parseProtobuf({ schemaType: 'PROTOBUF', schema, dependencies }, { isStrict })
}

export function proto2(body: string): string {
  return `syntax = "proto2";\n${body}`
}

export function proto3(body: string): string {
  return `syntax = "proto3";\n${body}`
}
