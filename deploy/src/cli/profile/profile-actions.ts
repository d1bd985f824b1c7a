/** The subcommands of `stratalog profile`. A profile is a saved, named set of connection settings for a cluster. */

import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { type AccessOptions, toEnvironmentVariables } from '../cluster/cluster-access.ts'
import { type LocalOptions, printDone, printListing } from '../output/printer.ts'
import { leftColumn } from '../output/table.ts'
import { ProfileStore } from './profile-store.ts'

export function addProfile(name: string, options: LocalOptions<'replace'> & AccessOptions): void {
  if (!ProfileStore.isValidName(name)) {
    throw usageError(`invalid profile name ${JSON.stringify(name)}`, 'give up to 64 letters, digits, _, - and .')
  }
  const store = new ProfileStore(process.env)
  if (store.has(name) && !options.replace) {
    const hint = 'give another name, or --replace'
    throw new CommandError('ALREADY_EXISTS', `profile ${name} already exists`, hint)
  }
  const variables = toEnvironmentVariables(options)
  if (!variables['STRATALOG_BOOTSTRAP']) {
    throw usageError(
      'a profile needs the address of a broker',
      'give --bootstrap HOST:PORT, or --profile with a file that names it',
    )
  }
  store.write(name, variables)
  printDone(`profile ${name} is saved in ${store.pathOf(name)}`, { name, path: store.pathOf(name) }, options.output)
}

export function listProfiles({ output }: LocalOptions): void {
  const store = new ProfileStore(process.env)
  const { defaultProfile } = store
  const profiles = store.names().map((name) => {
    const variables = toEnvironmentVariables({ profile: store.pathOf(name) })
    const { STRATALOG_BOOTSTRAP: bootstrap = '', STRATALOG_USER: user = null } = variables
    return {
      name,
      bootstrap,
      user: user || null,
      hasTls: (variables['STRATALOG_TLS_CA'] || 'none') !== 'none',
      inUse: name === defaultProfile,
    }
  })
  printListing(
    profiles,
    [
      leftColumn('PROFILE', ({ name }) => name),
      leftColumn('BROKERS', ({ bootstrap }) => bootstrap),
      leftColumn('USER', ({ user }) => user ?? '-'),
      leftColumn('IN USE', (profile) => (profile.inUse ? 'yes' : '')),
    ],
    output,
  )
}

export function useProfile(name: string | undefined, { none, output }: LocalOptions<'none'>): void {
  if ((name === undefined) !== (none === true))
    throw usageError('expected a profile name or --none', 'give exactly one')
  const store = new ProfileStore(process.env)
  if (name !== undefined) assertProfileExists(store, name)
  store.setDefault(name ?? null)
  const sentence = name === undefined ? 'no profile is in use' : `commands that specify no cluster use profile ${name}`
  printDone(sentence, { inUse: name ?? null }, output)
}

export function removeProfile(name: string, { output }: LocalOptions): void {
  const store = new ProfileStore(process.env)
  assertProfileExists(store, name)
  store.remove(name)
  printDone(`removed profile ${name}`, { removed: true, name }, output)
}

function assertProfileExists(store: ProfileStore, name: string): void {
  if (store.has(name)) return
  const names = store.names()
  const hint =
    names.length === 0 ? 'create one with `stratalog profile add`' : `available profiles: ${names.join(', ')}`
  throw new CommandError('NOT_FOUND', `there is no profile ${name}`, hint)
}
