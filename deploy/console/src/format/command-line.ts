/** Formats the CLI command that is equivalent to a page or dialog, quoted for a shell. */
import { shellQuote } from '@stratalog/proto/terminal-text'

const OPTION = /^--?[a-z][a-z-]*$|^--$/

/** The arguments after `stratalog`. A list holds the operands. `''` and `false` are omitted, to allow `isOn && '--x'`. */
export type CommandWords = readonly (string | number | false | readonly (string | number)[])[]

/** If an operand begins with a hyphen, the operands move behind `--`. */
export function commandLine(words: CommandWords, bootstrap: string | null): string {
  const all = ['stratalog', ...words, ...(bootstrap === null ? [] : ['--bootstrap', bootstrap])]
  const operands = all.filter(Array.isArray).flat()
  const mustEndOptions = operands.some((operand) => String(operand).startsWith('-'))
  return (mustEndOptions ? [...all.filter((word) => !Array.isArray(word)), '--', operands] : all)
    .filter((word) => word !== false && word !== '')
    .flatMap((word) => (OPTION.test(String(word)) ? word : [word].flat().map(String).map(shellQuote)))
    .join(' ')
}
