/**
 * Finds the partitions in a broker's data directory, or in a copy of it, and reads their committed offsets. Here,
 * committed offsets are the ranges that Raft has committed, not the positions of consumer groups.
 *
 * A broker may be running on the directory, so a file is cached only while it is unchanged.
 */
import { readdir, readFile, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  COMMITTED_OFFSETS_FILE,
  type CommittedOffsets,
  decodeCommittedOffsets,
  StratalogError,
  type TopicPartition,
  topicPartitionKey,
} from '@stratalog/proto'
import { partitionError } from '../errors.ts'
import { DirectoryJournal } from './directory-journal.ts'
import { isMissing, listSegments, readTopicId, withFallbackIfMissing } from './partition-files.ts'

export interface FoundPartition extends TopicPartition {
  readonly directory: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
}

const PARTITION_DIRECTORY = /^(.+)-(\d{1,10})$/
/**
 * The time that a running broker needs to update the file of committed offsets after it has removed a partition's
 * directory.
 */
const COMMITTED_FILE_DELAY_MS = 1_500

export class DataDirectory {
  readonly path: string
  readonly journal: DirectoryJournal
  /** The cached file of committed offsets. Caching avoids reading the whole file again for each partition. */
  #committed: { readonly version: string; readonly byPartition: ReadonlyMap<string, CommittedOffsets> } | null = null

  constructor(path: string) {
    this.path = path
    this.journal = new DirectoryJournal(path)
  }

  /** Returns the cluster id from `meta.properties`; null if it is missing. */
  async clusterId(): Promise<string | null> {
    const text = await withFallbackIfMissing(readFile(join(this.path, 'meta.properties'), 'utf8'), '')
    return /^cluster\.id=(.+)$/m.exec(text)?.[1]?.trim() ?? null
  }

  /**
   * The topic's partitions in ascending order, including those without a directory. Errors: UNKNOWN_TOPIC_OR_PARTITION.
   */
  async partitionsOf(topic: string): Promise<FoundPartition[]> {
    const names = await this.#partitionDirectories()
    const numbers = names.flatMap((name) => {
      const match = PARTITION_DIRECTORY.exec(name)
      return match?.[1] === topic ? [Number(match[2])] : []
    })
    const found = await Promise.all(numbers.map((partition) => this.partition(topic, partition)))
    const others = await this.#partitionsWithoutDirectory(topic, found[0]?.topicId ?? null)
    if (found.length + others.length === 0) throw await this.#unknownTopicError(topic)
    return [...found, ...others].sort((a, b) => a.partition - b.partition)
  }

