/**
 * Adapts a schema's regular expressions to JavaScript's Unicode mode, which the validator uses. That mode rejects
 * forms that are common in schemas and that other engines accept, such as `\-`, `[\w-.]` and a literal `}`.
 */

const TOKEN = /\\[pPu]\{[^{}]*\}|\\.|\[(?:\\.|[^\]\\])*\]|\{\d+(?:,\d*)?\}|[{}\]]/gsu
const CLASS_TOKEN = /-?\\[dDsSwW]-?|\\./gsu
const ESCAPED_SYMBOL = /^\\[^A-Za-z0-9]$/u

/** Returns an equivalent pattern that is valid with the `u` flag; null if the pattern is invalid. */
export function unicodePattern(pattern: string): string | null {
  if (isValid(pattern)) return pattern
  const adapted = pattern.replace(TOKEN, adaptToken)
  return isValid(adapted) ? adapted : null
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
