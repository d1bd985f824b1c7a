/** The error for an invalid request field. */
import { StratalogError } from '@stratalog/proto'

/**
 * Creates an INVALID_REQUEST error.
 * @param field the field's name in the schema.
 */
export function invalidField(field: string, message: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', message, { metadata: { field } })
}
