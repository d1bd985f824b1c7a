/** Converts config values to the text that brokers expect. */
import { StratalogError } from '@stratalog/proto'
import type { ConfigValues } from './admin-types.ts'

/**
 * Converts each value to a string. Errors: INVALID_CONFIG for a value that has no exact string form.
 * @param option the option's name, for errors.
 */
export function stringifyConfigValues(option: string, values: ConfigValues): Record<string, string> {
  if (typeof values !== 'object' || Symbol.iterator in (values ?? {})) {
    throw new StratalogError('INVALID_CONFIG', `${option} must be a plain object of values by key`)
  }
  return Object.fromEntries(Object.entries(values ?? {}).map(([key, value]) => [key, configText(key, value)]))
}

function configText(key: string, value: unknown): string {
  const isExactNumber = typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (isExactNumber || ['string', 'bigint', 'boolean'].includes(typeof value)) return String(value)
  const given =
    typeof value === 'number' || value === null || value === undefined ? String(value) : `of type ${typeof value}`
  const text = `${key} is ${given}; it must be a string, a boolean, a bigint, or a number up to ${Number.MAX_SAFE_INTEGER}`
  throw new StratalogError('INVALID_CONFIG', text, { metadata: { key } })
}
