/**
 * Implements FileSystem with node:fs.
 *
 * Reads and writes use the callback API, because a FileHandle of node:fs/promises costs several times more per call and
 * its close is tied to garbage collection.
 */
import * as fs from 'node:fs'
import { dirname } from 'node:path'
import { CoalescedTask } from '../runtime/coalesced-task.ts'
import {
  type CachedPages,
  type CachedPagesOf,
  type DiskSpace,
  type DropPages,
  type FileHandle,
  type FileSystem,
  type OpenOptions,
  TEMPORARY_SUFFIX,
} from './file-system.ts'
import { InlineIo, LOOKUP_IO } from './inline-io.ts'
import { isOnKnownFileSystem } from './known-file-systems.ts'
import type { Sync, SyncQueue } from './sync-queue.ts'
import { WindowsRenames } from './windows-renames.ts'

/**
 * Maximum bytes per write, which keeps the page cache's folios (groups of pages) at 512 KiB or less. Linux allocates
 * larger folios by clearing or claiming unused memory, which is slow. Writes of 4 MiB used 1.0 s of system time per GB,
 * compared with 0.28 s for writes of 512 KiB, and took 10 times as long. Measured on ext4 and Linux 6.18, in a guest
 * that reports free pages to its host.
 */
const WRITE_BYTES_MAX = 1024 * 1024 - 1

/** `writeFileAtomic` writes files up to this size synchronously, and larger ones through the thread pool. */
const INLINE_BYTES_MAX = 16 * 1024

/**
 * Runs small disk calls synchronously while they are fast, and otherwise in the thread pool. All file systems of the
 * process share one instance, because they share the main thread.
 */
const inlineIo: InlineIo = new InlineIo()

const IS_WINDOWS = process.platform === 'win32'
const windowsRenames: WindowsRenames | null = IS_WINDOWS ? new WindowsRenames() : null

/** Linux generates a new id at each boot. */
const BOOT_ID_FILE = '/proc/sys/kernel/random/boot_id'

/** The sync queue for all files on one device. */
export interface DeviceSyncs {
  /** Device number as reported by `stat`. */
  readonly device: number
  readonly queue: SyncQueue
}

export interface NodeFileSystemOptions {
  /** The queue that combines file syncs. By default, every file is synced separately and immediately. */
  readonly syncs?: DeviceSyncs
  readonly dropPages?: DropPages | undefined
  readonly cachedPagesOf?: CachedPagesOf | undefined
  /** The most permissions that a new file or directory gets. By default, only the umask limits them. */
  readonly permissions?: number
}

export class NodeFileSystem implements FileSystem {
  readonly boot: string = bootId()
  readonly dropPages: DropPages | undefined
  readonly #syncs: DeviceSyncs | null
  readonly #cachedPagesOf: CachedPagesOf | undefined
  readonly #fileMode: number
  readonly #directoryMode: number
  /** Directory syncs in progress, by path. */
  readonly #directorySyncs = new Map<string, CoalescedTask>()

  constructor({ syncs, dropPages, cachedPagesOf, permissions = 0o777 }: NodeFileSystemOptions = {}) {
    this.#syncs = syncs ?? null
    this.dropPages = dropPages
    this.#cachedPagesOf = cachedPagesOf
    this.#fileMode = FILE_MODE & permissions
    this.#directoryMode = permissions
  }

  get queuesSyncs(): boolean {
    return this.#syncs !== null
  }

  expectBlocking(forMs: number): void {
    inlineIo.expectBlocking(forMs)
    LOOKUP_IO.expectBlocking(forMs)
  }

  open(path: string, options: OpenOptions = {}): Promise<FileHandle> {
    const open = (): Promise<FileHandle> =>
      this.#open(path, openFlags(options), options.syncsSeparately === true ? null : this.#syncs)
    if (options.isDirect === true && fs.constants.O_DIRECT !== undefined) return openDirect(path, options).catch(open)
    return windowsRenames?.open(path, open) ?? open()
  }

  async readDirectory(path: string): Promise<string[]> {
    const names = await inlineIo.run(
      () => fs.readdirSync(path),
      () => fs.promises.readdir(path),
    )
    return names.sort()
  }

