/**
 * `@stratalog/proto/filter-text` (internal): parses record filters, which are space-separated terms that must all match.
 *
 * ```
 *  text   "two words"   key=C-20*   amount>500   depot.city="New York"   header.type=x   p=7   offset>=1000   .key=x
 * ```
 * A name refers to a field of the JSON value, except for `key`, `p`, `offset` and `header.NAME`. With a leading dot it
 * always refers to a field.
 *
 * `and` and `or` join two conditions. `and` binds first, and a space last. A filter with two readings is rejected.
 */
import { stringOf } from './json-text/scanner.ts'
import { StratalogError } from './stratalog-error.ts'

export type Comparison = '=' | '!=' | '<' | '<=' | '>' | '>='

export type Subject =
  { readonly kind: 'key' | 'partition' | 'offset' } | { readonly kind: 'header' | 'field'; readonly name: string }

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

type Token = Condition | (TextTerm & { readonly isQuoted: boolean })

const SPACE = /\s*/y
const QUOTED = /"((?:[^"\\]|\\.)*)"/sy
/** The escapes of JSON. Any other backslash stands for itself. */
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/g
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
/** One condition whose unquoted value has spaces, but nothing that could begin another condition. */
const SPACED_CONDITION = /^\s*([^\s"=<>!]+)\s*(!==?|<>|<=|>=|={1,3}|<|>)\s*([^\s"'=<>~][^=<>~]*)$/
/** Unquoted operands that look like the syntax of another language. */
const OPERAND_ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^[<>~]/, 'the operators are = != < <= > >='],
  [/[&|,;].*[=<>]|[,;]$/, 'join conditions with "and" or "or" between spaces'],
  [/^['\u2018\u201c\u201e]/, 'enclose a whole value in straight quotes'],
  [/^(?:True|False|TRUE|FALSE|NULL|None)$/, 'write true, false and null in lowercase'],
]
const WORD = /[^\s"]+/y
const NAME = /^\(*[\p{L}\p{N}_$@:.-]+$/u
const PATH_SEGMENTS_MAX = 20
const QUOTING_HINT = 'enclose it in quotes to search for it as text'

/** Parses a search into its terms. Errors: INVALID_REQUEST. */
export function parseFilter(text: string): readonly Term[] {
  const tokens = tokensOf(text, subjectOf)
  for (const [at, token] of tokens.entries()) {
    if (token.kind !== 'text' || token.isQuoted || connectiveOf(token)) continue
    const previous = tokens[at - 1]
    if (/^[\w.]+~./.test(token.text)) throw invalidFilter('a search has no operator ~', `use * or ${QUOTING_HINT}`)
    if (previous?.kind === 'condition' && mayContinue(previous)) {
      const { name, comparison, operand } = previous
      throw invalidFilter(
        `${JSON.stringify(token.text)} may be part of the value of ${name}, or text to search for`,
        `quote one of them, as in ${name}${comparison}"${operand} ${token.text}"`,
      )
    }
  }
  return termsOf(tokens)
}

/**
 * Parses a filter that has only conditions on fields, so that a value may have spaces.
 * @returns the alternatives of each term. Errors: INVALID_REQUEST.
 */
export function parseConditions(text: string): Alternatives['alternatives'][] {
  const fieldOf = (name: string): Subject => ({ kind: 'field', name: name.replace(/^\./, '') })
  const [, name, operator = '', value = ''] = SPACED_CONDITION.exec(text.trimEnd()) ?? []
  if (name !== undefined && !value.split(/\s+/).some((word) => CONNECTIVES.has(word.toLowerCase())))
    return [[[conditionOf(name, fieldOf(name), operator, { text: value, isQuoted: false })]]]
  return termsOf(tokensOf(text, fieldOf)).map((term) => {
    if (term.kind !== 'text') return term.kind === 'any' ? term.alternatives : [[term]]
    throw invalidFilter(`${JSON.stringify(term.text)} is not a condition`, 'write FIELD=VALUE, or FIELD="two words"')
  })
}

/** Whether a word that follows the condition could be meant as the rest of its value. */
function mayContinue({ subject, comparison, operand, isQuoted }: Condition): boolean {
  if (isQuoted || subject.kind === 'partition' || subject.kind === 'offset' || operand.endsWith('*')) return false
  return comparison === '=' || comparison === '!=' || Number.isNaN(Number(operand))
}

function termsOf(tokens: readonly Token[]): Term[] {
  const terms: Term[] = []
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at]!
    if (token.kind === 'text') {
      if (!token.isQuoted && tokens.length > 1 && OPERATOR_WORD.test(token.text)) {
        const advice = '"and" and "or" must join two conditions; enclose text that contains the word in quotes'
        throw invalidFilter(`${JSON.stringify(token.text)} is not an operator here`, advice)
      }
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
  return terms
}

/** Returns the conditions in a term. */
export function conditionsOf(term: Term): readonly Condition[] {
  return term.kind === 'any' ? term.alternatives.flat() : term.kind === 'text' ? [] : [term]
}

function connectiveOf(token: Token): 'and' | 'or' | undefined {
  return token.kind === 'text' && !token.isQuoted ? CONNECTIVES.get(token.text.toLowerCase()) : undefined
}

function alternativesOf(alternatives: Alternatives['alternatives']): Alternatives {
  const arePartitions = new Set(alternatives.flat().map(({ subject }) => subject.kind === 'partition'))
  if (alternatives.length === 1 || arePartitions.size === 1) return { kind: 'any', alternatives }
  throw invalidFilter('"or" cannot join p with other conditions', 'separate them with a space, or write .p for a field')
}

function tokensOf(text: string, subjectNamed: (name: string) => Subject): Token[] {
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
    if (name === '') throw invalidFilter(`${JSON.stringify(nameAndOperator)} has no name before it`, QUOTING_HINT)
    const operand = readStringAt(text, at + nameAndOperator.length, SINGLE_QUOTED)
    if (operand.text === '' && !operand.isQuoted) {
      throw invalidFilter(`${JSON.stringify(nameAndOperator)} has no value after it`, 'write "" for an empty string')
    }
    tokens.push(conditionOf(name, subjectNamed(name), operator, operand))
    at = operand.end
  }
  return tokens
}

function conditionOf(
  name: string,
  subject: Subject,
  operator: string,
  { text: operand, isQuoted }: { readonly text: string; readonly isQuoted: boolean },
): Condition {
  if (name.startsWith('('))
    throw invalidFilter('parentheses are not supported', 'write `a=1 or a=2 b=3` for (a=1 or a=2) and b=3')
  const advice = isQuoted ? undefined : OPERAND_ADVICE.find(([pattern]) => pattern.test(operand))?.[1]
  if (advice !== undefined)
    throw invalidFilter(
      `${name} would be compared with the text ${JSON.stringify(operand)}`,
      `${advice}, or quote the text`,
    )
  const comparison = COMPARISONS[operator] ?? (operator as Comparison)
  return { kind: 'condition', subject, name, comparison, operand, isQuoted }
}

function subjectOf(name: string): Subject {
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
  return { text: quoted[1]!.replace(ESCAPE, (escaped) => stringOf(`"${escaped}"`)), isQuoted: true, end }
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
  const hint = 'A condition has the form FIELD=VALUE, FIELD>NUMBER or FIELD="two words".'
  return new StratalogError('INVALID_REQUEST', message, { hint, metadata: { field: 'filter' } })
}
