/**
 * A cluster of broker processes with tiered storage, each on a small disk in memory. The disks are mounted in the
 * namespace of a child process, small-disk-cluster-process.ts.
 */
import { once } from 'node:events'
import { extname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { spawnWithSmallDisks } from '@stratalog/broker/testing'

export interface SmallDiskOptions {
  /** An empty directory, which gets the bucket and the mount points. */
  readonly directory: string
  readonly brokerCount: number
  readonly diskBytes: number
}

const SCRIPT = join(import.meta.dirname, `small-disk-cluster-process${extname(import.meta.filename)}`)

export async function startOnSmallDisks(options: SmallDiskOptions): Promise<AsyncDisposable & { bootstrap: string }> {
  const child = spawnWithSmallDisks([...process.execArgv, SCRIPT, JSON.stringify(options)], { stdio: 'pipe' })
  child.stderr!.pipe(process.stderr)
  const stop = async (): Promise<void> => {
    if (child.exitCode !== null) return
    child.stdin!.end()
    await once(child, 'exit')
  }
  for await (const bootstrap of createInterface(child.stdout!)) return { bootstrap, [Symbol.asyncDispose]: stop }
  throw new Error('the cluster on small disks has not started; it needs user namespaces')
}
