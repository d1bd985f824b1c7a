/** A real file system in an image file, whose power a test can cut. Needs root and xfsprogs. */
import { execFile } from 'node:child_process'
import { mkdir, rmdir } from 'node:fs/promises'
import { promisify } from 'node:util'

export type FileSystemName = 'ext4' | 'xfs'

const run = promisify(execFile)

export class LoopVolume implements AsyncDisposable {
  readonly #image: string
  readonly #directory: string

  private constructor(image: string, directory: string) {
    this.#image = image
    this.#directory = directory
  }

  /** Mounts an empty file system of 2 GiB at `directory`. */
  static async create(image: string, directory: string, fileSystem: FileSystemName): Promise<LoopVolume> {
    await mkdir(directory, { recursive: true })
    await run('truncate', ['--size', '2G', image])
    await run(`mkfs.${fileSystem}`, ['-q', image])
    await run('mount', ['-o', 'loop', image, directory])
    return new LoopVolume(image, directory)
  }

  /** Shuts the file system down without writing its page cache or its own journal. */
  async cutPower(): Promise<void> {
    await run('xfs_io', ['-x', '-c', 'shutdown', this.#directory])
  }

  /** Mounts the file system again. Its users must have exited. */
  async restorePower(): Promise<void> {
    await run('umount', [this.#directory])
    // A mount namespace that another test has created meanwhile would keep the dead file system, until this removes it.
    await rmdir(this.#directory)
    await mkdir(this.#directory)
    await run('mount', ['-o', 'loop', this.#image, this.#directory])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run('umount', ['--lazy', this.#directory])
  }
}
