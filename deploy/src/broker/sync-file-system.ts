/** `syncfs` of the C library, which Node does not have. */
import { constants } from 'node:os'
import { cFunction } from './c-library.ts'

const loadSync = cFunction('int syncfs(int descriptor)')

/** Makes all durable that was written to the file system of an open file. @returns false if it cannot be called here. */
export async function syncFileSystem(descriptor: number): Promise<boolean> {
  const sync = await loadSync()
  // Sandboxes may forbid it, which must not be taken for a failed disk.
  if (sync === null || sync.call(-1) !== -1 || sync.errno() !== constants.errno.EBADF) return false
  await new Promise<void>((resolve, reject) => {
    sync.call.async(descriptor, (error: Error | null, result: number) => {
      if (error === null && result === 0) resolve()
      else reject(Object.assign(new Error('syncfs has failed', { cause: error }), { code: 'EIO', syscall: 'syncfs' }))
    })
  })
  return true
}
