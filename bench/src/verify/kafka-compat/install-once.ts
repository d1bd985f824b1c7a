/** Directories that are populated once, from package registries. */
import { existsSync } from 'node:fs'
import { mkdir, rename, rm } from 'node:fs/promises'

/**
 * Populates a directory under a temporary name and then renames it, so that a directory that exists is always complete.
 */
export async function installOnce(directory: string, fill: (fresh: string) => Promise<void>): Promise<void> {
  if (existsSync(directory)) return
  const fresh = `${directory}.${process.pid}`
  await mkdir(fresh, { recursive: true })
  try {
    await fill(fresh)
    // A concurrent run may have finished first.
    if (!existsSync(directory)) await rename(fresh, directory)
  } finally {
    await rm(fresh, { recursive: true, force: true })
  }
}
