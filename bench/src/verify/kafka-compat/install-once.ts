/** Installs downloaded packages into a directory, unless an earlier run has already done so. */
import { existsSync } from 'node:fs'
import { mkdir, rename, rm } from 'node:fs/promises'

/**
 * Populates a directory under a temporary name and then renames it, so that a directory that exists is always complete.
 */
export async function installOnce(
  directory: string,
  fill: (temporaryDirectory: string) => Promise<void>,
): Promise<void> {
  if (existsSync(directory)) return
  const temporaryDirectory = `${directory}.${process.pid}`
  await mkdir(temporaryDirectory, { recursive: true })
  try {
    await fill(temporaryDirectory)
    // A concurrent run may have finished first.
    if (!existsSync(directory)) await rename(temporaryDirectory, directory)
  } finally {
    await rm(temporaryDirectory, { recursive: true, force: true })
  }
}
