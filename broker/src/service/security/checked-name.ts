/**
 * Validates names in ACLs, users and quotas. Their length is limited because every broker keeps all of them in memory.
 */
import { invalidField } from '../invalid-field.ts'

const CHARS_MAX = 1_000

/**
 * Errors: INVALID_REQUEST.
 * @param field the field's name in the schema.
 */
export function checkName(field: string, name: string): void {
  if (name === '') throw invalidField(field, `${field} is empty`)
  if (name.length > CHARS_MAX) {
    throw invalidField(field, `${field} has ${name.length} characters; the limit is ${CHARS_MAX}`)
  }
}
