/**
 * An in-memory file system with fault injection. It can lose unsynced data, tear the last write, fail a sync, fill up,
 * flip a bit, and crash at any operation. Deterministic: no clock, no timers, and seeded randomness.
 *
 * It passes the same conformance suite as the real file system. Every mutating operation is counted, and
 * `stopAtOperation(n)` makes the n-th and all later ones throw {@link CrashError} without effect. `crash(loss)` returns
 * the file system as it is after a host crash, and `kill()` as it is after a process crash. A simulation uses
 * `injectLatency` to delay operations and `shouldFail` to make them fail.
 *
 * A *shared sync* is a `syncfs` call, which syncs all files at once.
 */

import { seededRandom } from '@stratalog/test-support/seeded-random'
import {
  type DiskSpace,
  type FileHandle,
  type FileSystem,
  type OpenOptions,
  TEMPORARY_SUFFIX,
} from '../../storage/file-system.ts'
import { type Sync, SyncQueue, type SyncQueueOptions } from '../../storage/sync-queue.ts'
import { type CrashLoss, FakeDirectoryEntries, FakeInode, parentOf } from './fake-disk.ts'

/** The host has stopped: all operations fail. */
export class CrashError extends Error {
  override readonly name = 'CrashError'
}

/** A kind of disk operation. `names` covers creations, removals, renames and directory syncs. */
export type DiskOperation = 'read' | 'write' | 'sync' | 'names'

/** Bytes of a file that are about to be discarded: by removing it or its directory, or by truncating it. */
export interface Discard {
  readonly path: string
  /** The first discarded byte. */
  readonly position: number
  readonly kind: 'file' | 'directory' | 'tail'
}

/** Operation counts, for tests that assert on I/O cost. */
export interface FakeCounters {
  /** Number of mutating operations, which is what `stopAtOperation` counts. */
  mutations: number
  opens: number
  reads: number
  readBytes: number
  writes: number
  writtenBytes: number
  syncs: number
}

export class FakeFileSystem implements FileSystem {
  readonly counters: FakeCounters = {
    mutations: 0,
    opens: 0,
    reads: 0,
    readBytes: 0,
    writes: 0,
    writtenBytes: 0,
    syncs: 0,
  }
  /** Called before each mutating operation with its number and description, for traces. */
  onMutation: ((number: number, operation: string) => void) | null = null
  onDiscard: ((discard: Discard) => void) | null = null
  /**
   * Simulates latency. An operation waits for the returned promise; null means no delay. For a dead process, the
   * promise never resolves.
   */
  injectLatency: ((operation: DiskOperation, bytes: number, syncedPath: string) => Promise<void> | null) | null = null
  /** Injects failures into file operations. Return true for EIO, `'ENOSPC'` for that error, or false for no failure. */
  shouldFail: ((operation: DiskOperation, path: string) => boolean | 'ENOSPC') | null = null
  /** Set it to model a saturated disk. */
  writesBlock = false
  /** The boot id, which changes with each {@link crash}. */
  boot = '1'
  #names = new FakeDirectoryEntries()
  #stopAtMutation = Number.POSITIVE_INFINITY
  /** The serial number of the next write or truncation. A sync covers all changes up to a serial number. */
  #serial = 0
  #freeBytes = Number.POSITIVE_INFINITY
  #diskBytes = Number.POSITIVE_INFINITY
  #queuedDatasyncErrors: string[] = []
  #heldSyncs: Promise<void> | null = null
  #openFileCount = 0
  #syncQueue: SyncQueue | null = null
  /** Whether a write-back has failed since the last shared sync. The next shared sync reports the error. */
  #hasUnreportedError = false

  /** Routes syncs through a `SyncQueue`, as in a real broker. The queue can combine many into one shared sync. */
  shareSyncs(options: Omit<SyncQueueOptions, 'syncAll'>): void {
    this.#syncQueue = new SyncQueue({ ...options, syncAll: () => this.#syncAll() })
  }

  get queuesSyncs(): boolean {
    return this.#syncQueue !== null
  }

  get openFileCount(): number {
    return this.#openFileCount
  }

