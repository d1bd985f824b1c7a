/** The subcommands of `stratalog user`. */
import { isStratalogError, type ScramMechanism, type UserDescription } from '@stratalog/client'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { printDone, printListing } from '../output/printer.ts'
import { leftColumn } from '../output/table.ts'
import { readPassword } from './read-password.ts'

interface AddOptions extends ClusterOptions {
  readonly replace?: true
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
    const exists = await hasUser(() => admin.security.listUsers([name]))
    if (exists && !replace) {
      const hint = 'add --replace to change its password'
      throw new CommandError('ALREADY_EXISTS', `user ${name} already exists`, hint, EXIT_STATUS.alreadyExists)
    }
    const mechanisms = mechanism === 'both' ? undefined : [mechanism]
    await admin.security.setPassword(name, await readPassword(name), { mechanisms, iterations })
    const message = exists ? `changed the password of user ${name}` : `added user ${name}`
    printDone(message, { created: !exists, name }, output)
  })
}

async function hasUser(list: () => Promise<readonly UserDescription[]>): Promise<boolean> {
  try {
    return (await list()).length > 0
  } catch (error) {
    if (isStratalogError(error, 'RESOURCE_NOT_FOUND')) return false
    throw error
  }
}

export async function listUsers(options: ClusterOptions): Promise<void> {
  const users = await withClient(options, ({ admin }) => admin.security.listUsers())
  const columns = [
    leftColumn<UserDescription>('NAME', ({ name }) => name),
    leftColumn<UserDescription>('MECHANISMS', ({ mechanisms }) => mechanisms.join(', ')),
  ]
  printListing(users, columns, options.output)
}

export async function removeUser(name: string, options: ClusterOptions & { readonly yes?: true }): Promise<void> {
  const warning = `${name} will no longer be able to authenticate with a password. Its ACLs are kept.`
  await confirm({ warning, name, declinedMessage: `user ${name} was not removed` }, options.yes === true)
  await withClient(options, ({ admin }) => admin.security.removeUser(name))
  printDone(`removed user ${name}`, { removed: true, name }, options.output)
}
