/** Changes the white space of JSON text. Numbers keep their digits, and members their order. */
import { jsonTokens, stringOf } from './scanner.ts'

/** `name` is a field name, `word` is `true`, `false` or `null`, and `sign` is punctuation. */
type TokenKind = 'name' | 'string' | 'number' | 'word' | 'sign'

export interface JsonLine {
  readonly depth: number
  /** Path of the field that begins in this line, such as `depot.city`; null for brackets and items of arrays. */
  readonly path: string | null
  readonly tokens: readonly { readonly kind: TokenKind; readonly text: string }[]
}

/** Removes white space and unnecessary escapes from valid JSON. */
export function compactJson(text: string): string {
  return jsonTokens(text).map(compactToken).join('')
}

/** Spells a key of valid JSON in one way, however a program has laid it out: compact, and `12.0` as `12`. */
export function keyJson(text: string): string {
  return /^\d+$/.test(text)
    ? text
    : jsonTokens(text)
        .map((token) => compactToken(token.replace(/^(-?\d+)\.0+$/, '$1')))
        .join('')
}

function compactToken(token: string): string {
  return token.startsWith('"') ? JSON.stringify(stringOf(token)) : token
}

export function indentedJson(text: string): string {
  return linesOf(text)
    .map(({ depth, tokens }) => '  '.repeat(depth) + tokens.map((token) => token.text).join(''))
    .join('\n')
}

/** Splits JSON into lines for pretty-printing, one per field or item. Empty objects and arrays stay on one line. */
export function linesOf(text: string): JsonLine[] {
  const lines: JsonLine[] = []
  const names: string[] = []
  const tokens = jsonTokens(text)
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
