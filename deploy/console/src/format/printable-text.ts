/** Replaces invisible and bidirectional control characters with visible symbols, because the text is untrusted. */

/** Matches control characters, bidirectional formatting marks, and zero-width characters. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern is meant to match them
const HIDDEN = /[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g
const HIDDEN_EXCEPT_NEWLINE_AND_TAB = new RegExp(
  HIDDEN.source.replace('\\u0000-\\u001f', '\\u0000-\\u0008\\u000b-\\u001f'),
  'g',
)

function symbolOf(character: string): string {
  const code = character.charCodeAt(0)
  if (code < 0x20) return String.fromCharCode(0x2400 + code)
  if (code === 0x7f) return '\u2421'
  return `\u27e8${code.toString(16).toUpperCase().padStart(4, '0')}\u27e9`
}

/** Escapes text for a single-line table cell. */
export function printableText(text: string): string {
  return text.replace(HIDDEN, symbolOf)
}

/** Escapes text for a multi-line box, keeping line breaks and tabs. */
export function printableLines(text: string): string {
  return text.replace(HIDDEN_EXCEPT_NEWLINE_AND_TAB, symbolOf)
}
