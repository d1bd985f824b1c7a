/**
 * Parses record filters: space-separated terms that must all match.
 *
 * ```
 *  text   "two words"   key=C-20*   amount>500   depot.city="New York"   header.type=x   p=7   offset>=1000   .key=x
 * ```
 * A name refers to a field of the JSON value, except for `key`, `p`, `offset` and `header.NAME`. With a leading dot it
 * always refers to a field.
 */
import { invalidField } from '../invalid-field.ts'

export type Comparison = '=' | '!=' | '<' | '<=' | '>' | '>='

export type Subject =
  | { readonly kind: 'key' | 'partition' | 'offset' }
  | { readonly kind: 'header' | 'field'; readonly name: string }

export interface Condition {
  readonly kind: 'condition'
  readonly subject: Subject
  readonly comparison: Comparison
  readonly operand: string
  /** A quoted operand is a literal string, in which `*` is not a wildcard. */
  readonly isQuoted: boolean
}

/** Matches anywhere in the key, value or headers, case-insensitively. */
export interface TextTerm {
  readonly kind: 'text'
  readonly text: string
}

export type Term = Condition | TextTerm

const SPACE = /\s*/y
const QUOTED = /"((?:[^"\\]|\\.)*)"/sy
const CONDITION = /([^\s"=<>!]*)(!=|<=|>=|=|<|>)/y
const WORD = /[^\s"]+/y
const NAME = /^[\p{L}\p{N}_$@:.-]+$/u
const PATH_SEGMENTS_MAX = 20
const QUOTING_HINT = 'enclose it in quotes to search for it as text'

/** Parses a filter into its terms. Errors: INVALID_REQUEST. */
export function parseFilter(text: string): Term[] {
  const terms: Term[] = []
  let at = endOfMatch(SPACE, text, 0)
  while (at < text.length) {
    const condition = matchAt(CONDITION, text, at)
    if (condition === null) {
      const content = readStringAt(text, at)
      if (content.text !== '') terms.push({ kind: 'text', text: content.text })
      at = content.end
    } else {
      const [nameAndOperator, name = '', comparison = ''] = condition
      const operand = readStringAt(text, at + nameAndOperator.length)
      if (operand.text === '' && !operand.isQuoted) {
        throw invalidFilter(`${JSON.stringify(nameAndOperator)} has no value after it`, 'write "" for an empty string')
      }
      terms.push({
        kind: 'condition',
        subject: subjectOf(name, nameAndOperator),
        comparison: comparison as Comparison,
        operand: operand.text,
        isQuoted: operand.isQuoted,
      })
      at = operand.end
    }
    at = endOfMatch(SPACE, text, at)
  }
  return terms
}

function subjectOf(name: string, nameAndOperator: string): Subject {
  if (name === '') throw invalidFilter(`${JSON.stringify(nameAndOperator)} has no name before it`, QUOTING_HINT)
  if (!NAME.test(name))
    throw invalidFilter(
      `${JSON.stringify(name)} is not a valid field name: only letters, digits and _$@:.- are allowed`,
      QUOTING_HINT,
    )
  if (name === 'key' || name === 'offset') return { kind: name }
  if (name === 'p') return { kind: 'partition' }
  if (name.startsWith('header.')) return { kind: 'header', name: name.slice('header.'.length) }
  const path = name.startsWith('.') ? name.slice(1) : name
  if (path.split('.').length > PATH_SEGMENTS_MAX)
    throw invalidFilter(`${JSON.stringify(name)} has more than ${PATH_SEGMENTS_MAX} names`)
  return { kind: 'field', name: path }
}

/** Reads a quoted string, or everything up to the next space. */
function readStringAt(
  text: string,
  at: number,
): { readonly text: string; readonly isQuoted: boolean; readonly end: number } {
  const quoted = matchAt(QUOTED, text, at)
  const end = at + (quoted ?? matchAt(WORD, text, at) ?? [''])[0].length
  if (text[end] === '"' || (quoted !== null && end < text.length && endOfMatch(SPACE, text, end) === end)) {
    const excerpt = JSON.stringify(text.slice(at, at + 20))
    throw invalidFilter(
      `the quotes at ${excerpt} do not enclose the whole value`,
      'write \\" for a quotation mark inside the value',
    )
  }
  if (quoted === null) return { text: text.slice(at, end), isQuoted: false, end }
  return { text: (quoted[1] ?? '').replace(/\\(.)/gs, '$1'), isQuoted: true, end }
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at
  return pattern.exec(text)
}

function endOfMatch(pattern: RegExp, text: string, at: number): number {
  return at + (matchAt(pattern, text, at)?.[0].length ?? 0)
}

function invalidFilter(text: string, advice?: string): Error {
  return invalidField('filter', `filter: ${text}${advice === undefined ? '' : `; ${advice}`}`)
}
