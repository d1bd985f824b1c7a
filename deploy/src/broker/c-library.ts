/** Functions of the C library that Node does not have. */
import type { LibraryHandle } from 'koffi'

export interface CFunction {
  readonly call: ReturnType<LibraryHandle['func']>
  /** Of the last call on this thread. */
  errno(): number
}

/**
 * The function is loaded when it is first needed, as most brokers never need it.
 * @returns resolves to null if the C library lacks it, or on a machine that the package has no binary for.
 */
export function cFunction(declaration: string): () => Promise<CFunction | null> {
  let loading: Promise<CFunction | null> | null = null
  return () => {
    loading ??= load(declaration)
    return loading
  }
}

async function load(declaration: string): Promise<CFunction | null> {
  try {
    const koffi = await import('koffi')
    return { call: koffi.load(null).func(declaration), errno: () => koffi.errno() }
  } catch {
    return null
  }
}
