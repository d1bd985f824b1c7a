/** An in-memory data directory, for brokers without persistence. */

import { type DataDirectory, type MetaProperties, newMetaProperties } from './data-directory.ts'
import type { FileSystem } from './file-system.ts'
import { type KeyIndexStorage, memoryKeyIndexStorage } from './key-index-storage.ts'
import type { KeyValueStore } from './key-value-store.ts'
import { MemoryBudget } from './memory-budget.ts'
import { MemoryFileSystem } from './memory-file-system.ts'
import { MemoryStore } from './memory-store.ts'

/** The part of a data directory that a broker uses. */
export interface BrokerStorage
  extends Pick<
    DataDirectory,
    'path' | 'properties' | 'metadataPath' | 'topicsPath' | 'storeClusterId' | 'storeFoundingId' | 'close'
  > {
  readonly store: KeyValueStore
  readonly keyIndexStorage: KeyIndexStorage
  /** The directory's file system, if it is not on disk. */
  readonly fileSystem?: FileSystem
  /** Absent if the directory does not outlive the process. */
  readonly fence?: DataDirectory['fence']
  readonly ignoresCase?: boolean
  readonly exposedEntries?: readonly string[]
  /** Absent if the directory is not on disk. */
  readonly allowJournal?: DataDirectory['allowJournal']
}

export class MemoryDirectory implements BrokerStorage {
  readonly path = '/memory'
  readonly metadataPath = '/memory/metadata'
  readonly topicsPath = '/memory/topics'
  readonly fileSystem: MemoryFileSystem
  readonly store: MemoryStore
  readonly keyIndexStorage: KeyIndexStorage
  #properties: MetaProperties

  /** @param bytesMax limit on the total size of all data. */
  constructor(bytesMax: number, brokerId: number) {
    const budget = new MemoryBudget(bytesMax)
    this.fileSystem = new MemoryFileSystem(budget)
    this.store = new MemoryStore(budget)
    this.keyIndexStorage = memoryKeyIndexStorage(budget)
    this.#properties = newMetaProperties(brokerId, null)
  }

  get properties(): MetaProperties {
    return this.#properties
  }

  async storeClusterId(clusterId: string): Promise<void> {
    this.#properties = { ...this.#properties, clusterId }
  }

  async storeFoundingId(foundingId: string): Promise<void> {
    this.#properties = { ...this.#properties, foundingId }
  }

  async close(): Promise<void> {}
}
