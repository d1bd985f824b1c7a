/** The command that does the same as a page or a dialog, ready to be pasted into a shell. */
import { shellWord } from '@stratalog/proto/terminal-text'

const OPTION = /^--?[a-z][a-z-]*$|^--$/

/** @param words without `stratalog`; empty ones and `false` are left out, so that options can depend on something. */
export function commandLine(words: readonly (string | number | false)[], bootstrap: string | null): string {
  const all = ['stratalog', ...words, ...(bootstrap === null ? [] : ['--bootstrap', bootstrap])]
  return all
    .filter((word) => word !== false && word !== '')
    .map(String)
    .map((word) => (OPTION.test(word) ? word : shellWord(word)))
    .join(' ')
}
