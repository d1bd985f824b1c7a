/** The keywords that compare numbers, for values and schemas that may contain Decimals. */
import { deepCompareStrict } from '@cfworker/json-schema'
import { Decimal } from '@stratalog/proto/json-text'
import { exactText } from './exact-numbers.ts'

/** @param limit the keyword's value in the schema. */
type Check = (value: unknown, limit: unknown) => boolean

export const EXACT_KEYWORDS: Readonly<Record<string, Check>> = {
  const: deepCompareStrict,
  enum: (value, allowed) => (allowed as unknown[]).some((each) => deepCompareStrict(value, each)),
  uniqueItems: (value, isRequired) => !isRequired || !Array.isArray(value) || hasUniqueItems(value),
  minimum: (value, limit) => !isNumber(value) || compare(value, limit) >= 0,
  maximum: (value, limit) => !isNumber(value) || compare(value, limit) <= 0,
  exclusiveMinimum: (value, limit) => !isNumber(value) || compare(value, limit) > 0,
  exclusiveMaximum: (value, limit) => !isNumber(value) || compare(value, limit) < 0,
  multipleOf: (value, factor) => !isNumber(value) || toDecimal(value).isMultipleOf(toDecimal(factor)),
}

function hasUniqueItems(items: readonly unknown[]): boolean {
  return items.length < 2 || new Set(items.map((item) => exactText(item, true))).size === items.length
}

function isNumber(value: unknown): boolean {
  return typeof value === 'number' || value instanceof Decimal
}

function compare(value: unknown, limit: unknown): number {
  if (typeof value === 'number' && typeof limit === 'number') return value - limit
  return toDecimal(value).compare(toDecimal(limit))
}

function toDecimal(number: unknown): Decimal {
  return number instanceof Decimal ? number : new Decimal(String(number))
}
