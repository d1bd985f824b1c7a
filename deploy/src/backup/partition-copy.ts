/**
 * Copies one partition's new batches from the cluster into the partition's backup files.
 *
 * ```
 *  saved     [ . . . . . ]
 *  cluster           [L . .  . . . . . .]
 *                           ^ endOffset  ^ end, as of the start of the run
 * ```
 * L is the last saved batch. It is read again to notice a log that was replaced after the checks at the start of the run
 * (log-ends.ts and save-records.ts).
 *
 * Batches are stored as the broker sends them. Invariant: the partition's manifest entry references only complete
 * files.
 */

import {
  type BackupFile,
  type BackupPartition,
  type BackupTopic,
  type BatchPosition,
  partitionDirectory,
  recordFileName,
} from '@stratalog/bucket/backup'
import { isStratalogError, type StratalogError } from '@stratalog/client'
import type { ReplaySource, SourceChunk } from '@stratalog/consumer'
import {
  compareBatch,
  encodeTrail,
  joinTrails,
  type RateLimiter,
  type Trail,
  TrailRecorder,
  wholeSplit,
} from '@stratalog/consumer/output'
import { type BatchView, lacksTombstones } from '@stratalog/proto/records'
import type { BackupReader } from './backup-reader.ts'
import { isCorruptBackupError, isStorageError } from './backup-storage.ts'
import type { BackupWriter } from './backup-writer.ts'
import { divergenceError, savedTrail } from './log-ends.ts'

/** Only a file with a single batch can be larger. */
export const FILE_BYTES_MAX: number = 16 * 1024 * 1024
/** The next run appends to a partition's last file if that file is smaller than this. */
const APPENDABLE_BYTES_MAX: number = 8 * 1024 * 1024
/** The buffer has this size until a file outgrows it, because most partitions add little in a run. */
const SMALL_BUFFER_BYTES = 1024 * 1024

/**
 * Collects the batches of one record file in memory, so that a single PUT can store it.
 *
 * If a partition's last file is small, a backup run extends it instead of adding a new one, so that frequent runs do
 * not leave many tiny files. The longer file has a new name. The original is never modified, and is removed when the run
 * ends.
 */
class RecordFileBuilder {
  readonly #directory: string
  readonly #startOffset: number
  #buffer: Buffer = Buffer.alloc(0)
  #bytes = 0
  #batchCount = 0
  #recordCount = 0
  #maxTimestamp: number | null = null

  /** @param directory relative to the backup's root. */
  constructor(directory: string, startOffset: number) {
    this.#directory = directory
    this.#startOffset = startOffset
  }

  /** Returns a builder that has the batches of `file`. Errors: BACKUP_DAMAGED if it does not match the manifest. */
  static async extending(reader: BackupReader, file: BackupFile): Promise<RecordFileBuilder> {
    const builder = new RecordFileBuilder(file.path.slice(0, file.path.lastIndexOf('/')), file.startOffset)
    for await (const { bytes, batches } of reader.readBatches(file)) {
      for (const batch of batches) builder.add(bytes, batch)
    }
    return builder
  }

  canAdd({ header }: BatchView): boolean {
    return this.#bytes + header.sizeBytes <= FILE_BYTES_MAX
  }

  /** @param bytes the buffer that contains the batch. */
  add(bytes: Buffer, { position, header }: BatchView): void {
    const { sizeBytes, recordCount, maxTimestamp } = header
    this.#reserve(this.#bytes + sizeBytes)
    this.#bytes += bytes.copy(this.#buffer, this.#bytes, position, position + sizeBytes)
    this.#batchCount++
    this.#recordCount += recordCount
    if (recordCount > 0) this.#maxTimestamp = Math.max(this.#maxTimestamp ?? maxTimestamp, maxTimestamp)
  }

