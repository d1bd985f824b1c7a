/**
 * One round of compaction over a log: keeps the last record of each key, at its offset.
 *
 * ```
 *  1. map     [ cleanedEnd ........ mappedEnd )     keys of the dirty part, as many as the map holds
 *  2. filter  [ log start ......... mappedEnd )     one segment at a time, oldest first; each is replaced once filtered
 *  3. record  cleanedEnd = mappedEnd
 *  4. merge   each run of small, clean segments is copied into one
 * ```
 * The log is the Raft log, so a batch keeps its base offset, last offset, leader epoch and producer. If a batch loses
 * all its records, its header remains. A later round merges it with neighbouring empty batches (compaction-merge.ts),
 * once all replicas have those batches. Replicas that compact at different times can therefore have different batches;
 * raft-storage.ts splits a merged batch if a follower's log ends inside it. Records of aborted
 * transactions are removed in the first round that reaches them.
 *
 * Invariant: nothing changes at or above the committed and durable end, nor in the active segment, and corrupt batches
 * are never rewritten.
 * Invariant: a tombstone is removed only after an earlier round has mapped it, so that no older record of its key is
 * left. All replicas must also have the tombstone, or one of them could keep the deleted record. The same holds for
 * transaction markers.
 * Invariant: the last data record of the log is kept, even if it is a tombstone, so that the end offset that consumers
 * see always follows a readable record.
 *
 * A round runs concurrently with the log's writer and readers. Only replacing a file and recording the cleaned end
 * are serialized with writes, as steps of the log. A crash may leave some segments compacted and the cleaned end
 * unchanged; the next round then does the rest.
 * Memory: one or two chunks, and the key map. Source: Kafka LogCleaner, Cleaner.cleanSegments.
 */
import { invariant, type Offset, toOffset } from '@stratalog/proto'
import { lastOffsetOf, leaderEpochOf } from '@stratalog/proto/records'
import { expiryTimeMs } from '../../runtime/clock.ts'
import { type FileHandle, fileErrorCode, shortageOf } from '../../storage/file-system.ts'
import { type BatchChunk, scanChunks } from '../batch-scan.ts'
import type { Checkpointer } from '../checkpointer.ts'
import type { LogCore } from '../log-core.ts'
import { LogClosedError, LogCompactionError, LogCompactionOvertakenError, LogDiskFullError } from '../log-errors.ts'
import type { LogReader } from '../log-reader.ts'
import type { LogWriter } from '../log-writer.ts'
import type { Segment } from '../segment.ts'
import { TransactionReads } from '../transaction-reads.ts'
import { CompactionOutput, replaceSegment } from './compaction-output.ts'
import {
  areTombstonesExpired,
  type CompactionConfig,
  type CompactionPlan,
  planCompaction,
  planMerges,
} from './compaction-plan.ts'
import { ChunkFault, type CompactionChunk, type CompactionEngine, checkedBatches } from './compaction-work.ts'

export interface CompactionRound {
  readonly engine: CompactionEngine
  readonly config: CompactionConfig
  /** End of the records that are committed, durable on this replica, and not part of an undecided transaction. */
  readonly committedEnd: Offset
  /** Exclusive end of the data that every replica has on disk. Tombstones and empty batches at or above it are kept. */
  readonly replicatedEnd: number
  /**
   * Rechecks that all followers have the log below `end`, because new followers may have joined. Default: always true.
   */
  readonly isReplicated?: (end: number) => boolean
  /** Base offsets of the batches that the producer state tracks. These are never merged. Null disables all merging. */
  readonly trackedBaseOffsets: ReadonlySet<number> | null
  /** Default false. */
  readonly mergesSegments?: boolean
  readonly mapBytesMax: number
  /** Called with the number of bytes read or written; resolves when the round may continue. */
  readonly throttle: (bytes: number) => Promise<void>
}

