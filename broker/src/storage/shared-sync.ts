/**
 * Syncs all data on the file system of one directory with a single `syncfs` call.
 *
 * Used only where `syncfs` reports every write error: on ext4 and XFS, from Linux 5.17. Since 5.8, `syncfs` has
 * reported failed write-back of file data (commit 735e4ae5ba28). Until 5.17, it discarded the result of the journal
 * commit (5679897eb104; 2d86293c7075 for XFS). Network and overlay file systems do not propagate errors.
 */
import * as fs from 'node:fs'
import { release } from 'node:os'
import { isOnKnownFileSystem } from './known-file-systems.ts'

/**
 * Calls the C library's `syncfs` off the main thread.
 * @returns false if it is not available.
 */
export type SyncFileSystem = (descriptor: number) => Promise<boolean>

export interface SharedSync {
  /** Device number of the file system that is synced. */
  readonly device: number
  /** @returns false if `syncfs` is not available. */
  syncAll(): Promise<boolean>
}

const OLDEST_KERNEL = { major: 5, minor: 17 }

/**
 * Must be called before anything is written to the directory.
 * @returns null on an unsupported platform or file system.
 */
export function openSharedSync(directory: string, syncFileSystem: SyncFileSystem): SharedSync | null {
  if (!isOnKnownFileSystem(directory) || !reportsAllSyncErrors(release())) return null
  // Kept open for the life of the process, because a descriptor reports only errors that occur after it was opened.
  const descriptor = fs.openSync(directory, fs.constants.O_RDONLY)
  return {
    device: fs.fstatSync(descriptor).dev,
    syncAll: async () => {
      if (!(await syncFileSystem(descriptor))) return false
      // Without a journal, ext4 writes file sizes after it has flushed the disk cache, so a second flush is needed.
      await new Promise<void>((resolve, reject) =>
        fs.fdatasync(descriptor, (error) => (error === null ? resolve() : reject(error))),
      )
      return true
    },
  }
}

/** Whether `syncfs` of a Linux release, as `uname -r` prints it, reports both write-back errors and journal errors. */
export function reportsAllSyncErrors(kernelRelease: string): boolean {
  const [major = 0, minor = 0] = kernelRelease.split('.').map((part) => Number.parseInt(part, 10))
  return major > OLDEST_KERNEL.major || (major === OLDEST_KERNEL.major && minor >= OLDEST_KERNEL.minor)
}
