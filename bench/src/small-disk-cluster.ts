/**
 * A cluster of broker processes with tiered storage, each on a small disk in memory. The disks are mounted in the
 * namespace of a child process, small-disk-cluster-process.ts.
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { statfs } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import { rootPathOf, spawnWithSmallDisks } from '@stratalog/broker/testing'

export interface SmallDiskOptions {
  /** An empty directory, which gets the bucket and the mount points. */
  readonly directory: string
  readonly brokerCount: number
  readonly diskBytes: number
}

const SCRIPT = join(import.meta.dirname, `small-disk-cluster-process${extname(import.meta.filename)}`)

export class SmallDiskCluster implements AsyncDisposable {
  readonly bootstrap: string
  readonly bucketUrl: string
  readonly #options: SmallDiskOptions
  readonly #child: ChildProcess

  private constructor(options: SmallDiskOptions, child: ChildProcess, bootstrap: string, bucketUrl: string) {
    this.bootstrap = bootstrap
    this.bucketUrl = bucketUrl
    this.#options = options
    this.#child = child
  }

  static async start(options: SmallDiskOptions): Promise<SmallDiskCluster> {
    const bucketUrl = pathToFileURL(join(options.directory, 'bucket')).href
    const args = [...process.execArgv, SCRIPT, JSON.stringify({ ...options, bucketUrl })]
    const child = spawnWithSmallDisks(args, { stdio: 'pipe' })
    child.stderr!.pipe(process.stderr)
    for await (const line of createInterface(child.stdout!))
      return new SmallDiskCluster(options, child, line, bucketUrl)
    throw new Error('the cluster on small disks has not started; it needs user namespaces')
  }

  /** The used bytes of each broker's disk, by ascending broker id. */
  usedBytes(): Promise<number[]> {
    const { directory, brokerCount } = this.#options
    const used = Array.from({ length: brokerCount }, async (_, index) => {
      const { blocks, bavail, bsize } = await statfs(join(rootPathOf(this.#child), directory, `broker-${index + 1}`))
      return (blocks - bavail) * bsize
    })
    return Promise.all(used)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null) return
    this.#child.stdin!.end()
    await once(this.#child, 'exit')
  }
}
