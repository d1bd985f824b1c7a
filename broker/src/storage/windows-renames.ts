/**
 * Gives Windows the rename of POSIX. Windows refuses to rename onto an open file, or to rename a directory with one.
 *
 * This process's handles of the target are closed for the rename, and open the new file at their next use. Others, such
 * as those of a virus scanner or those that are being closed, are waited for.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type FileHandle, fileErrorCode } from './file-system.ts'

const BUSY_CODES: readonly unknown[] = ['EPERM', 'EACCES', 'EBUSY']
const RETRY_MS = 20
const ATTEMPTS_MAX = 500

/** The users of one path. */
interface PathUse {
  readonly handles: Set<ReopeningHandle>
  readonly operations: Set<Promise<unknown>>
  renaming: Promise<unknown> | null
}

export class WindowsRenames {
  readonly #uses = new Map<string, PathUse>()

  async open(path: string, open: () => Promise<FileHandle>): Promise<FileHandle> {
    const use = this.#useOf(path)
    const handle = new ReopeningHandle(path, use, open, () => this.#forgetIfUnused(path))
    use.handles.add(handle)
    await handle.ensureOpen().catch(async (error: unknown) => {
      await handle.close()
      throw error
    })
    return handle
  }

  async rename(to: string, rename: () => Promise<void>): Promise<void> {
    while (this.#uses.get(to)?.renaming) await this.#uses.get(to)!.renaming
    const use = this.#useOf(to)
    const renamed = Promise.allSettled(use.operations)
      .then(() => Promise.all([...use.handles].map((handle) => handle.release())))
      .then(() => retryWhileBusy(rename))
      .finally(() => {
        use.renaming = null
        this.#forgetIfUnused(to)
      })
    use.renaming = renamed.catch(() => undefined)
    await renamed
  }

  #useOf(path: string): PathUse {
    return this.#uses.getOrInsert(path, { handles: new Set(), operations: new Set(), renaming: null })
  }

  #forgetIfUnused(path: string): void {
    const use = this.#uses.get(path)
    if (use?.handles.size === 0 && use.renaming === null) this.#uses.delete(path)
  }
}

async function retryWhileBusy(rename: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await rename()
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !BUSY_CODES.includes(fileErrorCode(error))) throw error
      await sleep(RETRY_MS)
    }
  }
}

class ReopeningHandle implements FileHandle {
  readonly path: string
  readonly #use: PathUse
  readonly #open: () => Promise<FileHandle>
  readonly #onClosed: () => void
  #opening: Promise<FileHandle> | null = null
  #file: FileHandle | null = null

  constructor(path: string, use: PathUse, open: () => Promise<FileHandle>, onClosed: () => void) {
    this.path = path
    this.#use = use
    this.#open = open
    this.#onClosed = onClosed
  }

  readonly read: FileHandle['read'] = (buffer, position) => this.#run((file) => file.read(buffer, position))
  readonly write: FileHandle['write'] = (buffers, position) => this.#run((file) => file.write(buffers, position))
  readonly datasync: FileHandle['datasync'] = () => this.#run((file) => file.datasync())
  readonly truncate: FileHandle['truncate'] = (length) => this.#run((file) => file.truncate(length))
  readonly size: FileHandle['size'] = () => this.#run((file) => file.size())

  get writesBlock(): boolean {
    return this.#file?.writesBlock ?? true
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    if (this.#file === null) throw Object.assign(new Error(`${this.path} was replaced`), { code: 'EBADF' })
    this.#file.writeSync(buffers, position)
  }

  ensureOpen(): Promise<void> {
    return this.#run(async () => undefined)
  }

  /** Closes the file until its next use. */
  async release(): Promise<void> {
    const file = this.#file
    this.#file = this.#opening = null
    await file?.close()
  }

  async close(): Promise<void> {
    this.#use.handles.delete(this)
    this.#onClosed()
    await this.release()
  }

  async #run<Result>(operation: (file: FileHandle) => Promise<Result>): Promise<Result> {
    const use = this.#use
    while (use.renaming !== null) await use.renaming
    this.#opening ??= this.#open()
    const running = this.#opening.then((file) => {
      this.#file = file
      return operation(file)
    })
    use.operations.add(running)
    return await running.finally(() => use.operations.delete(running))
  }
}
