/** `@stratalog/proto/filter-match` (internal): evaluates the conditions of searches and of replays. Pure. */
import { isUtf8 } from 'node:buffer'
import { timeComparer } from './compare-times.ts'
import type { Comparison, Condition } from './filter-text.ts'
import { JsonOutline } from './json-outline.ts'
import { compareDecimals, isDecimal } from './json-text/decimal.ts'
import { jsonItems, jsonMembers, stringOf } from './json-text/scanner.ts'

/** A value to compare with a condition: a string, or the JSON text of a number, boolean, null, array or object. */
export interface Candidate {
  readonly text: string
  readonly isString: boolean
}

export interface ConditionTest {
  /** `!=` holds if a value exists and none is equal. Other operators hold if any value satisfies them. */
  holds(candidates: readonly Candidate[]): boolean
  /** Whether the condition applies to values of the candidate's type. */
  canCompare(candidate: Candidate): boolean
}

/** A number in a string, which may have a plus sign, leading zeros and padding. */
const NUMERIC_TEXT = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?\s*$/i
const OUTLINE = new JsonOutline()
const BOOLEAN = /^(?:true|false)$/
const ORDER_TESTS: Readonly<Record<Exclude<Comparison, '=' | '!='>, (order: number) => boolean>> = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
}

/** Numbers, dates and times are compared by value, and other strings lexically. A quoted operand is a string. */
export function conditionTest(condition: Pick<Condition, 'comparison' | 'operand' | 'isQuoted'>): ConditionTest {
  const { comparison, operand, isQuoted } = condition
  const number = !isQuoted && isDecimal(operand) ? Number(operand) : null
  const compareTime = timeComparer(operand)
  // Rounding to doubles preserves the order, so only numbers with equal doubles need their digits.
  const compareNumber = (text: string): number =>
    Number(text) - number! || (text !== operand && isDecimal(text) ? compareDecimals(text, operand) : 0)
  if (comparison !== '=' && comparison !== '!=') {
    const test = ORDER_TESTS[comparison]
    const canCompare = ({ text, isString }: Candidate): boolean =>
      number === null ? isString : NUMERIC_TEXT.test(text)
    const orderOf = (text: string): number =>
      number === null ? (compareTime?.(text) ?? Number(text > operand) - Number(text < operand)) : compareNumber(text)
    return { canCompare, holds: (all) => all.some((each) => canCompare(each) && test(orderOf(each.text))) }
  }
  const pieces = !isQuoted && operand.includes('*') ? operand.split('*') : null
  const isEqual = ({ text, isString }: Candidate): boolean => {
    if (pieces !== null) return matchesWildcard(text, pieces)
    if (isString) return text === operand || compareTime?.(text) === 0
    return number === null ? !isQuoted && text === operand : isDecimal(text) && compareNumber(text) === 0
  }
  const canCompare = ({ text, isString }: Candidate): boolean => {
    if (isString || isQuoted) return isString
    if (number !== null) return isDecimal(text)
    return BOOLEAN.test(operand) ? BOOLEAN.test(text) : pieces !== null || /^(?:null|\[\]|\{\})$/.test(operand)
  }
  return { canCompare, holds: (all) => all.length > 0 && all.some(isEqual) === (comparison === '=') }
}

/**
 * Returns every value at `path`, such as `depot.city`, as it is written. A name may itself contain dots. Arrays are
 * searched element by element, or by index.
 *
 * @param json is not validated, so confirm a match with {@link isJsonContainer}.
 */
export function candidatesAt(json: string, path: string): Candidate[] {
  const value = json.trim()
  if (value.startsWith('{')) {
    const found: Candidate[][] = []
    for (const { name, text } of jsonMembers(value)) {
      if (name === path) found.push(candidatesOf(text))
      else if (path[name.length] === '.' && path.startsWith(name))
        found.push(candidatesAt(text, path.slice(name.length + 1)))
    }
    return found.length === 1 ? found[0]! : found.flat()
  }
  if (!value.startsWith('[')) return []
  const [, indexText = '', remainingPath] = /^(\d+)(?:\.(.*))?$/s.exec(path) ?? []
  return jsonItems(value).flatMap((item, index) => {
    // A nested array is reachable only by its index.
    if (String(index) !== indexText) return item.startsWith('{') ? candidatesAt(item, path) : []
    return remainingPath === undefined ? candidatesOf(item) : candidatesAt(item, remainingPath)
  })
}

/**
 * Returns a function that is like {@link candidatesAt} for the bytes of a value. It returns null, unless the value is a
 * plain object in valid UTF-8, which it then need not convert to text.
 */
export function candidateFinder(path: string): (value: Buffer) => Candidate[] | null {
  const steps = path.split('.')
  const names = steps.map((_, count) => ({
    name: Buffer.from(steps.slice(0, count + 1).join('.')),
    rest: count + 1 === steps.length ? null : steps.slice(count + 1).join('.'),
  }))
  return (value) => {
    if (!OUTLINE.scan(value) || !OUTLINE.isPlainObject || !isUtf8(value)) return null
    let found: Candidate[] = []
    for (let index = 0; index < OUTLINE.memberCount; index++) {
      for (const { name, rest } of names) {
        if (!OUTLINE.hasName(index, name)) continue
        const text = OUTLINE.textAt(index)
        found = found.concat(rest === null ? candidatesOf(text) : candidatesAt(text, rest))
      }
    }
    return found
  }
}

/** Returns a JSON value and, if it is an array, its elements. */
export function candidatesOf(json: string): Candidate[] {
  return (json.startsWith('[') ? [json, ...jsonItems(json)] : [json]).map((text) => {
    if (!text.startsWith('"')) return { text, isString: false }
    return { text: text.includes('\\') ? stringOf(text) : text.slice(1, -1), isString: true }
  })
}

/** Whether a value is a valid JSON object or array. Only then does it have fields. */
export function isJsonContainer(bytes: Buffer, text: string): boolean {
  return /^\s*[{[]/.test(text) && isUtf8(bytes) && OUTLINE.scan(bytes)
}

/** Matches a wildcard pattern, given as the literal pieces between its `*` characters. */
function matchesWildcard(text: string, pieces: readonly string[]): boolean {
  const first = pieces[0]!
  const last = pieces.at(-1)!
  if (!text.startsWith(first)) return false
  let at = first.length
  for (const piece of pieces.slice(1, -1)) {
    const found = text.indexOf(piece, at)
    if (found === -1) return false
    at = found + piece.length
  }
  return text.length - last.length >= at && text.endsWith(last)
}
