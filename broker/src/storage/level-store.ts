/**
 * Implements the key-value store with `level` (LevelDB 1.20). LevelDB's lock file admits one process at a time.
 *
 * After a failed append to its log, LevelDB keeps accepting writes, but at the next startup it drops everything after
 * the torn record. After a failed write, this class therefore rejects further writes until {@link LevelStore.reopen}
 * has started a new log. Writes run one at a time, because a write queued in LevelDB behind a failing one could succeed
 * before the failure is known here.
 *
 * When a log is full, LevelDB starts the next one without syncing the old, and copies the old one into a table in
 * parallel. Until that is done, a power loss may lose unsynced writes of the old log while later writes survive.
 *
 * Values have a checksum of their own, as LevelDB verifies none by default. It also skips corrupt blocks of its log
 * without an error, which only the digest of all rows reveals (store-digest.ts).
 */

import { mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Level } from 'level'
import { SerialQueue } from '../runtime/semaphore.ts'
import { fileErrorCode } from './file-system.ts'
import { LOOKUP_IO } from './inline-io.ts'
import {
  corruptStoreError,
  type KeyRange,
  type PersistentStore,
  StoreError,
  type StoreOperation,
} from './key-value-store.ts'
import { rowChecksum } from './store-digest.ts'

/** Read-ahead of an iteration; the library's default of 16 KiB would need a thread-pool call every few rows. */
const ITERATE_AHEAD_BYTES = 1 << 20
/** Rows per read of an iteration. The first page is small, because many readers want only a few rows. */
const PAGE_ROWS = { first: 32, max: 1024 }
const INLINE_ROWS_MAX = 16

/** Written to test for free space, see {@link checkSpaceToReopen}. LevelDB ignores files with unknown names. */
const PROBE_FILE = 'room-to-reopen'
/** Space for the manifest, the new log and directory entries. */
const SPARE_BYTES = 128 * 1024
const VALUE_VERSION = 1
const VALUE_OVERHEAD_BYTES = 5

type Database = Level<string, Buffer>
/** The type `Level` has only the methods that browsers support too. */
type Compactable = Database & { compactRange(from: string, to: string): Promise<void> }

interface RowIterator {
  nextv(count: number): Promise<[key: string, sealed: Buffer][]>
  close(): Promise<void>
}

export class LevelStore implements PersistentStore {
  readonly path: string
  /** Null if the store is corrupt, or if reopening failed. */
  #handle: Database | null
  readonly #writes = new SerialQueue()
  /** The error with which writes are rejected until the store is reopened. */
  #failure: StoreError | null = null
  #reopening: Promise<void> | null = null
  /** Set between closing one handle and opening the next. Reads and writes wait for it. */
  #handleReplacement: Promise<void> | null = null
  #isClosed = false
  readonly #readsInline: boolean

  private constructor(path: string, opened: Database | StoreError, readsInline: boolean) {
    this.#readsInline = readsInline
    this.path = path
    this.#handle = opened instanceof StoreError ? null : opened
    this.#failure = opened instanceof StoreError ? opened : null
  }

  /**
   * Creates the store if needed. If it is too corrupt to open, every call but {@link setAside} fails with
   * STORE_VALUE_CORRUPT. Errors: STORE_LOCKED (another process has it), STORE_OPEN_FAILED.
   * With `readsInline`, a few rows are read on the calling thread as long as that is fast.
   */
  static async open(
    path: string,
    { readsInline = false }: { readonly readsInline?: boolean } = {},
  ): Promise<LevelStore> {
    await removeProbe(path).catch(() => undefined)
    const opened = await openHandle(path, true).catch((error: unknown) => {
      if (!(error instanceof StoreError && isCorruption(error))) throw error
      return corruptStoreError(path, error.message, error.cause)
    })
    return new LevelStore(path, opened, readsInline)
  }

