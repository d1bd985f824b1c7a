/**
 * One segment: an append-only `.log` file of record batches and its indexes.
 * Invariant: baseOffset <= endOffset, and the file holds exactly the batches [baseOffset, endOffset) in `sizeBytes`.
 * Invariant: index entries refer only to batches below `endOffset`; not every batch has one.
 * Only the writer modifies it; readers may read up to `sizeBytes`. Layout: docs/log-format.md "Segment files".
 * Corresponds to Kafka's LogSegment.
 */

import { mapConcurrently, type Offset, toOffset } from '@stratalog/proto'
import { abortedTransactionIn, isControl, lastOffsetOf, maxTimestampOf, sizeOf } from '@stratalog/proto/records'
import type {
  AbortedIndexSummary,
  CleanedSegment,
  ScanStart,
  SealedSegment,
  SegmentFileKind,
  SegmentReplacement,
} from '@stratalog/proto/segment-files'
import { AbortedIndex } from './aborted-index.ts'
import { segmentFilePath } from './file-names.ts'
import type { OpenFileCache } from './open-file-cache.ts'
import { effectiveTimeMs } from './retention.ts'
import { OffsetIndex, TimeIndex } from './segment-index.ts'
import type { VerifiedRanges } from './verified-ranges.ts'

/** The byte position in a segment file at which a read starts, and what is known about the batch there. */
export interface ReadStart {
  readonly position: number
  /**
   * The last offset of the batch at `position`, according to the offset index. Null if the read starts at the
   * start of the segment, or if `baseOffset` is given.
   */
  readonly anchorLastOffset: number | null
  /**
   * Base offset of the batch at `position`, if an earlier read ended there. If absent, the base offset comes from the
   * batch that matches `anchorLastOffset` or, if that is null, from the segment.
   */
  readonly baseOffset?: number
}

/** The state from which a segment is restored. A null index count means that all entries of that file are trusted. */
interface SegmentState extends Omit<ScanStart, 'offsetIndexCount' | 'timeIndexCount' | 'newestMs'> {
  readonly offsetIndexCount: number | null
  readonly timeIndexCount: number | null
  readonly newestMs: number | null
  readonly oldestMs?: number | undefined
  readonly sealedAtMs?: number
  readonly cleaned?: CleanedSegment
}

export class Segment {
  readonly baseOffset: Offset
  /** The offset after the last batch. */
  endOffset: Offset
  /** Size of the completely written batches. During a write the file may be longer. */
  sizeBytes: number
  /** The size at the start of the file's last sync in this process. A hint for evicting pages, not for durability. */
  syncedBytes = 0
  /** What reads have recently verified; null if nothing. */
  verified: VerifiedRanges | null = null
  /** Greatest record timestamp, in ms; -1 if none. */
  maxTimestamp: number
  /** Last offset of the first batch that has {@link maxTimestamp}. */
  maxTimestampOffset: number
  /** Time of the first append, in ms by the broker's clock; null while the segment is empty. */
  firstAppendMs: number | null
  /**
   * Upper bound on the time of the newest record, in ms; null without records. For retention, a record's time is the
   * later of its timestamp and its arrival time (see retention.ts).
   */
  newestMs: number | null
  /** When the segment was sealed (closed for appends), in ms; null for the active segment. */
  sealedAtMs: number | null
  /** The segment's compaction state; null until compaction has processed the whole segment. */
  cleaned: CleanedSegment | null
  /** Set while a compacted file replaces this one. */
  replacement: SegmentReplacement | null = null
  /** Number of times compaction replaced the file since startup. Byte positions are valid for one revision only. */
  readonly revision: number
  readonly #directory: string
  #logPath: string | null = null
  readonly #openFiles: OpenFileCache
  /** Empty indexes are created lazily, because most partitions of a large cluster are idle. */
  #offsetIndex: OffsetIndex | null
  #timeIndex: TimeIndex | null
  /** Null while the segment has no abort marker, in which case there is no index file. */
  #abortedIndex: AbortedIndex | null = null
  #bytesSinceIndexEntry = 0
  /** Null if it is not known exactly, see {@link oldestMs}. */
  #oldestMs: number | null

