/** Tells operators about the replicas in `set-aside`, which may hold acknowledged records that the cluster has lost. */

import { join } from 'node:path'
import { BROKER_NOTICES } from '@stratalog/proto'
import { listDirectory } from '../partition/replica-directory.ts'
import { SET_ASIDE_DIRECTORY } from '../replicas/superseded-replicas.ts'
import type { Clock } from '../runtime/clock.ts'
import type { Teardown } from '../runtime/teardown.ts'
import type { FileSystem } from '../storage/file-system.ts'

const INTERVAL_MS = 5000

/** Returns a function that returns the current notices. */
export function watchSetAside(
  fileSystem: FileSystem,
  dataDirectory: string,
  clock: Clock,
  teardown: Teardown,
): () => readonly string[] {
  const directory = join(dataDirectory, SET_ASIDE_DIRECTORY)
  const notice = `${BROKER_NOTICES['set-aside']} in ${directory}: export them with \`stratalog replay --data\`, and delete them`
  let hasEntries = false
  const check = async (): Promise<void> => {
    const list = (path: string): Promise<string[]> => listDirectory(fileSystem, path).catch(() => [])
    const replicas = await Promise.all((await list(directory)).map((root) => list(join(directory, root, 'topics'))))
    hasEntries = replicas.flat().length > 0
  }
  void check()
  teardown.add(
    'set-aside notice',
    clock.every(INTERVAL_MS, () => void check()),
  )
  return () => (hasEntries ? [notice] : [])
}
