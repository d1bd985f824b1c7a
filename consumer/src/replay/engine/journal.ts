/**
 * The journal is the checkpoint file from which a replay resumes. It has one line with the plan and the output format,
 * then one line per finished split. A split is an offset range of one partition. An append replaces the file
 * atomically, and keeps only the totals of the earlier runs.
 *
 * Durability: once `create` or `append` returns, its line survives a power loss. A split's file is made durable before
 * its line is appended. A last line that a power loss left incomplete is truncated, and its split is read again.
 * Errors: OUTPUT_FAILED; CHECKPOINT_DAMAGED for any other corruption.
 */
import { StratalogError } from '@stratalog/proto'
import { isJsonObject } from '@stratalog/proto/exact-json'
import type { ReplayManifest } from '../manifest.ts'
import { CHECKPOINT_FILE } from '../sinks/file-names.ts'
import { NODE_OUTPUT_FILES, type OutputFiles, withOutputErrors, writeWholeFile } from '../sinks/output-files.ts'
import { isExportTotals } from './export-totals.ts'
import type { ExportTotals } from './summary.ts'
import { COUNT_NAMES, type SplitResult } from './thread-messages.ts'

const FORMAT = 'stratalog-replay-checkpoint'
const VERSION = 1
/** The version of a checkpoint with `earlier`, so that releases that would ignore this field reject it. */
const APPENDED_VERSION = 2

/** The first line of the checkpoint file. All its values are plain JSON. */
export interface JournalHeader {
  readonly manifest: ReplayManifest
  /** The requested settings, which a resumed run must repeat. */
  readonly asked: unknown
  /** The settings as resolved, such as a schema inferred from a sample. */
  readonly resolved: unknown
  readonly startedAtMs: number
  /** The totals of the runs before this one; present if this run is an append. */
  readonly earlier?: ExportTotals
  /** The last split of those runs, if they had a record sink. */
  readonly earlierSplit?: { readonly splitId: string; readonly sinkState: unknown } | undefined
}

export interface JournalEntry extends SplitResult {
  /** The state that a record sink returned for the split. */
  readonly sinkState?: unknown
  /** If partitions are merged: the offset up to which each had been delivered, by `topicPartitionKey`. */
  readonly positions?: Readonly<Record<string, number>>
}

export interface JournalContent {
  readonly header: JournalHeader
  /** The finished splits, in order of completion. */
  readonly entries: readonly JournalEntry[]
}

export interface LoadedJournal extends JournalContent {
  readonly journal: Journal
}

export class Journal {
  readonly #files: OutputFiles
  readonly #path: string
  readonly #fd: number
  /** The error of a failed write. Nothing is appended after it, because recovery can truncate only the last line. */
  #failure: unknown = null

  private constructor(files: OutputFiles, path: string) {
    this.#files = files
    this.#path = path
    this.#fd = withOutputErrors(path, () => files.openForAppend(path))
  }

  /** Creates or atomically replaces the journal in `directory`, which must exist. */
  static create(
    files: OutputFiles,
    directory: string,
    header: JournalHeader,
    entries: readonly JournalEntry[] = [],
  ): Journal {
    const path = `${directory}/${CHECKPOINT_FILE}`
    const version = header.earlier === undefined ? VERSION : APPENDED_VERSION
    const text = [{ format: FORMAT, version, ...header }, ...entries].map(lineOf).join('')
    withOutputErrors(path, () => writeWholeFile(files, directory, CHECKPOINT_FILE, text))
    return new Journal(files, path)
  }

