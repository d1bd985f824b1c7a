/** Loads optional native packages, which lack a binary for some platforms. */
// Not a named import, which would collide with the `createRequire` that a bundler's banner declares.
import nodeModule from 'node:module'

/** In a CommonJS bundle this code has a file name and no URL. */
const load = nodeModule.createRequire(import.meta.url ?? __filename)

/** Null when the package is not installed or has no binary for this platform. */
export function loadNative<Module>(packageName: string): Module | null {
  try {
    return load(packageName) as Module
  } catch {
    return null
  }
}

/** Calls `make` once, on first use, because loading a compression package takes 2 MB. */
export function onFirstCall<Value>(make: () => Value): () => Value {
  let made: { readonly value: Value } | null = null
  return () => {
    made ??= { value: make() }
    return made.value
  }
}
