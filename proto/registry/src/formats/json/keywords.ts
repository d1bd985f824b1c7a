/** The keywords of each draft, and the values that they accept. */
import { isJsonObject } from '@stratalog/proto/exact-json'
import { unicodePattern } from './patterns.ts'
import { JSON_TYPES } from './schema-node.ts'

interface ValueRule {
  readonly expected: string
  accepts(value: unknown): boolean
}

export const DEFAULT_DRAFT = 7
const DRAFT_URI = /^https?:\/\/json-schema\.org\/(?:draft-0([467])|draft\/(2019)-09|draft\/(2020)-12)\/schema#?$/

/** The draft that introduced a keyword, for those that draft 4 lacks. */
const FIRST_DRAFTS = new Map([
  ['const', 6],
  ['contains', 6],
  ['propertyNames', 6],
  ['if', 7],
  ['then', 7],
  ['else', 7],
  ['dependentRequired', 2019],
  ['dependentSchemas', 2019],
  ['minContains', 2019],
  ['maxContains', 2019],
  ['unevaluatedItems', 2019],
  ['unevaluatedProperties', 2019],
  ['$recursiveRef', 2019],
  ['$dynamicRef', 2020],
  ['prefixItems', 2020],
])

const STRING: ValueRule = { expected: 'a string', accepts: (value) => typeof value === 'string' }
const BOOLEAN: ValueRule = { expected: 'a boolean', accepts: (value) => typeof value === 'boolean' }
const NUMBER: ValueRule = { expected: 'a number', accepts: (value) => typeof value === 'number' }
const COUNT: ValueRule = {
  expected: 'a non-negative integer',
  accepts: (value) => Number.isInteger(value) && (value as number) >= 0,
}
export const NAMES: ValueRule = {
  expected: 'an array of strings',
  accepts: (value) => Array.isArray(value) && value.every(STRING.accepts),
}
export const PATTERN: ValueRule = {
  expected: 'a valid regular expression in a supported syntax',
  accepts: (value) => typeof value === 'string' && unicodePattern(value) !== null,
}

const CONSTRAINT_RULES = new Map<string, ValueRule>(
  Object.entries({
    type: {
      expected: `one of ${JSON_TYPES.join(', ')}, or an array of them`,
      accepts: (value) => isTypeName(value) || (Array.isArray(value) && value.length > 0 && value.every(isTypeName)),
    },
    enum: { expected: 'an array', accepts: Array.isArray },
    const: { expected: 'a value', accepts: () => true },
    minimum: NUMBER,
    maximum: NUMBER,
    exclusiveMinimum: NUMBER,
    exclusiveMaximum: NUMBER,
    multipleOf: { expected: 'a positive number', accepts: (value) => Number.isFinite(value) && (value as number) > 0 },
    minLength: COUNT,
    maxLength: COUNT,
    pattern: PATTERN,
    format: STRING,
    minItems: COUNT,
    maxItems: COUNT,
    minContains: COUNT,
    maxContains: COUNT,
    uniqueItems: BOOLEAN,
    minProperties: COUNT,
    maxProperties: COUNT,
    required: NAMES,
    dependentRequired: {
      expected: 'an object with arrays of strings',
      accepts: (value) => isJsonObject(value) && Object.values(value).every(NAMES.accepts),
    },
  } satisfies Record<string, ValueRule>),
)

/** Keywords that do not constrain values, and must be strings. */
export const TEXT_KEYWORDS: readonly string[] = ['$schema', '$id', '$anchor', '$comment', 'title', 'description']

/** Returns the draft that a meta-schema's URI names; null for any other value. */
export function draftOf(uri: unknown): number | null {
  const match = typeof uri === 'string' ? DRAFT_URI.exec(uri) : null
  return match === null ? null : Number(match[1] ?? match[2] ?? match[3])
}

export function isInDraft(keyword: string, draft: number): boolean {
  return draft >= (FIRST_DRAFTS.get(keyword) ?? 0)
}

/** Returns the rule for a member of `ValueKeywords`; undefined for any other keyword. */
export function constraintRule(keyword: string, draft: number): ValueRule | undefined {
  const isExclusive = keyword === 'exclusiveMinimum' || keyword === 'exclusiveMaximum'
  return draft === 4 && isExclusive ? BOOLEAN : CONSTRAINT_RULES.get(keyword)
}

function isTypeName(value: unknown): boolean {
  return (JSON_TYPES as readonly unknown[]).includes(value)
}