  /** Whether the operation chosen by {@link stopAtOperation} has been reached. */
  get stopped(): boolean {
    return this.counters.mutations >= this.#stopAtMutation
  }

  /** Makes the mutating operation with this number, counted from 1, and all later operations throw CrashError. */
  stopAtOperation(number: number): void {
    this.#stopAtMutation = number
  }

  /**
   * Fails the next datasync. The data that it should have persisted may be lost.
   * @param code The error code. Use ENOSPC to simulate a file system that allocates space only on sync.
   */
  failNextDatasync(code: 'EIO' | 'ENOSPC' | 'ENOMEM' = 'EIO'): void {
    this.#queuedDatasyncErrors.push(code)
  }

  /**
   * Simulates a failed background write-back. The affected files never persist their unsynced changes, although those
   * remain readable. As on Linux, the next sync of each affected file fails, and so does the next shared sync. The
   * shared sync fails even if no file is affected, as it does when the error is in another program's file.
   */
  failWriteBack(isAffected: (path: string) => boolean): void {
    this.#hasUnreportedError = true
    for (const [path, inode] of this.#names.current) {
      if (inode !== null && inode.unsyncedCount > 0 && isAffected(path)) inode.loseSilentlyUpTo(inode.lastSerial)
    }
  }

  /** Allows only `bytes` more to be written; `Infinity` removes the limit. Deleting files frees no space. */
  diskFullAfterBytes(bytes: number): void {
    this.#freeBytes = bytes
  }

  /** Sets the disk size. Removing or truncating files frees space. */
  resizeDisk(totalBytes: number): void {
    this.#diskBytes = totalBytes
  }

