/** Validation of single options. An invalid one fails at construction, with its name, its value and what is allowed. */
import { StratalogError } from '@stratalog/proto'

/** An option's default and the range that it must be in, both ends included. */
export interface NumberRange {
  readonly default: number
  readonly min: number
  readonly max: number
}

/** Returns the validated value, or the default. Errors: INVALID_CONFIG. */
export function checkedInteger(name: string, value: number | undefined, range: NumberRange): number {
  if (value === undefined) return range.default
  if (!Number.isInteger(value) || value < range.min || value > range.max) {
    throw invalidOption(name, value, `an integer of ${range.min}..${range.max}`)
  }
  return value
}

/** {@link checkedInteger} for each option of the table. */
export function checkedIntegers<Name extends string>(
  options: { readonly [Key in NoInfer<Name>]?: number | undefined },
  ranges: Readonly<Record<Name, NumberRange>>,
): Record<Name, number> {
  const names = Object.keys(ranges) as Name[]
  const values = names.map((name) => [name, checkedInteger(name, options[name], ranges[name])])
  return Object.fromEntries(values) as Record<Name, number>
}

/** Returns the validated value, or `fallback`. Errors: INVALID_CONFIG. */
export function checkedChoice<T extends string>(
  name: string,
  value: T | undefined,
  allowed: readonly T[],
  fallback: T,
): T {
  if (value === undefined) return fallback
  if (!allowed.includes(value)) throw invalidOption(name, value, `one of ${allowed.join(', ')}`)
  return value
}

/** Validates a string argument that JavaScript callers may mistake for an options object. Errors: INVALID_CONFIG. */
export function checkedText(name: string, value: string): string {
  if (typeof value !== 'string') throw invalidOption(name, value, 'a string')
  return value
}

export function invalidOption(name: string, value: unknown, expected: string): StratalogError {
  return new StratalogError('INVALID_CONFIG', `option ${name} is ${String(value)}; it must be ${expected}`, {
    hint: `Set ${name} to ${expected}.`,
    metadata: { field: name, value: String(value) },
  })
}
