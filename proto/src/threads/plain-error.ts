/** Carries errors between threads. Cloning an error would drop its code and other fields. */
import type { ErrorName } from '../error-codes.ts'
import { isStratalogError, StratalogError, type StratalogErrorOptions } from '../stratalog-error.ts'

export interface PlainError {
  /** Null if the error is not a StratalogError. */
  readonly code: ErrorName | null
  readonly message: string
  readonly options: StratalogErrorOptions
  readonly stack: string | undefined
}

export function toPlainError(error: unknown): PlainError {
  if (!isStratalogError(error)) {
    const { message, stack } = error instanceof Error ? error : { message: String(error), stack: undefined }
    return { code: null, message, options: {}, stack }
  }
  const { code, message, hint, topic, partition, metadata, stack } = error
  const presentOptions = Object.entries({ hint, topic, partition, metadata }).filter(([, value]) => value !== null)
  return { code, message, options: Object.fromEntries(presentOptions), stack }
}

export function fromPlainError({ code, message, options, stack }: PlainError): Error {
  const error = code === null ? new Error(message) : new StratalogError(code, message, options)
  if (stack !== undefined) error.stack = stack
  return error
}