export interface CompactionReport {
  readonly cleanedEnd: Offset
  /** Whether another round is due because the map could not hold the whole dirty part. */
  readonly hasMore: boolean
  /** Segments that were replaced, and their bytes before and after. */
  readonly replacedCount: number
  readonly bytesBefore: number
  readonly bytesAfter: number
  /** Number of records that were removed. */
  readonly removedCount: number
}

const CHUNK_BYTES = 1024 * 1024

/** The parameters for filtering one segment. */
interface FilterPass {
  readonly mappedEnd: Offset
  /** Whether the segment's tombstones have expired. */
  readonly hasExpiredTombstones: boolean
  /** Whether the log has a dirty part, in which case the round filters every segment from the log start. */
  readonly isDirty: boolean
}

type LocatedChunk = BatchChunk & { readonly baseOffset: number }

export class Compaction {
  readonly #core: LogCore
  readonly #checkpointer: Checkpointer
  readonly #writer: LogWriter
  readonly #reader: LogReader
  readonly #transactions: TransactionReads
  readonly #round: CompactionRound
  readonly #resetCount: number
  /** Remaining tombstones by base offset of their segment. */
  readonly #tombstoneCounts = new Map<Offset, number>()
  readonly #abortSignal = Promise.withResolvers<void>()
  #isAborted = false
  readonly #totals = { replacedCount: 0, bytesBefore: 0, bytesAfter: 0, removedCount: 0 }

  constructor(core: LogCore, checkpointer: Checkpointer, writer: LogWriter, reader: LogReader, round: CompactionRound) {
    this.#core = core
    this.#checkpointer = checkpointer
    this.#writer = writer
    this.#reader = reader
    this.#transactions = new TransactionReads(core)
    this.#round = round
    this.#resetCount = core.resetCount
  }

  /** Makes {@link run} fail with LOG_CLOSED. */
  abort(): void {
    this.#isAborted = true
    this.#abortSignal.resolve()
  }

