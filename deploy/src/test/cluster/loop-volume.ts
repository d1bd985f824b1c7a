/** A real file system in an image file, whose power a test can cut. Needs root and xfsprogs. */
import { execFile } from 'node:child_process'
import { mkdir, rm, rmdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { BrokerProcess } from '../../cli/cluster/broker-process.ts'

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

  /** Kills the brokers, and shuts their file systems down without writing the page cache or their own journals. */
  static async cutPower(volumes: readonly LoopVolume[], brokers: readonly BrokerProcess[]): Promise<void> {
    // The processes stop first, so that no broker sees another one lose power.
    for (const { pid } of brokers) process.kill(pid, 'SIGSTOP')
    await Promise.all(volumes.map((volume) => run('xfs_io', ['-x', '-c', 'shutdown', volume.#directory])))
    await Promise.all(brokers.map((broker) => broker.kill()))
  }

  /** Durably takes all of the free space but `freeBytes`, until {@link clear}. */
  async fill(freeBytes: number): Promise<void> {
    const { bavail, bsize } = await statfs(this.#directory)
    await run('fallocate', ['--length', String(bavail * bsize - freeBytes), this.#filler])
    await run('sync', [this.#filler])
  }

  async clear(): Promise<void> {
    await rm(this.#filler, { force: true })
  }

  get #filler(): string {
    return join(this.#directory, 'filler')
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
