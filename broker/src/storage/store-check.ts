/** Verifies the key-value store of an offline data directory, such as a backup, without modifying it. */
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { STORE_CHECKPOINT_FILE } from '@stratalog/proto/segment-files'
import { STORE_DIRECTORY } from './data-directory.ts'
import { fileErrorCode } from './file-system.ts'
import { StoreError } from './key-value-store.ts'
import { LevelStore } from './level-store.ts'
import { NodeFileSystem } from './node-file-system.ts'
import { StoreCheckpointFile } from './store-checkpoint.ts'
import { inspectStore } from './store-inspection.ts'

/**
 * Checks a temporary copy of the store as a starting broker does. A copy is used because opening a store changes its
 * files.
 *
 * @param dataDir a broker's data directory.
 * @returns what is wrong with the store, or null. Errors: file system errors.
 */
export async function verifyStore(dataDir: string): Promise<string | null> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-store-'))
  try {
    await cp(join(dataDir, STORE_DIRECTORY), directory, { recursive: true })
    const checkpoint = await new StoreCheckpointFile(new NodeFileSystem(), join(dataDir, STORE_CHECKPOINT_FILE)).read()
    const store = await LevelStore.open(directory)
    const condition = await inspectStore(store, checkpoint, true).finally(() => store.close())
    if (condition.kind === 'corrupt') return condition.reason
    return condition.kind === 'groups-incomplete' ? 'rows of groups are missing or outdated' : null
  } catch (error) {
    if (error instanceof StoreError) return error.message
    if (fileErrorCode(error) === 'ENOENT') return 'it is missing'
    throw error
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
