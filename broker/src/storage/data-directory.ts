/**
 * Opens, validates and locks a broker's data directory.
 * Invariant: a rejected directory is not modified.
 * Invariant: at most one process has a directory open. LevelDB's lock ensures this and is released when the process
 * exits; `broker.pid` only identifies the holder.
 *
 * Within one process, this module itself prevents a directory from being opened twice. LevelDB would reject the second
 * open too, but in doing so it opens and closes the lock file, which releases the lock that the process holds.
 */

import { randomUUID } from 'node:crypto'
import { constants, existsSync } from 'node:fs'
import {
  access,
  chmod,
  link,
  mkdir,
  open,
  readdir,
  readFile,
  realpath,
  rename,
  rm,
  rmdir,
  unlink,
  writeFile,
} from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf, StratalogError } from '@stratalog/proto'
import { restrictDirectory } from '@stratalog/proto/private-directory'
import { isProcessDirectory } from '@stratalog/proto/segment-files'
import { SerialQueue } from '../runtime/semaphore.ts'
import { StartupError } from '../runtime/startup-error.ts'
import { diskKeyIndexStorage, type KeyIndexStorage } from './key-index-storage.ts'
import { type PersistentStore, StoreError } from './key-value-store.ts'
import { LevelStore } from './level-store.ts'
import { NodeFileSystem } from './node-file-system.ts'

/** The format version of a new directory, which every release can open. */
const FIRST_FORMAT_VERSION = 1
/**
 * The newest format version. Two allow a journal, and both are replayed alike:
 * - 2: its entries belong to a checkpoint's scan segment. Releases before 0.5.0 would miss them.
 * - 3: they may also belong to other segments. Release 0.5.0 would write them to the wrong file.
 */
const DATA_FORMAT_VERSION = 3
/**
 * Identifies the broker and cluster that own the directory, as `key=value` lines.
 *
 * Written at the first start; the cluster id and the founding id are added once they are known. The directory id
 * identifies the data. A wiped disk gets a new directory id, so that the broker is never mistaken for the voter that it
 * was before (Kafka KIP-853).
 */
export const META_PROPERTIES_FILE = 'meta.properties'
/**
 * Marks a directory that the cluster has removed, and holds the reason. Without it, lost controllers that return while
 * the recovered cluster is unreachable would revive the old cluster.
 */
export const FENCED_FILE = 'fenced'
const PID_FILE = 'broker.pid'
export const STORE_DIRECTORY = 'level'
/** Real paths of the directories that this process has open. */
const OPEN_DIRECTORIES = new Set<string>()
/** Entries that are ignored when deciding whether a directory is empty. */
const IGNORED_ENTRIES: ReadonlySet<string> = new Set(['lost+found', '.DS_Store', '.gitkeep', '.gitignore'])

export const EXPOSED_WARNING =
  'other users of this host can access files whose permissions the broker cannot change: restrict their directory, or its mount'

export interface MetaProperties {
  readonly version: number
  /** Null until the broker has created or joined a cluster. */
  readonly clusterId: string | null
  /** Identifies the bootstrap that created the cluster; null until it is known. */
  readonly foundingId: string | null
  readonly brokerId: number
  readonly directoryId: string
  /** Set if the directory has replaced a fenced one. Its broker never founds a cluster. */
  readonly rejoin?: {
    readonly fencedDirectoryId: string
    /** Peer addresses, in the format of the setting `join`. */
    readonly join: string
  }
}

export interface DataDirectoryOptions {
  readonly path: string
  readonly brokerId: number
  /** The expected cluster id, which is also written into a new directory; null accepts any cluster. */
  readonly clusterId?: string | null
  /** Whether to open the directory even if it is fenced. Default false. */
  readonly allowsFenced?: boolean
}

