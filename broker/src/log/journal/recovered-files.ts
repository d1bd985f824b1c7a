/** Lets tools read a log's files as a broker would recover them, with the writes that only the journal has. */
import { basename, dirname, resolve } from 'node:path'
import {
  EMPTY_SEGMENT,
  findJournalLoss,
  findMissingWrites,
  type JournaledSegment,
  type JournalIndex,
  segmentFileName,
  withMissingWrites,
} from '@stratalog/proto/segment-files'
import type { FileHandle, FileSystem } from '../../storage/file-system.ts'
import { segmentBytes } from '../batch-scan.ts'
import { segmentFilePath } from '../file-names.ts'
import { findJournaledLog, JournalFile, readLogCheckpoint } from './journal-file.ts'
import { dataFilesOf } from './journal-marker.ts'

export type ReadableFile = Pick<FileHandle, 'path' | 'read' | 'size' | 'close'>

/** The journals that were read through a file system, by path, so that the logs of a directory share one pass. */
const INDEXES = new WeakMap<FileSystem, Map<string, JournalIndex>>()

/** Returns the sorted names in a log's directory, with those of the segments that only the journal has. */
export async function listRecoveredFiles(fileSystem: FileSystem, directory: string): Promise<string[]> {
  const journaled = (await journaledSegments(fileSystem, directory)).map(({ baseOffset }) =>
    segmentFileName(baseOffset, 'log'),
  )
  return [...new Set([...(await fileSystem.readDirectory(directory)), ...journaled])].sort()
}

/** Opens a segment's `.log` file for reading. */
export async function openRecoveredSegment(fileSystem: FileSystem, path: string): Promise<ReadableFile> {
  const directory = dirname(resolve(path))
  const journaled = (await journaledSegments(fileSystem, directory)).find(
    ({ baseOffset }) => segmentFilePath(directory, baseOffset, 'log') === resolve(path),
  )
  if (journaled === undefined) return await fileSystem.open(path, { readonly: true })
  const file = journaled.fileBytes === null ? null : await fileSystem.open(path, { readonly: true })
  try {
    const segment = file === null ? EMPTY_SEGMENT : segmentBytes(file, await file.size())
    const writes = await journalOf(fileSystem, directory).read((journal) =>
      findMissingWrites(segment, journal, journaled.entries),
    )
    const { sizeBytes, read } = withMissingWrites(segment, writes ?? [])
    return {
      path,
      read: (buffer, position) => read(Buffer.from(buffer.buffer, buffer.byteOffset, buffer.length), position),
      size: async () => sizeBytes,
      close: async () => await file?.close(),
    }
  } catch (error) {
    await file?.close()
    throw error
  }
}

/** Returns why the log in this directory may lack its newest records, with the journal's path; null if it has them. */
export async function findLostJournal(
  fileSystem: FileSystem,
  directory: string,
): Promise<{ readonly path: string; readonly reason: string } | null> {
  if (basename(resolve(directory, '..')) !== 'topics') return null
  const journalFile = journalOf(fileSystem, directory)
  const { path } = journalFile
  const index = (await fileSystem.exists(path)) ? await indexOf(fileSystem, journalFile) : null
  const loss = await findJournalLoss(dataFilesOf(fileSystem, dirname(path)), basename(resolve(directory)), index)
  return loss === null ? null : { path, reason: `${loss}, so the newest records may be lost` }
}

function journalOf(fileSystem: FileSystem, directory: string): JournalFile {
  return new JournalFile(fileSystem, resolve(directory, '..', '..'))
}

/** The segments that a replay would write to. */
async function journaledSegments(fileSystem: FileSystem, directory: string): Promise<readonly JournaledSegment[]> {
  const journalFile = journalOf(fileSystem, directory)
  // The directory need not be a log, and any other file may be named like the journal.
  const checkpoint = await readLogCheckpoint(fileSystem, directory)
  if (checkpoint?.journalToken === undefined || !(await fileSystem.exists(journalFile.path))) return []
  const log = await findJournaledLog(fileSystem, directory, await indexOf(fileSystem, journalFile))
  return (
    log?.segments.filter(({ baseOffset, fileBytes }) => fileBytes !== null || baseOffset > log.scanBaseOffset) ?? []
  )
}

async function indexOf(fileSystem: FileSystem, journalFile: JournalFile): Promise<JournalIndex> {
  const indexes = INDEXES.get(fileSystem) ?? new Map<string, JournalIndex>()
  INDEXES.set(fileSystem, indexes)
  const index = indexes.get(journalFile.path) ?? (await journalFile.readIndex())
  indexes.set(journalFile.path, index)
  return index
}
