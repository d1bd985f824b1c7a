/** Writes the entries of a journal that is no longer in use into their segments, and then deletes it. */

import { basename, dirname, join } from 'node:path'
import { mapConcurrently } from '@stratalog/proto'
import { hasLostToken, type JournalIndex, journaledEndOf, LOG_DIRECTORY } from '@stratalog/proto/segment-files'
import type { EventLog } from '../../runtime/event-log.ts'
import type { FileSystem } from '../../storage/file-system.ts'
import { findJournaledLog, type JournalFile, readLogCheckpoint, storeFromPageCache } from './journal-file.ts'
import { dataFilesOf } from './journal-marker.ts'
import { ReplaySpace } from './replay-space.ts'

export interface JournalReplayOptions {
  readonly fileSystem: FileSystem
  /** The parent of the logs' directories. The journal is beside it. */
  readonly topicsDirectory: string
  /**
   * Called if acknowledged entries may be lost, before a log that had them opens. The journal is kept until it resolves.
   * @param directory that of the only log that is affected. Default: any log may be.
   */
  readonly onCorrupt: (directory?: string) => Promise<void>
  /** Returns the name of a replica that was written and has no directory, as on a volume that is not mounted; or null. */
  readonly findAbsentReplica: () => Promise<string | null>
  readonly logger: EventLog
}

/** The end of a log's last entry. */
export interface JournaledEnd {
  readonly segmentBaseOffset: number
  readonly position: number
}

const CONCURRENT_REPLAYS_MAX = 16

/** Its methods must not overlap. */
export class JournalReplay {
  readonly #options: JournalReplayOptions
  readonly #file: JournalFile
  readonly #capacityBytes: number
  readonly #space: ReplaySpace
  /** The tokens whose entries must be replayed before their log opens. */
  readonly #unreplayed = new Set<string>()
  /** Those of them whose log has failed in this process, and so still has its writes in the page cache. */
  readonly #cached = new Set<string>()
  /** Null until it is needed. */
  #index: JournalIndex | null = null

  constructor(options: JournalReplayOptions, file: JournalFile, capacityBytes: number) {
    this.#options = options
    this.#file = file
    this.#capacityBytes = capacityBytes
    this.#space = new ReplaySpace(options.fileSystem)
  }

  /** Reads the journal that a crash has left. Returns false if none was in use. Errors: file system errors. */
  async load(): Promise<boolean> {
    if (!(await this.#file.find())) return false
    this.#index = await this.#readIndex()
    if (this.#index.isCorrupt) await this.#options.onCorrupt()
    for (const token of this.#index.entries.keys()) this.#unreplayed.add(token)
    return true
  }

  /** Whether the loaded journal is missing or corrupt. */
  get isCorrupt(): boolean {
    return this.#index?.isCorrupt === true
  }

  /** Marks the entries of a failed log for replay. */
  keep(token: string): void {
    this.#unreplayed.add(token)
    this.#cached.add(token)
  }

  /**
   * Replays the entries that are due, and deletes the file. Errors, which leave the file: file system errors, and an
   * absent replica.
   */
  async replayAndRemove(): Promise<void> {
    const { fileSystem, topicsDirectory } = this.#options
    const errors: unknown[] = []
    // Logs are found by their token, because a directory may have been renamed.
    const names = this.#unreplayed.size === 0 ? [] : await fileSystem.readDirectory(topicsDirectory)
    const directories = names.filter((name) => LOG_DIRECTORY.test(name)).map((name) => join(topicsDirectory, name))
    if (directories.length > 0) {
      this.#index ??= await this.#readIndex()
      await this.#space.plan(directories, this.#index, this.#capacityBytes)
    }
    await mapConcurrently(directories, CONCURRENT_REPLAYS_MAX, async (directory) => {
      await this.replayLog(directory).catch((error: unknown) => errors.push(error))
    })
    if (errors.length > 0) throw errors[0]
    // Other entries belong to logs that were deleted, or have taken a new token.
    const absent = this.#unreplayed.size === 0 ? null : await this.#options.findAbsentReplica()
    if (absent !== null) throw new Error(`the directory of ${absent} is missing from ${topicsDirectory}`)
    await this.#file.remove()
    this.#unreplayed.clear()
    this.#cached.clear()
    this.#index = null
  }

  /** Replays one log's entries, if that is still due. Returns null if it has none. Errors: file system errors. */
  async replayLog(directory: string): Promise<JournaledEnd | null> {
    const { fileSystem, topicsDirectory } = this.#options
    this.#index ??= await this.#readIndex()
    if (this.#index.isCorrupt) await this.#storeCachedWrites(directory)
    const log = await findJournaledLog(fileSystem, directory, this.#index, async () => {
      const files = dataFilesOf(fileSystem, dirname(topicsDirectory))
      if (await hasLostToken(files, basename(directory), this.#unreplayed))
        await this.#reportLoss(directory, "the log's checkpoint is missing or corrupt")
    })
    if (log === null) return null
    if (this.#unreplayed.has(log.token)) {
      this.#space.claim(log)
      if (!(await this.#file.replay(log))) await this.#reportLoss(directory, 'the journal was deleted or changed')
    }
    this.#unreplayed.delete(log.token)
    const { baseOffset, entries } = log.segments.at(-1)!
    return { segmentBaseOffset: baseOffset, position: journaledEndOf(entries) }
  }

  /** A failed log has acknowledged writes that no sync will store, and a corrupt journal may lack their entries. */
  async #storeCachedWrites(directory: string): Promise<void> {
    const { fileSystem } = this.#options
    const checkpoint = this.#cached.size === 0 ? null : await readLogCheckpoint(fileSystem, directory)
    if (checkpoint?.journalToken === undefined || !this.#cached.has(checkpoint.journalToken)) return
    await storeFromPageCache(fileSystem, directory, checkpoint.scan)
    this.#cached.delete(checkpoint.journalToken)
  }

  async #reportLoss(directory: string, reason: string): Promise<void> {
    this.#options.logger.error(
      { directory, reason },
      'the journal cannot be replayed: a replica may lack its newest records',
    )
    await this.#options.onCorrupt(directory)
  }

  async #readIndex(): Promise<JournalIndex> {
    const index = await this.#file.readIndex()
    if (index.isCorrupt)
      this.#options.logger.error(
        { path: this.#file.path },
        'the journal is missing or corrupt: replicas may lack their newest records',
      )
    return index
  }
}
