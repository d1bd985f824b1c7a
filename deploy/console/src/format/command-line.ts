/** Formats the CLI command that is equivalent to a page or dialog, quoted for a shell. */
import { shellQuote } from '@stratalog/proto/terminal-text'

const OPTION = /^--?[a-z][a-z-]*$|^--$/

/** @param words the arguments after `stratalog`. Empty strings and `false` are omitted, to allow `isOn && '--x'`. */
export function commandLine(words: readonly (string | number | false)[], bootstrap: string | null): string {
  const all = ['stratalog', ...words, ...(bootstrap === null ? [] : ['--bootstrap', bootstrap])]
  return all
    .filter((word) => word !== false && word !== '')
    .map(String)
    .map((word) => (OPTION.test(word) ? word : shellQuote(word)))
    .join(' ')
}
