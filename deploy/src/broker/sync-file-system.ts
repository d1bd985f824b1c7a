/** `syncfs` of the C library, which Node does not have. */
import { constants } from 'node:os'
import { cFunction } from './c-library.ts'

/** Sandboxes may forbid it, which must not be taken for a failed disk. */
const loadSync = cFunction(
  'int syncfs(int descriptor)',
  (sync) => sync.call(-1) === -1 && sync.errno() === constants.errno.EBADF,
)

/** Makes all durable that was written to the file system of an open file. @returns false if it cannot be called here. */
export async function syncFileSystem(descriptor: number): Promise<boolean> {
  const sync = await loadSync()
  if (sync === null) return false
  const result = await sync.callInPool(descriptor).catch((error: unknown) => error)
  if (result === 0) return true
  throw Object.assign(new Error('syncfs has failed', { cause: result }), { code: 'EIO', syscall: 'syncfs' })
}
