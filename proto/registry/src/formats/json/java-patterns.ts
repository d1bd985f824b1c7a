/** Translates the common constructs of Java's regular expressions, which schemas from Confluent's registry contain. */

const QUOTATION = /\\Q(.*?)(?:\\E|$)|\\./gsu
const PROPERTY = /\\p\{(\w+)\}|\\./gsu
const CLASS = String.raw`\[(?:\\.|[^\]\\])*\]`
const INTERSECTION = String.raw`(\[(?!\^)(?:\\.|[^[\]\\&])+)&&(\[(?:\\.|[^[\]\\&])+\])\]`
const ESCAPE = String.raw`\\[pPu]\{[^{}]*\}|\\u\w{4}|\\x\w{2}|\\c.|\\k<\w+>|\\.`
/** An atom or other token, and a possessive quantifier if one follows. */
const TOKEN = new RegExp(String.raw`(${INTERSECTION}|${CLASS}|${ESCAPE}|\(\?<\w+>|.)(?:([*+])\+)?`, 'gsu')
/** Tokens that do not match exactly one character. */
const NOT_A_CHARACTER = /^(?:[()|^$*+?}]|\\[\dkbBAzZ])/
/** Escapes that may stand for letters, whose other case is not known here. */
const LETTER_ESCAPE = /^\\[\dkpPux]/
const LETTERS = [...'abcdefghijklmnopqrstuvwxyz']

const ANCHORS = new Map([
  ['\\A', '^'],
  ['\\z', '$'],
  ['\\Z', String.raw`(?=(?:\r\n|[\n\r\x85\u2028\u2029])?$)`],
])
const POSIX_CLASSES = new Map([
  ['Lower', 'a-z'],
  ['Upper', 'A-Z'],
  ['Alpha', 'a-zA-Z'],
  ['Digit', '0-9'],
  ['Alnum', 'a-zA-Z0-9'],
  ['XDigit', '0-9a-fA-F'],
  ['Punct', String.raw`\x21-\x2f\x3a-\x40\x5b-\x60\x7b-\x7e`],
  ['Graph', String.raw`\x21-\x7e`],
  ['Print', String.raw`\x20-\x7e`],
  ['Blank', String.raw`\x20\t`],
  ['Space', String.raw`\x20\t-\r`],
  ['Cntrl', String.raw`\x00-\x1f\x7f`],
])

/**
 * Constructs without a translation are left as they are, and make the result invalid.
 * Errors: SyntaxError.
 * @param adapt converts one token to JavaScript's Unicode mode.
 */
export function fromJavaPattern(pattern: string, adapt: (token: string) => string): string {
  const ignoresCase = pattern.startsWith('(?i)')
  const translate = (token: string): string => {
    const expanded = withPosixClasses(token)
    if (!ignoresCase) return expanded
    return expanded.startsWith('[') ? caselessClass(adapt(expanded)) : caselessToken(expanded)
  }
  const unquoted = pattern.slice(ignoresCase ? 4 : 0).replace(QUOTATION, (token, text) => literal(text) ?? token)
  return unquoted.replace(TOKEN, (_match, token: string, left?: string, right?: string, possessive?: string) => {
    const atom =
      right === undefined
        ? (ANCHORS.get(token) ?? translate(token))
        : `(?:(?=${translate(right)})${translate(`${left}]`)})`
    if (possessive === undefined) return atom
    return NOT_A_CHARACTER.test(token) ? `${atom}${possessive}+` : `${atom}${possessive}(?!${atom})`
  })
}

function literal(text: string | undefined): string | undefined {
  return text?.replace(/[^A-Za-z0-9]/gu, '\\$&')
}

function withPosixClasses(token: string): string {
  return token.replace(PROPERTY, (property, name: string | undefined) => {
    const ranges = POSIX_CLASSES.get(name ?? '')
    if (ranges === undefined) return property
    return property === token ? `[${ranges}]` : ranges
  })
}

/** Java's `(?i)` applies to ASCII letters only. */
function caselessToken(token: string): string {
  if (LETTER_ESCAPE.test(token)) throw new SyntaxError(`${token} is not supported with (?i)`)
  return /^[A-Za-z]$/.test(token) ? `[${token.toLowerCase()}${token.toUpperCase()}]` : token
}

function caselessClass(token: string): string {
  const opening = token.startsWith('[^') ? '[^' : '['
  const rest = token.slice(opening.length).replace(/^[-^]/, '\\$&')
  const members = new RegExp(`[${rest}`, 'u')
  const pairs = LETTERS.map((letter) => letter + letter.toUpperCase()).filter((pair) => members.test(pair))
  return opening + pairs.join('') + rest
}
