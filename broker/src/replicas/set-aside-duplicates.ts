/**
 * Frees the space of set-aside replicas that hold nothing but copies. After a recovery their partitions are replicated
 * to this broker again, which a disk that is more than half full cannot hold beside them.
 *
 * Invariant: a replica is removed only after a healthy voter has sent each of its batches, byte for byte.
 */
import { join } from 'node:path'
import { type BatchQuery, readIntactBatches, segmentBaseOffsets } from '../log/repair/batch-source.ts'
import type { RepairedPartition, RepairPeers } from '../partition/batch-repair.ts'
import { directoryTopicId, listDirectory } from '../partition/replica-directory.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { SET_ASIDE_DIRECTORY } from './superseded-replicas.ts'

export interface SetAsideDuplicatesOptions {
  readonly fileSystem: FileSystem
  readonly dataDirectory: string
  readonly peers: Pick<RepairPeers, 'peersOf' | 'fetchCopies'>
  readonly logger: EventLog
}

const COMPARED_BYTES_MAX = 4 * 1024 * 1024

export class SetAsideDuplicates {
  readonly #options: SetAsideDuplicatesOptions
  /** The directories with a batch that the partition lacks. They are not compared again. */
  readonly #unique = new Set<string>()

  constructor(options: SetAsideDuplicatesOptions) {
    this.#options = options
  }

  /** Removes duplicates until `isStopped` returns true. Errors: file system errors. */
  async remove(isStopped: () => boolean): Promise<void> {
    const { fileSystem, dataDirectory, logger } = this.#options
    const parent = join(dataDirectory, SET_ASIDE_DIRECTORY)
    for (const root of (await listDirectory(fileSystem, parent)).filter((name) => /^[0-9a-f]{32}-g/.test(name))) {
      const topics = join(parent, root, 'topics')
      for (const name of await listDirectory(fileSystem, topics)) {
        const directory = join(topics, name)
        const [, topic, partition] = /^(.+)-(\d+)$/.exec(name) ?? []
        const topicId = await directoryTopicId(fileSystem, directory)
        if (topic === undefined || topicId === null || this.#unique.has(directory)) continue
        if (!(await this.#isDuplicate({ topic, topicId, partition: Number(partition) }, directory, isStopped))) continue
        await fileSystem.removeDirectory(directory)
        logger.warn({ directory }, 'removed a set-aside replica to free disk space: its partition has all its records')
      }
    }
  }

  async #isDuplicate(partition: RepairedPartition, directory: string, isStopped: () => boolean): Promise<boolean> {
    const { fileSystem } = this.#options
    const baseOffsets = await segmentBaseOffsets(fileSystem, directory)
    for (let offset = baseOffsets[0] ?? 0; !isStopped();) {
      const query = { offset, endOffset: null, maxBytes: COMPARED_BYTES_MAX }
      const { batches, isCorrupt, nextOffset } = await readIntactBatches(fileSystem, directory, query)
      // A read also ends at a missing segment.
      if (batches.length === 0 && !isCorrupt && offset >= (baseOffsets.at(-1) ?? 0)) return true
      const copy = await this.#fetch(partition, { ...query, endOffset: nextOffset })
      if (copy === null) return false
      if (batches.length === 0 || !copy.equals(batches)) {
        this.#unique.add(directory)
        return false
      }
      offset = nextOffset
    }
    return false
  }

  /** Returns null unless a healthy voter responds. */
  async #fetch(partition: RepairedPartition, query: BatchQuery): Promise<Buffer | null> {
    const { peers } = this.#options
    for (const brokerId of peers.peersOf(partition).brokerIds) {
      const response = await peers.fetchCopies(brokerId, partition, query)
      if (response?.isHealthy) return response.batches
    }
    return null
  }
}
