/** Slows or stops the syncs of unmodified broker processes. Needs Linux and a C23 compiler. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

/** A delay that no test outlasts. */
export const HANG_MS: number = 24 * 3600 * 1000

/** The path also holds from `dist`, which has no copy of the file. */
const SOURCE = fileURLToPath(new URL('../../../src/testing/disk/sync-delays.c', import.meta.url))

export class SyncDelays implements AsyncDisposable {
  readonly #directory: string

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** Changes this process's environment, so that it applies to the child processes that start before its disposal. */
  static async install(): Promise<SyncDelays> {
    const directory = await mkdtemp(join(tmpdir(), 'stratalog-sync-delays-'))
    const library = join(directory, 'sync-delays.so')
    await promisify(execFile)('cc', ['-std=gnu23', '-O2', '-shared', '-fPIC', '-o', library, SOURCE])
    Object.assign(process.env, { LD_PRELOAD: library, SYNC_DELAY_DIRECTORY: directory })
    return new SyncDelays(directory)
  }

  /** Sets the delay of each sync of a process, also of those that already wait. 0 ends it. */
  async set(pid: number, delayMs: number): Promise<void> {
    const path = join(this.#directory, String(pid))
    await writeFile(path, '', { flag: 'a' })
    await truncate(path, delayMs)
  }

  /** Ends all delays. */
  async [Symbol.asyncDispose](): Promise<void> {
    delete process.env['LD_PRELOAD']
    delete process.env['SYNC_DELAY_DIRECTORY']
    await rm(this.#directory, { recursive: true })
  }
}
