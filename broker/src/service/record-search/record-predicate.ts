/** Tests whether a record matches a filter. A decoded key or value is matched in place of its bytes. Pure. */
import { isUtf8 } from 'node:buffer'
import { compareDecimals, isDecimal, type TimeComparer, timeComparer } from '@stratalog/proto'
import { type Comparison, type Condition, conditionsOf, type Term, type TextTerm } from '@stratalog/proto/filter-text'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import { valuesAt } from './json-values.ts'
import { failureOf, textOf } from './topic-decoder.ts'

type Test = (record: SearchedRecord) => boolean

/** A value to compare with a condition: a string, or the JSON text of a number, boolean, null, array or object. */
interface Candidate {
  readonly text: string
  readonly isString: boolean
}

/** A condition on the content. `compareTime` is set if the content was decoded and the operand is a date or time. */
interface ContentCondition extends Condition {
  readonly compareTime?: TimeComparer | null
}

/** Term kinds in evaluation order, cheapest first. The cheap ones do not need the record's value. */
const EVALUATION_ORDER: readonly (Term['kind'] | Condition['subject']['kind'])[] = [
  'offset',
  'key',
  'header',
  'text',
  'field',
  'any',
]

/** @returns whether any record of the partition can match. */
export function mayHaveMatches(terms: readonly Term[], partition: number): boolean {
  return terms.every((term) => {
    if (term.kind === 'any') return term.alternatives.some((conditions) => mayHaveMatches(conditions, partition))
    if (term.kind !== 'condition' || term.subject.kind !== 'partition') return true
    return satisfiesCondition(term, [{ text: String(partition), isString: false }])
  })
}

/** Compiles the terms into a predicate. Partition terms are ignored, so check {@link mayHaveMatches} first. */
export function recordPredicate(terms: readonly Term[]): (record: DecodedRecord) => boolean {
  const costOf = (term: Term): number =>
    EVALUATION_ORDER.indexOf(term.kind === 'condition' ? term.subject.kind : term.kind)
  const tests = [...terms].sort((a, b) => costOf(a) - costOf(b)).map(testOf)
  return (record) => {
    const searched = new SearchedRecord(record)
    return tests.every((test) => test(searched))
  }
}

/** Whether a term tests the key or the value, so that records with a schema id must be decoded first. */
export function testsContent(term: Term): boolean {
  return term.kind === 'text' || conditionsOf(term).some(({ subject }) => ['key', 'field'].includes(subject.kind))
}

/**
 * Like {@link recordPredicate}, but terms on the content hold for a record whose decoding has failed transiently. A
 * stream that reports such failures thus misses no match.
 */
export function lenientPredicate(terms: readonly Term[]): (record: DecodedRecord) => boolean {
  const isMatch = recordPredicate(terms)
  const mayMatch = recordPredicate(terms.filter((term) => !testsContent(term)))
  return (record) => (failureOf(record)?.cause === 'unavailable' ? mayMatch(record) : isMatch(record))
}

/** A record whose parts are converted to text at most once, and only if a term needs them. */
class SearchedRecord {
  readonly record: DecodedRecord
  #valueText: string | null = null
  #isJson: boolean | null = null

  constructor(record: DecodedRecord) {
    this.record = record
  }

  /** Null if the record has no key. A key that was decoded to a string is that string. */
  get keyText(): string | null {
    const json = textOf(this.record.decodedKey)?.trim()
    if (json === undefined) return this.record.key?.toString() ?? null
    return json.startsWith('"') ? String(JSON.parse(json)) : json
  }

  get valueText(): string {
    this.#valueText ??= textOf(this.record.decodedValue) ?? this.record.value?.toString() ?? ''
    return this.#valueText
  }

  /** The decoded value's other form, in which it equals the same value in other versions of its schema. */
  get comparableText(): string | undefined {
    const { decodedValue } = this.record
    return decodedValue !== undefined && 'text' in decodedValue ? decodedValue.comparableText : undefined
  }

  /** Whether the value was decoded, or is a valid JSON object or array. Only then can its fields be searched. */
  get isJson(): boolean {
    const { decodedValue, value } = this.record
    this.#isJson ??= textOf(decodedValue) !== null || (isUtf8(value ?? EMPTY) && isJson(this.valueText))
    return this.#isJson
  }
}

const EMPTY = Buffer.alloc(0)

