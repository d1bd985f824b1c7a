/** Loads optional native packages, which lack a binary for some platforms. */
// Not a named import, which would collide with the `createRequire` that a bundler's banner declares.
import nodeModule from 'node:module'

/** A CommonJS bundle has no `import.meta.url`, so the file name is used there. */
const load = nodeModule.createRequire(import.meta.url ?? __filename)

/** Loads a package. Returns null if it is not installed or has no binary for this platform. */
export function loadNative<Module>(packageName: string): Module | null {
  try {
    return load(packageName) as Module
  } catch {
    return null
  }
}

/** Memoizes `create`, which runs on first use. This defers loading a compression package, which uses 2 MB of memory. */
export function memoize<Value>(create: () => Value): () => Value {
  let cached: { readonly value: Value } | null = null
  return () => {
    cached ??= { value: create() }
    return cached.value
  }
}
