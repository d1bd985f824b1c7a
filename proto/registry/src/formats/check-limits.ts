/** Checks the size and depth of a schema in one pass over its text, before any recursive parser sees it. */
import { stringEnd } from '@stratalog/proto/json-text'
import { DEPENDENCY_COUNT_MAX, SCHEMA_BYTES_MAX, SCHEMA_DEPTH_MAX, SOURCE_BYTES_MAX } from '../limits.ts'
import { registryError } from '../registry-error.ts'
import type { SchemaSource, SchemaType } from '../schema-types.ts'
import { invalidSchema } from './format.ts'

/** Errors: INVALID_SCHEMA. */
export function checkLimits({ schemaType, schema, dependencies }: SchemaSource): void {
  checkSchemaSize(schema)
  const totalBytes = dependencies.reduce((sum, each) => sum + Buffer.byteLength(each.schema), Buffer.byteLength(schema))
  checkSourceSize(dependencies.length, totalBytes)
  for (const text of [schema, ...dependencies.map((each) => each.schema)]) {
    if (isTooDeep(text, schemaType)) throw invalidSchema(`it is nested more than ${SCHEMA_DEPTH_MAX} levels deep`)
  }
}

/** Errors: INVALID_SCHEMA. */
export function checkSchemaSize(schema: string): void {
  const bytes = Buffer.byteLength(schema)
  if (bytes <= SCHEMA_BYTES_MAX) return
  throw registryError('schemaTooLarge', `the schema has ${bytes} bytes; the limit is ${SCHEMA_BYTES_MAX}`)
}

/** Errors: INVALID_SCHEMA. */
export function checkSourceSize(dependencyCount: number, totalBytes: number): void {
  if (dependencyCount > DEPENDENCY_COUNT_MAX) {
    throw invalidSchema(`it references more than ${DEPENDENCY_COUNT_MAX} schemas, directly or indirectly`)
  }
  if (totalBytes <= SOURCE_BYTES_MAX) return
  throw registryError('schemaTooLarge', `the schema and its references have more than ${SOURCE_BYTES_MAX} bytes`)
}

/** Brackets in strings and comments do not count. */
function isTooDeep(text: string, schemaType: SchemaType): boolean {
  const starts = schemaType === 'PROTOBUF' ? /[[\]{}"']|\/[/*]/g : /[[\]{}"]|\/[/*]/g
  let depth = 0
  for (let match = starts.exec(text); match !== null; match = starts.exec(text)) {
    const [token] = match
    if (token === '[' || token === '{') depth++
    else if (token === ']' || token === '}') depth = Math.max(0, depth - 1)
    else starts.lastIndex = endOf(token, text, starts.lastIndex)
    if (depth > SCHEMA_DEPTH_MAX) return true
  }
  return false
}

/** Returns the position after the string or comment that `opening` begins. */
function endOf(opening: string, text: string, start: number): number {
  if (!opening.startsWith('/')) return Math.min(stringEnd(text, start - 1, opening), text.length)
  const closing = opening === '//' ? '\n' : '*/'
  const end = text.indexOf(closing, start)
  return end < 0 ? text.length : end + closing.length
}
