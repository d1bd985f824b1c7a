/** `posix_fadvise` of the C library, which Node does not have. */
import { open } from 'node:fs/promises'
import { promisify } from 'node:util'

type Call = (descriptor: number, position: number, length: number, advice: number) => Promise<number>

const POSIX_FADV_DONTNEED = 4
/** Others differ in the size of positions, or in the number of the advice. */
const KNOWN_SYSTEMS: readonly string[] = ['linux x64', 'linux arm64']

/** Loaded when it is first needed; null where that is not possible. */
let loading: Promise<Call | null> | null = null

/** Advises the kernel to take the bytes [from, to) of a file out of the page cache. It keeps those that are not on the disk yet. */
export async function dropPages(path: string, from: number, to: number): Promise<void> {
  loading ??= load()
  const call = await loading
  if (call === null) return
  try {
    await using file = await open(path)
    await call(file.fd, from, to - from, POSIX_FADV_DONTNEED)
  } catch {
    // The file was deleted meanwhile, or handles are short. Without the advice only more is cached.
  }
}

async function load(): Promise<Call | null> {
  if (!KNOWN_SYSTEMS.includes(`${process.platform} ${process.arch}`)) return null
  try {
    const koffi = await import('koffi')
    const call = koffi
      .load(null)
      .func('int posix_fadvise(int descriptor, int64_t position, int64_t length, int advice)')
    return promisify(call.async) as Call
  } catch {
    return null
  }
}
