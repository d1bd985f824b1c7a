/** Validates individual client options. The error for an invalid option gives its name, value and allowed values. */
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

/** Applies {@link checkedInteger} to each option in `ranges`. */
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

/** Validates a string argument, where JavaScript callers may wrongly pass an options object. Errors: INVALID_CONFIG. */
export function checkedString(name: string, value: string): string {
  if (typeof value !== 'string') throw invalidOption(name, value, 'a string')
  return value
}

export function invalidOption(name: string, value: unknown, expected: string): StratalogError {
  return new StratalogError('INVALID_CONFIG', `option ${name} is ${String(value)}; it must be ${expected}`, {
    hint: expected.startsWith('omitted ')
      ? `${expected.replace('omitted', `Omit ${name}`)}.`
      : `Set ${name} to ${expected}.`,
    metadata: { field: name, value: String(value) },
  })
}
