/**
 * Tokenizes JSON instead of parsing it, so that numbers keep all their digits, fields keep their order, and truncated
 * values can be shown.
 */

export type JsonKind = 'string' | 'number' | 'boolean' | 'null' | 'array'

export interface JsonField {
  readonly kind: JsonKind
  /** The value's source text, including the quotes of a string. */
  readonly text: string
}

/** `name` is a field name, `word` is `true`, `false` or `null`, and `sign` is punctuation. */
export type TokenKind = 'name' | 'string' | 'number' | 'word' | 'sign'

export interface JsonLine {
  readonly depth: number
  /** Path of the field that begins in this line, such as `depot.city`; null for brackets and items of arrays. */
  readonly path: string | null
  readonly tokens: readonly { readonly kind: TokenKind; readonly text: string }[]
}

const TOKENS = /"(?:\\.|[^"\\])*"|-?\d[\d.eE+-]*|true|false|null|[{}[\],:]/g

function tokensOf(text: string): string[] {
  return text.match(TOKENS) ?? []
}

/** Whether the text looks like a JSON object, even if it is truncated. */
export function isObjectText(text: string): boolean {
  return /^\s*\{\s*(?:"|\})/.test(text)
}

export function kindOf(token: string): JsonKind {
  if (token.startsWith('[')) return 'array'
  if (token.startsWith('"')) return 'string'
  if (token === 'null') return 'null'
  return token === 'true' || token === 'false' ? 'boolean' : 'number'
}

/** The value of a string token; the token itself if its escapes are wrong. */
export function stringOf(token: string): string {
  try {
    return JSON.parse(token) as string
  } catch {
    return token
  }
}

/** Returns the leaf values of a JSON object by dotted path. An array counts as one value. */
export function fieldsOf(text: string): Map<string, JsonField> {
  const fields = new Map<string, JsonField>()
  const path: string[] = []
  let arrayDepth = 0
  let arrayText = ''
  const tokens = tokensOf(text)
  for (const [index, token] of tokens.entries()) {
    if (token === '[') arrayDepth++
    if (arrayDepth > 0) {
      arrayText += token
      if (token !== ']' || --arrayDepth > 0) continue
      fields.set(path.join('.'), { kind: 'array', text: arrayText })
      arrayText = ''
    } else if (token === '{') path.push('')
    else if (token === '}') path.pop()
    else if (tokens[index + 1] === ':') path[path.length - 1] = stringOf(token)
    else if (token !== ',' && token !== ':') fields.set(path.join('.'), { kind: kindOf(token), text: token })
  }
  return fields
}

/** Splits JSON into lines for pretty-printing, one per field or item. Empty objects and arrays stay on one line. */
export function linesOf(text: string): JsonLine[] {
  const lines: JsonLine[] = []
  const names: string[] = []
  const tokens = tokensOf(text)
  let line: { kind: TokenKind; text: string }[] = []
  let depth = 0
  let lineDepth = 0
  let path: string | null = null
  const endLine = (): void => {
    if (line.length > 0) lines.push({ depth: lineDepth, path, tokens: line })
    line = []
    path = null
  }
  for (const [index, token] of tokens.entries()) {
    const next = tokens[index + 1]
    const isEnd = token === '}' || token === ']'
    const isEmpty = isEnd && /^[{[]$/.test(tokens[index - 1] ?? '')
    if (isEnd) {
      depth--
      names.pop()
      if (!isEmpty) endLine()
    }
    if (line.length === 0) lineDepth = depth
    const isName = next === ':' && token.startsWith('"')
    if (isName) {
      names[names.length - 1] = stringOf(token)
      path = names.filter((name) => name !== '').join('.')
    }
    line.push({ kind: tokenKind(token, isName), text: token === ':' ? ': ' : token })
    if (token === '{' || token === '[') {
      depth++
      names.push('')
      if (next !== '}' && next !== ']') endLine()
    } else if (token === ',') endLine()
  }
  endLine()
  return lines
}

function tokenKind(token: string, isName: boolean): TokenKind {
  if (isName) return 'name'
  if (token.startsWith('"')) return 'string'
  if (/^[-\d]/.test(token)) return 'number'
  return /^[a-z]/.test(token) ? 'word' : 'sign'
}
