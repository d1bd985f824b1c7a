/**
 * Makes everything durable that was written to the file system of one directory, with one call of `syncfs`.
 *
 * Used only where `syncfs` reports every loss: on ext4 and XFS, from Linux 5.17. It reports failed write-back of file data since
 * 5.8 (commit 735e4ae5ba28), but discarded the result of the journal commit until 5.17 (5679897eb104; 2d86293c7075 for XFS).
 * Network file systems and overlays do not pass errors on.
 */
import * as fs from 'node:fs'
import { release } from 'node:os'

/** Calls `syncfs` of the C library, outside the main thread. @returns false if it cannot be called here. */
export type SyncFileSystem = (descriptor: number) => Promise<boolean>

export interface SharedSync {
  /** Number of the device that it makes durable. */
  readonly device: number
  /** @returns false if it cannot be done. */
  syncAll(): Promise<boolean>
}

const OLDEST_KERNEL = { major: 5, minor: 17 }
/** Numbers of ext4 and XFS in `statfs`. */
export const FILE_SYSTEMS: ReadonlySet<number> = new Set([0xef53, 0x58465342])

/** Call it before anything is written there. @returns null if the platform or the file system does not fit. */
export function openSharedSync(folder: string, syncFileSystem: SyncFileSystem): SharedSync | null {
  if (process.platform !== 'linux' || !reportsAllSyncErrors(release())) return null
  if (!FILE_SYSTEMS.has(fs.statfsSync(folder).type)) return null
  // Stays open for the life of the process: it reports errors that occur from this point on.
  const descriptor = fs.openSync(folder, fs.constants.O_RDONLY)
  return {
    device: fs.fstatSync(descriptor).dev,
    syncAll: async () => {
      if (!(await syncFileSystem(descriptor))) return false
      // Without a journal ext4 writes the sizes of files after it has flushed the cache of the disk.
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
