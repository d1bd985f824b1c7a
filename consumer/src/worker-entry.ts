/** Finds the entry file of a worker thread, which a bundler may have left out. */
import { existsSync } from 'node:fs'

/**
 * Returns null if the file is missing.
 * @param moduleUrl the `import.meta.url` of a module in the same directory. Code bundled as CommonJS has none.
 * @param name the file's name without its extension.
 */
export function workerEntry(moduleUrl: string | undefined, name: string): URL | null {
  if (moduleUrl === undefined || !moduleUrl.startsWith('file:')) return null
  const extension = new URL(moduleUrl).pathname.slice(-3)
  const entry = new URL(`./${name}${extension}`, moduleUrl)
  return existsSync(entry) ? entry : null
}
