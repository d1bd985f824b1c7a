/**
 * Real files that lose unsynced data on a simulated power loss, for broker processes in failure tests.
 *
 * ```
 *  write, truncate ─> changes in memory ──datasync──> the real file
 *  create, rename, remove ─> applied immediately, with an undo journal ──syncDirectory──> journal dropped
 *  powerLoss ─> a prefix of each file's changes is written and the next one is torn; a suffix of the journal is undone
 * ```
 * Invariant: the real files contain only synced data. A killed process therefore loses its unsynced writes, as in a
 * power loss, but it loses no directory entries.
 *
 * Invariant: no operation settles after `powerLoss` has begun, so no write is acknowledged after the power loss.
 *
 * Directory entries follow strict POSIX: they become durable by syncing the directory, not the file. The journal
 * commits in order, as in real file systems. Passes the suite in file-system-conformance.ts.
 */
import { link, mkdir, rename, rm, unlink } from 'node:fs/promises'
import { dirname, join, sep } from 'node:path'
import type { FileHandle, FileSystem, OpenOptions } from '../../storage/file-system.ts'
import { NodeFileSystem } from '../../storage/node-file-system.ts'
import { LossyFile } from './lossy-file.ts'

/** The data lost in a power loss. */
export interface PowerLossReport {
  /** Number of unsynced writes and truncations that were lost. */
  readonly lostChangeCount: number
  readonly lostBytes: number
  /** Files whose first lost write was partially applied. */
  readonly tornPaths: readonly string[]
  /** Number of creations, renames and removals that were undone. */
  readonly undoneNameCount: number
}

/** A creation, rename or removal of a directory entry that is not durable yet. */
interface DirectoryChange {
  /** Syncing any of these directories makes the change durable. */
  readonly directories: readonly string[]
  undo(): Promise<void>
  /** Called when the change is durable, to delete what was kept for undoing it. */
  commit(): Promise<void>
}

const NEVER: Promise<never> = new Promise(() => {})

export class LossyFileSystem implements FileSystem {
  readonly #disk: FileSystem = new NodeFileSystem()
  /** The directory that holds removed and replaced files until their removal is durable. */
  readonly #trashDirectory: string
  readonly #files = new Map<string, LossyFile>()
  #journal: DirectoryChange[] = []
  #trashCount = 0
  #stopped = false

  private constructor(trashDirectory: string) {
    this.#trashDirectory = trashDirectory
  }

  /** @param trashDirectory a dedicated directory on the same disk as the files; its content is deleted */
  static async create(trashDirectory: string): Promise<LossyFileSystem> {
    await rm(trashDirectory, { recursive: true, force: true })
    await mkdir(trashDirectory, { recursive: true })
    return new LossyFileSystem(trashDirectory)
  }

