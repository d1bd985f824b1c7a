/**
 * Simulates, on real files, a disk that hangs and then loses its unsynced data. Used by `FaultyFileSystem`.
 *
 * While the disk hangs, no sync completes. When the hang ends, write-back fails: the unsynced bytes that were appended
 * to each open file turn into zeros. As on Linux, the next sync of each such file reports the error, and so does the
 * next shared sync (`syncfs`). Later syncs succeed. After the first hang begins, all syncs go through the broker's real
 * `SyncQueue`.
 */

import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import type { FileHandle } from '../../storage/file-system.ts'
import { type Sync, SyncQueue, type SyncQueueOptions } from '../../storage/sync-queue.ts'

/** These limits are low so that shared syncs occur even with the few partitions of a failure test. */
const QUEUE_LIMITS = { separateCountMax: 2, sharedCountMin: 2 }

export class HangingDisk {
  readonly #queue: SyncQueue
  readonly #files = new Set<HangingFile>()
  /** Resolves when the current hang ends. Null if the disk is not hanging. */
  #hang: PromiseWithResolvers<void> | null = null
  #hasHung = false
  #hasUnreportedError = false

  constructor(logger: SyncQueueOptions['logger']) {
    this.#queue = new SyncQueue({ ...QUEUE_LIMITS, syncAll: () => this.#syncAll(), clock: SYSTEM_CLOCK, logger })
  }

  hang(): void {
    this.#hang ??= Promise.withResolvers()
    this.#hasHung = true
  }

  /** Ends a hang with a failed write-back. Does nothing if the disk does not hang. */
  endHangWithFailure(): void {
    if (this.#hang === null) return
    for (const file of this.#files) file.loseUnsynced()
    this.#hasUnreportedError = true
    this.#hang.resolve()
    this.#hang = null
  }

  /** Resolves as soon as the disk is not hanging. */
  async whenResponsive(): Promise<void> {
    await this.#hang?.promise
  }

  /** Wraps an open file so that hangs and failed write-backs affect it. */
  async wrapFile(handle: FileHandle): Promise<FileHandle> {
    const syncSeparately: Sync = async () => {
      await this.whenResponsive()
      file.throwUnreportedLoss()
      await file.writeBack()
    }
    const queued = this.#queue.register(syncSeparately)
    const sync: Sync = () => (this.#hasHung ? queued() : syncSeparately())
    const file: HangingFile = new HangingFile(handle, await handle.size(), sync, () => this.#files.delete(file))
    this.#files.add(file)
    return file
  }

  async #syncAll(): Promise<boolean> {
    await this.whenResponsive()
    if (this.#hasUnreportedError) {
      this.#hasUnreportedError = false
      throw writeBackError('syncfs', '/')
    }
    await Promise.all([...this.#files].filter((file) => file.awaitsSync).map((file) => file.writeBack()))
    return true
  }
}

class HangingFile implements FileHandle {
  readonly #handle: FileHandle
  readonly #sync: Sync
  readonly #onClose: () => void
  #sizeBytes: number
  /** The number of leading bytes that have been written back to the real disk. A failure does not affect them. */
  #writtenBackBytes: number
  #pendingSyncCount = 0
  #hasUnreportedLoss = false

  constructor(handle: FileHandle, sizeBytes: number, sync: Sync, onClose: () => void) {
    this.#handle = handle
    this.#sizeBytes = sizeBytes
    this.#writtenBackBytes = sizeBytes
    this.#sync = sync
    this.#onClose = onClose
  }

  get path(): string {
    return this.#handle.path
  }

  get awaitsSync(): boolean {
    return this.#pendingSyncCount > 0
  }

  read(buffer: Uint8Array, position: number): Promise<number> {
    return this.#handle.read(buffer, position)
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    await this.#handle.write(buffers, position)
    this.#recordWrite(buffers, position)
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    this.#handle.writeSync(buffers, position)
    this.#recordWrite(buffers, position)
  }

  async datasync(): Promise<void> {
    this.#pendingSyncCount++
    try {
      await this.#sync()
    } finally {
      this.#pendingSyncCount--
    }
  }

  truncate(length: number): Promise<void> {
    this.#sizeBytes = length
    this.#writtenBackBytes = Math.min(this.#writtenBackBytes, length)
    return this.#handle.truncate(length)
  }

  size(): Promise<number> {
    return this.#handle.size()
  }

  close(): Promise<void> {
    this.#onClose()
    return this.#handle.close()
  }

  writeBack(): Promise<void> {
    this.#writtenBackBytes = this.#sizeBytes
    return this.#handle.datasync()
  }

  loseUnsynced(): void {
    if (this.#writtenBackBytes === this.#sizeBytes) return
    this.#handle.writeSync([Buffer.alloc(this.#sizeBytes - this.#writtenBackBytes)], this.#writtenBackBytes)
    this.#writtenBackBytes = this.#sizeBytes
    this.#hasUnreportedLoss = true
  }

  /** Throws EIO if unsynced data was lost and no sync has reported that yet. */
  throwUnreportedLoss(): void {
    if (!this.#hasUnreportedLoss) return
    this.#hasUnreportedLoss = false
    throw writeBackError('fdatasync', this.path)
  }

  #recordWrite(buffers: readonly Uint8Array[], position: number): void {
    const endPosition = buffers.reduce((end, { length }) => end + length, position)
    this.#sizeBytes = Math.max(this.#sizeBytes, endPosition)
  }
}

function writeBackError(syscall: string, path: string): Error {
  return Object.assign(new Error(`EIO: ${syscall} '${path}'`), { code: 'EIO', syscall, path })
}
