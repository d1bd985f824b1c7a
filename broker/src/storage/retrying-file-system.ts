/**
 * A file system wrapper. If a call fails for lack of file handles or memory, it is retried until it succeeds.
 *
 * EMFILE, ENFILE and ENOMEM do not indicate a disk fault. The call had no effect and succeeds once other files are
 * closed. Without the retries, these errors would count as disk errors and fail healthy replicas.
 *
 * Calls on open files need no new handle and are not retried. A call whose `fdatasync` failed is not retried either,
 * because the kernel reports that error only once and a retry would hide the loss.
 */

import { exponentialDelayMs } from '@stratalog/proto/waiting'
import { sleepOn } from '../runtime/clock.ts'
import { type DiskSpace, type FileSystem, type Shortage, shortageOf } from './file-system.ts'

export interface RetryingFileSystemOptions {
  readonly fileSystem: FileSystem
  readonly clock: { schedule(delayMs: number, task: () => void): unknown }
  /** Closes files that are open but unused. Called before each retry. */
  readonly closeUnusedFiles: () => void
  /**
   * Called with the shortage and its error when the first call starts to retry, and with null when no call is retrying
   * any more.
   */
  readonly onShortage: (shortage: Exclude<Shortage, 'disk'> | null, error: unknown) => void
}

const BACKOFF = { initialMs: 10, maxMs: 500 }

export class RetryingFileSystem implements FileSystem {
  readonly #options: RetryingFileSystemOptions
  readonly #fileSystem: FileSystem
  #waitingCount = 0
  #isClosing = false

  constructor(options: RetryingFileSystemOptions) {
    this.#options = options
    this.#fileSystem = options.fileSystem
  }

  /** Identifies the host's current boot; empty if unknown. */
  get boot(): string {
    return this.#fileSystem.boot ?? ''
  }

  get queuesSyncs(): boolean {
    return this.#fileSystem.queuesSyncs ?? false
  }

  get dropPages(): FileSystem['dropPages'] {
    return this.#fileSystem.dropPages
  }

  /** Ends the retries, so that a shutdown cannot hang. */
  close(): void {
    this.#isClosing = true
  }

  readonly open: FileSystem['open'] = (path, options) => this.#retrying(() => this.#fileSystem.open(path, options))
  readonly readDirectory: FileSystem['readDirectory'] = (path) =>
    this.#retrying(() => this.#fileSystem.readDirectory(path))
  readonly makeDirectory: FileSystem['makeDirectory'] = (path) =>
    this.#retrying(() => this.#fileSystem.makeDirectory(path))
  readonly remove: FileSystem['remove'] = (path) => this.#retrying(() => this.#fileSystem.remove(path))
  readonly removeDirectory: FileSystem['removeDirectory'] = (path) =>
    this.#retrying(() => this.#fileSystem.removeDirectory(path))
  readonly rename: FileSystem['rename'] = (from, to) => this.#retrying(() => this.#fileSystem.rename(from, to))
  readonly exists: FileSystem['exists'] = (path) => this.#fileSystem.exists(path)
  readonly size: FileSystem['size'] = (path) => this.#retrying(() => this.#fileSystem.size(path))
  readonly readFile: FileSystem['readFile'] = (path) => this.#retrying(() => this.#fileSystem.readFile(path))
  readonly writeFileAtomic: FileSystem['writeFileAtomic'] = (path, bytes) =>
    this.#retrying(() => this.#fileSystem.writeFileAtomic(path, bytes))
  readonly syncDirectory: FileSystem['syncDirectory'] = (path) =>
    this.#retrying(() => this.#fileSystem.syncDirectory(path))

  async space(path: string): Promise<DiskSpace | null> {
    return (await this.#fileSystem.space?.(path)) ?? null
  }

  async #retrying<T>(operation: () => Promise<T>): Promise<T> {
    try {
      return await operation()
    } catch (error) {
      if (!this.#shouldRetry(error)) throw error
      return await this.#retryWithBackoff(operation, error)
    }
  }

  async #retryWithBackoff<T>(operation: () => Promise<T>, firstError: unknown): Promise<T> {
    const { clock, closeUnusedFiles, onShortage } = this.#options
    if (++this.#waitingCount === 1) onShortage(shortageOf(firstError) === 'memory' ? 'memory' : 'files', firstError)
    try {
      for (let failureCount = 1; ; failureCount++) {
        closeUnusedFiles()
        await sleepOn(clock, exponentialDelayMs(failureCount, BACKOFF))
        try {
          return await operation()
        } catch (error) {
          if (!this.#shouldRetry(error)) throw error
        }
      }
    } finally {
      if (--this.#waitingCount === 0) onShortage(null, null)
    }
  }

  #shouldRetry(error: unknown): boolean {
    const shortage = shortageOf(error)
    return !this.#isClosing && shortage !== null && shortage !== 'disk' && !isFailedSync(error)
  }
}

function isFailedSync(error: unknown): boolean {
  return error instanceof Error && 'syscall' in error && error.syscall === 'fdatasync'
}