  private constructor(directory: string, openFiles: OpenFileCache, state: SegmentState, revision: number) {
    const { segmentBaseOffset, offsetIndexCount, timeIndexCount, lastIndexedTimestamp } = state
    this.baseOffset = toOffset(segmentBaseOffset)
    this.#directory = directory
    this.#offsetIndex =
      offsetIndexCount === 0 ? null : new OffsetIndex(directory, segmentBaseOffset, openFiles, offsetIndexCount)
    this.#timeIndex =
      timeIndexCount === 0
        ? null
        : new TimeIndex(directory, segmentBaseOffset, openFiles, timeIndexCount, lastIndexedTimestamp)
    this.endOffset = toOffset(state.offset)
    this.sizeBytes = state.position
    this.maxTimestamp = state.maxTimestamp
    this.maxTimestampOffset = state.maxTimestampOffset
    this.firstAppendMs = state.firstAppendMs
    this.newestMs = state.newestMs
    this.#oldestMs = state.oldestMs ?? null
    this.sealedAtMs = state.sealedAtMs ?? null
    this.cleaned = state.cleaned ?? null
    this.revision = revision
    this.#openFiles = openFiles
    if (state.abortedFrom !== undefined) this.#openAbortedIndex(state)
  }

  /**
   * Creates an empty segment in memory. The caller creates the `.log` file.
   * @param revision nonzero for a file that replaces another.
   */
  static empty(directory: string, baseOffset: Offset, openFiles: OpenFileCache, revision = 0): Segment {
    return new Segment(directory, openFiles, { ...scanStartAtBase(baseOffset), newestMs: null }, revision)
  }

  /**
   * Restores a sealed segment from a checkpoint, without I/O.
   * @param nowMs used as `newestMs` if the checkpoint has neither `newestMs` nor a seal time.
   */
  static sealed(directory: string, sealed: SealedSegment, openFiles: OpenFileCache, nowMs: number): Segment {
    const { baseOffset, endOffset, sizeBytes, maxTimestamp, sealedAtMs } = sealed
    const state: SegmentState = {
      ...sealed,
      segmentBaseOffset: baseOffset,
      offset: endOffset,
      position: sizeBytes,
      offsetIndexCount: null,
      timeIndexCount: null,
      maxTimestamp,
      maxTimestampOffset: endOffset - 1,
      lastIndexedTimestamp: maxTimestamp,
      firstAppendMs: null,
      newestMs: sealed.newestMs ?? (sealedAtMs > 0 ? sealedAtMs : nowMs),
    }
    return new Segment(directory, openFiles, state, 0)
  }

  /**
   * Restores a segment up to `scan`, the position at which recovery starts to verify the log. The part before that
   * position is trusted without verification.
   * @param nowMs as for {@link Segment.sealed}.
   */
  static fromScanStart(directory: string, scan: ScanStart, openFiles: OpenFileCache, nowMs: number): Segment {
    const newestMs = scan.newestMs === undefined && scan.position > 0 ? nowMs : (scan.newestMs ?? null)
    return new Segment(directory, openFiles, { ...scan, newestMs }, 0)
  }

  /**
   * The paths of a segment's files in deletion order: indexes first, so that a crash leaves no index without its log.
   */
  static paths(directory: string, baseOffset: number): string[] {
    const kinds: readonly SegmentFileKind[] = ['txnindex', 'index', 'timeindex', 'log']
    return kinds.map((kind) => segmentFilePath(directory, baseOffset, kind))
  }

