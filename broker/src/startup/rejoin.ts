/**
 * Turns a fenced data directory into an empty one that can only join its cluster.
 *
 * ```
 *  write the next properties ─> move the data to set-aside/fenced-<directory id> ─> replace the properties ─> unfence
 * ```
 * No broker starts before the last step, and a repeated call continues after any step.
 */
import { mkdir, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { messageOf } from '@stratalog/proto'
import { permissionsBelow } from '@stratalog/proto/private-directory'
import {
  JOURNAL_FILE,
  JOURNAL_MARKER_FILE,
  SHARED_POINTS_FILE,
  STORE_CHECKPOINT_FILE,
} from '@stratalog/proto/segment-files'
import { formatHostPort, parseHostPorts } from '../config/host-port.ts'
import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import { MetadataStore } from '../metadata/metadata-store.ts'
import { SET_ASIDE_DIRECTORY } from '../replicas/superseded-replicas.ts'
import { StartupError } from '../runtime/startup-error.ts'
import {
  DataDirectory,
  FENCED_FILE,
  META_PROPERTIES_FILE,
  type MetaProperties,
  newMetaProperties,
  parseMetaProperties,
  renderMetaProperties,
  STORE_DIRECTORY,
  syncDirectory,
  writeSynced,
} from '../storage/data-directory.ts'

export interface Rejoin {
  readonly brokerId: number
  /** The directory that has the former data. */
  readonly setAside: string
  /** The peer addresses through which the broker joins. */
  readonly join: string
}

/** Addresses have the format of the setting `join`. */
interface RejoinOptions {
  /** The broker that must own the directory; undefined for any. */
  readonly brokerId: number | undefined
  /** Where to join; empty for the other site in the directory's metadata. */
  readonly addresses: string
  /** Used if the metadata has no other site. */
  readonly configuredAddresses: string
}

const NEXT_PROPERTIES_FILE = `${META_PROPERTIES_FILE}.next`
/** Other entries stay, such as the directories of the host's further brokers. */
const MOVED_ENTRIES = [
  'topics',
  'metadata',
  'key-index',
  STORE_DIRECTORY,
  STORE_CHECKPOINT_FILE,
  SHARED_POINTS_FILE,
  JOURNAL_MARKER_FILE,
  JOURNAL_FILE,
]

/** Errors: StartupError if the directory is in use, is not fenced, belongs to another broker, or cannot be changed. */
export async function prepareRejoin(path: string, options: RejoinOptions): Promise<Rejoin> {
  const { addresses } = options
  try {
    if (!(await readdir(path)).includes(NEXT_PROPERTIES_FILE))
      await writeNext(path, await nextProperties(path, options))
    const next = await readProperties(join(path, NEXT_PROPERTIES_FILE))
    const rejoin = { ...next.rejoin!, ...(addresses !== '' && { join: addresses }) }
    await writeNext(path, { ...next, rejoin })
    const setAside = join(path, SET_ASIDE_DIRECTORY, `fenced-${rejoin.fencedDirectoryId}`)
    const current = await readProperties(join(path, META_PROPERTIES_FILE))
    if (current.directoryId === rejoin.fencedDirectoryId) await moveData(path, setAside)
    await rename(join(path, NEXT_PROPERTIES_FILE), join(path, META_PROPERTIES_FILE))
    await syncDirectory(path)
    await rm(join(path, FENCED_FILE), { force: true })
    await syncDirectory(path)
    return { brokerId: next.brokerId, setAside, join: rejoin.join }
  } catch (cause) {
    if (cause instanceof StartupError && cause.code === 'DATA_DIRECTORY_IN_USE') {
      const hint =
        'The broker is running, so it is not fenced. Only a broker that has exited with status 78 must rejoin.'
      throw new StartupError(cause.code, cause.message, { cause, hint })
    }
    if (cause instanceof StartupError) throw cause
    const hint = "Give the broker's usual --config and --data, and run the command as the broker's user."
    throw new StartupError('DATA_DIRECTORY_UNUSABLE', `data directory ${path} cannot rejoin: ${messageOf(cause)}`, {
      cause,
      hint,
    })
  }
}

/** Returns the current properties if an earlier call has replaced them, and the broker has not joined since. */
async function nextProperties(path: string, options: RejoinOptions): Promise<MetaProperties> {
  const properties = await readProperties(join(path, META_PROPERTIES_FILE))
  const { brokerId, clusterId, foundingId, directoryId } = properties
  const directory = await DataDirectory.open({ path, brokerId: options.brokerId ?? brokerId, allowsFenced: true })
  try {
    if (properties.rejoin !== undefined && foundingId === null) return properties
    if (!(await readdir(path)).includes(FENCED_FILE)) {
      const hint =
        'Start it with a broker of the promoted site in its setting join. If it was declared lost, it exits with status 78.'
      throw new StartupError('DATA_DIRECTORY_MISMATCH', `broker ${brokerId} in ${path} is not fenced`, { hint })
    }
    const contacts =
      options.addresses ||
      promotedAddresses(await new MetadataStore(directory.store).load(), brokerId, options.configuredAddresses)
    return { ...newMetaProperties(brokerId, clusterId), rejoin: { fencedDirectoryId: directoryId, join: contacts } }
  } finally {
    await directory.close()
  }
}

/** A broker of the active site was fenced by the other site. A standby broker may have missed its own site's promotion. */
function promotedAddresses({ brokers, sites }: MetadataImage, brokerId: number, configured: string): string {
  const ownSite = brokers.get(brokerId)?.site
  const peers = [...brokers.values()].filter((each) => each.brokerId !== brokerId)
  const contacts = [
    ...peers.filter(({ site }) => site === ownSite && site !== sites.active && sites.switch === null),
    ...peers.filter(({ site }) => site !== ownSite),
  ]
  // The other brokers of this site may not be fenced yet, and would accept the registration.
  const registered = [...brokers.values()].map(peerAddressOf)
  const unregistered = parseHostPorts(configured)
    .map(formatHostPort)
    .filter((address) => !registered.includes(address))
  const addresses = contacts.length > 0 ? contacts.map(peerAddressOf) : unregistered
  if (sites.active === null || addresses.length === 0) {
    const hint = 'Give the peer address of a running broker with --join.'
    throw new StartupError('DATA_DIRECTORY_MISMATCH', `broker ${brokerId} knows no broker of another site`, { hint })
  }
  return addresses.join(',')
}

function peerAddressOf({ peerHost: host, peerPort: port }: BrokerImage): string {
  return formatHostPort({ host, port })
}

/** The target becomes a data directory that is fenced too. */
async function moveData(path: string, target: string): Promise<void> {
  await mkdir(target, { recursive: true, mode: permissionsBelow(await stat(path)) })
  for (const name of [FENCED_FILE, META_PROPERTIES_FILE])
    await writeSynced(join(target, name), await readFile(join(path, name), 'utf8'))
  for (const directory of [target, dirname(target), path]) await syncDirectory(directory)
  for (const name of await readdir(path)) {
    if (MOVED_ENTRIES.includes(name)) await rename(join(path, name), join(target, name))
  }
  for (const directory of [target, path]) await syncDirectory(directory)
}

async function readProperties(file: string): Promise<MetaProperties> {
  const properties = parseMetaProperties(await readFile(file, 'utf8'))
  if (properties === null) throw new Error(`${file} was not written by Stratalog`)
  return properties
}

async function writeNext(path: string, properties: MetaProperties): Promise<void> {
  const temporary = join(path, `${NEXT_PROPERTIES_FILE}.tmp`)
  await writeSynced(temporary, renderMetaProperties(properties))
  await rename(temporary, join(path, NEXT_PROPERTIES_FILE))
  await syncDirectory(path)
}