  /**
   * Returns the partitions that are in the file of committed offsets but have no directory. Either the directory is
   * lost, or the partition was never written to.
   */
  async #partitionsWithoutDirectory(topic: string, knownId: string | null): Promise<FoundPartition[]> {
    const find = async (): Promise<CommittedOffsets[]> => {
      const names = new Set(await this.#partitionDirectories())
      return [...(await this.#readCommitted()).values()].filter(
        (line) =>
          line.topic === topic &&
          line.topicId === (knownId ?? line.topicId) &&
          belongsToDataDirectory(line, knownId !== null) &&
          !names.has(basename(this.#directoryOf(topic, line.partition))),
      )
    }
    let lines = await find()
    if (lines.some(({ committedEnd }) => committedEnd > 0)) {
      await delay(COMMITTED_FILE_DELAY_MS)
      lines = await find()
    }
    return lines.map(({ topicId, partition }) => {
      return { topic, partition, directory: this.#directoryOf(topic, partition), topicId }
    })
  }

  async topicNames(): Promise<string[]> {
    const withDirectory = (await this.#partitionDirectories()).flatMap(
      (name) => PARTITION_DIRECTORY.exec(name)?.[1] ?? [],
    )
    const withOffsets = Array.from((await this.#readCommitted()).values(), (line) => line.topic)
    return [...new Set([...withDirectory, ...withOffsets])]
  }

  async #unknownTopicError(topic: string): Promise<StratalogError> {
    const topics = await this.topicNames()
    const text = `${this.path} holds no partition of topic ${topic}`
    const hint = `It holds ${topics.length === 0 ? 'no topics' : `partitions of ${topics.slice(0, 10).join(', ')}`}.`
    return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic, hint })
  }

  /**
   * Finds a partition's directory and topic id.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION; STORAGE_ERROR if the directory does not identify its topic.
   */
  async partition(topic: string, partition: number): Promise<FoundPartition> {
    const directory = this.#directoryOf(topic, partition)
    const topicId = await readTopicId(directory)
    if (topicId !== null) return { topic, partition, directory, topicId }
    const names = await this.#partitionDirectories()
    // A directory that a broker is still creating has no topic id yet, so count it only if it has segments.
    const hasSegments = (await listSegments(directory)).length > 0
    if (!hasSegments) {
      const hasOtherPartitions = names.some((name) => PARTITION_DIRECTORY.exec(name)?.[1] === topic)
      for (const line of (await this.#readCommitted()).values()) {
        if (line.topic !== topic || line.partition !== partition || !belongsToDataDirectory(line, hasOtherPartitions))
          continue
        return { topic, partition, directory, topicId: line.topicId }
      }
    }
    const topicPartition = { topic, partition }
    if (!hasSegments) {
      const message = `${this.path} holds no partition ${partition} of ${topic}`
      throw partitionError('UNKNOWN_TOPIC_OR_PARTITION', topicPartition, message)
    }
    // A broker writes the id before the first segment, and may have written both since the first read.
    const lateId = await readTopicId(directory)
    if (lateId !== null) return { topic, partition, directory, topicId: lateId }
    throw partitionError(
      'STORAGE_ERROR',
      topicPartition,
      `${directory} has no partition.metadata that names its topic`,
      {
        hint: 'Copy the file along with the segments.',
      },
    )
  }

  /**
   * Returns the partition's committed offsets; null if the broker has recorded none.
   * Errors: STORAGE_ERROR for a corrupt file.
   */
  async committed({ topicId, partition }: FoundPartition): Promise<CommittedOffsets | null> {
    return (await this.#readCommitted()).get(topicPartitionKey(topicId, partition)) ?? null
  }

  #directoryOf(topic: string, partition: number): string {
    return join(this.path, 'topics', `${topic}-${partition}`)
  }

  async #readCommitted(): Promise<ReadonlyMap<string, CommittedOffsets>> {
    const path = join(this.path, COMMITTED_OFFSETS_FILE)
    const found = await withFallbackIfMissing(stat(path, { bigint: true }), null)
    if (found === null) return new Map()
    // The broker replaces the file as a whole.
    const version = `${found.ino} ${found.mtimeNs} ${found.size}`
    if (this.#committed?.version === version) return this.#committed.byPartition
    const bytes = await withFallbackIfMissing(readFile(path), null)
    const entries = bytes === null ? [] : decodeCommittedOffsets(bytes)
    if (entries === null) {
      throw new StratalogError('STORAGE_ERROR', `${path} is corrupt`, {
        hint: 'Copy it again, or start and stop the broker, which writes a new one.',
      })
    }
    const byPartition = new Map(entries.map((entry) => [topicPartitionKey(entry.topicId, entry.partition), entry]))
    this.#committed = { version, byPartition }
    return byPartition
  }

  async #partitionDirectories(): Promise<string[]> {
    const topics = join(this.path, 'topics')
    try {
      return (await readdir(topics)).filter((name) => PARTITION_DIRECTORY.test(name))
    } catch (error) {
      if (!isMissing(error)) throw error
      const message = `${this.path} is not a data directory: it has no subdirectory ${basename(topics)}`
      throw new StratalogError('STORAGE_ERROR', message, {
        cause: error,
        hint: "Specify a broker's --data directory, or a copy of it.",
      })
    }
  }
}

/**
 * Whether a partition that has no directory still counts as part of the data directory. It does if it was never
 * written to. It also does if other partitions of its topic are present, which means that its files are lost.
 */
function belongsToDataDirectory({ committedEnd }: CommittedOffsets, hasOtherPartitions: boolean): boolean {
  return committedEnd === 0 || hasOtherPartitions
}
