/** Where a broker keeps its key indexes: in a store of their own, whose writes and compactions delay no Raft vote. */
import { existsSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { FileHandle } from './file-system.ts'
import type { PersistentStore } from './key-value-store.ts'
import { LevelStore } from './level-store.ts'
import type { MemoryBudget } from './memory-budget.ts'
import { MemoryStore } from './memory-store.ts'
import { NodeFileSystem } from './node-file-system.ts'

export type KeyIndexStore = Pick<PersistentStore, 'getMany' | 'batch' | 'iterate' | 'close'>

export type ScratchFile = Pick<FileHandle, 'read' | 'readSmall' | 'write' | 'close'>

export interface KeyIndexStorage {
  exists(): boolean
  /** Creates the store if necessary. */
  open(): Promise<KeyIndexStore>
  /** Creates a file that vanishes when it is closed or the process ends; null without a disk. The store must be open. */
  openScratch(): Promise<ScratchFile | null>
  /** The store must be closed. */
  remove(): Promise<void>
}

export function diskKeyIndexStorage(path: string): KeyIndexStorage {
  return {
    exists: () => existsSync(path),
    async open() {
      // LevelDB would create it for everyone to read, and the data directory may be a volume that is open to all.
      // If this fails, so does LevelDB, with an error that the caller handles.
      await mkdir(path, { recursive: true, mode: 0o700 }).catch(() => undefined)
      return await LevelStore.open(path, { readsInline: true })
    },
    async openScratch() {
      const name = join(path, 'scratch')
      const file = await new NodeFileSystem().open(name, { create: true })
      await rm(name, { force: true })
      return file
    },
    remove: () => rm(path, { recursive: true, force: true }),
  }
}

export function memoryKeyIndexStorage(budget: MemoryBudget): KeyIndexStorage {
  const store = new MemoryStore(budget)
  return {
    exists: () => false,
    open: async () => store,
    openScratch: async () => null,
    remove: async () => store.clear(),
  }
}
