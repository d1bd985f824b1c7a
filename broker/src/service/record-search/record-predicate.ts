/** Tests whether a record matches a filter. A decoded key or value is matched in place of its bytes. Pure. */
import { isDecimal } from '@stratalog/proto'
import {
  type Candidate,
  candidateFinder,
  candidatesAt,
  conditionTest,
  isJsonContainer,
} from '@stratalog/proto/filter-match'
import { type Condition, conditionsOf, type Term, type TextTerm } from '@stratalog/proto/filter-text'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import { failureOf, textOf } from './topic-decoder.ts'

type Test = (record: SearchedRecord) => boolean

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
    return conditionTest(term).holds([{ text: String(partition), isString: false }])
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
    this.#isJson ??= textOf(decodedValue) !== null || (value !== null && isJsonContainer(value, this.valueText))
    return this.#isJson
  }
}

function testOf(term: Term): Test {
  if (term.kind === 'text') return textTest(term)
  if (term.kind === 'any') {
    const alternatives = term.alternatives.map((conditions) => conditions.map(testOf))
    return (record) => alternatives.some((tests) => tests.every((test) => test(record)))
  }
  const { subject } = term
  const { holds } = conditionTest(term)
  switch (subject.kind) {
    case 'partition':
      return () => true
    case 'offset':
      return ({ record }) => holds([{ text: String(record.offset), isString: false }])
    case 'key':
      return ({ keyText, record }) => {
        if (keyText === null) return false
        const isNumber = isDecimal(textOf(record.decodedKey)?.trim() ?? '')
        return holds([{ text: keyText, isString: true }, ...(isNumber ? [{ text: keyText, isString: false }] : [])])
      }
    case 'header': {
      const { name } = subject
      return ({ record }) => holds(textsOf(record.headers.flatMap(({ key, value }) => (key === name ? value : []))))
    }
    case 'field': {
      const { name } = subject
      const lastPathSegment = name.split('.').at(-1)!
      const isEquality = term.comparison === '=' || term.comparison === '!='
      const find = candidateFinder(name)
      return (searched) => {
        const { value, decodedValue } = searched.record
        const found = value === null || decodedValue !== undefined ? null : find(value)
        if (found !== null) return holds(found)
        const { valueText, comparableText } = searched
        if (comparableText !== undefined) {
          const comparable = candidatesAt(comparableText, name)
          return holds(
            isEquality || comparable.length === 0 ? [...comparable, ...candidatesAt(valueText, name)] : comparable,
          )
        }
        // Skip parsing if the text lacks the field name, unless the name may be escaped there or is an array index.
        const mayHaveName =
          valueText.includes(lastPathSegment) || valueText.includes('\\u') || /^\d+$/.test(lastPathSegment)
        return mayHaveName && holds(candidatesAt(valueText, name)) && searched.isJson
      }
    }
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
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|(["\\/]))/g, (_, code: string | undefined, letter: string) =>
    code === undefined ? letter : String.fromCharCode(Number.parseInt(code, 16)),
  )
}

function textsOf(contents: readonly (Buffer | null)[]): Candidate[] {
  return contents.flatMap((content) => (content === null ? [] : { text: content.toString(), isString: true }))
}