  /** Keeps datasyncs waiting until the returned function is called. */
  holdSyncs(): () => void {
    let release = (): void => undefined
    this.#heldSyncs = new Promise((resolve) => {
      release = resolve
    })
    return () => {
      this.#heldSyncs = null
      release()
    }
  }

  /** Flips one bit of a file. */
  flipBit(path: string, position: number, bit = 0): void {
    this.#file(path).flipBit(position, bit)
  }

  /** Removes all bytes of a file from `length` on, synced or not. */
  truncateDurably(path: string, length: number): void {
    this.#file(path).truncateDurably(length)
  }

  /** Deletes a file, as another program would. Open handles keep working. */
  removeDurably(path: string): void {
    this.#names.unlink(path)
    this.#names.sync(parentOf(path))
  }

  /** Returns a file's content, which is valid until the next change. */
  contentOf(path: string): Buffer {
    return this.#file(path).content
  }

  /** Returns a file's inode without counting an operation; null if there is none. */
  inode(path: string): FakeInode | null {
    return this.#names.current.get(path) ?? null
  }

  /** Increases with every change to the directory's entries. */
  entryChangeCountIn(directory: string): number {
    return this.#names.changeCountIn(directory)
  }

  /** Whether this path would still exist after a crash that loses all unsynced changes. */
  isEntryDurable(path: string): boolean {
    return this.#names.isDurable(path)
  }

  /** The file that has this path after such a crash; null if there is none. */
  durableInode(path: string): FakeInode | null {
    return this.#names.durableInode(path)
  }

  /** Returns the sorted names in a directory without counting an operation. */
  namesIn(directory: string): string[] {
    return Array.from(this.#names.pathsIn(directory), baseName).sort()
  }

  /** The sorted paths of all files, without directories. */
  get paths(): string[] {
    return [...this.#names.current]
      .filter(([, inode]) => inode !== null)
      .map(([path]) => path)
      .sort()
  }

  /** The file system after a host crash: the synced data, plus the unsynced data that `loss` keeps. */
  crash(loss: CrashLoss): FakeFileSystem {
    const random = seededRandom('seed' in loss ? loss.seed : 0)
    const inodes = [...this.#names.current.values()].filter((inode) => inode !== null)
    const tornSerial = Math.max(-1, ...inodes.map((inode) => inode.lastWriteSerial))
    const successor = memoized((inode) => inode.afterCrash(loss, random, tornSerial))
    const next = new FakeFileSystem()
    next.boot = String(Number(this.boot) + 1)
    next.#names = this.#names.afterCrash(loss, random, successor)
    return next
  }

  /** The file system after a process crash. The page cache is unchanged, and still unsynced. */
  kill(): FakeFileSystem {
    const next = new FakeFileSystem()
    next.boot = this.boot
    next.#serial = this.#serial
    next.#names = this.#names.clone(memoized((inode) => inode.clone()))
    return next
  }

  async open(path: string, options: OpenOptions = {}): Promise<FileHandle> {
    await this.#awaitDisk('read')
    this.counters.opens++
    if (this.#names.current.get(path) === null) throw fileError('EISDIR', 'open', path)
    if (!this.#names.current.has(path)) {
      if (options.create !== true || options.readonly === true) throw fileError('ENOENT', 'open', path)
      this.#requireDirectory(parentOf(path), 'open')
      this.#recordMutation(`create ${path}`)
      this.#names.link(path, new FakeInode())
    }
    this.#openFileCount++
    return new FakeFileHandle(path, this.#file(path), options, this.#disk())
  }

  async readDirectory(path: string): Promise<string[]> {
    await this.#awaitDisk('read')
    this.#requireDirectory(path, 'scandir')
    return this.namesIn(path)
  }

  async makeDirectory(path: string): Promise<void> {
    await this.#awaitDisk()
    if (path === '/' || this.#names.current.get(path) === null) return
    if (this.#names.current.has(path)) throw fileError('EEXIST', 'mkdir', path)
    await this.makeDirectory(parentOf(path))
    this.#recordMutation(`mkdir ${path}`)
    this.#names.link(path, null)
  }

  async remove(path: string): Promise<void> {
    await this.#awaitDisk('names')
    this.#file(path, 'unlink')
    this.#recordMutation(`remove ${path}`)
    this.onDiscard?.({ path, position: 0, kind: 'file' })
    this.#names.unlink(path)
  }

  async removeDirectory(path: string): Promise<void> {
    await this.#awaitDisk('names')
    const removed = [...this.#names.current.keys()].filter((name) => name === path || name.startsWith(`${path}/`))
    for (const name of removed) this.onDiscard?.({ path: name, position: 0, kind: 'directory' })
    for (const name of removed.toReversed()) {
      this.#recordMutation(`remove ${name}`)
      this.#names.unlink(name)
    }
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#awaitDisk('names')
    if (!this.#names.current.has(from)) throw fileError('ENOENT', 'rename', from)
    this.#requireDirectory(parentOf(to), 'rename')
    this.#recordMutation(`rename ${from} ${to}`)
    this.#names.rename(from, to)
  }

  async exists(path: string): Promise<boolean> {
    await this.#awaitDisk()
    return path === '/' || this.#names.current.has(path)
  }

  async size(path: string): Promise<number> {
    await this.#awaitDisk()
    return this.#file(path, 'stat').content.length
  }

  async readFile(path: string): Promise<Buffer> {
    await this.#awaitDisk('read')
    this.#injectFailure('read', path)
    const { content } = this.#file(path)
    this.counters.reads++
    this.counters.readBytes += content.length
    return Buffer.from(content)
  }

  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const file = await this.open(path + TEMPORARY_SUFFIX, { create: true })
    try {
      await file.truncate(0)
      await file.write([bytes], 0)
      await file.datasync()
    } finally {
      await file.close()
    }
    await this.rename(path + TEMPORARY_SUFFIX, path)
    await this.syncDirectory(parentOf(path))
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#awaitDisk('sync', 0, path)
    this.#requireDirectory(path, 'fsync')
    this.#injectFailure('sync', path)
    this.#recordMutation(`syncdir ${path}`)
    this.counters.syncs++
    this.#names.sync(path)
  }

  async space(): Promise<DiskSpace | null> {
    await this.#awaitDisk()
    const totalBytes = this.#diskBytes
    return totalBytes === Number.POSITIVE_INFINITY ? null : { freeBytes: this.#availableBytes(), totalBytes }
  }

  #disk(): HandleDisk {
    return {
      awaitDisk: (operation, bytes) => this.#awaitDisk(operation, bytes),
      injectFailure: (operation, path) => this.#injectFailure(operation, path),
      countRead: (bytes) => {
        this.counters.reads++
        this.counters.readBytes += bytes
      },
      recordMutation: (operation) => this.#recordMutation(operation),
      onTruncate: (path, position) => this.onDiscard?.({ path, position, kind: 'tail' }),
      writesBlock: () => this.writesBlock,
      nextSerial: () => this.#serial++,
      throughSyncQueue: (sync) => this.#syncQueue?.register(sync) ?? sync,
      takeSpace: (bytes) => this.#takeSpace(bytes),
      sync: async (path) => {
        await this.#heldSyncs
        await this.#awaitDisk('sync', 0, path)
        this.counters.syncs++
        this.#injectFailure('sync', path)
        const code = this.#queuedDatasyncErrors.shift()
        if (code !== undefined) throw fileError(code, 'fdatasync', path)
      },
      onClosed: () => {
        this.#openFileCount--
      },
    }
  }

  async #syncAll(): Promise<boolean> {
    await this.#awaitDisk()
    this.#recordMutation('syncfs')
    const serial = this.#serial - 1
    const inodes = [...this.#names.current.values()].filter((inode) => inode !== null)
    const { newestChange } = this.#names
    try {
      await this.#disk().sync('/')
    } catch (error) {
      for (const inode of inodes) inode.loseSilentlyUpTo(serial)
      throw error
    }
    await this.#awaitDisk()
    if (this.#hasUnreportedError) {
      this.#hasUnreportedError = false
      throw fileError('EIO', 'syncfs', '/')
    }
    for (const inode of inodes) inode.syncUpTo(serial)
    this.#names.syncUpTo(newestChange)
    return true
  }

  /** Makes an operation asynchronous and applies `injectLatency`. Throws CrashError if the host has stopped. */
  async #awaitDisk(operation: DiskOperation | null = null, bytes = 0, syncedPath = ''): Promise<void> {
    await (operation === null ? null : (this.injectLatency?.(operation, bytes, syncedPath) ?? null))
    if (this.stopped) throw new CrashError('the host has stopped')
  }

  #injectFailure(operation: DiskOperation, path: string): void {
    const failure = this.shouldFail?.(operation, path) ?? false
    if (failure !== false) throw fileError(failure === true ? 'EIO' : failure, operation, path)
  }

  #recordMutation(operation: string): void {
    this.counters.mutations++
    this.onMutation?.(this.counters.mutations, operation)
    if (this.stopped) throw new CrashError(`stopped before ${operation}`)
  }

  /** Allocates up to `bytes` of free space, and returns the amount allocated. */
  #takeSpace(bytes: number): number {
    const taken = Math.min(bytes, this.#availableBytes())
    this.#freeBytes -= taken
    this.counters.writes++
    this.counters.writtenBytes += taken
    return taken
  }

  #availableBytes(): number {
    if (this.#diskBytes === Number.POSITIVE_INFINITY) return this.#freeBytes
    let usedBytes = 0
    for (const inode of this.#names.current.values()) usedBytes += inode?.content.length ?? 0
    return Math.max(0, Math.min(this.#freeBytes, this.#diskBytes - usedBytes))
  }

  #file(path: string, operation = 'open'): FakeInode {
    const inode = this.#names.current.get(path)
    if (inode === undefined) throw fileError('ENOENT', operation, path)
    if (inode === null) throw fileError('EISDIR', operation, path)
    return inode
  }

  #requireDirectory(path: string, operation: string): void {
    if (path !== '/' && this.#names.current.get(path) !== null) throw fileError('ENOENT', operation, path)
  }
}

/** The part of the file system that a handle needs. */
interface HandleDisk {
  awaitDisk(operation?: DiskOperation, bytes?: number): Promise<void>
  injectFailure(operation: DiskOperation, path: string): void
  countRead(bytes: number): void
  recordMutation(operation: string): void
  onTruncate(path: string, length: number): void
  nextSerial(): number
  writesBlock(): boolean
  takeSpace(bytes: number): number
  /** Routes the syncs of one handle through the sync queue, if there is one. */
  throughSyncQueue(sync: Sync): Sync
  sync(path: string): Promise<void>
  onClosed(): void
}

class FakeFileHandle implements FileHandle {
  readonly path: string
  readonly #inode: FakeInode
  readonly #readonly: boolean
  readonly #disk: HandleDisk
  readonly datasync: Sync
  #open = true

  constructor(path: string, inode: FakeInode, options: OpenOptions, disk: HandleDisk) {
    this.path = path
    this.#inode = inode
    this.#readonly = options.readonly === true
    this.#disk = disk
    const sync: Sync = () => this.#datasync()
    this.datasync = options.syncsSeparately === true ? sync : disk.throughSyncQueue(sync)
    inode.onOpened()
  }

  get writesBlock(): boolean {
    return this.#disk.writesBlock()
  }

  async read(buffer: Uint8Array, position: number): Promise<number> {
    await this.#disk.awaitDisk('read', buffer.length)
    this.#assertUsable(false, 'read')
    this.#disk.injectFailure('read', this.path)
    const { content } = this.#inode
    const bytes = Math.max(0, Math.min(buffer.length, content.length - position))
    buffer.set(content.subarray(position, position + bytes))
    this.#disk.countRead(bytes)
    return bytes
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    await this.#disk.awaitDisk(
      'write',
      buffers.reduce((sum, { length }) => sum + length, 0),
    )
    this.writeSync(buffers, position)
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    this.#assertUsable(true, 'write')
    this.#disk.injectFailure('write', this.path)
    const bytes = Buffer.concat(buffers)
    this.#disk.recordMutation(`write ${this.path} ${position}+${bytes.length}`)
    // Overwriting takes no space on a disk; only growth does.
    const grownBytes = Math.max(0, position + bytes.length - this.#inode.content.length)
    const missingBytes = grownBytes - this.#disk.takeSpace(grownBytes)
    const fitting = bytes.subarray(0, bytes.length - missingBytes)
    if (fitting.length > 0) this.#inode.write(position, fitting, this.#disk.nextSerial())
    if (missingBytes > 0) throw fileError('ENOSPC', 'write', this.path)
  }

  async #datasync(): Promise<void> {
    await this.#disk.awaitDisk()
    this.#assertUsable(false, 'fdatasync')
    this.#disk.recordMutation(`datasync ${this.path}`)
    const { lastSerial } = this.#inode
    try {
      await this.#disk.sync(this.path)
    } catch (error) {
      this.#inode.loseUpTo(lastSerial)
      throw error
    }
    await this.#disk.awaitDisk()
    if (this.#inode.takeUnreportedLoss()) throw fileError('EIO', 'fdatasync', this.path)
    this.#inode.syncUpTo(lastSerial)
  }

  async truncate(length: number): Promise<void> {
    await this.#disk.awaitDisk()
    this.#assertUsable(true, 'ftruncate')
    if (length === this.#inode.content.length && length >= this.#inode.durable.length) return
    this.#disk.recordMutation(`truncate ${this.path} ${length}`)
    this.#disk.onTruncate(this.path, length)
    this.#inode.truncate(length, this.#disk.nextSerial())
  }

  async size(): Promise<number> {
    await this.#disk.awaitDisk()
    return this.#inode.content.length
  }

  async close(): Promise<void> {
    this.#assertUsable(false, 'close')
    this.#open = false
    this.#inode.onClosed()
    this.#disk.onClosed()
    await null
  }

  #assertUsable(needsWrite: boolean, operation: string): void {
    if (!this.#open || (needsWrite && this.#readonly)) throw fileError('EBADF', operation, this.path)
  }
}

/** Memoizes by inode, so that an inode with several names is mapped only once. */
function memoized(make: (inode: FakeInode) => FakeInode): (inode: FakeInode) => FakeInode {
  const cache = new Map<FakeInode, FakeInode>()
  return (inode) => {
    const known = cache.get(inode) ?? make(inode)
    cache.set(inode, known)
    return known
  }
}

function fileError(code: string, syscall: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${syscall} '${path}'`), { code, syscall, path })
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
