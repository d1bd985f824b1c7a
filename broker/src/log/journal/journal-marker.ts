/** Writes the file which records that a journal is in use; see journal-loss.ts in `@stratalog/proto`. */
import { join } from 'node:path'
import {
  type DataFiles,
  isJournalRequired,
  JOURNAL_FILE,
  JOURNAL_MARKER_FILE,
  readLastRun,
  requiredJournalId,
} from '@stratalog/proto/segment-files'
import { type FileSystem, fileErrorCode, nullIfMissing, removeIfExists } from '../../storage/file-system.ts'

export class JournalMarker {
  readonly #fileSystem: FileSystem
  readonly #dataDirectory: string
  readonly #files: DataFiles
  readonly #path: string

  constructor(fileSystem: FileSystem, dataDirectory: string) {
    this.#fileSystem = fileSystem
    this.#dataDirectory = dataDirectory
    this.#files = dataFilesOf(fileSystem, dataDirectory)
    this.#path = join(dataDirectory, JOURNAL_MARKER_FILE)
  }

  isSet(): Promise<boolean> {
    return isJournalRequired(this.#files)
  }

  /**
   * Call it once the journal's name is durable. Durable when it resolves.
   * @param journalId null if it is unknown.
   */
  async set(journalId: string | null, ...laterRuns: readonly string[]): Promise<void> {
    const ids = [
      (await readLastRun(this.#files)) ?? [],
      laterRuns,
      journalId === null ? [] : `journal=${journalId}`,
    ].flat()
    await this.#fileSystem.writeFileAtomic(this.#path, Buffer.from(`${ids.join(' ')}\n`))
  }

  /** Needs no free space, because deleting the journal may be what frees some. Durable when it resolves. */
  async clear(): Promise<void> {
    await removeIfExists(this.#fileSystem, this.#path)
    await this.#fileSystem.syncDirectory(this.#dataDirectory)
  }

  /** Makes the marker hold for a new start of the broker. Call it before that start is recorded. */
  async extendTo(run: string): Promise<void> {
    const fileSystem = this.#fileSystem
    if ((await this.isSet()) || (await fileSystem.exists(join(this.#dataDirectory, JOURNAL_FILE)))) {
      // A killed process may have left the journal's name in the page cache.
      await fileSystem.syncDirectory(this.#dataDirectory)
      await this.set(await requiredJournalId(this.#files), run)
    } else if (await fileSystem.exists(this.#path)) await this.clear()
  }
}

export function dataFilesOf(fileSystem: FileSystem, dataDirectory: string): DataFiles {
  return {
    read: (path) => fileSystem.readFile(join(dataDirectory, path)).catch(nullIfNoLog),
    list: (path) => fileSystem.readDirectory(join(dataDirectory, path)).catch(nullIfNoLog),
    size: (path) => fileSystem.size(join(dataDirectory, path)).catch(nullIfNoLog),
  }
}

/** The search for a journal's logs also meets stray files, which are named like a log's directory but contain none. */
export function nullIfNoLog(error: unknown): null {
  return fileErrorCode(error) === 'ENOTDIR' ? null : nullIfMissing(error)
}
