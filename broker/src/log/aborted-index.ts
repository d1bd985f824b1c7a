/**
 * Indexes the aborted transactions whose abort markers are in one segment. This is Kafka's `.txnindex` file, which
 * exists only if the segment has such markers. As in the other indexes, the newest entries are only in memory.
 *
 * A read cannot notice a wrong entry, so the file is used only if it matches its CRC, which the checkpoint stores.
 * Invariant: the CRC is never computed from unverified bytes of the file.
 * Only the writer appends, persists and truncates; readers may look up and restore at the same time.
 */
import { type AbortedTransaction, crc32c } from '@stratalog/proto/records'
import {
  ABORTED_INDEX_ENTRY_BYTES,
  type AbortedIndexSummary,
  abortMarkerAt,
  decodeAbortedIndex,
  encodeAbortedIndex,
  readAbortedIndexEntry,
  verifiedAbortedIndex,
} from '@stratalog/proto/segment-files'
import type { FileHandle } from '../storage/file-system.ts'
import { lowerBound } from './lower-bound.ts'
import type { OpenFileCache } from './open-file-cache.ts'

/** The entries in the file. */
interface Persisted {
  /** Null if the checkpoint does not have it, in which case the whole file counts. */
  readonly count: number | null
  /** Null if it is unknown, in which case the entries must be rebuilt before use. */
  readonly crc: number | null
}

const NOTHING_PERSISTED: Persisted = { count: 0, crc: 0 }
const NO_BYTES: Buffer = Buffer.alloc(0)
/** What each cached file was last found to match, so that its CRC is computed once per load. */
const VERIFIED = new WeakMap<Buffer, Persisted>()

export class AbortedIndex {
  readonly path: string
  /** No indexed transaction begins below this offset; Infinity if the index is empty. */
  abortedFrom: number
  /** Counts the times that entries have moved from memory to the file. */
  persistCount = 0
  readonly #openFiles: OpenFileCache
  #persisted: Persisted
  #tail: AbortedTransaction[] = []

  /** @param summary from the checkpoint; without `abortedFrom` the index is empty. */
  constructor(path: string, openFiles: OpenFileCache, summary: AbortedIndexSummary) {
    const { abortedFrom, abortedIndexCount: count = null, abortedIndexCrc: crc = null } = summary
    this.path = path
    this.#openFiles = openFiles
    this.abortedFrom = abortedFrom ?? Number.POSITIVE_INFINITY
    this.#persisted = abortedFrom === undefined ? NOTHING_PERSISTED : { count, crc }
  }

  /** Size of the trusted part of the file; null if unknown. */
  get persistedBytes(): number | null {
    const { count } = this.#persisted
    return count === null ? null : count * ABORTED_INDEX_ENTRY_BYTES
  }

