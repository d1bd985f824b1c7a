/**
 * Detects that records which only the journal had are gone, for a starting broker and for programs that read a data
 * directory.
 *
 * The file `replay-required` exists while the journal may have the only copy of a record. It is created after the
 * journal and deleted before it. It lists the ids of the broker's starts for which it holds, because release 0.5.0
 * deletes a replayed journal and leaves this file. It also has the journal's id, unless that release created the journal.
 */
import { crc32c } from '../record-batch/crc32c.ts'
import { LOG_CHECKPOINT_FILE, parseSegmentFileName, RECOVERY_POINT_FILE } from './file-names.ts'
import { JOURNAL_FILE } from './journal-format.ts'
import type { JournalIndex } from './journal-index.ts'
import { decodeLogCheckpoint } from './log-checkpoint.ts'

export const JOURNAL_MARKER_FILE = 'replay-required'
/** A CRC-32C of the rest in hexadecimal, a sequence number, and the ids of the broker's recent starts. */
export const STORE_CHECKPOINT_FILE = 'store-checkpoint'
const CRC_DIGITS = 8
/** Other directories, such as `lost+found`, may be unreadable. */
export const LOG_DIRECTORY: RegExp = /-\d+($|\.)/

/** Reads a data directory. Paths are relative to it, and each method returns null for a missing one. */
export interface DataFiles {
  read(path: string): Promise<Buffer | null>
  list(path: string): Promise<readonly string[] | null>
  size(path: string): Promise<number | null>
}

/** The id of the broker's latest start; null if it is unknown. */
export async function readLastRun(files: DataFiles): Promise<string | null> {
  const bytes = await files.read(STORE_CHECKPOINT_FILE)
  if (bytes === null) return null
  const [crc = '', , ...runs] = bytes.toString().trimEnd().split(' ')
  return Number.parseInt(crc, 16) === crc32c(bytes.subarray(CRC_DIGITS)) ? (runs.at(-1) ?? null) : null
}

/** Returns null if there is no marker, or it does not hold for the latest start. In doubt, it holds. */
async function readValidMarker(files: DataFiles): Promise<string | null> {
  const marker = (await files.read(JOURNAL_MARKER_FILE))?.toString()
  if (marker === undefined) return null
  const [runs, lastRun] = [marker.match(/\b[0-9a-f]+\b/g), await readLastRun(files)]
  return runs === null || lastRun === null || runs.includes(lastRun) ? marker : null
}

/** Whether the absence of the journal is a loss. */
export async function isJournalRequired(files: DataFiles): Promise<boolean> {
  return (await readValidMarker(files)) !== null
}

/** The id of the journal that must exist; null if there is none, or any will do. */
export async function requiredJournalId(files: DataFiles): Promise<string | null> {
  return (await readValidMarker(files))?.match(/journal=([0-9a-f]+)/)?.[1] ?? null
}

/**
 * Reads the index, and marks it as corrupt if another journal is required, or its frames are gone.
 * @param read opens the journal; null if there is none.
 */
export async function readRequiredJournal(
  files: DataFiles,
  read: () => Promise<JournalIndex | null>,
): Promise<JournalIndex | null> {
  const id = await requiredJournalId(files)
  const index = await read()
  // A running broker may have replaced the journal meanwhile.
  if (index === null || id === null || index.id === id || (await requiredJournalId(files)) !== id) return index
  return { ...index, isCorrupt: true }
}

/**
 * Whether a log has lost its checkpoint, and may own one of these tokens, which no other log has.
 * @param name that of its directory in `topics`.
 */
export async function hasLostToken(files: DataFiles, name: string, tokens: Iterable<string>): Promise<boolean> {
  // A log that is being deleted loses its files one by one.
  if (name.endsWith('.deleted')) return false
  // This comes first, because a running broker may be creating the log.
  const isWritten = await followsFirstCheckpoint(files, `topics/${name}`)
  const bytes = (await files.read(`topics/${name}/${LOG_CHECKPOINT_FILE}`)) ?? Buffer.alloc(0)
  if (decodeLogCheckpoint(bytes) !== null) return false
  const unowned = new Set([...tokens].filter((token) => isWritten || bytes.includes(token)))
  for (const other of (await files.list('topics')) ?? []) {
    if (unowned.size === 0) break
    const checkpoint = LOG_DIRECTORY.test(other) ? await files.read(`topics/${other}/${LOG_CHECKPOINT_FILE}`) : null
    if (checkpoint !== null) unowned.delete(decodeLogCheckpoint(checkpoint)?.journalToken ?? '')
  }
  return unowned.size > 0
}

/** A crash may tear a log's first checkpoint, but no batch or recovery point is written before that is durable. */
async function followsFirstCheckpoint(files: DataFiles, directory: string): Promise<boolean> {
  for (const name of (await files.list(directory)) ?? []) {
    if (name === RECOVERY_POINT_FILE) return true
    if (parseSegmentFileName(name)?.kind === 'log' && (await files.size(`${directory}/${name}`))) return true
  }
  return false
}

/**
 * Returns why a log may lack its newest records, also after a replay; null if it has them. A broker may be running.
 * @param name that of its directory in `topics`.
 * @param index null if there was no journal.
 */
export async function findJournalLoss(
  files: DataFiles,
  name: string,
  index: JournalIndex | null,
): Promise<string | null> {
  if (index === null) {
    // A running broker may create or delete both files between two of these reads.
    const isMissing =
      (await isJournalRequired(files)) && (await files.size(JOURNAL_FILE)) === null && (await isJournalRequired(files))
    return isMissing ? 'the journal is missing' : null
  }
  if (index.isCorrupt) return 'the journal is corrupt'
  const isLost = await hasLostToken(files, name, index.entries.keys())
  return isLost ? `the journal cannot be replayed without a valid ${LOG_CHECKPOINT_FILE} in ${name}` : null
}
