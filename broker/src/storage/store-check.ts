/** Verifies the key-value store of an offline data directory, such as a backup, without modifying it. */
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isStratalogError } from '@stratalog/proto'
import { StoreError } from './key-value-store.ts'
import { LevelStore } from './level-store.ts'

/**
 * Reads every row of a temporary copy of the store. A copy is used because opening a store changes its files.
 *
 * @param dataDir a broker's data directory.
 * @returns why the store cannot be used, or null. Errors: file system errors.
 */
export async function verifyStore(dataDir: string): Promise<string | null> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-store-'))
  try {
    await cp(join(dataDir, 'level'), directory, { recursive: true })
    const store = await LevelStore.open(directory)
    try {
      for await (const _ of store.iterate({ from: '', to: '\uffff' })) {
        // Reading a row verifies its checksum.
      }
    } finally {
      await store.close()
    }
    return null
  } catch (error) {
    if (error instanceof StoreError || isStratalogError(error)) return error.message
    throw error
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
