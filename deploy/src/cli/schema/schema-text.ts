/** Lays out a schema for people to read. Only white space changes, so a registry recognizes the result. */
import { indentedJson } from '@stratalog/proto/json-text'
import type { SchemaDefinition } from '@stratalog/registry/client'

/** The result ends with a newline. */
export function readableSchema({ schemaType, schema }: SchemaDefinition): string {
  // Other registries accept Avro schemas with comments.
  return `${schemaType !== 'PROTOBUF' && isJson(schema) ? indentedJson(schema) : schema.trimEnd()}\n`
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