  makeDirectory(path: string): Promise<void> {
    const options = { recursive: true, mode: this.#directoryMode }
    return inlineIo.run(
      () => void fs.mkdirSync(path, options),
      () => promisified((done) => fs.mkdir(path, options, (error) => done(error))),
    )
  }

  readonly remove: FileSystem['remove'] = (path) => fs.promises.unlink(path)
  readonly removeDirectory: FileSystem['removeDirectory'] = (path) =>
    fs.promises.rm(path, { recursive: true, force: true })

  rename(from: string, to: string): Promise<void> {
    const rename = (): Promise<void> =>
      inlineIo.run(
        () => fs.renameSync(from, to),
        () => promisified((done) => fs.rename(from, to, done)),
      )
    return windowsRenames?.rename(to, rename) ?? rename()
  }

  readFile(path: string): Promise<Buffer> {
    return inlineIo.run(
      () => fs.readFileSync(path),
      () => fs.promises.readFile(path),
    )
  }

  exists(path: string): Promise<boolean> {
    return inlineIo.run(
      () => fs.existsSync(path),
      () => new Promise((resolve) => fs.access(path, (error) => resolve(error === null))),
    )
  }

  async size(path: string): Promise<number> {
    const stats = await inlineIo.run(
      () => fs.statSync(path),
      () => fs.promises.stat(path),
    )
    return stats.size
  }

  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = path + TEMPORARY_SUFFIX
    const file = await this.#open(temporary, fs.constants.O_CREAT | fs.constants.O_TRUNC | fs.constants.O_RDWR)
    try {
      if (bytes.length <= INLINE_BYTES_MAX && !file.writesBlock) file.writeSync([bytes], 0)
      else await file.write([bytes], 0)
      await file.datasync()
    } catch (error) {
      // Remove the incomplete file to free its disk space.
      await fs.promises.unlink(temporary).catch(() => undefined)
      throw error
    } finally {
      await file.close()
    }
    await this.rename(temporary, path)
    await this.syncDirectory(dirname(path))
  }

  /**
   * Syncs a directory. Calls that arrive during a sync of the same directory share the next sync. This matters when
   * 1,000 new partitions are created in one directory.
   */
  async syncDirectory(path: string): Promise<void> {
    const syncs = this.#directorySyncs.getOrInsertComputed(
      path,
      () => new CoalescedTask(() => this.#fsyncDirectory(path)),
    )
    try {
      await syncs.run()
    } finally {
      if (!syncs.isRunning) this.#directorySyncs.delete(path)
    }
  }

  async space(path: string): Promise<DiskSpace | null> {
    // `bsize` is the preferred size of a transfer, which differs on virtiofs. Older Node versions report nothing else.
    const { bsize, frsize = bsize, blocks, bavail } = await fs.promises.statfs(path)
    // Some virtual file systems report 0.
    return blocks === 0 ? null : { freeBytes: bavail * frsize, totalBytes: blocks * frsize }
  }

  async #open(path: string, flags: number, syncs: DeviceSyncs | null = this.#syncs): Promise<FileHandle> {
    const descriptor = await inlineIo.run(
      () => fs.openSync(path, flags, this.#fileMode),
      () => openInPool(path, flags, this.#fileMode),
    )
    return new NodeFileHandle(path, descriptor, syncs, this.#cachedPagesOf?.(descriptor))
  }

  async #fsyncDirectory(path: string): Promise<void> {
    // Windows cannot sync a directory and does not need to.
    if (IS_WINDOWS) return
    const directory = await this.#open(path, fs.constants.O_RDONLY)
    try {
      await directory.datasync()
    } finally {
      await directory.close()
    }
  }
}

const FILE_MODE = 0o644

function openInPool(path: string, flags: number, mode?: number): Promise<number> {
  return promisified((done) => fs.open(path, flags, mode, done))
}

function openFlags(options: OpenOptions): number {
  if (options.readonly === true) return fs.constants.O_RDONLY
  return fs.constants.O_RDWR | (options.create === true ? fs.constants.O_CREAT : 0)
}

class NodeFileHandle implements FileHandle {
  readonly path: string
  readonly cachedPages: CachedPages | undefined
  readonly #descriptor: number
  readonly #syncs: DeviceSyncs | null
  protected readonly writeBytesMax: number = WRITE_BYTES_MAX
  /** The function that syncs this file, chosen at the first sync; null before it. */
  #sync: Sync | null = null

  constructor(path: string, descriptor: number, syncs: DeviceSyncs | null, cachedPages?: CachedPages) {
    this.path = path
    this.cachedPages = cachedPages
    this.#descriptor = descriptor
    this.#syncs = syncs
  }

  async read(buffer: Uint8Array, position: number): Promise<number> {
    let filled = 0
    while (filled < buffer.length) {
      const count = await this.#readSome(buffer, filled, position + filled)
      if (count === 0) break
      filled += count
    }
    return filled
  }

