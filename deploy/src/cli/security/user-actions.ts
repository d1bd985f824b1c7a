/** The subcommands of `stratalog user`. */

import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { ScramMechanism, UserDescription } from '@stratalog/client'
import { fallbackOn } from '@stratalog/proto'
import { CommandError, interruptedError, usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { printDone, printListing } from '../output/printer.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { leftColumn } from '../output/table.ts'

interface AddOptions extends ClusterOptions<'replace'> {
  readonly mechanism: ScramMechanism | 'both'
  readonly iterations: number
  /** Always rejected, because any user of the host could read it from the process arguments. */
  readonly password?: string | true
}

export async function addUser(name: string, options: AddOptions): Promise<void> {
  const { replace = false, mechanism, iterations, password: passwordArgument, output } = options
  if (passwordArgument !== undefined) {
    const hint = 'omit --password: type the password when asked, or give it on standard input'
    throw usageError('other users of this host can read the arguments of a command', hint)
  }
  await withClient(options, async ({ admin }) => {
    const exists = (await admin.security.listUsers([name]).catch(fallbackOn('RESOURCE_NOT_FOUND', []))).length > 0
    if (exists && !replace) {
      const hint = 'add --replace to change its password'
      throw new CommandError('ALREADY_EXISTS', `user ${name} already exists`, hint)
    }
    const mechanisms = mechanism === 'both' ? undefined : [mechanism]
    await admin.security.setPassword(name, await readPassword(name), { mechanisms, iterations })
    const message = exists ? `changed the password of user ${name}` : `added user ${name}`
    printDone(message, { created: !exists, name }, output)
  })
}

export async function listUsers(options: ClusterOptions): Promise<void> {
  const users = await withClient(options, ({ admin }) => admin.security.listUsers())
  const columns = [
    leftColumn<UserDescription>('NAME', ({ name }) => name),
    leftColumn<UserDescription>('MECHANISMS', ({ mechanisms }) => mechanisms.join(', ')),
  ]
  printListing(users, columns, options.output)
}

export async function removeUser(name: string, options: ClusterOptions<'yes'>): Promise<void> {
  const warning = `${name} will no longer be able to authenticate with a password. Its ACLs are kept.`
  await confirm({ warning, name, declinedMessage: `user ${name} was not removed` }, options.yes === true)
  await withClient(options, ({ admin }) => admin.security.removeUser(name))
  printDone(`removed user ${name}`, { removed: true, name }, options.output)
}

/**
 * Reads a password: twice without echo on a terminal, otherwise once from standard input.
 * Errors: USAGE, INPUT_INVALID, INTERRUPTED.
 */
async function readPassword(user: string): Promise<string> {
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
