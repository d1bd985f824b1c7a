/**
 * Splits a script into statements, and finds the query within each. DuckDB's parser does not return the text of a
 * statement, and gives a syntax tree only for a query.
 */

export interface Statement {
  readonly text: string
  /** Its keywords, names and other tokens as written, except that quoted names have lost their quotes. */
  readonly words: readonly string[]
  /** The first word in lower case, after any `EXPLAIN [ANALYZE]`. */
  readonly keyword: string
  /** The query in `EXPLAIN`, `COPY (…) TO` and `CREATE TABLE … AS`; otherwise the whole text. */
  readonly queryText: string
}

interface Token {
  readonly text: string
  readonly start: number
  readonly end: number
}

/** A string or name without its closing quote extends to the end, and is left for DuckDB to report. */
const TOKEN_FORMS: readonly RegExp[] = [
  /--[^\n\r]*/,
  /\/\*/,
  /[eE]'(?:[^'\\]+|\\[\s\S]|'')*'?/,
  /'(?:[^']+|'')*'?/,
  /"(?:[^"]+|"")*"?/,
  /(\$(?:[A-Za-z_\x80-\uffff][\w\x80-\uffff]*)?\$)[\s\S]*?(?:\1|$)/,
  /[\w\x80-\uffff][\w$\x80-\uffff]*/,
  /\S/,
]
const CREATE_TABLE = /^create (or replace )?(temp |temporary )?table /

/** Omits empty statements. */
export function splitStatements(script: string): Statement[] {
  const groups: Token[][] = [[]]
  for (const token of tokenize(script)) {
    if (token.text === ';') groups.push([])
    else groups.at(-1)!.push(token)
  }
  return groups.filter((tokens) => tokens.length > 0).map((tokens) => statementOf(script, tokens))
}

function statementOf(script: string, tokens: readonly Token[]): Statement {
  const textOf = (part: readonly Token[]): string => script.slice(part[0]?.start ?? 0, part.at(-1)?.end ?? 0)
  const isWord = (index: number, word: string): boolean => tokens[index]?.text.toLowerCase() === word
  const explained = tokens.slice(isWord(0, 'explain') ? 1 + Number(isWord(1, 'analyze')) : 0)
  return {
    text: textOf(tokens),
    words: tokens.map(({ text }) => text.replace(/^"(.*)"$/s, '$1')),
    keyword: explained[0]?.text.toLowerCase() ?? '',
    queryText: textOf(queryTokensOf(explained)),
  }
}

function queryTokensOf(tokens: readonly Token[]): readonly Token[] {
  const words = tokens.map(({ text }) => text.toLowerCase())
  const findOutsideParentheses = (wanted: string): number => {
    let depth = 0
    return words.findIndex((word) => {
      depth += Number(word === '(') - Number(word === ')')
      return depth === 0 && word === wanted
    })
  }
  if (words[0] === 'copy' && words[1] === '(') return tokens.slice(2, findOutsideParentheses(')'))
  return CREATE_TABLE.test(words.slice(0, 6).join(' ')) ? tokens.slice(findOutsideParentheses('as') + 1) : tokens
}

/** Omits comments. */
function* tokenize(script: string): Generator<Token, void, undefined> {
  const pattern = new RegExp(TOKEN_FORMS.map(({ source }) => source).join('|'), 'g')
  for (let match = pattern.exec(script); match !== null; match = pattern.exec(script)) {
    const [text] = match
    if (text.startsWith('--')) continue
    const commentEnd = text === '/*' ? blockCommentEnd(script, pattern.lastIndex) : null
    if (commentEnd === null) yield { text, start: match.index, end: pattern.lastIndex }
    else pattern.lastIndex = commentEnd
  }
}

/** Block comments nest. Returns null if the comment is not closed. */
function blockCommentEnd(script: string, position: number): number | null {
  const delimiter = /\/\*|\*\//g
  delimiter.lastIndex = position
  for (let depth = 1; depth > 0;) {
    const match = delimiter.exec(script)
    if (match === null) return null
    depth += match[0] === '/*' ? 1 : -1
  }
  return delimiter.lastIndex
}
