/**
 * The output directory of a replay. If the directory is empty, a new replay starts. If it holds the checkpoint of the
 * same replay, that replay resumes or is appended to. Any other directory is rejected and left unchanged. The checkpoint is an
 * append-only file, which the class Journal reads and writes.
 */
import { StratalogError } from '@stratalog/proto'
import { plannedPartitions, type ReplayManifest } from '../manifest.ts'
import {
  CHECKPOINT_FILE,
  INCOMPLETE_FILE,
  LOCK_FILE,
  REJECTS_DIRECTORY,
  SUCCESS_FILE,
  SUMMARIES_DIRECTORY,
  SUMMARY_FILE,
  TEMPORARY_SUFFIX,
} from '../sinks/file-names.ts'
import { type OutputFiles, withOutputErrors, writeWholeFile } from '../sinks/output-files.ts'
import type { WrittenFile } from '../sinks/split-file.ts'
import { checkLock, lockDirectory, NODE_PROCESSES, type Processes, takenOverError } from './directory-lock.ts'
import { type ExistingExport, inspectExport } from './existing-export.ts'
import {
  corruptCheckpoint,
  Journal,
  type JournalContent,
  type JournalEntry,
  type JournalHeader,
  type LoadedJournal,
} from './journal.ts'
import { describeLosses, type ReplaySummary } from './summary.ts'

export class OutputDirectory {
  readonly path: string
  readonly #files: OutputFiles
  readonly #processes: Processes
  #journal: Journal | null = null
  #unlock: () => void = () => {}

  constructor(files: OutputFiles, path: string, processes: Processes = NODE_PROCESSES) {
    this.#files = files
    this.path = path
    this.#processes = processes
  }