export class DataDirectory {
  readonly path: string
  /** Whether topics whose names differ only in case would share their directories. */
  ignoresCase = false
  /** The entries that other users of the host can access, because their modes cannot be changed. */
  exposedEntries: readonly string[] = []
  #properties: MetaProperties
  /** The store's lock file also locks the directory. */
  readonly store: PersistentStore
  readonly #realPath: string
  /** Orders the writes of the properties and of the fence. */
  readonly #writes = new SerialQueue()

  private constructor(path: string, realPath: string, properties: MetaProperties, store: PersistentStore) {
    this.path = path
    this.#realPath = realPath
    this.#properties = properties
    this.store = store
  }

  get properties(): MetaProperties {
    return this.#properties
  }

  /** This broker's replica of the metadata log. */
  get metadataPath(): string {
    return join(this.path, 'metadata')
  }

  get keyIndexStorage(): KeyIndexStorage {
    return diskKeyIndexStorage(join(this.path, 'key-index'))
  }

  get topicsPath(): string {
    return join(this.path, 'topics')
  }

  /**
   * Checks the directory, initialises it if it is empty or missing, locks it, and keeps other users out.
   * Errors: StartupError `DATA_DIRECTORY_FOREIGN`, `_MISMATCH`, `_UNUSABLE`, `_IN_USE`; `REGISTRATION_REFUSED` if it is
   * fenced.
   */
  static async open(options: DataDirectoryOptions): Promise<DataDirectory> {
    const { path } = options
    let claimedPath: string | null = null
    try {
      await mkdir(path, { recursive: true })
      await access(path, constants.R_OK | constants.W_OK | constants.X_OK)
      const realPath = await realpath(path)
      if (OPEN_DIRECTORIES.has(realPath)) throw inUseError(path, String(process.pid))
      OPEN_DIRECTORIES.add(realPath)
      claimedPath = realPath
      const properties = checkIdentity(options, (await readProperties(path)) ?? (await initialise(options)))
      if (!options.allowsFenced) await assertNotFenced(path)
      const store = await openStore(options)
      const directory = new DataDirectory(path, realPath, properties, store)
      await restrictToOwner([join(path, STORE_DIRECTORY), directory.metadataPath])
      directory.exposedEntries = await restrictDirectory(path)
      await writeFile(join(path, PID_FILE), `${process.pid}\n`)
      directory.ignoresCase = await ignoresCase(directory.topicsPath)
      return directory
    } catch (error) {
      if (claimedPath !== null) OPEN_DIRECTORIES.delete(claimedPath)
      if (error instanceof StartupError) throw error
      throw new StartupError('DATA_DIRECTORY_UNUSABLE', `data directory ${path} cannot be used: ${messageOf(error)}`, {
        details: { path },
        cause: error,
      })
    }
  }

  /**
   * Stores the id of the broker's cluster, unless it is already stored.
   * Durability: synced when it resolves. Errors: StartupError `DATA_DIRECTORY_MISMATCH` if the directory belongs to
   * another cluster.
   */
  async storeClusterId(clusterId: string): Promise<void> {
    const { path } = this
    const storedClusterId = this.#properties.clusterId
    if (storedClusterId === clusterId) return
    if (storedClusterId !== null)
      throw mismatchError(path, `belongs to cluster ${storedClusterId}, not to cluster ${clusterId}`)
    await this.#update({ clusterId })
  }

  /** Updates `properties` immediately. Durability: synced when it resolves. */
  storeFoundingId(foundingId: string): Promise<void> {
    return this.#update({ foundingId })
  }

  /** Raises the format version, so that earlier releases refuse the directory. Durability: synced when it resolves. */
  allowJournal(): Promise<void> {
    return this.#update({ version: DATA_FORMAT_VERSION })
  }

