/** Creates and deletes the journal file, and replays its entries into segment files. */

import { dirname, join } from 'node:path'
import {
  decodeLogCheckpoint,
  encodeJournalHeader,
  type IndexedEntry,
  JOURNAL_BLOCK_BYTES,
  JOURNAL_FILE,
  type JournalIndex,
  LOG_CHECKPOINT_FILE,
  readJournalEntry,
  readJournalIndex,
  type SegmentBytes,
} from '@stratalog/proto/segment-files'
import {
  type FileSystem,
  fileErrorCode,
  readIfExists,
  removeIfExists,
  TEMPORARY_SUFFIX,
} from '../../storage/file-system.ts'
import { segmentBytes } from '../batch-scan.ts'
import { segmentFilePath } from '../file-names.ts'

/** The segment file to which a log's journal entries belong. */
export interface JournaledSegment {
  readonly token: string
  readonly path: string
}

/** The file is written and synced in pieces of this size, between which the disk serves the logs. */
const CREATION_STEP_BYTES = 4 * 1024 * 1024
const ENTRIES_PER_WRITE_MAX = 64

export class JournalFile {
  readonly path: string
  readonly #fileSystem: FileSystem

  constructor(fileSystem: FileSystem, dataDirectory: string) {
    this.#fileSystem = fileSystem
    this.path = join(dataDirectory, JOURNAL_FILE)
  }

  /** Returns whether the file exists, and deletes one that is incomplete. */
  async find(): Promise<boolean> {
    await removeIfExists(this.#fileSystem, this.path + TEMPORARY_SUFFIX)
    return await this.#fileSystem.exists(this.path)
  }

  /**
   * Writes an empty journal. Durable when it resolves.
   * @param onSynced called with the size of each piece that has been written and synced.
   */
  async create(
    id: string,
    capacityBytes: number,
    signal: AbortSignal,
    onSynced?: (sizeBytes: number) => void,
  ): Promise<void> {
    const fileSystem = this.#fileSystem
    const temporary = this.path + TEMPORARY_SUFFIX
    const zeros = Buffer.alloc(Math.min(CREATION_STEP_BYTES, capacityBytes))
    const file = await fileSystem.open(temporary, { create: true, syncsSeparately: true })
    try {
      await file.write([encodeJournalHeader({ id, capacityBytes })], 0)
      for (let at = 0; at < capacityBytes; at += zeros.length) {
        signal.throwIfAborted()
        await file.write([zeros.subarray(0, capacityBytes - at)], JOURNAL_BLOCK_BYTES + at)
        await file.datasync()
        onSynced?.(zeros.length)
      }
    } finally {
      await file.close()
    }
    await fileSystem.rename(temporary, this.path)
    await fileSystem.syncDirectory(dirname(this.path))
  }

  /** Durable when it resolves. */
  async remove(): Promise<void> {
    await removeIfExists(this.#fileSystem, this.path + TEMPORARY_SUFFIX)
    await removeIfExists(this.#fileSystem, this.path)
    await this.#fileSystem.syncDirectory(dirname(this.path))
  }

  async readIndex(): Promise<JournalIndex> {
    return (await this.read(readJournalIndex)) ?? { entries: new Map(), isCorrupt: false }
  }

  /** Returns null if there is no file. */
  async read<T>(use: (journal: SegmentBytes) => Promise<T>): Promise<T | null> {
    const file = await this.#fileSystem.open(this.path, { readonly: true }).catch((error: unknown) => {
      if (fileErrorCode(error) === 'ENOENT') return null
      throw error
    })
    if (file === null) return null
    try {
      return await use(segmentBytes(file, await file.size()))
    } finally {
      await file.close()
    }
  }

  /**
   * Writes the entries to their segment file. Durable when it resolves. It also writes the bytes that the file seems to
   * have, because after a failed write-back the page cache shows bytes that no sync will store.
   */
  async replay({ path }: JournaledSegment, entries: readonly IndexedEntry[]): Promise<void> {
    // Recovery reports a missing file.
    if (!(await this.#fileSystem.exists(path))) return
    const segment = await this.#fileSystem.open(path)
    try {
      await this.read(async (journal) => {
        for (const run of contiguousRuns(entries)) {
          const buffers = await Promise.all(run.map((entry) => readJournalEntry(journal, entry)))
          if (!buffers.every((bytes) => bytes !== null)) throw new Error(`${this.path} changed while it was read`)
          await segment.write(buffers, run[0]!.position)
        }
      })
      await segment.datasync()
    } finally {
      await segment.close()
    }
  }
}

/** Reads a log's token from its checkpoint; null if there is none, or if the checkpoint is corrupt. */
export async function journaledSegmentOf(
  fileSystem: FileSystem,
  directory: string,
  onCorrupt?: () => void,
): Promise<JournaledSegment | null> {
  const bytes = await readIfExists(fileSystem, join(directory, LOG_CHECKPOINT_FILE)).catch((error: unknown) => {
    if (fileErrorCode(error) === 'ENOTDIR') return null
    throw error
  })
  const checkpoint = bytes === null ? null : decodeLogCheckpoint(bytes)
  if (checkpoint === null && bytes?.length) onCorrupt?.()
  if (checkpoint?.journalToken === undefined) return null
  return { token: checkpoint.journalToken, path: segmentFilePath(directory, checkpoint.scan.segmentBaseOffset, 'log') }
}

function* contiguousRuns(entries: readonly IndexedEntry[]): Generator<IndexedEntry[]> {
  let run: IndexedEntry[] = []
  for (const entry of entries) {
    const last = run.at(-1)
    if (
      last !== undefined &&
      (last.position + last.sizeBytes !== entry.position || run.length === ENTRIES_PER_WRITE_MAX)
    ) {
      yield run
      run = []
    }
    run.push(entry)
  }
  if (run.length > 0) yield run
}
