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

/** Quotes an argument of a command that a person pastes into a POSIX shell. */
export function shellQuote(text: string): string {
  return /^[\w.:@%+/][\w.:@%+/-]*$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
