/**
 * The output directory of a replay. If the directory is empty, a new replay starts. If it holds the checkpoint of the
 * same replay, that replay resumes. Any other directory is rejected and left unchanged. The checkpoint is an
 * append-only file, which the class Journal reads and writes.
 */
import { isDeepStrictEqual } from 'node:util'
import { StratalogError } from '@stratalog/proto'
import type { ReplayManifest } from '../manifest.ts'
import {
  CHECKPOINT_FILE,
  INCOMPLETE_FILE,
  LOCK_FILE,
  REJECTS_DIRECTORY,
  SUCCESS_FILE,
  SUMMARY_FILE,
  TEMPORARY_SUFFIX,
} from '../sinks/file-names.ts'
import { type OutputFiles, withOutputErrors, writeWholeFile } from '../sinks/output-files.ts'
import type { WrittenFile } from '../sinks/split-file.ts'
import { lockDirectory, NODE_PROCESSES, type Processes } from './directory-lock.ts'
import { corruptCheckpoint, Journal, type JournalEntry, type JournalHeader, type LoadedJournal } from './journal.ts'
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
    const { path } = this
    const names = withOutputErrors(this.path, () =>
      this.#files.exists(path) ? this.#files.list(path).map(({ name }) => name) : [],
    )
    const hasJournal = names.includes(CHECKPOINT_FILE)
    if (resume && hasJournal) {
      this.#unlock = lockDirectory(this.#files, path, this.#processes)
      const loaded = Journal.load(this.#files, path)
      this.#journal = loaded?.journal ?? null
      for (const { file, rejects } of loaded?.entries ?? []) {
        for (const each of [file, rejects]) if (each !== null) this.#checkFile(each)
      }
      return loaded
    }
    // Ignore the files that a replay leaves if it is killed before its checkpoint is complete.
    const others = names.filter((name) => name !== CHECKPOINT_FILE + TEMPORARY_SUFFIX && name !== LOCK_FILE)
    if (others.length === 0) return null
    throw new StratalogError('OUTPUT_EXISTS', `${path} is not empty: it holds ${others.slice(0, 3).join(', ')}`, {
      metadata: { path },
      hint: hasJournal
        ? 'It holds an earlier replay. If that is unfinished, resume it; otherwise choose another directory.'
        : 'Choose a directory that is empty or does not exist.',
    })
  }

  /** Starts a new replay: creates and locks the directory, and writes the checkpoint's header. */
  begin(header: JournalHeader): void {
    withOutputErrors(this.path, () => this.#files.makeFolder(this.path))
    this.#unlock = lockDirectory(this.#files, this.path, this.#processes)
    this.#journal = Journal.create(this.#files, this.path, header)
  }

  /** Removes unfinished files of a run that was killed. Errors: OUTPUT_FAILED. */
  removeUnfinishedFiles(manifest: ReplayManifest): void {
    for (const { topic, partitions } of manifest.topics) {
      for (const { partition } of partitions) {
        const partitionPath = `topic=${topic}/part=${partition}`
        for (const directory of [
          `${this.path}/${partitionPath}`,
          `${this.path}/${REJECTS_DIRECTORY}/${partitionPath}`,
        ]) {
          withOutputErrors(this.path, () => this.#removeTemporaries(directory))
        }
      }
    }
  }

  append(entry: JournalEntry): void {
    this.#journal?.append(entry)
  }

  /** Writes the summary, then `_SUCCESS` or a list of what is missing. Errors: OUTPUT_FAILED. */
  complete(summary: ReplaySummary): void {
    this.#write(SUMMARY_FILE, `${JSON.stringify(summary, null, 2)}\n`)
    if (summary.isComplete) this.#write(SUCCESS_FILE, '')
    else this.#write(INCOMPLETE_FILE, describeLosses(summary).join('\n').concat('\n'))
  }

  close(): void {
    this.#journal?.close()
    this.#journal = null
    this.#unlock()
    this.#unlock = () => {}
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

/** Checks that a checkpoint belongs to this replay. Errors: CHECKPOINT_MISMATCH naming the difference. */
export function checkSameReplay(
  directory: string,
  checkpointHeader: JournalHeader,
  manifest: ReplayManifest | null,
  requestedSettings: unknown,
): void {
  const mismatch = (message: string): StratalogError =>
    new StratalogError('CHECKPOINT_MISMATCH', `the checkpoint in ${directory} belongs to another replay: ${message}`, {
      metadata: { path: directory },
    })
  if (manifest !== null && manifest.id !== checkpointHeader.manifest.id) {
    const currentTopics = topicsOf(manifest)
    const checkpointTopics = topicsOf(checkpointHeader.manifest)
    throw mismatch(
      currentTopics === checkpointTopics
        ? `of ${checkpointTopics}, but with other offsets or splits`
        : `of ${checkpointTopics}, not ${currentTopics}`,
    )
  }
  const previous = checkpointHeader.asked as Readonly<Record<string, unknown>>
  const current = JSON.parse(JSON.stringify(requestedSettings)) as Readonly<Record<string, unknown>>
  for (const name of new Set([...Object.keys(previous), ...Object.keys(current)])) {
    if (isDeepStrictEqual(previous[name], current[name])) continue
    // A resumed run may leave `request` empty, because the checkpoint's manifest determines which records are read.
    if (name === 'request' && isDeepStrictEqual(current[name], {})) continue
    throw mismatch(
      `${name} was ${JSON.stringify(previous[name]) ?? 'not given'}, and is ${JSON.stringify(current[name]) ?? 'not given'}`,
    )
  }
}

function topicsOf({ topics }: ReplayManifest): string {
  return topics.map(({ topic, topicId }) => `${topic} (${topicId})`).join(', ')
}