  /**
   * Simulates a power loss. The process must exit immediately afterwards, without closing anything.
   *
   * @param random draws from [0, 1) to decide how much survives.
   */
  async powerLoss(random: () => number): Promise<PowerLossReport> {
    this.#stopped = true
    let lostChangeCount = 0
    let lostBytes = 0
    const tornPaths: string[] = []
    for (const file of new Set(this.#files.values())) {
      const lost = await file.simulatePowerLoss(random)
      lostChangeCount += lost.changeCount
      lostBytes += lost.bytes
      if (lost.isTorn) tornPaths.push(file.path)
    }
    const keptChangeCount = Math.floor(random() * (this.#journal.length + 1))
    const undone = this.#journal.splice(keptChangeCount).reverse()
    for (const change of undone) await change.undo()
    return { lostChangeCount, lostBytes, tornPaths, undoneNameCount: undone.length }
  }

  async open(path: string, options: OpenOptions = {}): Promise<FileHandle> {
    await this.#blockIfStopped()
    const isNew = options.create === true && options.readonly !== true && !(await this.#disk.exists(path))
    let file = this.#files.get(path)
    if (file === undefined || !file.isOpen) {
      // One real handle backs all handles of the file, so it must be writable regardless of the first caller's mode.
      const handle = await this.#disk.open(path, { create: isNew })
      const concurrentlyOpened = this.#files.get(path)
      if (concurrentlyOpened?.isOpen) await handle.close()
      else {
        file = new LossyFile(path, handle, await handle.size(), () => this.#forget(file!))
        this.#files.set(path, file)
      }
      file = this.#files.get(path)!
    }
    if (isNew) this.#addToJournal([dirname(path)], () => rm(path, { force: true }))
    file.retain()
    return new LossyHandle(file, options.readonly === true, () => this.#blockIfStopped())
  }

  async readDirectory(path: string): Promise<string[]> {
    await this.#blockIfStopped()
    return this.#disk.readDirectory(path)
  }

  async makeDirectory(path: string): Promise<void> {
    await this.#blockIfStopped()
    if (await this.#disk.exists(path)) return this.#disk.makeDirectory(path)
    await this.makeDirectory(dirname(path))
    await this.#disk.makeDirectory(path)
    // Undoing the creation also removes any synced files in the directory, because no path would lead to them.
    this.#addToJournal([dirname(path)], () => rm(path, { recursive: true, force: true }))
  }

  async remove(path: string): Promise<void> {
    await this.#blockIfStopped()
    // For a directory, fail with the real file system's error.
    if ((await this.#isDirectory(path)) === true) return unlink(path)
    const trashPath = this.#nextTrashPath()
    await rename(path, trashPath)
    this.#detach(path)
    this.#addToJournal(
      [dirname(path)],
      () => rename(trashPath, path),
      () => rm(trashPath, { force: true }),
    )
  }

  async removeDirectory(path: string): Promise<void> {
    await this.#blockIfStopped()
    if (!(await this.#disk.exists(path))) return
    const trashPath = this.#nextTrashPath()
    await rename(path, trashPath)
    for (const name of [...this.#files.keys()]) if (name.startsWith(path + sep)) this.#detach(name)
    this.#addToJournal(
      [dirname(path)],
      () => rename(trashPath, path),
      () => rm(trashPath, { recursive: true, force: true }),
    )
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#blockIfStopped()
    const replacesFile = (await this.#isDirectory(to)) === false && (await this.#disk.exists(from))
    const trashPath = this.#nextTrashPath()
    // Hard-link the old file first, so that the replacement stays atomic even if the process is killed.
    if (replacesFile) await link(to, trashPath)
    await this.#disk.rename(from, to)
    this.#detach(to)
    for (const [name, file] of [...this.#files]) {
      if (name !== from && !name.startsWith(from + sep)) continue
      this.#files.delete(name)
      file.path = to + name.slice(from.length)
      this.#files.set(file.path, file)
    }
    this.#addToJournal(
      [dirname(from), dirname(to)],
      async () => {
        await rename(to, from)
        if (replacesFile) await rename(trashPath, to)
      },
      async () => {
        if (replacesFile) await rm(trashPath, { force: true })
      },
    )
  }

  async exists(path: string): Promise<boolean> {
    await this.#blockIfStopped()
    return this.#disk.exists(path)
  }

  async size(path: string): Promise<number> {
    await this.#blockIfStopped()
    return this.#files.get(path)?.size ?? this.#disk.size(path)
  }

  async readFile(path: string): Promise<Buffer> {
    const file = await this.open(path, { readonly: true })
    try {
      const bytes = Buffer.alloc(await file.size())
      await file.read(bytes, 0)
      return bytes
    } finally {
      await file.close()
    }
  }

  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    await this.#blockIfStopped()
    await this.#disk.writeFileAtomic(path, bytes)
    this.#detach(path)
    await this.#commit(dirname(path))
    await this.#blockIfStopped()
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#blockIfStopped()
    await this.#disk.syncDirectory(path)
    await this.#commit(path)
    await this.#blockIfStopped()
  }

  #blockIfStopped(): Promise<unknown> {
    return this.#stopped ? NEVER : Promise.resolve()
  }

  /** Returns null if the path does not exist. */
  async #isDirectory(path: string): Promise<boolean | null> {
    if (!(await this.#disk.exists(path))) return null
    return this.#disk.readDirectory(path).then(
      () => true,
      () => false,
    )
  }

  #nextTrashPath(): string {
    return join(this.#trashDirectory, String(this.#trashCount++))
  }

  #addToJournal(
    directories: readonly string[],
    undo: () => Promise<void>,
    commit: () => Promise<void> = async () => {},
  ): void {
    this.#journal.push({ directories, undo, commit })
  }

  async #commit(directory: string): Promise<void> {
    const last = this.#journal.findLastIndex(({ directories }) => directories.includes(directory))
    for (const change of this.#journal.splice(0, last + 1)) await change.commit()
  }

  /** Removes the mapping from a path to its file. Open handles can still use the file. */
  #detach(path: string): void {
    this.#files.get(path)?.markUnlinked()
    this.#files.delete(path)
  }

  #forget(file: LossyFile): void {
    if (this.#files.get(file.path) === file) this.#files.delete(file.path)
  }
}

class LossyHandle implements FileHandle {
  readonly #file: LossyFile
  readonly #readonly: boolean
  readonly #blockIfStopped: () => Promise<unknown>
  #open = true

  constructor(file: LossyFile, isReadonly: boolean, blockIfStopped: () => Promise<unknown>) {
    this.#file = file
    this.#readonly = isReadonly
    this.#blockIfStopped = blockIfStopped
  }

  get path(): string {
    return this.#file.path
  }

  async read(buffer: Uint8Array, position: number): Promise<number> {
    await this.#blockIfStopped()
    this.#assertUsable(false)
    const bytes = await this.#file.read(buffer, position)
    await this.#blockIfStopped()
    return bytes
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    await this.#blockIfStopped()
    this.writeSync(buffers, position)
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    this.#assertUsable(true)
    this.#file.write(Buffer.concat(buffers), position)
  }

  async datasync(): Promise<void> {
    await this.#blockIfStopped()
    this.#assertUsable(false)
    await this.#file.sync()
    await this.#blockIfStopped()
  }

  async truncate(length: number): Promise<void> {
    await this.#blockIfStopped()
    this.#assertUsable(true)
    this.#file.truncate(length)
  }

  async size(): Promise<number> {
    await this.#blockIfStopped()
    this.#assertUsable(false)
    return this.#file.size
  }

  async close(): Promise<void> {
    await this.#blockIfStopped()
    this.#assertUsable(false)
    this.#open = false
    await this.#file.release()
  }

  #assertUsable(isWrite: boolean): void {
    if (this.#open && !(isWrite && this.#readonly)) return
    throw Object.assign(new Error(`EBADF: ${this.#file.path}`), { code: 'EBADF', path: this.#file.path })
  }
}