  async getMany(keys: readonly string[]): Promise<(Buffer | null)[]> {
    const values = await this.#read((handle) => {
      const inPool = (): Promise<(Buffer | undefined)[]> => handle.getMany(keys as string[])
      const isInline = this.#readsInline && keys.length <= INLINE_ROWS_MAX
      return isInline ? LOOKUP_IO.run(() => keys.map((key) => handle.getSync(key)), inPool) : inPool()
    })
    return values.map((sealed, index) => (sealed === undefined ? null : unsealValue(this.path, keys[index]!, sealed)))
  }

  /** Keeps the files of the last corrupt store in `<path>.corrupt`. No other call may be in progress. */
  async setAside(): Promise<void> {
    const kept = `${this.path}.corrupt`
    await this.#handle?.close()
    try {
      await rm(kept, { recursive: true, force: true })
      await rename(this.path, kept)
      await mkdir(this.path, { mode: 0o700 })
    } catch (error) {
      throw openError(this.path, error)
    }
    this.#handle = await openHandle(this.path, true)
    this.#failure = null
  }

  async get(key: string): Promise<Buffer | null> {
    const sealed = await this.#read((handle) => handle.get(key))
    return sealed === undefined ? null : unsealValue(this.path, key, sealed)
  }

  batch(operations: readonly StoreOperation[], options: { readonly sync: boolean }): Promise<void> {
    return this.#writes.run(() => this.#write(operations, options.sync))
  }

  async *iterate(range: KeyRange): AsyncGenerator<readonly [string, Buffer]> {
    let lastKey: string | null = null
    let pageRows = PAGE_ROWS.first
    let handle: Database | null = null
    let iterator: RowIterator | null = null
    try {
      for (;;) {
        const rows = await this.#read((current) => {
          if (iterator === null || handle !== current) {
            const from = lastKey === null ? { gte: range.from } : { gt: lastKey }
            iterator = current.iterator({
              ...from,
              lt: range.to,
              highWaterMarkBytes: ITERATE_AHEAD_BYTES,
            }) as RowIterator
            handle = current
          }
          return iterator.nextv(pageRows)
        })
        if (rows.length === 0) return
        pageRows = Math.min(PAGE_ROWS.max, 4 * pageRows)
        for (const [key, sealed] of rows) yield [key, unsealValue(this.path, key, sealed)]
        lastKey = rows.at(-1)![0]
      }
    } finally {
      await (iterator as RowIterator | null)?.close()
    }
  }

  /** The bounds of the range must not be keys of rows. */
  async compact({ from, to }: KeyRange): Promise<void> {
    const compactRange = (): Promise<void> => this.#read((handle) => (handle as Compactable).compactRange(from, to))
    await compactRange()
    // LevelDB rewrites a file of its last level only if a file above overlaps it.
    await this.batch(
      [from, to].map((key) => ({ kind: 'delete', key })),
      { sync: false },
    )
    await compactRange()
  }

  reopen(): Promise<void> {
    this.#reopening ??= this.#reopen().finally(() => {
      this.#reopening = null
    })
    return this.#reopening
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#reopening?.catch(() => undefined)
    await this.#writes.idle()
    await this.#handle?.close()
  }

  async #write(operations: readonly StoreOperation[], sync: boolean): Promise<void> {
    while (this.#handleReplacement !== null) await this.#handleReplacement
    if (this.#failure !== null) throw this.#failure
    const sealed = operations.map((operation) =>
      operation.kind === 'put'
        ? { type: 'put' as const, key: operation.key, value: sealValue(operation.key, operation.value) }
        : { type: 'del' as const, key: operation.key },
    )
    try {
      if (this.#handle === null) throw new Error('it is not open')
      await this.#handle.batch(sealed, { sync })
    } catch (error) {
      this.#failure = this.#storeError('write', error)
      throw this.#failure
    }
  }

  /** Replaces the handle. If there is not enough disk space for that, the old handle stays open for reading. */
  async #reopen(): Promise<void> {
    await this.#writes.idle()
    if (this.#isClosed) throw this.#storeError('open', new Error('it is closed'))
    if (this.#handle !== null) {
      await checkSpaceToReopen(this.path).catch((error: unknown) => {
        throw fileErrorCode(error) === 'ENOENT' ? openError(this.path, error) : this.#storeError('write', error)
      })
    }
    const changed = this.#replaceHandle()
    this.#handleReplacement = changed.catch(() => undefined)
    try {
      await changed
      this.#failure = null
    } finally {
      this.#handleReplacement = null
    }
  }

  async #replaceHandle(): Promise<void> {
    const former = this.#handle
    this.#handle = null
    await former?.close()
    // A missing directory must not be re-created, because the broker would continue without its stored votes.
    this.#handle = await openHandle(this.path, false)
  }

  async #read<T>(run: (handle: Database) => Promise<T>): Promise<T> {
    while (this.#handleReplacement !== null) await this.#handleReplacement
    const handle = this.#handle
    if (handle === null) throw this.#failure ?? this.#storeError('read', new Error('it is not open'))
    try {
      return await run(handle)
    } catch (error) {
      throw this.#storeError('read', error)
    }
  }

  #storeError(what: 'read' | 'write' | 'open', error: unknown): StoreError {
    const message = `cannot ${what} the store in ${this.path}: ${causeMessage(error)}`
    if (isCorruption(error)) return corruptStoreError(this.path, message, error)
    return new StoreError('STORE_FAILED', message, {
      path: this.path,
      hint: 'Check the disk (space, health). The store is reopened automatically, and accepts writes once that succeeds.',
      cause: error,
      retriable: !this.#isClosed,
    })
  }
}

