/** Lays out a schema for people to read. Only white space changes, so a registry recognizes the result. */
import type { SchemaDefinition } from '@stratalog/registry/client'

const JSON_TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g

/** The result ends with a newline. */
export function readableSchema({ schemaType, schema }: SchemaDefinition): string {
  return `${(schemaType === 'PROTOBUF' ? schema : indentedJson(schema)).trimEnd()}\n`
}

/** Parsing and serializing would reorder properties whose names are numbers. */
function indentedJson(text: string): string {
  try {
    JSON.parse(text)
  } catch {
    // Other registries accept Avro schemas with comments.
    return text
  }
  let depth = 0
  const lineBreak = (): string => `\n${'  '.repeat(depth)}`
  return text.replace(JSON_TOKENS, (token) => {
    if (token === '{' || token === '[') depth++
    if (token === '}' || token === ']') {
      depth--
      return lineBreak() + token
    }
    if (token === '{' || token === '[' || token === ',') return token + lineBreak()
    return token === ':' ? ': ' : token.trim()
  })
}
