/**
 * `@stratalog/proto/filter-text` (internal): parses record filters, which are space-separated terms that must all match.
 *
 * ```
 *  text   "two words"   key=C-20*   amount>500   depot.city="New York"   header.type=x   p=7   offset>=1000   .key=x
 * ```
 * A name refers to a field of the JSON value, except for `key`, `p`, `offset` and `header.NAME`. With a leading dot it
 * always refers to a field.
 *
 * `and` and `or` are operators only between two conditions, and otherwise text. `and` binds first, and a space last.
 */
import { StratalogError } from './stratalog-error.ts'

export type Comparison = '=' | '!=' | '<' | '<=' | '>' | '>='

export type Subject =
  | { readonly kind: 'key' | 'partition' | 'offset' }
  | { readonly kind: 'header' | 'field'; readonly name: string }

export interface Condition {
  readonly kind: 'condition'
  readonly subject: Subject
  /** The subject as it was written. */
  readonly name: string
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

/** Matches if all conditions of any alternative do. */
export interface Alternatives {
  readonly kind: 'any'
  readonly alternatives: readonly (readonly Condition[])[]
}

export type Term = Condition | TextTerm | Alternatives

export interface Filter {
  /** Conditions that `and` or `or` join are one term. */
  readonly terms: readonly Term[]
  /** Words that are searched as text, although they look like operators. */
  readonly operatorWords: readonly string[]
}

type Token = Condition | (TextTerm & { readonly isQuoted: boolean })

const SPACE = /\s*/y
const QUOTED = /"((?:[^"\\]|\\.)*)"/sy
const SINGLE_QUOTED = /'([^']*)'(?=\s|$)/y
/** Spaces after the operator count only together with spaces before it, because `a= b` lacks a value. */
const CONDITION = /([^\s"=<>!]+)\s+(!==?|<>|<=|>=|={1,3}|<|>)\s*|([^\s"=<>!]*)(!==?|<>|<=|>=|={1,3}|<|>)/y
const COMPARISONS: Readonly<Record<string, Comparison>> = { '==': '=', '===': '=', '<>': '!=', '!==': '!=' }
const CONNECTIVES: ReadonlyMap<string, 'and' | 'or'> = new Map([
  ['and', 'and'],
  ['&&', 'and'],
  ['or', 'or'],
  ['||', 'or'],
])
const OPERATOR_WORD = /^(?:and|or|not|in|is|like|between|contains|where|&&|\|\|)$/i
const OPERAND_ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^[<>~]/, 'the operators are = != < <= > >='],
  [/[&|].*[=<>]|[,;]$/, 'join conditions with "and" or "or" between spaces'],
  [/^['\u2018\u201c\u201e]/, 'enclose a whole value in straight quotes'],
  [/^(?:True|False|TRUE|FALSE|NULL|None)$/, 'write true, false and null in lowercase, and quote a text'],
]
const WORD = /[^\s"]+/y
const NAME = /^[\p{L}\p{N}_$@:.-]+$/u
const PATH_SEGMENTS_MAX = 20
const QUOTING_HINT = 'enclose it in quotes to search for it as text'

/** Parses a filter into its terms. Errors: INVALID_REQUEST. */
export function parseFilter(text: string): readonly Term[] {
  return readFilter(text).terms
}

/** Errors: INVALID_REQUEST. */
export function readFilter(text: string): Filter {
  const tokens = tokensOf(text)
  const terms: Term[] = []
  const operatorWords: string[] = []
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at]!
    if (token.kind === 'text') {
      if (!token.isQuoted && tokens.length > 1 && OPERATOR_WORD.test(token.text)) operatorWords.push(token.text)
      if (token.text !== '') terms.push({ kind: 'text', text: token.text })
      continue
    }
    const alternatives = [[token]]
    const start = at
    for (
      let next = tokens[at + 2];
      next?.kind === 'condition' && connectiveOf(tokens[at + 1]!);
      next = tokens[at + 2]
    ) {
      if (connectiveOf(tokens[at + 1]!) === 'or') alternatives.push([next])
      else alternatives.at(-1)!.push(next)
      at += 2
    }
    terms.push(at === start ? token : alternativesOf(alternatives))
  }
  return { terms, operatorWords }
}

/** Returns the conditions in a term. */
export function conditionsOf(term: Term): readonly Condition[] {
  return term.kind === 'any' ? term.alternatives.flat() : term.kind === 'text' ? [] : [term]
}

/** Returns a warning if an unquoted operand looks like another language's syntax, which here is part of the text. */
export function operandWarning({ name, operand, isQuoted }: Condition): string | null {
  const advice = isQuoted ? undefined : OPERAND_ADVICE.find(([pattern]) => pattern.test(operand))?.[1]
  return advice === undefined ? null : `${name} is compared with the text ${JSON.stringify(operand)}: ${advice}`
}

function connectiveOf(token: Token): 'and' | 'or' | undefined {
  return token.kind === 'text' && !token.isQuoted ? CONNECTIVES.get(token.text.toLowerCase()) : undefined
}

function alternativesOf(alternatives: Alternatives['alternatives']): Alternatives {
  const arePartitions = new Set(alternatives.flat().map(({ subject }) => subject.kind === 'partition'))
  if (alternatives.length === 1 || arePartitions.size === 1) return { kind: 'any', alternatives }
  throw invalidFilter('"or" cannot join p with other conditions', 'separate them with a space, or write .p for a field')
}

function tokensOf(text: string): Token[] {
  const tokens: Token[] = []
  for (let at = endOfMatch(SPACE, text, 0); at < text.length; at = endOfMatch(SPACE, text, at)) {
    const condition = matchAt(CONDITION, text, at)
    if (condition === null) {
      const { end, ...content } = readStringAt(text, at)
      tokens.push({ kind: 'text', ...content })
      at = end
      continue
    }
    const [nameAndOperator, name = condition[3]!, operator = condition[4]!] = condition
    const operand = readStringAt(text, at + nameAndOperator.length, SINGLE_QUOTED)
    if (operand.text === '' && !operand.isQuoted) {
      throw invalidFilter(`${JSON.stringify(nameAndOperator)} has no value after it`, 'write "" for an empty string')
    }
    tokens.push({
      kind: 'condition',
      subject: subjectOf(name, nameAndOperator),
      name,
      comparison: COMPARISONS[operator] ?? (operator as Comparison),
      operand: operand.text,
      isQuoted: operand.isQuoted,
    })
    at = operand.end
  }
  return tokens
}

function subjectOf(name: string, nameAndOperator: string): Subject {
  if (name === '') throw invalidFilter(`${JSON.stringify(nameAndOperator)} has no name before it`, QUOTING_HINT)
  if (name.startsWith('('))
    throw invalidFilter('parentheses are not supported', 'write `a=1 or a=2 b=3` for (a=1 or a=2) and b=3')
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
  otherQuotes?: RegExp,
): { readonly text: string; readonly isQuoted: boolean; readonly end: number } {
  const other = otherQuotes && matchAt(otherQuotes, text, at)
  if (other) return { text: other[1]!, isQuoted: true, end: at + other[0].length }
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
  const message = `filter: ${text}${advice === undefined ? '' : `; ${advice}`}`
  return new StratalogError('INVALID_REQUEST', message, { metadata: { field: 'filter' } })
}
