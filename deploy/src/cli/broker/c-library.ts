/** Bindings for C library functions that Node does not expose. */
import { promisify } from 'node:util'
import type { LibraryHandle } from 'koffi'

export interface CFunction {
  readonly call: ReturnType<LibraryHandle['func']>
  /** Calls the function on the thread pool. */
  readonly callInPool: (...values: number[]) => Promise<number>
  /** Returns the errno of the last `call`. */
  errno(): number
}

/**
 * Loads the function lazily, because most brokers never need it.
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
    return { call, callInPool: promisify(call.async) as CFunction['callInPool'], errno: () => koffi.errno() }
  } catch {
    return null
  }
}