  readSmall(buffer: Uint8Array, position: number): Promise<number> {
    return LOOKUP_IO.run(
      () => fs.readSync(this.#descriptor, buffer, 0, buffer.length, position),
      () => this.read(buffer, position),
    )
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    let remaining = buffers
    let at = position
    while (remaining.length > 0) {
      const written = await this.#writeSome(firstBytesOf(remaining, this.writeBytesMax), at)
      at += written
      remaining = dropWritten(remaining, written)
    }
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    inlineIo.timeWrite(() => {
      let remaining = buffers
      let at = position
      while (remaining.length > 0) {
        const written = fs.writevSync(this.#descriptor, remaining, at)
        at += written
        remaining = dropWritten(remaining, written)
      }
    })
  }

  get writesBlock(): boolean {
    return inlineIo.writesBlock
  }

  datasync(): Promise<void> {
    this.#sync ??= this.#chooseSync()
    return this.#sync()
  }

  #chooseSync(): Sync {
    const syncs = this.#syncs
    const fdatasync: Sync = () => promisified((done) => fs.fdatasync(this.#descriptor, done))
    // A link or a mount point may lead to another device, which the shared sync does not cover.
    if (syncs === null || fs.fstatSync(this.#descriptor).dev !== syncs.device) return fdatasync
    return syncs.queue.register(fdatasync)
  }

  truncate(length: number): Promise<void> {
    return promisified((done) => fs.ftruncate(this.#descriptor, length, done))
  }

  async size(): Promise<number> {
    return (await promisified<fs.Stats>((done) => fs.fstat(this.#descriptor, done))).size
  }

  close(): Promise<void> {
    return inlineIo.run(
      () => fs.closeSync(this.#descriptor),
      () => promisified((done) => fs.close(this.#descriptor, done)),
    )
  }

  #readSome(buffer: Uint8Array, start: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      fs.read(this.#descriptor, buffer, start, buffer.length - start, position, (error, count) =>
        error ? reject(error) : resolve(count),
      )
    })
  }

  #writeSome(buffers: readonly Uint8Array[], position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      fs.writev(this.#descriptor, buffers, position, (error, count) => (error ? reject(error) : resolve(count)))
    })
  }
}

declare const WebAssembly: { Memory: new (options: { initial: number }) => { buffer: ArrayBuffer } }

/** The memory of WebAssembly begins at a page boundary, unlike that of a Buffer. */
const WASM_PAGE_BYTES = 64 * 1024

/** A file whose writes bypass the page cache. */
class DirectFileHandle extends NodeFileHandle {
  protected override readonly writeBytesMax: number = Number.POSITIVE_INFINITY

  override get writesBlock(): boolean {
    return true
  }

  allocate(sizeBytes: number): Buffer {
    const { buffer } = new WebAssembly.Memory({ initial: Math.ceil(sizeBytes / WASM_PAGE_BYTES) })
    return Buffer.from(buffer, 0, sizeBytes)
  }
}

/** A direct file with `O_DSYNC`, whose writes are durable when they resolve. That saves a call per write. */
class WriteThroughFileHandle extends DirectFileHandle {
  override async datasync(): Promise<void> {}
}

/** Rejects if the file system does not support direct I/O, which some report only at the first transfer. */
async function openDirect(path: string, options: OpenOptions): Promise<FileHandle> {
  const flags = openFlags(options) | fs.constants.O_DIRECT
  // A file system may accept `O_DSYNC` and not sync: FUSE leaves the flag of a direct write to its server.
  const file = isOnKnownFileSystem(path)
    ? new WriteThroughFileHandle(path, await openInPool(path, flags | fs.constants.O_DSYNC), null)
    : new DirectFileHandle(path, await openInPool(path, flags), null)
  try {
    await file.read(file.allocate(4096), 0)
    return file
  } catch (error) {
    await file.close()
    throw error
  }
}

function promisified<Result = void>(
  start: (done: (error: Error | null, result?: Result) => void) => void,
): Promise<Result> {
  return new Promise((resolve, reject) => start((error, result) => (error ? reject(error) : resolve(result as Result))))
}

function firstBytesOf(buffers: readonly Uint8Array[], bytesMax: number): readonly Uint8Array[] {
  let remainingBytes = bytesMax
  for (const [index, buffer] of buffers.entries()) {
    if (buffer.length <= remainingBytes) {
      remainingBytes -= buffer.length
      continue
    }
    const head = buffers.slice(0, index)
    if (remainingBytes > 0) head.push(buffer.subarray(0, remainingBytes))
    return head
  }
  return buffers
}

/** The buffers that remain after a partial write. */
function dropWritten(buffers: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let skip = written
  for (const [index, buffer] of buffers.entries()) {
    if (skip < buffer.length) {
      const remaining = buffers.slice(index)
      remaining[0] = buffer.subarray(skip)
      return remaining
    }
    skip -= buffer.length
  }
  return []
}

function bootId(): string {
  try {
    return fs.readFileSync(BOOT_ID_FILE, 'latin1').trim()
  } catch {
    return ''
  }
}
