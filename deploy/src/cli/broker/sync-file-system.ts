/** Binding for `syncfs`, which Node does not expose. */
import { constants } from 'node:os'
import { cFunction } from './c-library.ts'

/**
 * Loads `syncfs`, and tests it with an invalid descriptor, so that a sandbox that forbids the call is not mistaken for
 * a failed disk.
 */
const loadSync = cFunction(
  'int syncfs(int descriptor)',
  (sync) => sync.call(-1) === -1 && sync.errno() === constants.errno.EBADF,
)

/**
 * Flushes the whole file system that contains an open file.
 * @returns false if `syncfs` is unavailable.
 */
export async function syncFileSystem(descriptor: number): Promise<boolean> {
  const sync = await loadSync()
  if (sync === null) return false
  const result = await sync.callInPool(descriptor).catch((error: unknown) => error)
  if (result === 0) return true
  throw Object.assign(new Error('syncfs has failed', { cause: result }), { code: 'EIO', syscall: 'syncfs' })
}
