/**
 * Finds the writes that a power loss has left only in a data directory's journal.
 *
 * The journal is read once. If a broker is running on the directory, its later writes are in the segment files.
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import {
  EMPTY_SEGMENT,
  findMissingWrites,
  type IndexedEntry,
  JOURNAL_FILE,
  type JournalIndex,
  type LogCheckpoint,
  type MissingWrite,
  readJournalIndex,
  resolveJournalEntries,
  type SegmentBytes,
  segmentFileName,
} from '@stratalog/proto/segment-files'
import { listSegments, readCheckpoint, type SegmentFile, withFallbackIfMissing } from './partition-files.ts'
import { segmentBytes, withFile } from './segment-handle.ts'

export class DirectoryJournal {
  readonly #path: string
  #index: Promise<JournalIndex | null> | null = null
  /** The segments that lack writes. */
  readonly #incompleteByToken = new Map<string, readonly SegmentFile[]>()

  constructor(dataDirectory: string) {
    this.#path = join(dataDirectory, JOURNAL_FILE)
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

  async #findIncomplete(directory: string, token: string, scanBaseOffset: number): Promise<SegmentFile[]> {
    this.#index ??= withFile({ path: this.#path }, async (file) => readJournalIndex(await segmentBytes(file)))
    const entries = (await this.#index)?.entries.get(token)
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
