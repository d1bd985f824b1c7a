/** Lets tools read a log's files as a broker would recover them, with the writes that only the journal has. */
import { join, resolve } from 'node:path'
import { findMissingWrites, type JournalIndex, withMissingWrites } from '@stratalog/proto/segment-files'
import type { FileHandle, FileSystem } from '../../storage/file-system.ts'
import { segmentBytes } from '../batch-scan.ts'
import { JournalFile, journaledSegmentOf } from './journal-file.ts'

export type ReadableFile = Pick<FileHandle, 'path' | 'read' | 'size' | 'close'>

/** The journals that were read through a file system, by path, so that the logs of a directory share one pass. */
const INDEXES = new WeakMap<FileSystem, Map<string, JournalIndex>>()

/** Opens a segment's `.log` file for reading. */
export async function openRecoveredSegment(fileSystem: FileSystem, path: string): Promise<ReadableFile> {
  const file = await fileSystem.open(path, { readonly: true })
  try {
    return (await withJournal(fileSystem, resolve(path), file)) ?? file
  } catch (error) {
    await file.close()
    throw error
  }
}

/** Returns the path of a corrupt journal that may hold writes of the log in this directory; else null. */
export async function findCorruptJournal(fileSystem: FileSystem, directory: string): Promise<string | null> {
  const journalFile = new JournalFile(fileSystem, resolve(directory, '..', '..'))
  if ((await journaledSegmentOf(fileSystem, directory)) === null || !(await fileSystem.exists(journalFile.path)))
    return null
  return (await indexOf(fileSystem, journalFile)).isCorrupt ? journalFile.path : null
}

async function indexOf(fileSystem: FileSystem, journalFile: JournalFile): Promise<JournalIndex> {
  const indexes = INDEXES.get(fileSystem) ?? new Map<string, JournalIndex>()
  INDEXES.set(fileSystem, indexes)
  let index = indexes.get(journalFile.path)
  if (index !== undefined) return index
  index = await journalFile.readIndex()
  // Frames that a running broker writes during a pass can look like a gap.
  if (index.isCorrupt) index = await journalFile.readIndex()
  indexes.set(journalFile.path, index)
  return index
}

/** Returns null if the journal adds nothing to the file. */
async function withJournal(fileSystem: FileSystem, path: string, file: FileHandle): Promise<ReadableFile | null> {
  const directory = join(path, '..')
  const journalFile = new JournalFile(fileSystem, join(directory, '..', '..'))
  if (!(await fileSystem.exists(journalFile.path))) return null
  const journaled = await journaledSegmentOf(fileSystem, directory)
  if (journaled?.path !== path) return null
  const segment = segmentBytes(file, await file.size())
  const index = await indexOf(fileSystem, journalFile)
  const entries = index.entries.get(journaled.token) ?? []
  const writes = (await journalFile.read((journal) => findMissingWrites(segment, journal, entries))) ?? []
  if (writes.length === 0) return null
  const { sizeBytes, read } = withMissingWrites(segment, writes)
  return {
    path: file.path,
    read: (buffer, position) => read(Buffer.from(buffer.buffer, buffer.byteOffset, buffer.length), position),
    size: async () => sizeBytes,
    close: () => file.close(),
  }
}
