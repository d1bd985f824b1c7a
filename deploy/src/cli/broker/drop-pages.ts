/** Evicts file ranges from the page cache through a binding for `posix_fadvise`, which Node does not expose. */
import { closeSync, openSync } from 'node:fs'
import { cFunction, IS_64_BIT_LINUX } from './c-library.ts'

const POSIX_FADV_DONTNEED = 4

const loadAdvise = cFunction('int posix_fadvise(int descriptor, int64_t position, int64_t length, int advice)')

/** Advises the kernel to evict the bytes [from, to) of a file from the page cache. Dirty pages are kept. */
export async function dropPages(path: string, from: number, to: number): Promise<void> {
  if (!IS_64_BIT_LINUX) return
  const advise = await loadAdvise()
  if (advise === null) return
  try {
    // The file was just written, so opening it reads nothing from the disk.
    const descriptor = openSync(path, 'r')
    await advise.callInThreadPool(descriptor, from, to - from, POSIX_FADV_DONTNEED).finally(() => closeSync(descriptor))
  } catch {
    // The file was deleted in the meantime, or file descriptors ran out. The only effect is that more stays cached.
  }
}
