/** Binding for `syncfs`, which Node does not expose. */
import { constants } from 'node:os'
import { cFunction } from './c-library.ts'

/**
 * Loads `syncfs`, and tests it with an invalid descriptor, so that a sandbox that forbids the call is not mistaken for
 * a failed disk.
 */
const loadSyncfs = cFunction(
  'int syncfs(int descriptor)',
  (syncfs) => syncfs.call(-1) === -1 && syncfs.errno() === constants.errno.EBADF,
)

/**
 * Flushes the whole file system that contains an open file.
 * @returns false if `syncfs` is unavailable.
 */
export async function syncFileSystem(descriptor: number): Promise<boolean> {
  const syncfs = await loadSyncfs()
  if (syncfs === null) return false
  const result = await syncfs.callInThreadPool(descriptor).catch((error: unknown) => error)
  if (result === 0) return true
  throw Object.assign(new Error('syncfs has failed', { cause: result }), { code: 'EIO', syscall: 'syncfs' })
}
