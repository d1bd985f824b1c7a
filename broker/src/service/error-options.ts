/** Derives one error from another. */
import type { StratalogError, StratalogErrorOptions } from '@stratalog/proto'

/** Options for an error that restates `cause`: they keep its topic, partition, hint and metadata. */
export function restating(cause: StratalogError): StratalogErrorOptions {
  const { topic, partition, hint, metadata } = cause
  return { cause, hint, metadata, ...(topic !== null && { topic }), ...(partition !== null && { partition }) }
}
