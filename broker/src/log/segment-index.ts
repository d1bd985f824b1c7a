/**
 * The offset index and the time index of a segment. Each is a file of fixed-size entries. Its newest entries (the tail)
 * are only in memory.
 *
 * ```
 *  file   [ entry 0 | entry 1 | ... | entry persisted-1 ]      read through the IndexCache
 *  memory                                                 [ tail entries ]
 * ```
 * Entries are written at checkpoints and when the segment is sealed. An append therefore costs no I/O, and files need
 * no preallocated zeros. Memory holds at most the entries of one checkpoint interval. Entries in the file past the
 * persisted count are not trusted; the next persist removes them.
 * Invariant: keys ascend. The writer appends; readers may look up at the same time.
 */
import { invariant } from '@stratalog/proto'
import {
  indexedTimestampAt,
  OFFSET_INDEX_ENTRY_BYTES,
  type OffsetIndexEntry,
  readOffsetIndexEntry,
  readTimeIndexEntry,
  type SegmentFileKind,
  TIME_INDEX_ENTRY_BYTES,
  type TimeIndexEntry,
  writeOffsetIndexEntry,
  writeTimeIndexEntry,
} from '@stratalog/proto/segment-files'
import type { FileHandle } from '../storage/file-system.ts'
import { segmentFilePath } from './file-names.ts'
import { lowerBound } from './lower-bound.ts'
import type { OpenFileCache } from './open-file-cache.ts'

const TAIL_ENTRIES_MIN = 16
const INT32_MAX = 0x7fff_ffff

/** Reads a field that ascends from entry to entry. */
type FieldReader = (bytes: Buffer, position: number) => number

interface EntryFormat<Entry> {
  readonly kind: SegmentFileKind
  readonly sizeBytes: number
  readonly keyOf: FieldReader
  readonly read: (bytes: Buffer, position: number, baseOffset: number) => Entry
  readonly write: (bytes: Buffer, position: number, baseOffset: number, entry: Entry) => void
}

const NO_ENTRIES: Buffer = Buffer.alloc(0)

class IndexFile<Entry> {
  readonly #directory: string
  #path: string | null = null
  protected readonly baseOffset: number
  readonly #format: EntryFormat<Entry>
  readonly #openFiles: OpenFileCache
  /**
   * The number of trusted entries in the file. In a sealed segment all entries are trusted, and this is null until they
   * have been counted.
   */
  #persistedCount: number | null
  #tail = NO_ENTRIES
  #tailCount = 0

  constructor(
    directory: string,
    baseOffset: number,
    format: EntryFormat<Entry>,
    openFiles: OpenFileCache,
    persistedCount: number | null,
  ) {
    this.#directory = directory
    this.baseOffset = baseOffset
    this.#format = format
    this.#openFiles = openFiles
    this.#persistedCount = persistedCount
  }

  /** The file's path. Computed on demand, because most partitions of a large cluster are idle and never need it. */
  get path(): string {
    this.#path ??= segmentFilePath(this.#directory, this.baseOffset, this.#format.kind)
    return this.#path
  }

  /** Size of the trusted part of the file; null for a sealed segment until {@link loadPersistedCount}. */
  get persistedBytes(): number | null {
    return this.#persistedCount === null ? null : this.#persistedCount * this.#format.sizeBytes
  }

  last(): Promise<Entry | null> {
    return this.floorOf(Number.POSITIVE_INFINITY)
  }

  async allBytes(): Promise<Buffer> {
    return Buffer.concat(await this.loadParts())
  }

  /** The number of entries, with those in memory. */
  async loadCount(): Promise<number> {
    return (await this.loadPersistedCount()) + this.#tailCount
  }

  /**
   * Writes new entries to the file, truncates it after them, and syncs. Entries that are appended after the call stay in
   * memory. May be repeated after an error.
   */
  async persist(): Promise<void> {
    const count = this.#tailCount
    await this.#write(this.#tailBytes(), (await this.loadPersistedCount()) * this.#format.sizeBytes, count)
  }