  /**
   * Runs the round.
   * Errors: LOG_CLOSED, LOG_DISK_FULL (nothing is lost), LOG_SEGMENT_CORRUPT (also reported to the log's listener),
   * LOG_COMPACTION_FAILED, LOG_IO_FAILED, file system errors.
   */
  async run(): Promise<CompactionReport> {
    const { engine, config, committedEnd, mapBytesMax, trackedBaseOffsets } = this.#round
    const core = this.#core
    const cleanedEnd = toOffset(Math.max(core.cleanedEnd, core.localStartOffset))
    const plan = planCompaction(core.segments, cleanedEnd, config, expiryTimeMs(core.options.clock), committedEnd)
    await engine.begin({
      offsetCount: plan.end - plan.cleanedEnd,
      mapBytesMax,
      trackedBaseOffsets: trackedBaseOffsets ?? new Set(),
    })
    let mappedEnd: Offset
    try {
      mappedEnd = await this.#mapDirty(plan)
      invariant(
        mappedEnd > plan.cleanedEnd || plan.end === plan.cleanedEnd,
        'a compaction round must map at least one batch',
      )
      await this.#filterSegments(plan, mappedEnd)
    } finally {
      await engine.end()
    }
    await core.steps.run(() => this.#recordProgress(mappedEnd))
    if (this.#round.mergesSegments) for (const run of planMerges(core.segments, core.config)) await this.#merge(run)
    return { cleanedEnd: core.cleanedEnd, hasMore: mappedEnd < plan.end, ...this.#totals }
  }

  /**
   * Adds the keys of the dirty part to the key map, until the map is full.
   * @returns the end of the mapped part.
   */
  async #mapDirty({ cleanedEnd, end }: CompactionPlan): Promise<Offset> {
    let mappedEnd = cleanedEnd
    for (const segment of this.#core.segments) {
      if (segment.endOffset <= cleanedEnd) continue
      if (segment.baseOffset >= end) break
      const isFull = await this.#withFile(segment, async (file) => {
        for await (const chunk of this.#chunks(file, segment)) {
          const at = chunk.starts.find((start) => lastOffsetOf(chunk.buffer, start) >= cleanedEnd)
          if (at === undefined) continue
          const mapped = await this.#processChunk(segment, chunk, at, (rest) => this.#round.engine.map(rest))
          mappedEnd = toOffset(mapped.mappedEnd)
          if (mapped.isFull) return true
        }
        return false
      })
      if (isFull === true) return mappedEnd
      mappedEnd = toOffset(segment.endOffset)
    }
    // The dirty part may have been deleted since the round was planned.
    return toOffset(Math.max(mappedEnd, Math.min(end, this.#core.localStartOffset)))
  }

  /** Removes superseded records from every segment. Without a dirty part, removes only expired tombstones. */
  async #filterSegments({ cleanedEnd, end }: CompactionPlan, mappedEnd: Offset): Promise<void> {
    const { config, committedEnd } = this.#round
    const nowMs = expiryTimeMs(this.#core.options.clock)
    for (const segment of this.#core.segments) {
      const { sealedAtMs, baseOffset, endOffset, cleaned } = segment
      if (sealedAtMs === null || baseOffset >= mappedEnd) break
      // After a restart, the high watermark may be below what was compacted before.
      if (baseOffset < cleanedEnd && endOffset > committedEnd) break
      invariant(endOffset <= committedEnd, 'only committed batches may be compacted')
      const hasExpiredTombstones = areTombstonesExpired(segment, config, nowMs)
      const isDirty = end > cleanedEnd
      if (!isDirty && !(hasExpiredTombstones && cleaned!.tombstoneCount > 0)) continue
      await this.#withFile(segment, (file) =>
        this.#filterSegment(segment, file, { mappedEnd, hasExpiredTombstones, isDirty }),
      )
    }
  }

  async #filterSegment(
    segment: Segment,
    file: FileHandle,
    { mappedEnd, hasExpiredTombstones, isDirty }: FilterPass,
  ): Promise<void> {
    const { engine, replicatedEnd, committedEnd, trackedBaseOffsets } = this.#round
    const lastRecordOffset = this.#core.controlRuns.visibleEnd(committedEnd) - 1
    const removableEnd = Math.max(0, Math.min(replicatedEnd, lastRecordOffset))
    const tombstonesEnd = hasExpiredTombstones ? Math.min(removableEnd, segment.endOffset) : 0
    // Merging needs a pass from the log start, because earlier segments determine whether a transaction marker
    // is obsolete.
    const mergeEnd = isDirty && trackedBaseOffsets !== null ? removableEnd : 0
    let output: CompactionOutput | null = null
    let tombstoneCount = 0
    let removedCount = 0
    try {
      for await (const chunk of this.#chunks(file, segment)) {
        const filtered = await this.#processChunk(segment, chunk, 0, (whole) =>
          engine.filter({ ...whole, end: mappedEnd, tombstonesEnd, mergeEnd }),
        )
        tombstoneCount += filtered.tombstoneCount
        removedCount += filtered.removedCount
        if (output === null && filtered.bytes !== null) output = await this.#beginOutput(segment, file, chunk.position)
        const bytes = filtered.bytes ?? chunk.buffer.subarray(0, chunk.completeBatchBytes)
        if (output !== null) await this.#write(output, bytes)
      }
      if (output !== null) await this.#replace(segment, output, Math.max(tombstonesEnd, mergeEnd))
    } finally {
      await output?.discard()
    }
    this.#tombstoneCounts.set(segment.baseOffset, tombstoneCount)
    this.#totals.removedCount += removedCount
  }