  /** Stores the file durably, and returns its entry for the manifest. */
  async write(writer: BackupWriter, endOffset: number): Promise<BackupFile> {
    const startOffset = this.#startOffset
    const pathOf = (sha256: string): string => `${this.#directory}/${recordFileName(startOffset, sha256)}`
    const { path, bytes, sha256 } = await writer.writeFile(pathOf, this.#buffer.subarray(0, this.#bytes))
    return {
      path,
      startOffset,
      endOffset,
      batchCount: this.#batchCount,
      recordCount: this.#recordCount,
      ...(this.#maxTimestamp !== null && { maxTimestamp: this.#maxTimestamp }),
      bytes,
      sha256,
    }
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#buffer.length) return
    const buffer = Buffer.allocUnsafe(
      bytes <= SMALL_BUFFER_BYTES ? SMALL_BUFFER_BYTES : Math.max(bytes, FILE_BYTES_MAX),
    )
    this.#buffer.copy(buffer, 0, 0, this.#bytes)
    this.#buffer = buffer
  }
}

/** Read-ahead per partition. */
const PREFETCH_BYTES = 4 * 1024 * 1024

export interface CopyContext {
  readonly writer: BackupWriter
  readonly source: ReplaySource
  readonly signal: AbortSignal
  readonly limiter: RateLimiter | null
  readonly skipCorrupt: boolean
  /** Reports read progress. */
  readonly onRead: (offsetCount: number, recordCount: number, bytes: number) => void
  /** Called when a file was added to the partition's entry. */
  readonly onFile: () => Promise<void>
  /** Called before records are copied that were written after the run had planned its end offsets. */
  readonly onLaterEnd?: () => Promise<void>
  /** Reports records that could not be saved. */
  readonly onMissed: (missed: MissedRange) => Promise<void> | void
  /** Called if a file was missing or corrupt, and has been dropped from the partition's entry. */
  readonly onLostFile: (problem: string, file: BackupFile) => void
}

export interface MissedRange {
  readonly startOffset: number
  readonly endOffset: number
  /** `deleted` means that the cluster deleted the records before a run could save them. */
  readonly cause: 'deleted' | 'corrupt'
}

export interface CopyOptions {
  /** Destination of the files; default: the partition's directory. */
  readonly directory?: string
  /**
   * A `performance.now()` time until which it is harmless that compaction has removed tombstones from a batch, because
   * this copy cannot have saved the values that they deleted. After that time, or if it is not given, such a batch sets
   * the partition's `hasStaleKeys`: the backup may hold keys that the cluster has deleted.
   */
  readonly tombstonesSafeUntilMs?: number
}

export class PartitionCopy {
  /**
   * Whether compaction had removed records from the copied offset range. The newer records that superseded them may lie
   * beyond the end of that range.
   */
  sawCompaction = false
  readonly #context: CopyContext
  readonly #topic: BackupTopic
  readonly #partition: BackupPartition
  readonly #options: CopyOptions
  /** The batches that are not stored yet. */
  #openFile: RecordFileBuilder | null = null
  /** The end offset of all batches written so far, including those in the open file. */
  #position: number
  /** The last batch that was written. */
  #lastBatch: BatchPosition | null
  /** Of the batches that were saved before this copy, and of those that it has written. */
  readonly #savedTrail: Trail | null
  readonly #recorder: TrailRecorder

  constructor(context: CopyContext, topic: BackupTopic, partition: BackupPartition, options: CopyOptions = {}) {
    this.#options = options
    this.#context = context
    this.#topic = topic
    this.#partition = partition
    this.#position = partition.endOffset
    this.#lastBatch = partition.lastBatch
    this.#savedTrail = savedTrail(partition)
    this.#recorder = new TrailRecorder(partition.endOffset)
  }

  /**
   * Copies up to `end`, exclusive. Batches read before an error are kept.
   * Errors: any error of the replay source, such as OFFSET_OUT_OF_RANGE if the log is not the one that was saved.
   */
  async run(end: number): Promise<void> {
    const { logStartOffset } = this.#partition
    try {
      if (end < this.#position) throw this.#logMismatchError(end)
      if (logStartOffset > this.#position) await this.#skipTo(logStartOffset, 'deleted')
      while (this.#position < end) await this.#readTo(end)
      await this.#completeFile()
    } catch (error) {
      if (!isStorageError(error)) await this.#completeFile()
      throw error
    }
  }

  async #readTo(end: number): Promise<void> {
    const { source, signal, skipCorrupt } = this.#context
    const fromOffset = this.#overlapStart()
    const { name: topic, topicId } = this.#topic
    const split = wholeSplit({
      topic,
      topicId,
      partition: this.#partition.partition,
      startOffset: fromOffset,
      endOffset: end,
    })
    const options = { fromOffset, skipCorrupt, prefetchBytes: PREFETCH_BYTES, signal }
    try {
      for await (const chunk of source.read(split, options)) await this.#saveChunk(chunk, end)
    } catch (error) {
      const logStartOffset = logStartOffsetOf(error)
      if (logStartOffset === null) throw error
      this.#partition.logStartOffset = Math.max(this.#partition.logStartOffset, logStartOffset)
      await this.#skipTo(Math.min(logStartOffset, end), 'deleted')
    }
  }

  /** The base offset of the last saved batch if the cluster still has that batch; otherwise the saved end offset. */
  #overlapStart(): number {
    const last = this.#lastBatch
    return last !== null && last.baseOffset >= this.#partition.logStartOffset ? last.baseOffset : this.#position
  }

  async #saveChunk(chunk: SourceChunk, end: number): Promise<void> {
    const { limiter, signal, onRead } = this.#context
    const previousPosition = this.#position
    if (chunk.corrupt !== null) {
      await this.#skipTo(Math.min(chunk.nextOffset, end), 'corrupt')
      return
    }
    const unseen = chunk.batches.filter((batch) => batch.header.baseOffset < end && this.#isUnseen(batch))
    for (const batch of unseen) this.#detectCompaction(chunk.bytes, batch)
    // Replicas merge adjacent empty batches, and the result may extend beyond the range. Such a batch is skipped,
    // because it has no records and a restore fills gaps in the offsets.
    const batches = unseen.filter(
      ({ header }) => header.recordCount > 0 || (header.baseOffset >= previousPosition && header.lastOffset < end),
    )
    for (const batch of batches) {
      const { baseOffset, lastOffset, leaderEpoch } = batch.header
      if (this.#openFile?.canAdd(batch) === false) await this.#completeFile()
      this.#openFile ??= await this.#beginFile(batch)
      this.#openFile.add(chunk.bytes, batch)
      this.#recorder.add(batch.header)
      this.#lastBatch = { baseOffset, leaderEpoch }
      this.#position = lastOffset + 1
    }
    this.#recorder.skipTo((unseen.at(-1)?.header.lastOffset ?? -1) + 1)
    this.#position = Math.max(this.#position, Math.min(chunk.nextOffset, end))
    const recordCount = batches.reduce((sum, { header }) => sum + header.recordCount, 0)
    onRead(this.#position - previousPosition, recordCount, chunk.bytes.length)
    if (limiter !== null) await limiter.pace(chunk.bytes.length, signal)
  }

  /**
   * Whether the batch has offsets beyond what is saved. Throws if it contradicts the last saved batch.
   *
   * Only a batch with records has fixed boundaries, because replicas merge empty batches at different times. Merging
   * keeps the leader epoch, so epochs can be compared for all batches.
   */
  #isUnseen({ header }: BatchView): boolean {
    const last = this.#lastBatch
    const { baseOffset, lastOffset, leaderEpoch, recordCount } = header
    // A batch of a later leader means that the log was truncated after its end was read.
    if (leaderEpoch > (this.#partition.leaderEpoch ?? leaderEpoch)) throw this.#logMismatchError(baseOffset)
    const isUnseen = lastOffset >= this.#position
    const saved = this.#savedTrail?.fingerprints.at(-1)
    const overlapsSaved = saved !== undefined && baseOffset < saved.endOffset && lastOffset >= saved.baseOffset
    if (overlapsSaved && compareBatch(saved, header) === 'different') throw this.#logMismatchError(saved.baseOffset)
    if (last === null) return isUnseen
    const coversLast = baseOffset <= last.baseOffset && lastOffset >= last.baseOffset
    const isEpochConsistent = coversLast ? leaderEpoch === last.leaderEpoch : leaderEpoch >= last.leaderEpoch
    const crossesBoundary = baseOffset < last.baseOffset || (baseOffset < this.#position && isUnseen)
    if (!isEpochConsistent || (recordCount > 0 && crossesBoundary)) throw this.#logMismatchError(last.baseOffset)
    return isUnseen
  }

  #detectCompaction(bytes: Buffer, { header, position }: BatchView): void {
    if (header.recordCount <= header.lastOffsetDelta) this.sawCompaction = true
    const { tombstonesSafeUntilMs = Number.NEGATIVE_INFINITY } = this.#options
    if (lacksTombstones(bytes, position) && performance.now() >= tombstonesSafeUntilMs) {
      this.#partition.hasStaleKeys = true
    }
  }

  /** Returns the last file if batches can be appended to it: it ends at the saved end and has no compacted copy. */
  #extensibleFile(): BackupFile | null {
    const { files, endOffset, compacted } = this.#partition
    const last = files.at(-1)
    return last?.endOffset === endOffset && last.startOffset >= (compacted?.endOffset ?? 0) ? last : null
  }

  async #beginFile(firstBatch: BatchView): Promise<RecordFileBuilder> {
    const { endOffset, partition } = this.#partition
    // If the log start offset is inside the first batch, that batch begins before it.
    const startOffset = Math.min(firstBatch.header.baseOffset, endOffset)
    const directory = this.#options.directory ?? partitionDirectory(this.#topic, partition)
    return (await this.#continueLastFile(firstBatch)) ?? new RecordFileBuilder(directory, startOffset)
  }

  async #continueLastFile({ header }: BatchView): Promise<RecordFileBuilder | null> {
    const last = this.#extensibleFile()
    if (last === null || last.bytes >= APPENDABLE_BYTES_MAX || last.bytes + header.sizeBytes > FILE_BYTES_MAX)
      return null
    try {
      return await RecordFileBuilder.extending(this.#context.writer.reader, last)
    } catch (error) {
      if (!isCorruptBackupError(error)) throw error
      this.#partition.files.pop()
      this.#partition.hasLostFiles = true
      this.#context.onLostFile(error.message, last)
      return null
    }
  }

  /**
   * Stores the open file, and records the batches read so far in the partition's manifest entry. If the file cannot be
   * stored, nothing changes.
   */
  async #completeFile(): Promise<void> {
    const file = await this.#openFile?.write(this.#context.writer, this.#position)
    this.#openFile = null
    const { files, endOffset } = this.#partition
    const last = this.#extensibleFile()
    if (file !== undefined) {
      if (last?.startOffset === file.startOffset) files.pop()
      files.push(file)
    } else if (last !== null) {
      // Only control batches were read, and they are not saved.
      files.splice(-1, 1, { ...last, endOffset: this.#position })
    }
    this.#updateEntry()
    if (endOffset !== this.#position) await this.#context.onFile()
  }

  /** Skips offsets that neither the cluster nor the backup has. */
  async #skipTo(offset: number, cause: MissedRange['cause']): Promise<void> {
    if (offset <= this.#position) return
    await this.#completeFile()
    await this.#context.onMissed({ startOffset: this.#position, endOffset: offset, cause })
    this.#context.onRead(offset - this.#position, 0, 0)
    this.#position = offset
    this.#lastBatch = null
    this.#recorder.skipTo(offset)
    this.#updateEntry()
  }

  #updateEntry(): void {
    const partition = this.#partition
    partition.lastBatch = this.#lastBatch
    partition.endOffset = this.#position
    partition.trail = encodeTrail(joinTrails(this.#savedTrail, this.#recorder.trail(this.#position)))
  }

  #logMismatchError(offset: number): StratalogError {
    return divergenceError(this.#topic.name, this.#partition.partition, offset)
  }
}

/** Returns the new log start offset if the error reports that part of the range was deleted; otherwise null. */
function logStartOffsetOf(error: unknown): number | null {
  if (!isStratalogError(error, 'OFFSET_OUT_OF_RANGE') || error.metadata['reason'] !== 'deleted') return null
  return Number(error.metadata['logStartOffset'])
}
