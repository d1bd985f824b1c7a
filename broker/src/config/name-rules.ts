/**
 * Rules that map a certificate subject to a user name (Kafka's `ssl.principal.mapping.rules`).
 *
 * ```
 *  RULE:pattern/replacement/    the pattern must match the whole name; $1 is its first group
 *  RULE:pattern/replacement/L   converts to lower case; U converts to upper case
 *  DEFAULT                      keeps the name unchanged
 * ```
 */

/** Maps a certificate subject to a user name. Returns null if the rule does not match. */
export type NameRule = (name: string) => string | null

const RULE = /\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,\s*|$)/y

/** Parses a comma-separated list of rules. Errors: RangeError, which quotes the invalid rule. */
export function parseNameRules(text: string): readonly NameRule[] {
  const rules: NameRule[] = []
  for (let position = 0; position < text.length;) {
    RULE.lastIndex = position
    const match = RULE.exec(text)
    if (match === null) {
      const rest = JSON.stringify(text.slice(position))
      throw new RangeError(`${rest} is not a valid rule: use DEFAULT or RULE:pattern/replacement/, separated by commas`)
    }
    const [whole, isDefault, pattern = '', replacement = '', caseFlag] = match
    rules.push(isDefault === undefined ? newRule(pattern, replacement, caseFlag) : (name) => name)
    position += whole.length
  }
  if (rules.length === 0) throw new RangeError('no rule given: use DEFAULT to keep names unchanged')
  return rules
}

function newRule(pattern: string, replacement: string, caseFlag: string | undefined): NameRule {
  const anchoredPattern = regularExpression(pattern)
  return (name) => {
    const match = anchoredPattern.exec(name)
    if (match === null) return null
    const result = replacement.replaceAll(/\\(.)|\$(\d+)/gs, (text, character?: string, digits?: string) =>
      digits === undefined ? (character ?? text) : expandGroupReference(match, digits),
    )
    if (caseFlag === 'L') return result.toLowerCase()
    return caseFlag === 'U' ? result.toUpperCase() : result
  }
}

function regularExpression(pattern: string): RegExp {
  try {
    return new RegExp(`^(?:${pattern})$`)
  } catch (cause) {
    throw new RangeError(`${JSON.stringify(pattern)} is not a valid regular expression`, { cause })
  }
}

/**
 * Expands a group reference. As in Java, `$12` means group 1 followed by "2" if there are fewer than 12 groups. A
 * reference to a missing group is literal text.
 */
function expandGroupReference(match: RegExpExecArray, digits: string): string {
  for (let length = digits.length; length > 0; length--) {
    const group = Number(digits.slice(0, length))
    if (group < match.length) return (match[group] ?? '') + digits.slice(length)
  }
  return `$${digits}`
}
