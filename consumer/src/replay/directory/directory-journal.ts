/**
 * Finds the writes that a power loss has left only in a data directory's journal.
 *
 * The journal is read once. If a broker is running on the directory, its later writes are in the segment files.
 */
import { readdir, readFile, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { StratalogError, TopicPartition } from '@stratalog/proto'
import {
  type DataFiles,
  EMPTY_SEGMENT,
  findJournalLoss,
  findMissingWrites,
  type IndexedEntry,
  JOURNAL_FILE,
  type JournalIndex,
  type LogCheckpoint,
  type MissingWrite,
  readJournalIndex,
  readRequiredJournal,
  resolveJournalEntries,
  type SegmentBytes,
  segmentFileName,
} from '@stratalog/proto/segment-files'
import { partitionError } from '../errors.ts'
import { listSegments, readCheckpoint, type SegmentFile, withFallbackIfMissing } from './partition-files.ts'
import { segmentBytes, withFile } from './segment-handle.ts'

export class DirectoryJournal {
  readonly #path: string
  readonly #files: DataFiles
  #index: Promise<JournalIndex | null> | null = null
  /** The segments that lack writes. */
  readonly #incompleteByToken = new Map<string, readonly SegmentFile[]>()

  constructor(dataDirectory: string) {
    this.#path = join(dataDirectory, JOURNAL_FILE)
    this.#files = {
      read: (path) => withFallbackIfMissing(readFile(join(dataDirectory, path)), null),
      list: (path) => withFallbackIfMissing(readdir(join(dataDirectory, path)), null),
      size: async (path) => (await withFallbackIfMissing(stat(join(dataDirectory, path)), null))?.size ?? null,
    }
  }

  /** Returns CORRUPT_MESSAGE if the log's newest records may have been lost with the journal; otherwise null. */
  async findLoss(location: TopicPartition, directory: string): Promise<StratalogError | null> {
    const loss = await findJournalLoss(this.#files, basename(directory), await this.#readIndex())
    if (loss === null) return null
    const text = `${this.#path}: ${loss}, so the newest records of ${location.topic}-${location.partition} may be lost`
    const hint = 'Read another replica. To read the records that remain, choose unsafeToLogEnd and skipCorrupt.'
    return partitionError('CORRUPT_MESSAGE', location, text, { hint })
  }

  /** Returns the segments with their missing writes, including those that only the journal has. */
  async complete(
    directory: string,
    checkpoint: LogCheckpoint | null,
    segments: readonly SegmentFile[],
  ): Promise<readonly SegmentFile[]> {
    if (checkpoint?.journalToken === undefined) return segments
    const token = checkpoint.journalToken
    const incomplete =
      this.#incompleteByToken.get(token) ??
      (await this.#findIncomplete(directory, token, checkpoint.scan.segmentBaseOffset))
    this.#incompleteByToken.set(token, incomplete)
    if (incomplete.length === 0) return segments
    // A running broker replaces the token before it truncates a file, and seals a file before it compacts or deletes it.
    const current = await readCheckpoint(directory)
    if (current?.journalToken !== token) return segments
    const unsealed = incomplete.filter(({ baseOffset }) => baseOffset >= current.scan.segmentBaseOffset)
    const byBaseOffset = new Map([...segments, ...unsealed].map((segment) => [segment.baseOffset, segment]))
    return [...byBaseOffset.values()].sort((left, right) => left.baseOffset - right.baseOffset)
  }

  #readIndex(): Promise<JournalIndex | null> {
    this.#index ??= readRequiredJournal(this.#files, () =>
      withFile({ path: this.#path }, async (file) => readJournalIndex(await segmentBytes(file))),
    )
    return this.#index
  }

  async #findIncomplete(directory: string, token: string, scanBaseOffset: number): Promise<SegmentFile[]> {
    const entries = (await this.#readIndex())?.entries.get(token)
    if (entries === undefined) return []
    const fileSizes = new Map<number, number>()
    for (const { baseOffset, path } of await listSegments(directory)) {
      const found = baseOffset < scanBaseOffset ? null : await withFallbackIfMissing(stat(path), null)
      if (found !== null) fileSizes.set(baseOffset, found.size)
    }
    const incomplete: SegmentFile[] = []
    for (const segment of resolveJournalEntries(entries, scanBaseOffset, fileSizes)) {
      const { baseOffset } = segment
      const path = join(directory, segmentFileName(baseOffset, 'log'))
      const missingWrites =
        (await withFile({ path }, async (file) => this.#findMissing(await segmentBytes(file), segment.entries))) ??
        // The scan segment's name was durable, so its absence is a loss.
        (baseOffset === scanBaseOffset ? [] : await this.#findMissing(EMPTY_SEGMENT, segment.entries))
      if (missingWrites.length > 0) incomplete.push({ baseOffset, path, missingWrites })
    }
    return incomplete
  }

  async #findMissing(segment: SegmentBytes, entries: readonly IndexedEntry[]): Promise<MissingWrite[]> {
    const missing = await withFile({ path: this.#path }, async (journal) =>
      findMissingWrites(segment, await segmentBytes(journal), entries),
    )
    return missing ?? []
  }
}
