/** Recognizes the file systems on which the broker may replace `fdatasync` by a cheaper call. */
import { statfsSync, statSync } from 'node:fs'

/** The `statfs` magic numbers of ext4 and XFS. */
const KNOWN_TYPES: ReadonlySet<number> = new Set([0xef53, 0x58465342])
/** The major number in a device number of Linux. */
const DEVICE_MAJOR_MASK = 0xfff00

/** Whether `path` is on ext4 or XFS of this Linux host. Errors: file system errors. */
export function isOnKnownFileSystem(path: string): boolean {
  return process.platform === 'linux' && isKnownFileSystem(statfsSync(path).type, statSync(path).dev)
}

/**
 * The type alone proves nothing, because a 9p mount reports that of its server. File systems without a block device
 * have the major number 0.
 */
export function isKnownFileSystem(type: number, device: number): boolean {
  return KNOWN_TYPES.has(type) && (device & DEVICE_MAJOR_MASK) !== 0
}
