/**
 * Asks the user to confirm an irreversible action by typing the name of the affected resource. Without a terminal,
 * `--yes` is required.
 */

import { createInterface } from 'node:readline/promises'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { usageError } from '../diagnostics/command-error.ts'

export interface Confirmation {
  /** A description of the effect, such as `This deletes all records of x.` */
  readonly warning: string
  /** The name that the user must type to confirm. */
  readonly name: string
  /** The error message if the user does not confirm, such as `topic x was not deleted`. */
  readonly declinedMessage: string
}

/**
 * Resolves if the user confirms. Errors: `USAGE`.
 * @param yes whether `--yes` was given.
 */
export async function confirm(confirmation: Confirmation, yes: boolean): Promise<void> {
  if (yes) return
  const { warning, name, declinedMessage } = confirmation
  if (!process.stdin.isTTY) throw usageError(declinedMessage, 'add --yes to skip the confirmation')
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const answer = await terminal.question(escapeLine(`${warning} Type ${name} to confirm: `))
  terminal.close()
  if (answer.trim() !== name) throw usageError(declinedMessage, `the input does not match ${name}`)
}