  /** Prevents every later start on this directory. {@link close} waits until that is durable. */
  fence(reason: string): Promise<void> {
    return this.#writes.run(async () => {
      await writeSynced(join(this.path, FENCED_FILE), `${reason}\n`)
      await syncDirectory(this.path)
    })
  }

  #update(change: Partial<MetaProperties>): Promise<void> {
    const { path } = this
    this.#properties = { ...this.#properties, ...change }
    return this.#writes.run(async () => {
      const temporary = join(path, `${META_PROPERTIES_FILE}.${process.pid}.tmp`)
      await writeSynced(temporary, renderMetaProperties(this.#properties))
      await rename(temporary, join(path, META_PROPERTIES_FILE))
      await syncDirectory(path)
    })
  }

  async close(): Promise<void> {
    await this.#writes.idle()
    await rm(join(this.path, PID_FILE), { force: true })
    await this.store.close()
    OPEN_DIRECTORIES.delete(this.#realPath)
  }
}

async function readProperties(path: string): Promise<MetaProperties | null> {
  const entries = (await readdir(path)).filter((name) => !IGNORED_ENTRIES.has(name) && !isProcessDirectory(name))
  if (!entries.includes(META_PROPERTIES_FILE)) {
    const others = entries.filter((name) => !name.startsWith(`${META_PROPERTIES_FILE}.`))
    if (others.length === 0) return null
    throw foreignDirectoryError(path, `it has no ${META_PROPERTIES_FILE} but holds ${others.slice(0, 3).join(', ')}`)
  }
  const properties = parseMetaProperties(await readFile(join(path, META_PROPERTIES_FILE), 'utf8'))
  if (properties === null) throw foreignDirectoryError(path, `its ${META_PROPERTIES_FILE} was not written by Stratalog`)
  return properties
}

/** Writes the properties of a new directory. If two processes race, the first one wins. */
async function initialise(options: DataDirectoryOptions): Promise<MetaProperties> {
  const { path } = options
  const properties = newMetaProperties(options.brokerId, options.clusterId ?? null)
  const temporary = join(path, `${META_PROPERTIES_FILE}.${process.pid}.tmp`)
  await writeSynced(temporary, renderMetaProperties(properties))
  try {
    await link(temporary, join(path, META_PROPERTIES_FILE))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  } finally {
    await unlink(temporary)
  }
  await syncDirectory(path)
  return (await readProperties(path)) ?? properties
}

function checkIdentity(options: DataDirectoryOptions, properties: MetaProperties): MetaProperties {
  const { path, brokerId, clusterId } = options
  const { version } = properties
  if (version > DATA_FORMAT_VERSION) {
    throw mismatchError(path, `has format version ${version}; this release reads up to ${DATA_FORMAT_VERSION}`)
  }
  if (properties.brokerId !== brokerId) {
    throw mismatchError(path, `belongs to broker ${properties.brokerId}, not to broker ${brokerId}`)
  }
  if (clusterId && properties.clusterId !== null && properties.clusterId !== clusterId) {
    throw mismatchError(path, `belongs to cluster ${properties.clusterId}, not to cluster ${clusterId}`)
  }
  return properties
}

async function assertNotFenced(path: string): Promise<void> {
  if (!(await readdir(path)).includes(FENCED_FILE)) return
  const reason = (await readFile(join(path, FENCED_FILE), 'utf8')).trim()
  const { hint } = new StratalogError('BROKER_DECOMMISSIONED')
  const text = `data directory ${path} is fenced: BROKER_DECOMMISSIONED: ${reason}`
  throw new StartupError('REGISTRATION_REFUSED', text, { details: { path }, hint })
}

/** These directories hold the users' password verifiers, which are not for a group that may read the records. */
async function restrictToOwner(directories: readonly string[]): Promise<void> {
  for (const directory of directories) {
    await mkdir(directory, { recursive: true })
    // Some volumes belong to another user or do not support file modes.
    await chmod(directory, 0o700).catch(() => undefined)
  }
}

async function openStore({ path }: DataDirectoryOptions): Promise<PersistentStore> {
  try {
    return await LevelStore.open(join(path, STORE_DIRECTORY))
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'STORE_LOCKED') throw error
    const pid = (await readFile(join(path, PID_FILE), 'utf8').catch(() => '')).trim()
    throw inUseError(path, pid, error)
  }
}