  async #merge(segments: readonly Segment[]): Promise<void> {
    const [first, ...following] = segments as [Segment, ...Segment[]]
    const output = await this.#withFile(first, (file) => this.#beginOutput(first, file, first.sizeBytes))
    if (output === null) return
    try {
      for (const segment of following) {
        await this.#withFile(segment, (file) => this.#copy(segment, file, segment.sizeBytes, output))
        output.newSegment.newestMs = Math.max(output.newSegment.newestMs ?? 0, segment.newestMs ?? 0)
      }
      await this.#replace(first, output, 0, following)
    } finally {
      await output.discard()
    }
  }

  /** Starts the compacted file with the unchanged batches before the first changed one. */
  async #beginOutput(segment: Segment, file: FileHandle, prefixBytes: number): Promise<CompactionOutput> {
    const output = await CompactionOutput.begin(this.#core, segment)
    try {
      await this.#copy(segment, file, prefixBytes, output)
    } catch (error) {
      await output.discard()
      throw error
    }
    return output
  }

  async #copy(segment: Segment, file: FileHandle, sizeBytes: number, output: CompactionOutput): Promise<void> {
    for await (const chunk of this.#chunks(file, segment, sizeBytes)) {
      // Part of a segment is copied only after the engine has validated it.
      if (sizeBytes === segment.sizeBytes)
        await this.#processChunk(segment, chunk, 0, (whole) => [...checkedBatches(whole)])
      await this.#write(output, chunk.buffer.subarray(0, chunk.completeBatchBytes))
    }
  }

  async #write(output: CompactionOutput, bytes: Buffer): Promise<void> {
    await output.append(bytes)
    await this.#throttle(bytes.length)
  }

  /**
   * @param replicatedEnd the offset below which all replicas must have the log for the removals to be safe.
   * @param merged the following segments whose batches the output also has.
   */
  async #replace(
    segment: Segment,
    output: CompactionOutput,
    replicatedEnd: number,
    merged: readonly Segment[] = [],
  ): Promise<void> {
    await output.sync()
    await this.#core.steps.run(async () => {
      this.#assertRunning()
      const isReplicated = this.#round.isReplicated?.(Math.min(replicatedEnd, segment.endOffset)) ?? true
      if (!isReplicated) throw new LogCompactionOvertakenError(segment.logPath)
      // Retention has deleted the segment.
      if (![segment, ...merged].every((each) => this.#core.segments.includes(each))) return
      // The checkpoint that was sealing the segment has found no space.
      if (segment.sealedAtMs === null) throw new LogDiskFullError(segment.logPath, this.#core.stateError())
      await this.#writer.guardIo(() => replaceSegment(this.#core, this.#checkpointer, segment, output, merged))
      if (merged.length > 0) return
      this.#totals.replacedCount++
      this.#totals.bytesBefore += segment.sizeBytes
      this.#totals.bytesAfter += output.newSegment.sizeBytes
    })
  }

  /** Advances the cleaned end and writes it to the checkpoint. Runs in a step. */
  async #recordProgress(mappedEnd: Offset): Promise<void> {
    const core = this.#core
    this.#assertRunning()
    if (core.resetCount !== this.#resetCount) return
    const nowMs = core.options.clock.nowMs()
    core.cleanedEnd = toOffset(Math.max(core.cleanedEnd, mappedEnd))
    for (const segment of core.segments) {
      const tombstoneCount = this.#tombstoneCounts.get(segment.baseOffset)
      if (tombstoneCount === undefined || segment.endOffset > mappedEnd) continue
      segment.cleaned = { atMs: segment.cleaned?.atMs ?? nowMs, tombstoneCount }
    }
    await this.#writer.guardIo(async () => {
      try {
        await this.#checkpointer.rewrite()
      } catch (error) {
        // Ignore a lack of disk space, file handles or memory, because the next checkpoint also records the progress.
        if (shortageOf(error) === null) throw error
      }
    })
  }

  /** Calls `use` with the segment's file. Returns null if retention has deleted the segment. */
  async #withFile<T>(segment: Segment, use: (file: FileHandle) => Promise<T>): Promise<T | null> {
    if (!this.#core.segments.includes(segment)) return null
    try {
      return await this.#core.openFiles.withFile(segment.logPath, use)
    } catch (error) {
      if (fileErrorCode(error) === 'ENOENT' && !this.#core.segments.includes(segment)) return null
      if (shortageOf(error) !== null) throw new LogDiskFullError(segment.logPath, error)
      throw error
    }
  }

  async *#chunks(file: FileHandle, segment: Segment, end = segment.sizeBytes): AsyncGenerator<LocatedChunk, void> {
    const chunks = scanChunks(file, 0, end, CHUNK_BYTES)
    let baseOffset: number = segment.baseOffset
    for (;;) {
      const { done, value } = await chunks.next()
      if (done) {
        if (value.reason !== null) await this.#failOnCorruption(segment, baseOffset, value.reason)
        return
      }
      this.#assertRunning()
      const chunk: LocatedChunk = { ...value, baseOffset }
      for (const at of value.starts) {
        await this.#checkEpoch(segment, value.buffer, at, baseOffset)
        baseOffset = lastOffsetOf(value.buffer, at) + 1
      }
      yield chunk
      await this.#throttle(value.completeBatchBytes)
    }
  }

  /**
   * Checks a batch's leader epoch against the epoch cache. The CRC does not cover the epoch, and the compaction thread
   * can only check that epochs ascend.
   */
  async #checkEpoch(segment: Segment, buffer: Buffer, at: number, offset: number): Promise<void> {
    // The epoch cache has no entries below the log start, which may lie in the middle of a segment.
    if (offset < this.#core.localStartOffset) return
    const epoch = this.#core.epochs.epochAt(toOffset(offset))
    const stamped = leaderEpochOf(buffer, at)
    if (stamped !== epoch) await this.#failOnCorruption(segment, offset, `leader epoch is ${stamped}, not ${epoch}`)
  }

  /** Calls `work` with the batches from byte `at` on. */
  async #processChunk<T>(
    segment: Segment,
    { buffer, starts, completeBatchBytes, baseOffset: chunkBase }: LocatedChunk,
    at: number,
    work: (chunk: CompactionChunk) => T | Promise<T>,
  ): Promise<T> {
    const previousBatchPosition = starts[starts.indexOf(at) - 1]
    const baseOffset = previousBatchPosition === undefined ? chunkBase : lastOffsetOf(buffer, previousBatchPosition) + 1
    const minEpoch = this.#core.epochs.epochAt(toOffset(baseOffset))
    const end = lastOffsetOf(buffer, starts.at(-1)!) + 1
    const aborted = await this.#transactions.abortedTransactions(toOffset(baseOffset), toOffset(end))
    try {
      return await work({ bytes: buffer.subarray(at, completeBatchBytes), baseOffset, minEpoch, aborted })
    } catch (error) {
      if (!(error instanceof ChunkFault)) throw error
      return await this.#failOnCorruption(segment, error.offset, error.reason)
    }
  }

  /**
   * Fails the round. First rereads the segment through the log reader, which reports the corruption to the log's
   * listener unless the error was transient.
   */
  async #failOnCorruption(segment: Segment, offset: number, reason: string): Promise<never> {
    this.#assertRunning()
    // The corruption may begin before the position where it was detected.
    if (this.#core.segments.includes(segment)) await this.#reader.checkIntegrity(segment.baseOffset, toOffset(offset))
    throw new LogCompactionError(segment.logPath, offset, reason)
  }

  async #throttle(bytes: number): Promise<void> {
    await Promise.race([this.#round.throttle(bytes), this.#abortSignal.promise])
    this.#assertRunning()
  }

  #assertRunning(): void {
    const { state, directory } = this.#core
    if (state.kind === 'failed') throw state.error
    if (this.#isAborted || state.kind === 'closed') throw new LogClosedError(directory)
  }
}
