/** Loads optional native packages, which lack a binary for some platforms. */
// Not a named import, which would collide with the `createRequire` that a bundler's banner declares.
import nodeModule from 'node:module'

/** A CommonJS bundle has no `import.meta.url`, so the file name is used there. */
const load = nodeModule.createRequire(import.meta.url ?? __filename)

/** Null when the package is not installed or has no binary for this platform. */
export function loadNative<Module>(packageName: string): Module | null {
  try {
    return load(packageName) as Module
  } catch {
    return null
  }
}

/** Calls `make` once, on first use. This defers loading a compression package, which takes 2 MB of memory. */
export function onFirstCall<Value>(make: () => Value): () => Value {
  let made: { readonly value: Value } | null = null
  return () => {
    made ??= { value: make() }
    return made.value
  }
}
