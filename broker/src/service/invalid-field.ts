/** The error for an invalid request field. */
import { StratalogError } from '@stratalog/proto'

/**
 * Creates an INVALID_REQUEST error.
 * @param field the field's name in the schema.
 */
export function invalidField(field: string, message: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', message, { metadata: { field } })
}

export function assertAtMost(field: string, value: number, max: number): void {
  if (value > max) throw invalidField(field, `${field} is ${value}; at most ${max} is allowed`)
}

/** Checks a topic id that may be omitted. */
export function checkOptionalTopicId({ length }: Uint8Array): StratalogError | null {
  return length === 0 || length === 16 ? null : invalidField('topic_id', `a topic id has 16 bytes, not ${length}`)
}