/** @param pid the process that holds the lock; empty if unknown. */
function inUseError(path: string, pid: string, cause?: unknown): StartupError {
  // With a `cause`, the holder may be a process of another container that has the same pid.
  const isThisProcess = cause === undefined && pid === String(process.pid)
  const holder = pid === '' ? 'another process' : `process ${pid}${isThisProcess ? ', which is this one' : ''}`
  return new StartupError('DATA_DIRECTORY_IN_USE', `data directory ${path} is in use by ${holder}`, {
    details: { path, ...(pid === '' ? {} : { pid }) },
    cause,
  })
}

export async function writeSynced(path: string, text: string): Promise<void> {
  await using file = await open(path, 'w')
  await file.writeFile(text)
  await file.sync()
}

export function syncDirectory(path: string): Promise<void> {
  return new NodeFileSystem().syncDirectory(path)
}

/** Whether names that differ only in case are the same file there, as they usually are on macOS and Windows. */
async function ignoresCase(topicsPath: string): Promise<boolean> {
  // The next start removes a directory with this suffix.
  const [created, other] = ['__CASE', '__case'].map((name) => join(topicsPath, `${name}-0.deleted`)) as [string, string]
  const hadTopics = existsSync(topicsPath)
  try {
    await mkdir(created, { recursive: true })
    await access(other)
    return true
  } catch {
    return false
  } finally {
    await rm(created, { recursive: true, force: true }).catch(() => undefined)
    if (!hadTopics) await rmdir(topicsPath).catch(() => undefined)
  }
}

function foreignDirectoryError(path: string, reason: string): StartupError {
  return new StartupError('DATA_DIRECTORY_FOREIGN', `directory ${path} is not a Stratalog data directory: ${reason}`, {
    details: { path },
  })
}

function mismatchError(path: string, reason: string): StartupError {
  return new StartupError('DATA_DIRECTORY_MISMATCH', `data directory ${path} ${reason}`, { details: { path } })
}

export function newMetaProperties(brokerId: number, clusterId: string | null): MetaProperties {
  return { version: FIRST_FORMAT_VERSION, clusterId, foundingId: null, brokerId, directoryId: randomUUID() }
}

export function renderMetaProperties(properties: MetaProperties): string {
  const { rejoin } = properties
  return [
    '# Written by Stratalog; do not edit.',
    `version=${properties.version}`,
    `cluster.id=${properties.clusterId ?? ''}`,
    ...(properties.foundingId === null ? [] : [`founding.id=${properties.foundingId}`]),
    `broker.id=${properties.brokerId}`,
    `directory.id=${properties.directoryId}`,
    ...(rejoin === undefined ? [] : [`fenced.directory.id=${rejoin.fencedDirectoryId}`, `join=${rejoin.join}`]),
    '',
  ].join('\n')
}

/** Returns null if the text is not a valid `meta.properties`. Unknown keys are ignored. */
export function parseMetaProperties(text: string): MetaProperties | null {
  const values = new Map<string, string>()
  for (const line of text.split('\n')) {
    const [, key, value] = /^([a-z.]+)=(.*)$/.exec(line.trim()) ?? []
    if (key !== undefined && value !== undefined) values.set(key, value)
  }
  const version = Number(values.get('version'))
  const brokerId = Number(values.get('broker.id'))
  const clusterId = values.get('cluster.id') ?? ''
  const directoryId = values.get('directory.id') ?? ''
  if (!Number.isSafeInteger(version) || version < 1 || !Number.isSafeInteger(brokerId) || brokerId < 0) return null
  if (directoryId === '') return null
  const foundingId = values.get('founding.id') || null
  const properties = { version, clusterId: clusterId === '' ? null : clusterId, foundingId, brokerId, directoryId }
  const fencedDirectoryId = values.get('fenced.directory.id')
  if (fencedDirectoryId === undefined) return properties
  return { ...properties, rejoin: { fencedDirectoryId, join: values.get('join') ?? '' } }
}
