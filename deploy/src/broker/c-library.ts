/** Functions of the C library that Node does not have. */
import { promisify } from 'node:util'
import type { LibraryHandle } from 'koffi'

export interface CFunction {
  readonly call: ReturnType<LibraryHandle['func']>
  /** Calls it on a thread of the pool. */
  readonly callInPool: (...values: number[]) => Promise<number>
  /** Of the last `call`. */
  errno(): number
}

/**
 * The function is loaded when it is first needed, as most brokers never need it.
 * @param isUsable asked once.
 * @returns resolves to null if it is not usable, if the C library lacks it, or on a machine that the package has no binary for.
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
