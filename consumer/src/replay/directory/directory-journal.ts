/**
 * Finds the writes that a power loss has left only in a data directory's journal.
 *
 * The journal is read once. If a broker is running on the directory, its later writes are in the segment files.
 */
import { join } from 'node:path'
import {
  findMissingWrites,
  JOURNAL_FILE,
  type JournalIndex,
  type LogCheckpoint,
  type MissingWrite,
  readJournalIndex,
} from '@stratalog/proto/segment-files'
import { readCheckpoint, type SegmentFile } from './partition-files.ts'
import { segmentBytes, withFile } from './segment-handle.ts'

export class DirectoryJournal {
  readonly #path: string
  #index: Promise<JournalIndex | null> | null = null
  readonly #missingByToken = new Map<string, readonly MissingWrite[]>()

  constructor(dataDirectory: string) {
    this.#path = join(dataDirectory, JOURNAL_FILE)
  }

  /** Returns the segments, with the missing writes added to the active one. */
  async complete(
    directory: string,
    checkpoint: LogCheckpoint | null,
    segments: readonly SegmentFile[],
  ): Promise<readonly SegmentFile[]> {
    const token = checkpoint?.journalToken
    const active = segments.find(({ baseOffset }) => baseOffset === checkpoint?.scan.segmentBaseOffset)
    if (token === undefined || active === undefined) return segments
    const missingWrites = this.#missingByToken.get(token) ?? (await this.#findMissing(token, active))
    this.#missingByToken.set(token, missingWrites)
    // A running broker replaces the token before it truncates the file.
    if (missingWrites.length === 0 || (await readCheckpoint(directory))?.journalToken !== token) return segments
    return segments.map((segment) => (segment === active ? { ...active, missingWrites } : segment))
  }

  async #findMissing(token: string, active: SegmentFile): Promise<MissingWrite[]> {
    this.#index ??= withFile({ path: this.#path }, async (file) => readJournalIndex(await segmentBytes(file)))
    const entries = (await this.#index)?.entries.get(token)
    if (entries === undefined) return []
    const missing = await withFile({ path: this.#path }, (journal) =>
      withFile(active, async (file) =>
        findMissingWrites(await segmentBytes(file), await segmentBytes(journal), entries),
      ),
    )
    return missing ?? []
  }
}
