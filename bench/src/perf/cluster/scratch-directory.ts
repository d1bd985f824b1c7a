/**
 * A temporary directory for one round's data on the disk under test, removed when the round ends or the process exits.
 */
import { rmSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'

/** Runs `use` with an empty directory below `parent`. */
export async function inScratchDirectory<Result>(
  parent: string,
  use: (directory: string) => Promise<Result>,
): Promise<Result> {
  await mkdir(parent, { recursive: true })
  const directory = await mkdtemp(join(parent, 'run-'))
  // Retries, because a server that is still starting or was just killed may create a file during the removal.
  const removeAtExit = () => rmSync(directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 })
  process.once('exit', removeAtExit)
  try {
    return await use(directory)
  } finally {
    process.off('exit', removeAtExit)
    await rm(directory, { recursive: true, force: true })
  }
}
