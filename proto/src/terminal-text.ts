/**
 * Makes text from clients safe to show on a terminal, by writing control characters as `\uXXXX`. JSON uses the same
 * escape, so an escaped JSON document still parses to the same value.
 */

/** C0 and C1 controls, DEL, line separators, and the bidirectional controls that reorder what follows them. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is searched for
const CONTROLS = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g
const CONTROLS_EXCEPT_LAYOUT = new RegExp(`(?!\\t|\\r?\\n)${CONTROLS.source}`, CONTROLS.flags)

/** Escapes control characters, except tabs and line breaks. */
export function escapeControls(text: string): string {
  return text.replace(CONTROLS_EXCEPT_LAYOUT, escapeCharacter)
}

/** Escapes all control characters, including tabs and line breaks, so that a value cannot forge a row or a line. */
export function escapeLine(text: string): string {
  return text.replace(CONTROLS, escapeCharacter)
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}

/** Quotes an argument of a command that a person pastes into a POSIX shell. The result is one line. */
export function shellQuote(text: string): string {
  if (/^[\w.:@%+/][\w.:@%+/-]*$/.test(text)) return text
  if (escapeLine(text) !== text) return `$'${escapeLine(text.replace(/[\\']/g, '\\$&'))}'`
  return `'${text.replaceAll("'", `'\\''`)}'`
}

/**
 * Formats a `stratalog` command for pasting, as in cli`group seek ${group} --to 0`. Each value, or element of a list,
 * is quoted. If an operand begins with a hyphen, the operands move behind `--`.
 */
export function cli(parts: TemplateStringsArray, ...values: (string | number | readonly string[])[]): string {
  const [, words, operands = '', options = ''] = /^(.*?)( %s.*?)?( --.*)?$/.exec(parts.join('%s'))!
  const lists = values.map((value) => [value].flat().map(String))
  const fill = (text: string): string =>
    text.replace(/( ?)%s/g, (_, space) =>
      lists
        .shift()!
        .map((each) => space + shellQuote(each))
        .join(''),
    )
  const [operandText, optionText] = [fill(operands), fill(options)]
  return `stratalog ${words}${/ \$?'-/.test(operandText) ? `${optionText} --${operandText}` : operandText + optionText}`
}
