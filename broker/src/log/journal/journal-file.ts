/** Creates and deletes the journal file, and replays its entries into segment files. */

import { dirname, join } from 'node:path'
import {
  decodeLogCheckpoint,
  encodeJournalFrame,
  encodeJournalHeader,
  type IndexedEntry,
  JOURNAL_BLOCK_BYTES,
  JOURNAL_FILE,
  type JournaledSegment,
  type JournalIndex,
  LOG_CHECKPOINT_FILE,
  type LogCheckpoint,
  parseSegmentFileName,
  readJournalEntry,
  readJournalIndex,
  readRequiredJournal,
  resolveJournalEntries,
  type ScanStart,
  type SegmentBytes,
} from '@stratalog/proto/segment-files'
import { type FileSystem, nullIfMissing, removeIfExists, TEMPORARY_SUFFIX } from '../../storage/file-system.ts'
import { segmentBytes } from '../batch-scan.ts'
import { segmentFilePath } from '../file-names.ts'
import { rewrite } from '../rewrite.ts'
import { dataFilesOf, JournalMarker, nullIfNoLog } from './journal-marker.ts'

/** A log's entries in the journal. */
export interface JournaledLog {
  readonly directory: string
  readonly token: string
  /** The base offset of the checkpoint's scan segment. */
  readonly scanBaseOffset: number
  /** Never empty; ascending. */
  readonly segments: readonly JournaledSegment[]
}

/** The file is written and synced in pieces of this size, between which the disk serves the logs. */
const CREATION_STEP_BYTES = 4 * 1024 * 1024
const ENTRIES_PER_WRITE_MAX = 64

export class JournalFile {
  readonly path: string
  readonly #fileSystem: FileSystem
  readonly #marker: JournalMarker

  constructor(fileSystem: FileSystem, dataDirectory: string) {
    this.#fileSystem = fileSystem
    this.path = join(dataDirectory, JOURNAL_FILE)
    this.#marker = new JournalMarker(fileSystem, dataDirectory)
  }

