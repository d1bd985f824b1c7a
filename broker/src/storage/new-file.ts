/** Durably creates a small file in one round of syncs, where an atomic replacement needs two. */
import { dirname } from 'node:path'
import { mapConcurrently } from '@stratalog/proto'
import type { FileSystem } from './file-system.ts'

/**
 * Durability: content and name are synced when it resolves. A crash before that can leave the file torn, or complete but
 * unsynced. The caller must recognize both cases and write it again; an existing file is replaced atomically.
 */
export async function writeNewFile(fileSystem: FileSystem, path: string, bytes: Uint8Array): Promise<void> {
  if (await fileSystem.exists(path)) return await fileSystem.writeFileAtomic(path, bytes)
  const file = await fileSystem.open(path, { create: true })
  try {
    file.writeSync([bytes], 0)
    const syncs = [() => file.datasync(), () => fileSystem.syncDirectory(dirname(path))]
    await mapConcurrently(syncs, syncs.length, (sync) => sync())
  } finally {
    await file.close()
  }
}
