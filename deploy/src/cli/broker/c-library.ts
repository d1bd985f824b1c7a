/** Bindings for C library functions that Node does not expose. */
import { promisify } from 'node:util'
import type { LibraryHandle } from 'koffi'

/** Other platforms differ in the size of file offsets, or in the values of constants. */
export const IS_64_BIT_LINUX: boolean = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)

export interface CFunction {
  readonly call: ReturnType<LibraryHandle['func']>
  /** Calls the function on the thread pool. */
  readonly callInThreadPool: (...values: number[]) => Promise<number>
  /** Returns the errno of the last `call`. */
  errno(): number
}

/**
 * Binds the C function with the given declaration. It is loaded lazily, because most brokers never need it.
 * @param isUsable tests the function once, after it was loaded.
 * @returns a loader that resolves to null if the function is unusable or missing, or if koffi has no binary for
 * this platform.
 */
export function cFunction(
  declaration: string,
  isUsable: (loaded: CFunction) => boolean = () => true,
): () => Promise<CFunction | null> {
  let loading: Promise<CFunction | null> | null = null
  return () => {
    loading ??= load(declaration).then((loaded) => (loaded !== null && isUsable(loaded) ? loaded : null))
    return loading
  }
}

async function load(declaration: string): Promise<CFunction | null> {
  try {
    const koffi = await import('koffi')
    const call = koffi.load(null).func(declaration)
    return {
      call,
      callInThreadPool: promisify(call.async) as CFunction['callInThreadPool'],
      errno: () => koffi.errno(),
    }
  } catch {
    return null
  }
}