  /** Returns whether the file exists or should, and deletes one that is incomplete. */
  async find(): Promise<boolean> {
    await removeIfExists(this.#fileSystem, this.path + TEMPORARY_SUFFIX)
    return (await this.#fileSystem.exists(this.path)) || (await this.#marker.isSet())
  }

  /** Writes a journal with one empty frame of a block, so that zeros are never a valid ring. Durable when it resolves. */
  async create(id: string, capacityBytes: number, signal: AbortSignal): Promise<void> {
    const fileSystem = this.#fileSystem
    const temporary = this.path + TEMPORARY_SUFFIX
    const zeros = Buffer.alloc(Math.min(CREATION_STEP_BYTES, capacityBytes))
    const file = await fileSystem.open(temporary, { create: true, syncsSeparately: true })
    try {
      const first = { start: 0, liveStart: 0, sizeBytes: JOURNAL_BLOCK_BYTES }
      const frame = encodeJournalFrame(Buffer.alloc(JOURNAL_BLOCK_BYTES), id, first, [])
      await file.write([encodeJournalHeader({ id, capacityBytes }), frame], 0)
      for (let at = frame.length; at < capacityBytes; at += zeros.length) {
        signal.throwIfAborted()
        await file.write([zeros.subarray(0, capacityBytes - at)], JOURNAL_BLOCK_BYTES + at)
        await file.datasync()
      }
    } finally {
      await file.close()
    }
    await fileSystem.rename(temporary, this.path)
    await fileSystem.syncDirectory(dirname(this.path))
    await this.#marker.set(id)
  }

  /** Durable when it resolves. */
  async remove(): Promise<void> {
    await removeIfExists(this.#fileSystem, this.path + TEMPORARY_SUFFIX)
    await this.#marker.clear()
    await removeIfExists(this.#fileSystem, this.path)
    await this.#fileSystem.syncDirectory(dirname(this.path))
  }

  /** A journal that is in use and missing is corrupt. */
  async readIndex(): Promise<JournalIndex> {
    const index = await readRequiredJournal(dataFilesOf(this.#fileSystem, dirname(this.path)), () =>
      this.read(readJournalIndex),
    )
    return index ?? { entries: new Map(), isCorrupt: await this.#marker.isSet() }
  }

  /** Returns null if there is no file. */
  async read<T>(use: (journal: SegmentBytes) => Promise<T>): Promise<T | null> {
    const file = await this.#fileSystem.open(this.path, { readonly: true }).catch(nullIfMissing)
    if (file === null) return null
    try {
      return await use(segmentBytes(file, await file.size()))
    } finally {
      await file.close()
    }
  }

  /**
   * Writes the entries to their segment files. Durable when it resolves. It also writes the bytes that a file seems to
   * have, because after a failed write-back the page cache shows bytes that no sync will store.
   * @returns false if the journal no longer has them all, because it was deleted or changed after it was indexed.
   */
  async replay({ directory, scanBaseOffset, segments }: JournaledLog): Promise<boolean> {
    const isComplete = await this.read(async (journal) => {
      for (const { baseOffset, fileBytes, entries } of segments) {
        // Recovery reports a missing scan segment.
        if (fileBytes === null && baseOffset === scanBaseOffset) continue
        if (!(await this.#replaySegment(journal, segmentFilePath(directory, baseOffset, 'log'), entries))) return false
      }
      return true
    })
    // Even the name of a file that exists may be only in the page cache.
    if (segments.at(-1)!.baseOffset > scanBaseOffset) await this.#fileSystem.syncDirectory(directory)
    return isComplete === true
  }

  async #replaySegment(journal: SegmentBytes, path: string, entries: readonly IndexedEntry[]): Promise<boolean> {
    const segment = await this.#fileSystem.open(path, { create: true })
    try {
      for (const run of contiguousRuns(entries)) {
        const buffers = await Promise.all(run.map((entry) => readJournalEntry(journal, entry)))
        if (!buffers.every((bytes) => bytes !== null)) return false
        await segment.write(buffers, run[0]!.position)
      }
      await segment.datasync()
      return true
    } finally {
      await segment.close()
    }
  }
}

/** Returns null if the log has no checkpoint, or a corrupt one. */
export async function readLogCheckpoint(fileSystem: FileSystem, directory: string): Promise<LogCheckpoint | null> {
  const bytes = await fileSystem.readFile(join(directory, LOG_CHECKPOINT_FILE)).catch(nullIfNoLog)
  return bytes === null ? null : decodeLogCheckpoint(bytes)
}

/**
 * Returns null if no entry applies to the log in this directory.
 * @param onNoCheckpoint awaited if the checkpoint is missing or corrupt.
 */
export async function findJournaledLog(
  fileSystem: FileSystem,
  directory: string,
  index: JournalIndex,
  onNoCheckpoint?: () => Promise<void>,
): Promise<JournaledLog | null> {
  const checkpoint = await readLogCheckpoint(fileSystem, directory)
  if (checkpoint === null) await onNoCheckpoint?.()
  if (checkpoint?.journalToken === undefined) return null
  const token = checkpoint.journalToken
  const entries = index.entries.get(token)
  if (entries === undefined) return null
  const scanBaseOffset = checkpoint.scan.segmentBaseOffset
  const fileSizes = new Map<number, number>()
  for (const name of await fileSystem.readDirectory(directory)) {
    const file = parseSegmentFileName(name)
    if (file?.kind !== 'log' || file.offset < scanBaseOffset) continue
    // An open log may delete a segment at any time.
    const sizeBytes = await fileSystem.size(join(directory, name)).catch(nullIfMissing)
    if (sizeBytes !== null) fileSizes.set(file.offset, sizeBytes)
  }
  const segments = resolveJournalEntries(entries, scanBaseOffset, fileSizes)
  return segments.length === 0 ? null : { directory, token, scanBaseOffset, segments }
}

/**
 * Stores a log's bytes from the scan start on as the page cache shows them. Durable when it resolves. If the kernel has
 * already dropped pages that it could not write, the log's recovery finds corrupt batches below its flushed end.
 */
export async function storeFromPageCache(fileSystem: FileSystem, directory: string, scan: ScanStart): Promise<void> {
  for (const name of await fileSystem.readDirectory(directory)) {
    const parsed = parseSegmentFileName(name)
    if (parsed?.kind !== 'log' || parsed.offset < scan.segmentBaseOffset) continue
    const file = await fileSystem.open(join(directory, name))
    try {
      const [from, to] = [parsed.offset === scan.segmentBaseOffset ? scan.position : 0, await file.size()]
      if (from < to) await rewrite(file, from, to)
      await file.datasync()
    } finally {
      await file.close()
    }
  }
  await fileSystem.syncDirectory(directory)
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