  /**
   * Inspects the directory. To resume a replay, locks the directory and loads the checkpoint.
   * @returns the replay to resume, or null if the directory is empty.
   *
   * Errors: OUTPUT_EXISTS unless the directory is empty or, with `resume`, holds a checkpoint; OUTPUT_IN_USE;
   * CHECKPOINT_DAMAGED.
   */
  openExisting(resume: boolean): LoadedJournal | null {
    if (!resume) checkIsEmpty(this.#files, this.path)
    const loaded = resume ? this.openForAppend() : null
    this.checkFiles(loaded?.entries ?? [])
    return loaded
  }

  /** Like `openExisting(true)`, but the files of finished runs may have been moved or deleted. */
  openForAppend(): LoadedJournal | null {
    if (!this.#hasJournal()) {
      checkIsEmpty(this.#files, this.path)
      return null
    }
    this.#unlock = lockDirectory(this.#files, this.path, this.#processes)
    const loaded = Journal.load(this.#files, this.path)
    this.#journal = loaded?.journal ?? null
    return loaded
  }

  inspect(checkpoint: JournalContent): ExistingExport {
    return inspectExport(this.#files, this.path, checkpoint)
  }

  /** Errors: CHECKPOINT_DAMAGED if a file of these splits is missing or has another size. */
  checkFiles(entries: readonly JournalEntry[]): void {
    for (const { file, rejects } of entries) {
      for (const each of [file, rejects]) if (each !== null) this.#checkFile(each)
    }
  }

  /** Starts a new replay: creates and locks the directory, and writes the checkpoint's header. */
  begin(header: JournalHeader): void {
    withOutputErrors(this.path, () => this.#files.makeFolder(this.path))
    this.#unlock = lockDirectory(this.#files, this.path, this.#processes)
    // Another run may have started, and even finished, while this one was planned.
    if (this.#hasJournal()) throw takenOverError(this.path)
    this.#journal = Journal.create(this.#files, this.path, header)
    this.#checkLock()
  }

  /** Copies the summary of the last run, which the next one will replace, to the directory of summaries. */
  keepSummary(runNumber: number): void {
    this.#checkLock()
    const directory = `${this.path}/${SUMMARIES_DIRECTORY}`
    withOutputErrors(directory, () => {
      const text = this.#files.read(`${this.path}/${SUMMARY_FILE}`).toString('utf8')
      this.#files.makeFolder(directory)
      writeWholeFile(this.#files, directory, `${String(runNumber).padStart(8, '0')}.json`, text)
    })
  }

  /** Starts an append by replacing the checkpoint. `entries` are the finished splits of an interrupted run. */
  beginNextRun(header: JournalHeader, entries: readonly JournalEntry[]): void {
    this.#checkLock()
    // The rename of the checkpoint makes this removal durable.
    if (entries.length < header.manifest.splits.length) this.#remove(SUCCESS_FILE)
    this.#closeJournal()
    this.#journal = Journal.create(this.#files, this.path, header, entries)
    // A process that took the lock in the meantime may have planned from the previous checkpoint.
    this.#checkLock()
  }

  /** Removes unfinished files of a run that was killed. Errors: OUTPUT_FAILED. */
  removeUnfinishedFiles(manifest: ReplayManifest): void {
    for (const { topic, partition } of plannedPartitions(manifest)) {
      for (const root of [this.path, `${this.path}/${REJECTS_DIRECTORY}`]) {
        withOutputErrors(this.path, () => this.#removeTemporaries(`${root}/topic=${topic}/part=${partition}`))
      }
    }
  }

  removeFiles(files: readonly WrittenFile[]): void {
    for (const { path } of files) this.#remove(path)
  }

  append(entry: JournalEntry): void {
    this.#checkLock()
    this.#journal?.append(entry)
  }

  /** Writes the summary, then `_SUCCESS` or a list of what is missing. Errors: OUTPUT_FAILED; OUTPUT_IN_USE. */
  complete(summary: ReplaySummary): void {
    this.#checkLock()
    this.#write(SUMMARY_FILE, `${JSON.stringify(summary, null, 2)}\n`)
    const losses = describeAllLosses(summary)
    if (losses.length === 0) this.#write(SUCCESS_FILE, '')
    else this.#write(INCOMPLETE_FILE, losses.join('\n').concat('\n'))
  }

  close(): void {
    this.#closeJournal()
    this.#unlock()
    this.#unlock = () => {}
  }

  #closeJournal(): void {
    this.#journal?.close()
    this.#journal = null
  }

  #hasJournal(): boolean {
    return this.#files.exists(`${this.path}/${CHECKPOINT_FILE}`)
  }

  #checkLock(): void {
    checkLock(this.#files, this.path, this.#processes)
  }

  #remove(name: string): void {
    withOutputErrors(this.path, () => this.#files.remove(`${this.path}/${name}`))
  }

  #checkFile({ path, bytes }: WrittenFile): void {
    const fullPath = `${this.path}/${path}`
    if (!this.#files.exists(fullPath)) throw corruptCheckpoint(fullPath, 'the checkpoint lists it, but it is missing')
    const sizeBytes = withOutputErrors(this.path, () => this.#files.sizeOf(fullPath))
    if (sizeBytes !== bytes) throw corruptCheckpoint(fullPath, `it has ${sizeBytes} bytes, ${bytes} were written`)
  }

  #removeTemporaries(directory: string): void {
    if (!this.#files.exists(directory)) return
    for (const { name, isFolder } of this.#files.list(directory)) {
      if (!isFolder && name.endsWith(TEMPORARY_SUFFIX)) this.#files.remove(`${directory}/${name}`)
    }
  }

  #write(name: string, text: string): void {
    withOutputErrors(this.path, () => writeWholeFile(this.#files, this.path, name, text))
  }
}

/** Errors: OUTPUT_EXISTS unless the directory is empty or does not exist. */
export function checkIsEmpty(files: OutputFiles, path: string): void {
  const names = withOutputErrors(path, () => (files.exists(path) ? files.list(path).map(({ name }) => name) : []))
  // Ignore the files that a replay leaves if it is killed before its checkpoint is complete.
  const others = names.filter((name) => name !== CHECKPOINT_FILE + TEMPORARY_SUFFIX && name !== LOCK_FILE)
  if (others.length === 0) return
  throw new StratalogError('OUTPUT_EXISTS', `${path} is not empty: it holds ${others.slice(0, 3).join(', ')}`, {
    metadata: { path },
    hint: names.includes(CHECKPOINT_FILE)
      ? 'It holds an earlier replay. If that is unfinished, resume it; otherwise append to it, or choose another directory.'
      : 'Choose a directory that is empty or does not exist.',
  })
}

/** Describes what is missing from all runs of the output. */
function describeAllLosses(summary: ReplaySummary): readonly string[] {
  if (summary.total === undefined || summary.total.runCount === 1) return describeLosses(summary)
  const { losses, lossCount } = summary.total
  const moreCount = lossCount - losses.length
  return moreCount === 0 ? losses : [...losses, `and ${moreCount} more: see ${SUMMARY_FILE} and ${SUMMARIES_DIRECTORY}`]
}
