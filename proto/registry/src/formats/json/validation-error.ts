/** Reduces the validator's list of failures to one error with the most specific field and reason. */
import type { OutputUnit, Schema } from '@cfworker/json-schema'
import { shortText } from '@stratalog/proto'
import { ValueError } from '../../values/value-error.ts'
import { exactText } from './exact-numbers.ts'
import { NO_VALUE } from './library-schema.ts'
import { pointerSteps } from './schema-node.ts'

/** Keywords whose failure is explained by the failures that follow it in the list. */
const ENCLOSING_KEYWORDS = new Set([
  '$ref',
  'allOf',
  'anyOf',
  'if',
  'properties',
  'patternProperties',
  'additionalProperties',
  'unevaluatedProperties',
  'propertyNames',
  'dependentSchemas',
  'items',
  'additionalItems',
  'unevaluatedItems',
])
/** Bounds the work for a value with very many failures. */
const FAILURE_COUNT_MAX = 1000

/** For each keyword, the expectation that its value expresses. */
const EXPECTATIONS: Readonly<Record<string, (limit: string) => string>> = {
  const: (value) => value,
  enum: (values) => `one of ${values}`,
  minimum: (limit) => `at least ${limit}`,
  maximum: (limit) => `at most ${limit}`,
  exclusiveMinimum: (limit) => `more than ${limit}`,
  exclusiveMaximum: (limit) => `less than ${limit}`,
  multipleOf: (factor) => `a multiple of ${factor}`,
  minLength: (limit) => `a length of at least ${limit}`,
  maxLength: (limit) => `a length of at most ${limit}`,
  pattern: (pattern) => `a match of the pattern ${pattern}`,
  format: (format) => `the format ${format}`,
  minItems: (limit) => `at least ${limit} items`,
  maxItems: (limit) => `at most ${limit} items`,
  uniqueItems: () => 'unique items',
  contains: () => 'an item that matches "contains"',
  minContains: (limit) => `at least ${limit} items that match "contains"`,
  maxContains: (limit) => `at most ${limit} items that match "contains"`,
  minProperties: (limit) => `at least ${limit} properties`,
  maxProperties: (limit) => `at most ${limit} properties`,
  not: () => 'a value that does not match "not"',
  anyOf: () => 'a match of a schema in "anyOf"',
  oneOf: () => 'a match of exactly one schema in "oneOf"',
}

export interface Failure {
  readonly keyword: string
  /** The schema that contains the failed keyword. */
  readonly schema: Schema
  readonly path: readonly (string | number)[]
  readonly value: unknown
  /** Whether the name of the property at `path` failed, as opposed to its value. */
  readonly isName: boolean
}

/** @param units the library's failures, each before those of its subschemas. */
export function failuresOf(
  units: readonly OutputUnit[],
  value: unknown,
  schemaAt: (unit: OutputUnit) => Schema,
): Failure[] {
  return causesOf(units.slice(0, FAILURE_COUNT_MAX)).map((unit) => ({
    keyword: unit.keyword,
    schema: schemaAt(unit),
    isName: /(?<!\/properties)\/propertyNames\//.test(unit.keywordLocation),
    ...valueAt(unit, value),
  }))
}

/** Returns the most specific failure. A wrong type is returned together with the types of the other branches. */
export function mostSpecificFailures(failures: readonly Failure[]): readonly Failure[] {
  if (failures.length === 0) return failures
  const best = failures.reduce((best, failure) => (specificity(failure) > specificity(best) ? failure : best))
  if (best.keyword !== 'type') return [best]
  const sameValue = failures.filter(({ path }) => best.path.every((step, index) => step === path[index]))
  return [...new Map(sameValue.map((failure) => [failure.schema, failure])).values()]
}

function causesOf(units: readonly OutputUnit[]): OutputUnit[] {
  const causes: OutputUnit[] = []
  let ambiguousPrefix: string | null = null
  for (const unit of units) {
    if (ambiguousPrefix !== null && unit.keywordLocation.startsWith(ambiguousPrefix)) continue
    // If several branches match, the failures of the other branches are irrelevant.
    const isAmbiguous = unit.keyword === 'oneOf' && !unit.error.includes('(0 matches)')
    ambiguousPrefix = isAmbiguous ? `${unit.keywordLocation}/` : null
    if (isAmbiguous || !(unit.keyword === 'oneOf' || ENCLOSING_KEYWORDS.has(unit.keyword))) causes.push(unit)
  }
  return causes.length > 0 ? causes : units.slice(-1)
}

/** Deeper failures rank higher. A wrong type ranks lowest, because it usually comes from an unintended branch. */
function specificity({ path, keyword }: Failure): number {
  return path.length * 2 + (keyword === 'type' ? 0 : 1)
}

/** @param failures a result of `mostSpecificFailures` that is not empty. */
export function errorOf(failures: readonly Failure[]): ValueError {
  const { keyword, schema, path, value, isName } = failures[0] as Failure
  const isMissing = (name: string): boolean => !Object.hasOwn(value as object, name)
  if (schema === NO_VALUE) return new ValueError('not allowed by the schema', path)
  if (keyword === 'required') {
    return new ValueError('a required property is missing', [...path, schema.required?.find(isMissing) ?? ''])
  }
  if (keyword === 'dependentRequired') {
    for (const [name, needed] of Object.entries(schema.dependentRequired ?? {})) {
      const missing = isMissing(name) ? undefined : needed.find(isMissing)
      if (missing !== undefined) return new ValueError(`required if ${jsonText(name)} is present`, [...path, missing])
    }
  }
  const actual = isName ? `the property name ${jsonText(path.at(-1))}` : jsonText(value)
  const types = new Set(failures.flatMap((failure) => failure.schema.type))
  const expected = keyword === 'type' ? [...types].join(' or ') : EXPECTATIONS[keyword]?.(jsonText(schema[keyword]))
  return new ValueError(`expected ${expected ?? `a match of "${keyword}"`}, got ${actual}`, path)
}

function valueAt({ instanceLocation }: OutputUnit, root: unknown): Pick<Failure, 'path' | 'value'> {
  const path: (string | number)[] = []
  let value = root
  for (const step of pointerSteps(instanceLocation)) {
    path.push(Array.isArray(value) ? Number(step) : step)
    value = (value as Record<string, unknown>)[step]
  }
  return { path, value }
}

function jsonText(value: unknown): string {
  return shortText(exactText(value), 80)
}
