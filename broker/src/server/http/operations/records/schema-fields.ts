/** Reads the fields of a new record, and the parameters of its request, that select the schema of a key or value. */
import type { WriteRecordsParameters } from '@stratalog/proto/http-api'
import { invalidField } from '../../../../service/invalid-field.ts'
import type { SchemaSelector, ValueToEncode } from '../../../../service/schemas/records/record-types.ts'

export type Part = 'key' | 'value'
export type SchemaChoice = Pick<ValueToEncode, 'schema' | 'message'>
/** The schemas for the records that name none. */
export type DefaultSchemas = Readonly<Record<Part, SchemaChoice | null>>

const SUFFIXES = ['Subject', 'Version', 'SchemaId', 'SchemaGuid', 'Message'] as const
const GUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i
const INT32_MAX = 2 ** 31 - 1
/** Longer than any subject or message name. */
const NAME_CHARS_MAX = 1000

export const PARTS: readonly Part[] = ['key', 'value']
export const SCHEMA_FIELDS: readonly string[] = PARTS.flatMap((part) => SUFFIXES.map((suffix) => part + suffix))

/** Errors: INVALID_REQUEST. */
export function defaultSchemasOf(parameters: Readonly<WriteRecordsParameters>): DefaultSchemas {
  const read = (name: string): unknown => parameters[name as keyof WriteRecordsParameters]
  return { key: schemaChoiceOf('key', read, ''), value: schemaChoiceOf('value', read, '') }
}

/**
 * Returns null if no field selects a schema. Errors: INVALID_REQUEST.
 * @param read returns the value of a field; undefined if it is absent.
 * @param prefix precedes the names of fields in errors.
 */
export function schemaChoiceOf(part: Part, read: (name: string) => unknown, prefix: string): SchemaChoice | null {
  const [subject, version, id, guid, message] = SUFFIXES.map((suffix) => read(part + suffix))
  const check = (isValid: boolean, suffix: (typeof SUFFIXES)[number], text: string): void => {
    if (!isValid) throw invalidField(prefix + part + suffix, `${prefix}${part}${suffix} ${text}`)
  }
  const choices = `${part}Subject, ${part}SchemaId and ${part}SchemaGuid`
  const count = [subject, id, guid].filter((each) => each !== undefined).length
  check(count <= 1, subject === undefined ? 'SchemaId' : 'Subject', `conflicts with another of ${choices}`)
  check(version === undefined || subject !== undefined, 'Version', `requires ${part}Subject`)
  check(message === undefined || count > 0, 'Message', `requires one of ${choices}`)
  if (count === 0) return null
  check(subject === undefined || isName(subject), 'Subject', `must be a string of 1 to ${NAME_CHARS_MAX} characters`)
  check(message === undefined || isName(message), 'Message', `must be a string of 1 to ${NAME_CHARS_MAX} characters`)
  check(version === undefined || isPositiveInt32(version), 'Version', `must be an integer from 1 to ${INT32_MAX}`)
  check(id === undefined || isPositiveInt32(id), 'SchemaId', `must be an integer from 1 to ${INT32_MAX}`)
  check(guid === undefined || (typeof guid === 'string' && GUID.test(guid)), 'SchemaGuid', 'must be a GUID')
  const schema: SchemaSelector = isName(subject)
    ? { subject, version: isPositiveInt32(version) ? version : 'latest' }
    : { key: isPositiveInt32(id) ? id : String(guid).toLowerCase() }
  return { schema, message: isName(message) ? message : null }
}

function isName(value: unknown): value is string {
  return typeof value === 'string' && value !== '' && value.length <= NAME_CHARS_MAX && !/\p{Surrogate}/u.test(value)
}

function isPositiveInt32(value: unknown): value is number {
  return Number.isInteger(value) && Number(value) >= 1 && Number(value) <= INT32_MAX
}