  /** Opens the journal in a directory to continue it; null if there is none. */
  static load(files: OutputFiles, directory: string): LoadedJournal | null {
    const found = readJournal(files, directory)
    if (found === null) return null
    const { path, header, entries, validBytes } = found
    const journal = new Journal(files, path)
    withOutputErrors(path, () => files.truncate(journal.#fd, validBytes))
    return { journal, header, entries }
  }

  /** Appends a line. After a failed write, every later call throws. */
  append(entry: JournalEntry): void {
    if (this.#failure !== null) throw this.#failure
    try {
      withOutputErrors(this.#path, () => {
        this.#files.write(this.#fd, Buffer.from(lineOf(entry)))
        this.#files.sync(this.#fd)
      })
    } catch (error) {
      this.#failure = error
      throw error
    }
  }

  close(): void {
    this.#files.close(this.#fd)
  }
}

export interface ReplayCheckpoint {
  readonly manifest: ReplayManifest
  /** The `request` option with which the replay was started. */
  readonly request: Readonly<Record<string, unknown>>
  readonly startedAtMs: number
  readonly doneSplitIds: readonly string[]
}

/**
 * Reads the checkpoint in a directory; null if there is none. Errors: CHECKPOINT_DAMAGED; OUTPUT_FAILED if it cannot be
 * read.
 */
export function readCheckpoint(directory: string, files: OutputFiles = NODE_OUTPUT_FILES): ReplayCheckpoint | null {
  const found = readJournal(files, directory)
  if (found === null) return null
  const { header, entries } = found
  const { manifest, startedAtMs } = header
  const { request = {} } = header.asked as { readonly request?: Readonly<Record<string, unknown>> }
  return { manifest, request, startedAtMs, doneSplitIds: entries.map(({ splitId }) => splitId) }
}

/** Reads the journal. `validBytes` is the file's size without an incomplete last line. */
export function readJournal(
  files: OutputFiles,
  directory: string,
): (JournalContent & { readonly path: string; readonly validBytes: number }) | null {
  const path = `${directory}/${CHECKPOINT_FILE}`
  if (!files.exists(path)) return null
  const bytes = withOutputErrors(path, () => files.read(path))
  const lines: unknown[] = []
  let start = 0
  let validBytes = 0
  while (start < bytes.length) {
    const newline = bytes.indexOf(0x0a, start)
    const end = newline === -1 ? bytes.length : newline
    const line = newline === -1 ? undefined : tryParseJson(bytes.toString('utf8', start, end))
    if (line === undefined) {
      const isLast = newline === -1 || newline === bytes.length - 1
      if (isLast && lines.length > 0) break
      throw corruptCheckpoint(path, `line ${lines.length + 1} is not JSON`)
    }
    lines.push(line)
    start = end + 1
    validBytes = start
  }
  const [header, ...entries] = lines
  return { path, header: checkedHeader(path, header), entries: checkedEntries(path, entries), validBytes }
}

function checkedHeader(path: string, line: unknown): JournalHeader {
  const header = line as (JournalHeader & { readonly format: string; readonly version: number }) | undefined
  if (header?.format !== FORMAT) throw corruptCheckpoint(path, 'it is not a replay checkpoint')
  if (header.version !== VERSION && header.version !== APPENDED_VERSION)
    throw corruptCheckpoint(path, `it has version ${header.version}; this release reads up to ${APPENDED_VERSION}`)
  const { manifest, asked, startedAtMs } = header
  // Applications may build a plan themselves, so its id and ranges are not validated as in parseManifest.
  const isComplete =
    isJsonObject(manifest) && Array.isArray(manifest.splits) && isJsonObject(asked) && Number.isSafeInteger(startedAtMs)
  const hasValidTotals = header.version === VERSION ? header.earlier === undefined : isExportTotals(header.earlier)
  if (!isComplete || !hasValidTotals) throw corruptCheckpoint(path, 'its first line is incomplete')
  return header
}

function checkedEntries(path: string, lines: readonly unknown[]): JournalEntry[] {
  const byId = new Map<string, JournalEntry>()
  for (const line of lines as readonly JournalEntry[]) {
    if (typeof line?.splitId !== 'string') throw corruptCheckpoint(path, 'a line names no split')
    const isComplete =
      COUNT_NAMES.every((name) => Number.isSafeInteger(line[name])) &&
      Array.isArray(line.gaps) &&
      (line.file === null || isJsonObject(line.file)) &&
      (line.rejects === null || isJsonObject(line.rejects))
    if (!isComplete) throw corruptCheckpoint(path, `the line of split ${line.splitId} is incomplete`)
    byId.set(line.splitId, line)
  }
  return [...byId.values()]
}

export function corruptCheckpoint(path: string, reason: string): StratalogError {
  return new StratalogError('CHECKPOINT_DAMAGED', `${path}: ${reason}`, { metadata: { path } })
}

export function checkpointMismatch(directory: string, difference: string, hint?: string): StratalogError {
  const message = `the checkpoint in ${directory} belongs to another replay: ${difference}`
  return new StratalogError('CHECKPOINT_MISMATCH', message, {
    metadata: { path: directory },
    ...(hint === undefined ? {} : { hint }),
  })
}

export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

function lineOf(value: unknown): string {
  return `${JSON.stringify(value)}\n`
}