function testOf(term: Term): Test {
  if (term.kind === 'text') return textTest(term)
  if (term.kind === 'any') {
    const alternatives = term.alternatives.map((conditions) => conditions.map(testOf))
    return (record) => alternatives.some((tests) => tests.every((test) => test(record)))
  }
  const { subject } = term
  switch (subject.kind) {
    case 'partition':
      return () => true
    case 'offset':
      return ({ record }) => satisfiesCondition(term, [{ text: String(record.offset), isString: false }])
    case 'key':
      return keyTest(term)
    case 'header': {
      const { name } = subject
      return ({ record }) =>
        satisfiesCondition(term, textsOf(record.headers.flatMap(({ key, value }) => (key === name ? value : []))))
    }
    case 'field': {
      const { name } = subject
      const lastPathSegment = name.split('.').at(-1)!
      const decodedTerm = forDecoded(term)
      return (searched) => {
        const { valueText, comparableText } = searched
        if (comparableText !== undefined) {
          const [comparable, exact] = [comparableText, valueText].map((text) => [...jsonCandidates(text, name)])
          const isEquality = term.comparison === '=' || term.comparison === '!='
          return satisfiesCondition(
            decodedTerm,
            isEquality || comparable!.length === 0 ? [...comparable!, ...exact!] : comparable!,
          )
        }
        // Skip parsing if the text lacks the field name, unless the name may be escaped there or is an array index.
        const mayHaveName =
          valueText.includes(lastPathSegment) || valueText.includes('\\u') || /^\d+$/.test(lastPathSegment)
        const condition = textOf(searched.record.decodedValue) === null ? term : decodedTerm
        return mayHaveName && searched.isJson && satisfiesCondition(condition, jsonCandidates(valueText, name))
      }
    }
  }
}

function forDecoded(condition: Condition): ContentCondition {
  return { ...condition, compareTime: timeComparer(condition.operand) }
}

function keyTest(term: Condition): Test {
  const decodedTerm = forDecoded(term)
  return ({ keyText, record }) => {
    if (keyText === null) return false
    const asString = { text: keyText, isString: true }
    const json = textOf(record.decodedKey)?.trim()
    if (json === undefined) return satisfiesCondition(term, [asString])
    return satisfiesCondition(decodedTerm, isDecimal(json) ? [asString, { text: json, isString: false }] : [asString])
  }
}

function textTest({ text }: TextTerm): Test {
  const wanted = text.toLowerCase()
  const isIn = (content: string): boolean => content.toLowerCase().includes(wanted)
  return (searched) => {
    const { headers } = searched.record
    const { keyText } = searched
    if (keyText !== null && isIn(keyText)) return true
    const { valueText, comparableText = '' } = searched
    if (isIn(valueText) || isIn(comparableText) || (valueText.includes('\\') && isIn(unescapeJson(valueText))))
      return true
    return headers.some((header) => isIn(header.key) || (header.value !== null && isIn(header.value.toString())))
  }
}

/** Decodes JSON escapes, because many programs write `\u00e9` for é. */
function unescapeJson(text: string): string {
  return text.replace(/\\(?:u([0-9a-f]{4})|(["\\/]))/gi, (_, code: string | undefined, letter: string) =>
    code === undefined ? letter : String.fromCharCode(Number.parseInt(code, 16)),
  )
}

function textsOf(contents: readonly (Buffer | null)[]): Candidate[] {
  return contents.flatMap((content) => (content === null ? [] : { text: content.toString(), isString: true }))
}

function* jsonCandidates(text: string, path: string): Generator<Candidate, void, undefined> {
  for (const value of valuesAt(text, path)) {
    const isText = value.startsWith('"')
    yield { text: isText ? String(JSON.parse(value)) : value, isString: isText }
  }
}

/** `!=` holds if a value exists and none is equal. Other operators hold if any value satisfies them. */
function satisfiesCondition(condition: ContentCondition, candidates: Iterable<Candidate>): boolean {
  const { comparison } = condition
  if (comparison !== '=' && comparison !== '!=') {
    for (const candidate of candidates) if (satisfiesOrdering(condition, comparison, candidate)) return true
    return false
  }
  const isEqual = equalityTestOf(condition)
  let hasAny = false
  for (const candidate of candidates) {
    hasAny = true
    if (isEqual(candidate)) return comparison === '='
  }
  return hasAny && comparison === '!='
}

function equalityTestOf({ operand, isQuoted, compareTime }: ContentCondition): (candidate: Candidate) => boolean {
  if (compareTime) return ({ text }) => compareTime(text) === 0
  if (isQuoted) return ({ text, isString }) => isString && text === operand
  if (operand.includes('*')) {
    const pieces = operand.split('*')
    return ({ text }) => matchesWildcard(text, pieces)
  }
  const isNumber = isDecimal(operand)
  return ({ text, isString }) =>
    text === operand || (isNumber && !isString && isDecimal(text) && compareDecimals(text, operand) === 0)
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

/** Compares numbers numerically, even if they are written as strings, decoded times by value, and the rest lexically. */
function satisfiesOrdering(
  { operand, isQuoted, compareTime }: ContentCondition,
  comparison: Exclude<Comparison, '=' | '!='>,
  { text, isString }: Candidate,
): boolean {
  const isNumber = !isQuoted && isDecimal(operand)
  if (isNumber ? !isDecimal(text) : !isString) return false
  const orderByValue = isNumber ? compareDecimals(text, operand) : compareTime?.(text)
  const order = orderByValue ?? (text < operand ? -1 : text > operand ? 1 : 0)
  switch (comparison) {
    case '<':
      return order < 0
    case '<=':
      return order <= 0
    case '>':
      return order > 0
    case '>=':
      return order >= 0
  }
}

function isJson(text: string): boolean {
  const first = text.trimStart()[0]
  if (first !== '{' && first !== '[') return false
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
