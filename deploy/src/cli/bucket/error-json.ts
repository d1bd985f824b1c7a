/** Prepares results that carry an error for JSON output. */
import type { StratalogError } from '@stratalog/proto'

export function withJsonError({ error, ...fields }: { readonly error: StratalogError | null }): object {
  return { ...fields, error: error && { code: error.code, message: error.message, hint: error.hint } }
}