async function openHandle(path: string, createIfMissing: boolean): Promise<Database> {
  // Imported lazily, so that a bundled program can run an in-memory broker without the native module.
  const { Level } = await import('level').catch((cause: unknown) => {
    const message = `cannot load the native module 'level'; a bundler must leave it out, as with --external:level`
    const hint = "Mark 'level' as external in the bundler, and install the package beside the bundle."
    throw new StoreError('STORE_OPEN_FAILED', `${message}: ${causeMessage(cause)}`, { path, hint, cause })
  })
  const handle: Database = new Level(path, { keyEncoding: 'utf8', valueEncoding: 'buffer', createIfMissing })
  try {
    await handle.open()
  } catch (error) {
    throw openError(path, error)
  }
  return handle
}

function openError(path: string, error: unknown): StoreError {
  const cause = error instanceof Error && error.cause !== undefined ? error.cause : error
  const { code } = cause as { code?: string }
  if (code === 'LEVEL_LOCKED') {
    return new StoreError('STORE_LOCKED', `the store in ${path} is in use by another process`, {
      path,
      hint: 'A data directory serves one broker process. Stop the other one, or choose another data directory.',
      cause,
    })
  }
  return new StoreError('STORE_OPEN_FAILED', `cannot open the store in ${path}: ${causeMessage(cause)}`, {
    path,
    hint: 'Check that the directory is readable and writable and that the disk has free space.',
    cause,
    retriable: code === 'LEVEL_IO_ERROR' && !/no such file/i.test(causeMessage(cause)),
  })
}

/** Whether LevelDB has found its files invalid, truncated or missing, as opposed to a disk that fails or is full. */
function isCorruption(error: unknown): boolean {
  return /^(Corruption|Invalid argument):|^IO error: .*: (No such file|Invalid argument)/.test(causeMessage(error))
}

function causeMessage(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
  return cause instanceof Error ? cause.message : String(cause)
}

/** Sizes of LevelDB's log files; empty if there is no directory. */
async function logSizes(path: string): Promise<number[]> {
  const names = await readdir(path).catch(() => [])
  const logs = names.filter((name) => name.endsWith('.log'))
  return Promise.all(logs.map(async (name) => (await stat(join(path, name))).size))
}

async function removeProbe(path: string): Promise<void> {
  await rm(join(path, PROBE_FILE), { force: true })
}

/**
 * Resolves if there is enough disk space to reopen the store. Errors: file system errors, mostly ENOSPC.
 *
 * When LevelDB opens, it writes the content of its logs into a table and creates a log and a manifest. On a full disk
 * that fails, and then nothing can be read either. This check writes, syncs and deletes a file of the required size. It
 * does not use the reported free space, which ignores quotas and file size limits.
 */
async function checkSpaceToReopen(path: string): Promise<void> {
  const neededBytes = (await logSizes(path)).reduce((sum, size) => sum + size, SPARE_BYTES)
  try {
    await using file = await open(join(path, PROBE_FILE), 'w')
    await file.writeFile(Buffer.alloc(neededBytes))
    await file.datasync()
  } finally {
    await removeProbe(path)
  }
}

/**
 * Wraps a payload in the envelope in which values are stored (each field follows its byte position):
 * ```
 * 0 version int8 = 1   1 crc uint32 (CRC-32C of key and payload)   5 payload
 * ```
 * The key is part of the checksum, so a value that appears under another key is also detected as corrupt.
 */
export function sealValue(key: string, payload: Buffer): Buffer {
  const sealed = Buffer.allocUnsafe(VALUE_OVERHEAD_BYTES + payload.length)
  sealed[0] = VALUE_VERSION
  sealed.writeUInt32BE(rowChecksum(key, payload), 1)
  payload.copy(sealed, VALUE_OVERHEAD_BYTES)
  return sealed
}

/** Verifies the envelope and returns the payload, as a view of `sealed`. Errors: STORE_VALUE_CORRUPT. */
export function unsealValue(path: string, key: string, sealed: Buffer): Buffer {
  if (sealed.length < VALUE_OVERHEAD_BYTES) throw corruptValueError(path, key, `is ${sealed.length} bytes long`)
  if (sealed[0] !== VALUE_VERSION)
    throw corruptValueError(path, key, `has format version ${sealed[0]}, not ${VALUE_VERSION}`)
  const payload = sealed.subarray(VALUE_OVERHEAD_BYTES)
  if (sealed.readUInt32BE(1) !== rowChecksum(key, payload))
    throw corruptValueError(path, key, 'does not match its checksum')
  return payload
}

function corruptValueError(path: string, key: string, what: string): StoreError {
  return corruptStoreError(path, `the value of ${key} in ${path} ${what}`)
}