  /**
   * Arrival time of the first record in ms; null without records. The value is approximate in two cases. After a
   * restart, the active segment uses the time of its first batch, which may be an earlier control batch. A segment
   * sealed by an older release uses the time of its newest record.
   */
  get oldestMs(): number | null {
    return this.newestMs === null ? null : (this.#oldestMs ?? this.firstAppendMs ?? this.newestMs)
  }

  /**
   * Copies the record times of `original` to its compacted replacement, so that the remaining records keep their age.
   */
  inheritAge(original: Segment): void {
    this.#oldestMs = original.oldestMs
    this.newestMs = original.newestMs
  }

  get offsetIndex(): OffsetIndex {
    this.#offsetIndex ??= new OffsetIndex(this.#directory, this.baseOffset, this.#openFiles, 0)
    return this.#offsetIndex
  }

  get timeIndex(): TimeIndex {
    this.#timeIndex ??= new TimeIndex(this.#directory, this.baseOffset, this.#openFiles, 0, -1)
    return this.#timeIndex
  }

  /** Null without aborted transactions. */
  get abortedIndex(): AbortedIndex | null {
    return this.#abortedIndex
  }

  get logPath(): string {
    this.#logPath ??= segmentFilePath(this.#directory, this.baseOffset, 'log')
    return this.#logPath
  }

  /** Whether the indexes can address a batch that ends at `lastOffset`. The segment size limit is checked elsewhere. */
  canHold(lastOffset: number): boolean {
    return OffsetIndex.fits(this.baseOffset, lastOffset, this.sizeBytes)
  }

  /**
   * Adds a written batch, and index entries when due.
   * @param buffer holds the batch at `at`.
   * @param arrivedMs the time by which the batch had arrived, on the broker's clock; null to leave the segment's
   * arrival times unchanged.
   */
  addBatch(buffer: Buffer, at: number, indexIntervalBytes: number, arrivedMs: number | null): void {
    const lastOffset = lastOffsetOf(buffer, at)
    const sizeBytes = sizeOf(buffer, at)
    const maxTimestamp = maxTimestampOf(buffer, at)
    if (maxTimestamp > this.maxTimestamp) {
      this.maxTimestamp = maxTimestamp
      this.maxTimestampOffset = lastOffset
    }
    if (this.#bytesSinceIndexEntry > indexIntervalBytes) {
      this.offsetIndex.append(lastOffset, this.sizeBytes)
      this.timeIndex.maybeAppend(this.maxTimestamp, this.maxTimestampOffset)
      this.#bytesSinceIndexEntry = 0
    }
    this.#bytesSinceIndexEntry += sizeBytes
    this.sizeBytes += sizeBytes
    this.endOffset = toOffset(lastOffset + 1)
    const hasRecords = !isControl(buffer, at)
    const aborted = hasRecords ? null : abortedTransactionIn(buffer, at)
    if (aborted !== null) this.#openAbortedIndex().append(aborted)
    if (arrivedMs === null) return
    this.firstAppendMs ??= arrivedMs
    // Control batches do not affect the age of the segment's records.
    if (!hasRecords) return
    if (this.newestMs === null) this.#oldestMs = arrivedMs
    this.newestMs = Math.max(this.newestMs ?? 0, effectiveTimeMs(maxTimestamp, arrivedMs))
  }

  /** The position from which to search for `offset`, which must be in this segment. */
  async locate(offset: Offset): Promise<ReadStart> {
    const entry = await this.offsetIndex.floor(offset)
    if (entry === null || entry.position < 0) return SEGMENT_START
    if (entry.position >= this.sizeBytes || entry.lastOffset >= this.endOffset) return SEGMENT_START
    return { position: entry.position, anchorLastOffset: entry.lastOffset }
  }

  /**
   * Returns the end position for a read of about `bytes` from the batch at `position`. It chooses a batch boundary, so
   * that no batch is read partially and then read again. The read exceeds `bytes` if the first batch is larger.
   */
  async findReadEnd(position: number, bytes: number): Promise<number> {
    if (position + bytes >= this.sizeBytes) return this.sizeBytes
    const last = await this.offsetIndex.lastAtOrBefore(position + bytes)
    if (last !== null && last.position > position) return last.position
    const next = await this.offsetIndex.firstAtOrAfter(position + 1)
    const end = next?.position ?? this.sizeBytes
    return end - position > INDEXED_BATCH_BYTES_MAX ? position + bytes : end
  }

  /** Whether a sealed segment that is large enough to need an index has an empty or missing one. */
  async lacksIndex(): Promise<boolean> {
    if (this.sealedAtMs === null || this.sizeBytes < INDEXED_BYTES_MIN) return false
    return (await this.offsetIndex.loadPersistedCount()) === 0 && (await this.offsetIndex.last()) === null
  }

  /**
   * Replaces the indexes with those of `rebuilt`, which was built from this segment's log file. An existing index of
   * aborted transactions is kept, because it has its own check.
   */
  async replaceIndexes(rebuilt: Segment): Promise<void> {
    await this.offsetIndex.replace(await rebuilt.offsetIndex.allBytes())
    await this.timeIndex.replace(await rebuilt.timeIndex.allBytes())
    if (this.#abortedIndex !== null) return
    await rebuilt.#abortedIndex?.persist()
    this.#abortedIndex ??= rebuilt.#abortedIndex
  }

  /** Persists the entries that the indexes have at the time of the call. */
  async persistIndexes(): Promise<void> {
    const indexes = [this.offsetIndex, this.timeIndex, this.#abortedIndex].filter((index) => index !== null)
    await mapConcurrently(indexes, indexes.length, (index) => index.persist())
  }

  /**
   * Persists the index entries that remain after {@link rewindTo}. This must precede the checkpoint, because recovery
   * reads only from the scan start and would not index the abort markers before it.
   */
  async persistKeptIndexes(): Promise<void> {
    await this.offsetIndex.persistTail()
    await this.timeIndex.persistTail()
    await this.#abortedIndex?.persistTail()
  }

  /** Completes the indexes; the log bytes must be synced. May be repeated after an error. */
  async seal(nowMs: number): Promise<void> {
    this.timeIndex.maybeAppend(this.maxTimestamp, this.maxTimestampOffset)
    await this.persistIndexes()
    this.sealedAtMs = nowMs
    this.newestMs ??= nowMs
  }

  describeSealed(): SealedSegment {
    const { baseOffset, endOffset, sizeBytes, maxTimestamp, sealedAtMs, oldestMs, newestMs, cleaned, replacement } =
      this
    return {
      baseOffset,
      endOffset,
      sizeBytes,
      maxTimestamp,
      sealedAtMs: sealedAtMs ?? 0,
      ...(newestMs === null ? {} : { newestMs }),
      ...(oldestMs === null || cleaned !== null ? {} : { oldestMs }),
      ...(cleaned === null ? {} : { cleaned }),
      ...(replacement === null ? {} : { replacement }),
      ...this.#abortedIndex?.summarize(),
    }
  }

  /**
   * Describes the segment's end as a scan start, the position from which recovery verifies the log. The segment's bytes
   * and indexes must be durable before a checkpoint has it.
   */
  async describeScanStart(): Promise<ScanStart> {
    return {
      segmentBaseOffset: this.baseOffset,
      offset: this.endOffset,
      position: this.sizeBytes,
      offsetIndexCount: await this.offsetIndex.loadCount(),
      timeIndexCount: await this.timeIndex.loadCount(),
      maxTimestamp: this.maxTimestamp,
      maxTimestampOffset: this.maxTimestampOffset,
      lastIndexedTimestamp: (await this.timeIndex.last())?.timestamp ?? -1,
      firstAppendMs: this.firstAppendMs,
      newestMs: this.newestMs,
      ...this.#abortedIndex?.summarize(),
    }
  }

  /**
   * Rewinds to the batch boundary `endOffset` at byte `position`, as returned by {@link locate}. The caller truncates
   * the file and adds the remaining batches after the boundary again.
   */
  async rewindTo(endOffset: Offset, position: number): Promise<void> {
    await this.offsetIndex.loadPersistedCount()
    await this.timeIndex.loadPersistedCount()
    await this.offsetIndex.truncateTo(endOffset)
    await this.timeIndex.truncateTo(endOffset)
    await this.#abortedIndex?.truncateTo(endOffset)
    const newest = await this.timeIndex.last()
    this.endOffset = endOffset
    this.sizeBytes = position
    this.sealedAtMs = null
    this.verified = null
    this.maxTimestamp = newest?.timestamp ?? -1
    this.maxTimestampOffset = newest?.lastOffset ?? this.baseOffset
    // Forces an index entry for the next batch, unless it is the segment's first.
    this.#bytesSinceIndexEntry = position === 0 ? 0 : Number.MAX_SAFE_INTEGER
    if (position === 0) {
      this.firstAppendMs = null
      this.#oldestMs = null
      this.newestMs = null
    }
  }

  /** Removes the segment's files from the open-file and index caches. */
  evictFromCaches(): void {
    this.#openFiles.invalidate(this.logPath)
    this.offsetIndex.releaseFile()
    this.timeIndex.releaseFile()
    this.#abortedIndex?.releaseFile()
  }

  #openAbortedIndex(summary: AbortedIndexSummary = {}): AbortedIndex {
    this.#abortedIndex ??= new AbortedIndex(
      segmentFilePath(this.#directory, this.baseOffset, 'txnindex'),
      this.#openFiles,
      summary,
    )
    return this.#abortedIndex
  }
}

/** Minimum size at which a sealed segment is expected to have index entries. */
const INDEXED_BYTES_MIN = 256 * 1024
/**
 * The largest distance to the next index entry that is assumed to be a single batch. A larger distance is taken to mean
 * that index entries are missing.
 */
const INDEXED_BATCH_BYTES_MAX = 16 * 1024 * 1024
const SEGMENT_START: ReadStart = { position: 0, anchorLastOffset: null }

/** A scan start at the beginning of a segment, so that all of it is verified. */
export function scanStartAtBase(baseOffset: number): ScanStart {
  return {
    segmentBaseOffset: baseOffset,
    offset: baseOffset,
    position: 0,
    offsetIndexCount: 0,
    timeIndexCount: 0,
    maxTimestamp: -1,
    maxTimestampOffset: baseOffset,
    lastIndexedTimestamp: -1,
    firstAppendMs: null,
    newestMs: null,
  }
}
