/** A data folder in memory, for brokers that keep nothing. */
import { type DataDirectory, type MetaProperties, newMetaProperties } from './data-directory.ts'
import type { FileSystem } from './file-system.ts'
import { MemoryFileSystem } from './memory-file-system.ts'
import { MemoryRoom } from './memory-room.ts'
import { MemoryStore } from './memory-store.ts'

/** What a broker needs of a data folder. */
export interface BrokerDirectory
  extends Pick<
    DataDirectory,
    'path' | 'properties' | 'metadataPath' | 'topicsPath' | 'store' | 'belongTo' | 'storeFoundingId' | 'close'
  > {
  /** Its files, where they are not on the disk. */
  readonly fileSystem?: FileSystem
}

export class MemoryDirectory implements BrokerDirectory {
  readonly path = '/memory'
  readonly metadataPath = '/memory/metadata'
  readonly topicsPath = '/memory/topics'
  readonly fileSystem: MemoryFileSystem
  readonly store: MemoryStore
  #properties: MetaProperties

  /** @param bytesMax of all data together. */
  constructor(bytesMax: number, brokerId: number) {
    const room = new MemoryRoom(bytesMax)
    this.fileSystem = new MemoryFileSystem(room)
    this.store = new MemoryStore(room)
    this.#properties = newMetaProperties(brokerId, null)
  }

  get properties(): MetaProperties {
    return this.#properties
  }

  async belongTo(clusterId: string): Promise<void> {
    this.#properties = { ...this.#properties, clusterId }
  }

  async storeFoundingId(foundingId: string): Promise<void> {
    this.#properties = { ...this.#properties, foundingId }
  }

  async close(): Promise<void> {}
}
