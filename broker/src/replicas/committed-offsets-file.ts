/**
 * Stores the committed end offset of every replica of this broker in one file, for programs that read the data
 * directory without a broker. Each replica has one line. Format: proto/src/committed-offsets.ts.
 *
 * The file is replaced when a replica has advanced (at most once a second), and at a clean shutdown. Its rename is synced
 * only if a line was removed, so after a power loss it has the old content or the new one.
 * Invariant: a line covers only records that are committed, durable on this replica, and not part of an undecided
 * transaction. Closed replicas keep their line.
 */
import { join } from 'node:path'
import {
  COMMITTED_OFFSETS_FILE,
  type CommittedOffsets,
  decodeCommittedOffsets,
  encodeCommittedOffsets,
  encodeCommittedOffsetsLine,
  topicPartitionKey,
} from '@stratalog/proto'
import type { CommittedReplica } from '../partition/partition-types.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { type FileSystem, fileErrorCode, TEMPORARY_SUFFIX } from '../storage/file-system.ts'

export interface CommittedOffsetsFileOptions {
  readonly directory: string
  /** Parent directory of the partition directories. */
  readonly topicsDirectory: string
  readonly fileSystem: FileSystem
  readonly clock: Pick<Clock, 'schedule'>
  readonly logger: EventLog
}

/** Maximum staleness of the file, ms. */
export const COMMITTED_OFFSETS_INTERVAL_MS = 1000

export class CommittedOffsetsFile {
  readonly #options: CommittedOffsetsFileOptions
  /** The lines of the file, one per replica, by `<topic>-<partition>`. */
  readonly #lines = new Map<string, string>()
  /** Replicas that have advanced since their line was written. */
  #advanced = new Set<CommittedReplica>()
  #hasChanged = false
  #hasUnsyncedRemoval = false
  #hasLastWriteFailed = false
  #cancelTimer: (() => void) | null = null
  #writing: Promise<void> = Promise.resolve()
  #isStopped = false

  constructor(options: CommittedOffsetsFileOptions) {
    this.#options = options
  }

  /**
   * Loads the file that the previous process wrote, keeping the lines whose partition directories still exist. Call it
   * before any replica is opened. Never rejects: an unreadable file counts as empty.
   */
  async load(): Promise<void> {
    const { fileSystem, topicsDirectory, logger } = this.#options
    try {
      const directories = new Set(await fileSystem.readDirectory(topicsDirectory))
      for (const offsets of decodeCommittedOffsets(await fileSystem.readFile(this.#path)) ?? []) {
        if (directories.has(keyOf(offsets))) this.#lines.set(keyOf(offsets), encodeCommittedOffsetsLine(offsets))
      }
    } catch (error) {
      if (fileErrorCode(error) !== 'ENOENT') logger.warn({ err: error }, 'the committed offsets could not be read')
    }
  }

  /** Call when the replica was opened, or its committed end or log start has moved. Cheap. */
  onReplicaAdvanced(replica: CommittedReplica): void {
    if (this.#isStopped) return
    this.#advanced.add(replica)
    this.#schedule()
  }

  onReplicaClosed(replica: CommittedReplica): void {
    this.#advanced.delete(replica)
    this.#updateLine(replica)
  }

  /**
   * Must complete after {@link onReplicaClosed}, and before the directories of these replicas are deleted: readers treat
   * a line without a directory as a lost replica. Never rejects.
   */
  async onReplicasRemoved(topic: string, partitions: ReadonlySet<number>): Promise<void> {
    for (const replica of this.#advanced)
      if (replica.topic === topic && partitions.has(replica.partition)) this.#advanced.delete(replica)
    let hasRemovedLine = false
    for (const partition of partitions)
      if (this.#lines.delete(topicPartitionKey(topic, partition))) hasRemovedLine = true
    if (!hasRemovedLine) return
    this.#hasChanged = true
    this.#hasUnsyncedRemoval = true
    if (!this.#isStopped) await this.#writeNext()
  }

  /** Writes the file a last time. Never rejects. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer?.()
    await this.#writing
    await this.#write()
  }

  #schedule(): void {
    if (this.#isStopped) return
    this.#cancelTimer ??= this.#options.clock.schedule(COMMITTED_OFFSETS_INTERVAL_MS, () => this.#onTimer())
  }

  get #path(): string {
    return join(this.#options.directory, COMMITTED_OFFSETS_FILE)
  }

  #onTimer(): void {
    this.#cancelTimer = null
    void this.#writeNext()
  }

  #writeNext(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#write())
    return this.#writing
  }

  #updateLine(replica: CommittedReplica): void {
    const { topic, topicId, partition, lastStableOffset: committedEnd } = replica
    const logStartOffset = Math.min(replica.localStartOffset, committedEnd)
    const offsets = { topic, topicId: topicId.toString('hex'), partition, logStartOffset, committedEnd }
    const key = keyOf(offsets)
    const line = encodeCommittedOffsetsLine(offsets)
    if (this.#lines.get(key) === line) return
    this.#lines.set(key, line)
    this.#hasChanged = true
  }

  async #write(): Promise<void> {
    const advanced = this.#advanced
    this.#advanced = new Set()
    for (const replica of advanced) this.#updateLine(replica)
    if (!this.#hasChanged) return
    const hasRemoval = this.#hasUnsyncedRemoval
    this.#hasChanged = false
    this.#hasUnsyncedRemoval = false
    try {
      await this.#replaceFile(encodeCommittedOffsets(this.#lines.values()))
      if (hasRemoval) await this.#options.fileSystem.syncDirectory(this.#options.directory)
      this.#hasLastWriteFailed = false
    } catch (error) {
      const { logger } = this.#options
      if (!this.#hasLastWriteFailed) logger.warn({ err: error }, 'the committed offsets could not be written')
      this.#hasLastWriteFailed = true
      this.#hasUnsyncedRemoval ||= hasRemoval
      // Retry even if no replica advances again. Otherwise the file of an idle broker would stay outdated.
      this.#hasChanged = true
      this.#schedule()
    }
  }

  async #replaceFile(bytes: Buffer): Promise<void> {
    const { fileSystem } = this.#options
    const temporary = `${this.#path}${TEMPORARY_SUFFIX}`
    const file = await fileSystem.open(temporary, { create: true })
    try {
      await file.truncate(0)
      await file.write([bytes], 0)
      await file.datasync()
    } finally {
      await file.close()
    }
    await fileSystem.rename(temporary, this.#path)
  }
}

function keyOf({ topic, partition }: CommittedOffsets): string {
  return topicPartitionKey(topic, partition)
}