  /**
   * Calls {@link persist} only if there are entries in memory. With none, `persist` would only shorten the file, and
   * could remove truncated entries that the last checkpoint still refers to.
   */
  async persistTail(): Promise<void> {
    if (this.#tailCount > 0) await this.persist()
  }

  /** Replaces the file by entries computed from the log. */
  async replace(entries: Buffer): Promise<void> {
    invariant(entries.length % this.#format.sizeBytes === 0, 'the last index entry is incomplete')
    await this.#write(entries, 0, this.#tailCount)
  }

  /** Returns the number of trusted entries in the file, and counts them first if necessary. */
  async loadPersistedCount(): Promise<number> {
    this.#persistedCount ??= (await this.#loadPersistedEntries()).length / this.#format.sizeBytes
    return this.#persistedCount
  }

  /** Removes the file from the caches, because the caller deletes it. */
  releaseFile(): void {
    this.#openFiles.invalidate(this.path)
    this.#openFiles.indexes.invalidate(this.path)
  }

  /** Returns two buffers: the entries in the file, and the entries in memory. */
  protected async loadParts(): Promise<[Buffer, Buffer]> {
    return [await this.#loadPersistedEntries(), this.#tailBytes()]
  }

  protected push(entry: Entry): void {
    const { sizeBytes, write } = this.#format
    const position = this.#tailCount * sizeBytes
    if (position === this.#tail.length) {
      const larger = Buffer.alloc(Math.max(TAIL_ENTRIES_MIN * sizeBytes, this.#tail.length * 2))
      this.#tail.copy(larger)
      this.#tail = larger
    }
    write(this.#tail, position, this.baseOffset, entry)
    this.#tailCount++
  }

  /** The last entry whose field (by default its key) is at most `target`, or null. */
  protected async floorOf(target: number, fieldOf: FieldReader = this.#format.keyOf): Promise<Entry | null> {
    const { sizeBytes, read } = this.#format
    const isInTail = this.#tailCount > 0 && fieldOf(this.#tail, 0) <= target
    const bytes = isInTail ? this.#tailBytes() : await this.#loadPersistedEntries()
    const next = lowerBound(0, bytes.length / sizeBytes, (index) => fieldOf(bytes, index * sizeBytes) <= target)
    return next === 0 ? null : read(bytes, (next - 1) * sizeBytes, this.baseOffset)
  }

  /** The first entry whose field is at least `target`, or null. */
  protected async ceilingOf(target: number, fieldOf: FieldReader): Promise<Entry | null> {
    const { sizeBytes, read } = this.#format
    for (const bytes of await this.loadParts()) {
      const first = lowerBound(0, bytes.length / sizeBytes, (index) => fieldOf(bytes, index * sizeBytes) < target)
      if (first * sizeBytes < bytes.length) return read(bytes, first * sizeBytes, this.baseOffset)
    }
    return null
  }

  /** Drops entries with keys of `end` or more; the file keeps them until {@link persist}. */
  protected async truncateToKey(end: number): Promise<void> {
    const { sizeBytes, keyOf } = this.#format
    const countBelow = (bytes: Buffer): number =>
      lowerBound(0, bytes.length / sizeBytes, (index) => keyOf(bytes, index * sizeBytes) < end)
    const tailCount = countBelow(this.#tailBytes())
    if (tailCount === 0) this.#persistedCount = countBelow(await this.#loadPersistedEntries())
    this.#tailCount = tailCount
  }

  #tailBytes(): Buffer {
    return this.#tail.subarray(0, this.#tailCount * this.#format.sizeBytes)
  }

  async #loadPersistedEntries(): Promise<Buffer> {
    if (this.#persistedCount === 0) return NO_ENTRIES
    const trustedBytes = this.persistedBytes
    let bytes = await this.#openFiles.indexes.load(this.path)
    if (trustedBytes !== null && bytes.length < trustedBytes) {
      // The cached copy predates the last persist.
      this.#openFiles.indexes.invalidate(this.path)
      bytes = await this.#openFiles.indexes.load(this.path)
    }
    const wholeEntryBytes = bytes.length - (bytes.length % this.#format.sizeBytes)
    return bytes.subarray(0, trustedBytes === null ? wholeEntryBytes : Math.min(wholeEntryBytes, trustedBytes))
  }

  /**
   * Writes the last entries of the file, from byte `position` on, and syncs.
   * @param tailCount the number of entries in memory that this replaces.
   */
  async #write(entries: Buffer, position: number, tailCount: number): Promise<void> {
    const endPosition = position + entries.length
    const write = async (file: FileHandle): Promise<void> => {
      if (entries.length > 0) await file.write([entries], position)
      await file.truncate(endPosition)
      await file.datasync()
    }
    await this.#openFiles.withFile(this.path, write, { create: true })
    this.#persistedCount = endPosition / this.#format.sizeBytes
    const later = this.#tailBytes().subarray(tailCount * this.#format.sizeBytes)
    this.#tail = later.length === 0 ? NO_ENTRIES : Buffer.from(later)
    this.#tailCount = later.length / this.#format.sizeBytes
    this.#openFiles.indexes.invalidate(this.path)
  }
}

const OFFSET_FORMAT: EntryFormat<OffsetIndexEntry> = {
  kind: 'index',
  sizeBytes: OFFSET_INDEX_ENTRY_BYTES,
  keyOf: (bytes, at) => bytes.readInt32BE(at),
  read: readOffsetIndexEntry,
  write: writeOffsetIndexEntry,
}

const TIME_FORMAT: EntryFormat<TimeIndexEntry> = {
  kind: 'timeindex',
  sizeBytes: TIME_INDEX_ENTRY_BYTES,
  keyOf: indexedTimestampAt,
  read: readTimeIndexEntry,
  write: writeTimeIndexEntry,
}

const positionAt: FieldReader = (bytes, at) => bytes.readInt32BE(at + 4)

/**
 * Finds the byte position of an offset: Kafka's `.index` file, with about one entry per `indexIntervalBytes` of log.
 */
export class OffsetIndex extends IndexFile<OffsetIndexEntry> {
  /** @param persistedCount trusted entries of the file; null trusts the whole file (a sealed segment). */
  constructor(directory: string, baseOffset: number, openFiles: OpenFileCache, persistedCount: number | null) {
    super(directory, baseOffset, OFFSET_FORMAT, openFiles, persistedCount)
  }

  /** Whether the values fit an entry's int32 fields. If they do not, the segment must be rolled before the append. */
  static fits(baseOffset: number, lastOffset: number, position: number): boolean {
    return lastOffset - baseOffset <= INT32_MAX && position <= INT32_MAX
  }

  /** Adds an entry. Both values must exceed those of the last entry. */
  append(lastOffset: number, position: number): void {
    invariant(OffsetIndex.fits(this.baseOffset, lastOffset, position), 'index entry out of range')
    this.push({ lastOffset, position })
  }

  /** The last entry with lastOffset <= `offset`, or null. */
  floor(offset: number): Promise<OffsetIndexEntry | null> {
    return this.floorOf(offset - this.baseOffset)
  }

  /** The first entry at or after byte `position`, or null. */
  firstAtOrAfter(position: number): Promise<OffsetIndexEntry | null> {
    return this.ceilingOf(position, positionAt)
  }

  /** The last entry at or before byte `position`, or null. */
  lastAtOrBefore(position: number): Promise<OffsetIndexEntry | null> {
    return this.floorOf(position, positionAt)
  }

  /** Drops entries of batches that end at or after `endOffset`. */
  truncateTo(endOffset: number): Promise<void> {
    return this.truncateToKey(endOffset - this.baseOffset)
  }
}

/**
 * Finds the offset of a timestamp: Kafka's `.timeindex` file.
 *
 * Timestamps and offsets ascend, so every record before an entry's batch has a smaller timestamp. The last entry of a
 * sealed segment has its largest timestamp.
 */
export class TimeIndex extends IndexFile<TimeIndexEntry> {
  /** Timestamp of the last entry; -1 if there is none. Used only when appending. */
  #lastTimestamp: number

  /** @param persistedCount as for {@link OffsetIndex}. */
  constructor(
    directory: string,
    baseOffset: number,
    openFiles: OpenFileCache,
    persistedCount: number | null,
    lastTimestamp: number,
  ) {
    super(directory, baseOffset, TIME_FORMAT, openFiles, persistedCount)
    this.#lastTimestamp = lastTimestamp
  }

  /** Adds an entry unless `timestamp` is at or below the last one's. */
  maybeAppend(timestamp: number, lastOffset: number): void {
    if (timestamp <= this.#lastTimestamp) return
    this.push({ timestamp, lastOffset })
    this.#lastTimestamp = timestamp
  }

  /** The last entry with at most this timestamp, or null. */
  floor(timestamp: number): Promise<TimeIndexEntry | null> {
    return this.floorOf(timestamp)
  }

  /** Drops entries of batches that end at or after `endOffset`. */
  async truncateTo(endOffset: number): Promise<void> {
    for (let last = await this.last(); last !== null && last.lastOffset >= endOffset; last = await this.last()) {
      await this.truncateToKey(last.timestamp)
    }
    this.#lastTimestamp = (await this.last())?.timestamp ?? -1
  }
}