  /** Describes all entries, including those in memory, for the checkpoint. */
  summarize(): AbortedIndexSummary {
    if (!Number.isFinite(this.abortedFrom)) return {}
    const { count, crc } = extended(this.#persisted, encodeAbortedIndex(this.#tail))
    return {
      abortedFrom: this.abortedFrom,
      ...(count === null ? {} : { abortedIndexCount: count }),
      ...(crc === null ? {} : { abortedIndexCrc: crc }),
    }
  }

  append(transaction: AbortedTransaction): void {
    this.#tail.push(transaction)
    this.abortedFrom = Math.min(this.abortedFrom, transaction.firstOffset)
  }

  /**
   * The aborted transactions with offsets in `[from, end)`, in the order of their markers. Null if the file cannot be
   * verified, in which case the caller must {@link restore} the entries.
   */
  async between(from: number, end: number): Promise<readonly AbortedTransaction[] | null> {
    const tail = this.#tail
    const bytes = await this.#loadVerified()
    if (bytes === null) return null
    const found: AbortedTransaction[] = []
    const entryBytes = ABORTED_INDEX_ENTRY_BYTES
    for (let at = countBelow(bytes, from) * entryBytes; at < bytes.length; at += entryBytes) {
      const entry = readAbortedIndexEntry(bytes, at)
      if (entry.firstOffset < end) found.push(entry)
    }
    const firstInTail = lowerBound(0, tail.length, (index) => tail[index]!.lastOffset < from)
    return found.concat(tail.slice(firstInTail).filter(({ firstOffset }) => firstOffset < end))
  }

  async isVerified(): Promise<boolean> {
    return (await this.#loadVerified()) !== null
  }

  /** The whole file, which may be corrupt. */
  loadFile(): Promise<Buffer> {
    return this.#openFiles.indexes.load(this.path)
  }

  /**
   * Replaces the entries below `endOffset` by those found in the log. They stay in memory until {@link persist}.
   * @param endOffset all entries from this offset on must still be in memory.
   */
  restore(entries: readonly AbortedTransaction[], endOffset: number): void {
    this.#tail = entries.concat(this.#tail.filter(({ lastOffset }) => lastOffset >= endOffset))
    this.#persisted = NOTHING_PERSISTED
    this.abortedFrom = leastFirstOffset(this.#tail)
  }

  /** Writes new entries to the file, truncates it after them, and syncs, as the other indexes do. */
  async persist(): Promise<void> {
    const tail = this.#tail
    const persisted = this.#persisted
    const tailCount = tail.length
    const entries = encodeAbortedIndex(tail)
    const count = persisted.count ?? Math.floor((await this.loadFile()).length / ABORTED_INDEX_ENTRY_BYTES)
    const position = count * ABORTED_INDEX_ENTRY_BYTES
    const write = async (file: FileHandle): Promise<void> => {
      if (entries.length > 0) await file.write([entries], position)
      await file.truncate(position + entries.length)
      await file.datasync()
    }
    await this.#openFiles.withFile(this.path, write, { create: true })
    this.#openFiles.indexes.invalidate(this.path)
    // The entries were restored during the write.
    if (this.#tail !== tail) return await this.persist()
    this.#persisted = extended({ count, crc: persisted.crc }, entries)
    this.#tail = tail.slice(tailCount)
    this.persistCount++
  }

  /** Calls {@link persist} only if there are entries in memory, for the same reason as in the other indexes. */
  async persistTail(): Promise<void> {
    if (this.#tail.length > 0) await this.persist()
  }

  /** Drops entries whose marker is at or after `endOffset`; the file keeps them until {@link persist}. */
  async truncateTo(endOffset: number): Promise<void> {
    const verified = await this.#loadVerified()
    const bytes = verified ?? (await this.loadFile()).subarray(0, this.persistedBytes ?? undefined)
    const count = countBelow(bytes, endOffset)
    const kept = bytes.subarray(0, count * ABORTED_INDEX_ENTRY_BYTES)
    this.#persisted = { count, crc: verified === null ? null : crc32c(kept) }
    this.#tail = this.#tail.filter(({ lastOffset }) => lastOffset < endOffset)
    if (verified !== null) this.abortedFrom = leastFirstOffset(decodeAbortedIndex(kept).concat(this.#tail))
  }

  /** Removes the file from the caches, because the caller deletes it. */
  releaseFile(): void {
    this.#openFiles.invalidate(this.path)
    this.#openFiles.indexes.invalidate(this.path)
  }

  /** The entries that were in the file at the time of the call; null if they cannot be verified. */
  async #loadVerified(): Promise<Buffer | null> {
    const persisted = this.#persisted
    const { count, crc } = persisted
    if (count === null || crc === null) return null
    if (count === 0) return NO_BYTES
    const file = await this.loadFile()
    if (VERIFIED.get(file) === persisted) return file.subarray(0, count * ABORTED_INDEX_ENTRY_BYTES)
    const entries = verifiedAbortedIndex(file, { abortedIndexCount: count, abortedIndexCrc: crc })
    if (entries !== null) VERIFIED.set(file, persisted)
    return entries
  }
}

function extended({ count, crc }: Persisted, entries: Buffer): Persisted {
  return {
    count: count === null ? null : count + entries.length / ABORTED_INDEX_ENTRY_BYTES,
    crc: crc === null ? null : crc32c(entries, 0, entries.length, crc),
  }
}

/** The number of entries whose marker is below `offset`. */
function countBelow(bytes: Buffer, offset: number): number {
  const count = Math.floor(bytes.length / ABORTED_INDEX_ENTRY_BYTES)
  return lowerBound(0, count, (index) => abortMarkerAt(bytes, index * ABORTED_INDEX_ENTRY_BYTES) < offset)
}

function leastFirstOffset(entries: readonly AbortedTransaction[]): number {
  return entries.reduce((least, { firstOffset }) => Math.min(least, firstOffset), Number.POSITIVE_INFINITY)
}
