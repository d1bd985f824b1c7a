/**
 * An object store in a local or network directory, with one file per object.
 *
 * A PUT writes and syncs a temporary file, renames it, and syncs the directory. Files are replaced, never modified, so
 * hard links to them stay intact. Directories are created on demand, and removed when they become empty.
 */
import { randomBytes } from 'node:crypto'
import type { Dirent } from 'node:fs'
import { type FileHandle, link, mkdir, open, readdir, rename, rmdir, stat, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { isExposed, permissionsBelow, restrictDirectory } from '@stratalog/proto/private-directory'
import type {
  GetOptions,
  ListedObject,
  ListOptions,
  ListPage,
  ObjectStore,
  PutOptions,
  RequestKind,
  RequestOptions,
} from './object-store.ts'
import {
  assertKey,
  assertPrefix,
  objectExists,
  objectNotFound,
  rangeExceedsObject,
  requestCancelled,
} from './store-errors.ts'

export interface DirectoryStoreOptions {
  /** Whether only the owner may read new files and directories. Default false: the root may admit its group too. */
  readonly isPrivate?: boolean | undefined
  /** The most keys in one page of a listing. Default 10,000. */
  readonly pageKeysMax?: number | undefined
}

/** Errors that an operator has to resolve. Others, such as EIO or ESTALE on a network file system, may pass. */
const PERMANENT_ERRORS: ReadonlySet<string> = new Set([
  'EACCES',
  'EDQUOT',
  'EEXIST',
  'EFBIG',
  'EISDIR',
  'ELOOP',
  'ENAMETOOLONG',
  'ENOSPC',
  'ENOTDIR',
  'EPERM',
  'EROFS',
])
const CREATE_ATTEMPTS_MAX = 100
const PAGE_KEYS_MAX = 10_000
/** Limit on concurrent `stat` calls, so that a listing does not occupy Node's thread pool. */
const STATS_IN_FLIGHT_MAX = 4

export class DirectoryStore implements ObjectStore {
  readonly url: string
  readonly #isPrivate: boolean
  readonly #pageKeysMax: number

  /** @param root an absolute path. The first PUT creates it. */
  constructor(root: string, { isPrivate = false, pageKeysMax = PAGE_KEYS_MAX }: DirectoryStoreOptions = {}) {
    this.url = root
    this.#isPrivate = isPrivate
    this.#pageKeysMax = pageKeysMax
  }

  put(key: string, body: Buffer, options: PutOptions = {}): Promise<void> {
    assertKey(key)
    const path = join(this.url, key)
    const temporary = `${path}.${randomBytes(4).toString('hex')}.tmp`
    return this.#request('put', path, options, async () => {
      const file = await this.#createFile(temporary)
      try {
        try {
          await file.writeFile(body)
          await file.sync()
        } finally {
          await file.close()
        }
        await (options.ifAbsent === true ? renameIfAbsent : rename)(temporary, path)
      } catch (error) {
        await unlink(temporary).catch(() => undefined)
        throw error
      }
      await syncDirectory(dirname(path))
    })
  }

  get(key: string, options: GetOptions = {}): Promise<Buffer> {
    assertKey(key)
    const path = join(this.url, key)
    return this.#request('get', path, options, async () => {
      await using file = await unlessMissing(open(path, 'r'))
      if (file === null) throw objectNotFound(path)
      const { range } = options
      if (range === undefined) return await file.readFile()
      const buffer = Buffer.allocUnsafe(range.length)
      for (let filled = 0; filled < range.length;) {
        const { bytesRead } = await file.read(buffer, filled, range.length - filled, range.start + filled)
        if (bytesRead === 0) throw rangeExceedsObject(path, range)
        filled += bytesRead
      }
      return buffer
    })
  }

  list(prefix: string, options: ListOptions = {}): Promise<ListPage> {
    assertPrefix(prefix)
    const { isShallow = false, token = '' } = options
    return this.#request('list', join(this.url, prefix), options, async () => {
      const keys: string[] = []
      let nextToken: string | null = null
      for await (const key of this.#keysAfter(prefix, token, isShallow)) {
        if (keys.length === this.#pageKeysMax) {
          nextToken = keys.at(-1)!
          break
        }
        keys.push(key)
      }
      const directories = keys.filter((key) => key.endsWith('/'))
      return { objects: await this.#describe(keys.filter((key) => !key.endsWith('/'))), directories, nextToken }
    })
  }

  delete(key: string, options: RequestOptions = {}): Promise<void> {
    assertKey(key)
    const path = join(this.url, key)
    return this.#request('delete', path, options, async () => {
      await unlessMissing(unlink(path))
      for (let directory = dirname(path); directory.length > this.url.length; directory = dirname(directory)) {
        const isRemoved = await rmdir(directory).then(
          () => true,
          () => false,
        )
        if (!isRemoved) break
      }
    })
  }

  async close(): Promise<void> {}

  /** Yields the keys above `after` in ascending order. A shallow listing yields directories too, ending in `/`. */
  async *#keysAfter(prefix: string, after: string, isShallow: boolean): AsyncGenerator<string> {
    const entries = (await unlessMissing(readdir(join(this.url, prefix), { withFileTypes: true }))) ?? []
    const keyOf = (entry: Dirent): string => `${prefix}${entry.name}${entry.isDirectory() ? '/' : ''}`
    for (const key of entries.map(keyOf).sort()) {
      if (!isShallow && key.endsWith('/')) {
        // An ext4 volume has this directory in its root, and only the superuser can read it.
        if (key !== 'lost+found/' && (key > after || after.startsWith(key))) yield* this.#keysAfter(key, after, false)
      } else if (key > after) yield key
    }
  }

  /** Omits files that were deleted since they were listed. */
  async #describe(keys: readonly string[]): Promise<ListedObject[]> {
    const objects: ListedObject[] = []
    for (let first = 0; first < keys.length; first += STATS_IN_FLIGHT_MAX) {
      const chunk = keys.slice(first, first + STATS_IN_FLIGHT_MAX)
      const stats = await Promise.all(chunk.map((key) => unlessMissing(stat(join(this.url, key)))))
      for (const [index, found] of stats.entries()) {
        if (found?.isFile())
          objects.push({ key: chunk[index]!, bytes: found.size, modifiedMs: Math.floor(found.mtimeMs) })
      }
    }
    return objects
  }

  /** Creates a file and its directory. A concurrent DELETE may remove that directory while it is empty. */
  async #createFile(path: string): Promise<FileHandle> {
    const permissions = this.#isPrivate ? 0o700 : await this.#prepareRoot()
    for (let attemptCount = 1; ; attemptCount++) {
      try {
        await makeDirectory(dirname(path), permissions)
        return await open(path, 'wx', permissions & 0o666)
      } catch (error) {
        if (codeOf(error) !== 'ENOENT' || attemptCount === CREATE_ATTEMPTS_MAX) throw error
      }
    }
  }

  /**
   * Creates the root, and restricts it while it is empty. Runs for every PUT, because a volume may be mounted later.
   * @returns the permissions of new entries.
   */
  async #prepareRoot(): Promise<number> {
    const stats = await unlessMissing(stat(this.url))
    if (stats === null) await makeDirectory(this.url, 0o777)
    else if (!stats.isDirectory() || !isExposed(stats)) return permissionsBelow(stats)
    await restrictDirectory(this.url, () => false)
    return permissionsBelow(await stat(this.url))
  }

  async #request<Result>(
    kind: RequestKind,
    path: string,
    { signal }: RequestOptions,
    run: () => Promise<Result>,
  ): Promise<Result> {
    if (signal?.aborted) throw requestCancelled()
    try {
      return await run()
    } catch (cause) {
      if (isStratalogError(cause)) throw cause
      const storeCode = codeOf(cause)
      const message = `${kind.toUpperCase()} ${path} failed: ${messageOf(cause)}`
      throw new StratalogError(
        PERMANENT_ERRORS.has(storeCode) ? 'BUCKET_REQUEST_REJECTED' : 'BUCKET_UNAVAILABLE',
        message,
        {
          cause,
          hint: 'Check that the directory is mounted and writable, and has free space.',
          metadata: { url: path, storeCode },
        },
      )
    }
  }
}

/** Creates a directory and its parents durably. */
async function makeDirectory(path: string, mode: number): Promise<void> {
  const firstCreated = await mkdir(path, { recursive: true, mode })
  if (firstCreated === undefined) return
  for (let created = path; created.length >= firstCreated.length; created = dirname(created)) {
    await syncDirectory(dirname(created))
  }
}

/** Unlike a rename, creating a hard link fails if the name exists. */
async function renameIfAbsent(temporary: string, path: string): Promise<void> {
  await link(temporary, path).catch((error: unknown) => {
    throw codeOf(error) === 'EEXIST' ? objectExists(path) : error
  })
  await unlink(temporary)
}

async function syncDirectory(path: string): Promise<void> {
  // Windows cannot open a directory.
  if (process.platform === 'win32') return
  await using directory = await open(path, 'r')
  await directory.sync()
}

async function unlessMissing<Result>(operation: Promise<Result>): Promise<Result | null> {
  try {
    return await operation
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return null
    throw error
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : 'unknown'
}
