/** Indents JSON text without parsing it, so that numbers keep their digits. */
import { linesOf } from './json-text.ts'

export function indentedJson(text: string): string {
  return linesOf(text)
    .map(({ depth, tokens }) => '  '.repeat(depth) + tokens.map((token) => token.text).join(''))
    .join('\n')
}
