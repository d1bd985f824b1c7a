/**
 * Adapts a schema's regular expressions to JavaScript's Unicode mode, which the validator uses. That mode rejects
 * forms that are common in schemas and that other engines accept, such as `\-`, `[\w-.]` and a literal `}`.
 */
import { fromJavaPattern } from './java-patterns.ts'

const TOKEN = /\\[pPu]\{[^{}]*\}|\\.|\[(?:\\.|[^\]\\])*\]|\{\d+(?:,\d*)?\}|[{}\]]/gsu
const CLASS_TOKEN = /-?\\[dDsSwW]-?|\\./gsu
const ESCAPED_SYMBOL = /^\\[^A-Za-z0-9]$/u

/** Returns an equivalent pattern that is valid with the `u` flag; null if the pattern is invalid or unsupported. */
export function unicodePattern(pattern: string): string | null {
  if (isValid(pattern) && !hasInClass(pattern, '&&')) return pattern
  try {
    const translated = fromJavaPattern(pattern, adaptToken)
    // JavaScript would read Java's remaining intersections and nested classes as literal characters.
    if (hasInClass(translated, '&&') || (hasInClass(translated, '[') && hasUnmatchedBracket(translated))) return null
    const adapted = translated.replace(TOKEN, adaptToken)
    return isValid(adapted) ? adapted : null
  } catch (error) {
    if (error instanceof SyntaxError) return null
    throw error
  }
}

/** Whether a character class contains the text without an escape. */
function hasInClass(pattern: string, text: string): boolean {
  const classes = pattern.match(TOKEN)?.filter((token) => token.startsWith('[')) ?? []
  return classes.some((token) => token.slice(1).replace(/\\./gsu, '_').includes(text))
}

function hasUnmatchedBracket(pattern: string): boolean {
  return pattern.match(TOKEN)?.includes(']') ?? false
}

function adaptToken(token: string): string {
  if (token.length === 1) return `\\${token}`
  if (!token.startsWith('[')) return adaptEscape(token)
  return token.replace(CLASS_TOKEN, (part) => (/[dsw]/i.test(part) ? part.replaceAll('-', '\\-') : adaptEscape(part)))
}

function adaptEscape(token: string): string {
  return ESCAPED_SYMBOL.test(token) ? `\\u{${token.codePointAt(1)?.toString(16)}}` : token
}

function isValid(pattern: string): boolean {
  try {
    return new RegExp(pattern, 'u').unicode
  } catch {
    return false
  }
}
