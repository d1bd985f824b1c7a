/**
 * A file system wrapper that injects disk faults under a running broker. The disk can be full, be slow or hang, and its
 * syncs, writes and reads can fail.
 *
 * With no fault active, all calls pass through unchanged. The wrapper passes the suite in file-system-conformance.ts.
 */
import { setTimeout } from 'node:timers/promises'
import type { DiskSpace, FileHandle, FileSystem, OpenOptions } from '../../storage/file-system.ts'
import type { SyncQueueOptions } from '../../storage/sync-queue.ts'
import { HangingDisk } from './hanging-disk.ts'

/** The active faults. */
export interface DiskFaults {
  /** Limits the faults to files whose path contains this string. Default: all files. */
  readonly only?: string
  /** Creating or growing a file fails with ENOSPC. */
  readonly isFull?: boolean
  /** No file can be opened: EMFILE. */
  readonly hasNoHandles?: boolean
  /** `datasync` and `syncDirectory` fail with EIO. */
  readonly syncFails?: boolean
  /**
   * Syncs succeed immediately without effect, as on a disk whose cache ignores flushes. No durability guarantee holds.
   */
  readonly syncLies?: boolean
  /** Extra latency of each sync, ms. */
  readonly syncDelayMs?: number
  /**
   * Syncs of all files hang. When this fault ends, unsynced bytes are lost and the error is reported once. See
   * {@link HangingDisk}.
   */
  readonly hangs?: boolean
  /** Writes fail with EIO. */
  readonly writeFails?: boolean
  /** Reads fail with EIO. */
  readonly readFails?: boolean
}

const NO_LOGGER: SyncQueueOptions['logger'] = { info: () => undefined, warn: () => undefined }

export class FaultyFileSystem implements FileSystem {
  readonly #disk: FileSystem
  readonly #hanging: HangingDisk
  #faults: DiskFaults = {}

  /** @param logger receives the messages of the sync queue that a hanging disk uses. */
  constructor(disk: FileSystem, logger: SyncQueueOptions['logger'] = NO_LOGGER) {
    this.#disk = disk
    this.#hanging = new HangingDisk(logger)
  }

  /** Replaces the active faults. Pass `{}` to clear them all. */
  setFaults(faults: DiskFaults): void {
    this.#faults = faults
    if (faults.hangs === true) this.#hanging.hang()
    else this.#hanging.endHangWithFailure()
  }

  async open(path: string, options: OpenOptions = {}): Promise<FileHandle> {
    this.refuseHandle(path)
    if (options.create === true && !(await this.#disk.exists(path))) this.refuseGrowth(path)
    const file = await this.#disk.open(path, options)
    return new FaultyHandle(this, await this.#hanging.wrapFile(file))
  }

  readDirectory(path: string): Promise<string[]> {
    return this.#disk.readDirectory(path)
  }

  async makeDirectory(path: string): Promise<void> {
    if (!(await this.#disk.exists(path))) this.refuseGrowth(path)
    await this.#disk.makeDirectory(path)
  }

  remove(path: string): Promise<void> {
    return this.#disk.remove(path)
  }

  removeDirectory(path: string): Promise<void> {
    return this.#disk.removeDirectory(path)
  }

  rename(from: string, to: string): Promise<void> {
    return this.#disk.rename(from, to)
  }

  exists(path: string): Promise<boolean> {
    return this.#disk.exists(path)
  }

  size(path: string): Promise<number> {
    return this.#disk.size(path)
  }

  async readFile(path: string): Promise<Buffer> {
    this.refuseHandle(path)
    this.refuseRead(path)
    return this.#disk.readFile(path)
  }

  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    this.refuseHandle(path)
    this.refuseWrite(path)
    this.refuseGrowth(path)
    await this.beforeSync(path)
    await this.#hanging.whenResponsive()
    await this.#disk.writeFileAtomic(path, bytes)
  }

  async syncDirectory(path: string): Promise<void> {
    this.refuseHandle(path)
    await this.beforeSync(path)
    if (this.syncLies(path)) return
    await this.#hanging.whenResponsive()
    await this.#disk.syncDirectory(path)
  }

  /** Reports the underlying disk's space, with none free while the disk-full fault is active. */
  async space(path: string): Promise<DiskSpace | null> {
    const space = (await this.#disk.space?.(path)) ?? null
    return space === null || this.#faults.isFull !== true ? space : { ...space, freeBytes: 0 }
  }

  /** Applies the `syncDelayMs` and `syncFails` faults to a sync: waits, and then throws EIO if syncs fail. */
  async beforeSync(path: string): Promise<void> {
    if (!this.#affects(path)) return
    const { syncDelayMs = 0 } = this.#faults
    if (syncDelayMs > 0) await setTimeout(syncDelayMs)
    if (this.#faults.syncFails === true) throw fileError('EIO', 'fdatasync', path)
  }

  /** Whether a sync of this path must report success without syncing anything. */
  syncLies(path: string): boolean {
    return this.#affects(path) && this.#faults.syncLies === true
  }

  /** Throws ENOSPC while the disk is full. */
  refuseGrowth(path: string): void {
    if (this.#affects(path) && this.#faults.isFull === true) throw fileError('ENOSPC', 'write', path)
  }

  /** Throws EMFILE while the `hasNoHandles` fault is active. */
  refuseHandle(path: string): void {
    if (this.#affects(path) && this.#faults.hasNoHandles === true) throw fileError('EMFILE', 'open', path)
  }

  /** Throws EIO while writes fail. */
  refuseWrite(path: string): void {
    if (this.#affects(path) && this.#faults.writeFails === true) throw fileError('EIO', 'write', path)
  }

  /** Throws EIO while reads fail. */
  refuseRead(path: string): void {
    if (this.#affects(path) && this.#faults.readFails === true) throw fileError('EIO', 'read', path)
  }

  #affects(path: string): boolean {
    return this.#faults.only === undefined || path.includes(this.#faults.only)
  }
}

/** A file handle that injects the active faults. Logs are append-only, so every write counts as growing the file. */
class FaultyHandle implements FileHandle {
  readonly #fileSystem: FaultyFileSystem
  readonly #file: FileHandle

  constructor(fileSystem: FaultyFileSystem, file: FileHandle) {
    this.#fileSystem = fileSystem
    this.#file = file
  }

  get path(): string {
    return this.#file.path
  }

  async read(buffer: Uint8Array, position: number): Promise<number> {
    this.#fileSystem.refuseRead(this.path)
    return this.#file.read(buffer, position)
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    this.#fileSystem.refuseWrite(this.path)
    this.#fileSystem.refuseGrowth(this.path)
    await this.#file.write(buffers, position)
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    this.#fileSystem.refuseWrite(this.path)
    this.#fileSystem.refuseGrowth(this.path)
    this.#file.writeSync(buffers, position)
  }

  async datasync(): Promise<void> {
    await this.#fileSystem.beforeSync(this.path)
    if (this.#fileSystem.syncLies(this.path)) return
    await this.#file.datasync()
  }

  truncate(length: number): Promise<void> {
    return this.#file.truncate(length)
  }

  size(): Promise<number> {
    return this.#file.size()
  }

  close(): Promise<void> {
    return this.#file.close()
  }
}

function fileError(code: string, syscall: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${syscall} '${path}'`), { code, syscall, path })
}
