/** Reads a password: twice without echo on a terminal, otherwise once from standard input. */

import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { CommandError, interruptedError, usageError } from '../../diagnostics/command-error.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'

/** Errors: USAGE, INPUT_INVALID, INTERRUPTED. */
export async function readPassword(user: string): Promise<string> {
  const password = process.stdin.isTTY ? await promptTwice(user) : decode(await buffer(process.stdin))
  if (password === '') throw usageError('the password is empty', 'type one, or give it on standard input')
  return password
}

async function promptTwice(user: string): Promise<string> {
  const hidden = new Writable({ write: (_chunk, _encoding, done) => done() })
  const terminal = createInterface({ input: process.stdin, output: hidden, terminal: true, historySize: 0 })
  const lines = terminal[Symbol.asyncIterator]()
  const prompt = async (question: string): Promise<string> => {
    writeDiagnostic(question)
    const { value, done } = await lines.next()
    writeDiagnostic('\n')
    if (done) throw interruptedError('no password was typed', 'nothing was changed')
    return value
  }
  try {
    const password = await prompt(`Password for ${user}: `)
    if ((await prompt('Repeat the password: ')) === password) return password
  } finally {
    terminal.close()
  }
  throw usageError('the two passwords differ', 'nothing was changed; run the command again')
}

/**
 * Decodes a piped password. Strips a byte order mark and one final newline. Rejects other encodings and extra lines.
 */
function decode(bytes: Buffer): string {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes).replace(/\r?\n$/, '')
    if (!/[\0\r\n]/.test(text)) return text
  } catch {}
  const hint = 'standard input must be the password alone, on one line, in UTF-8'
  throw new CommandError('INPUT_INVALID', 'standard input is not a valid password', hint)
}
