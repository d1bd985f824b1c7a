/** `posix_fadvise` of the C library, which Node does not have. */
import { closeSync, openSync } from 'node:fs'
import { cFunction } from './c-library.ts'

const POSIX_FADV_DONTNEED = 4
/** Others differ in the size of positions, or in the number of the advice. */
const KNOWN_SYSTEMS: readonly string[] = ['linux x64', 'linux arm64']

const loadAdvise = cFunction('int posix_fadvise(int descriptor, int64_t position, int64_t length, int advice)')

/** Advises the kernel to take the bytes [from, to) of a file out of the page cache. It keeps those that are not on the disk yet. */
export async function dropPages(path: string, from: number, to: number): Promise<void> {
  if (!KNOWN_SYSTEMS.includes(`${process.platform} ${process.arch}`)) return
  const advise = await loadAdvise()
  if (advise === null) return
  try {
    // The file was just written, so opening it reads nothing from the disk.
    const descriptor = openSync(path, 'r')
    await advise.callInPool(descriptor, from, to - from, POSIX_FADV_DONTNEED).finally(() => closeSync(descriptor))
  } catch {
    // The file was deleted meanwhile, or handles are short. Without the advice only more is cached.
  }
}
