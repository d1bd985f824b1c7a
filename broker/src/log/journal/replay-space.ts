/**
 * Keeps a replay from filling the disk. If all entries fit, deleting the journal afterwards frees more than they take.
 * Otherwise the broker needs the remaining space to start, so that retention or an operator can free more.
 */
import type { IndexedEntry, JournalIndex } from '@stratalog/proto/segment-files'
import type { FileSystem } from '../../storage/file-system.ts'
import { type JournaledSegment, journaledSegmentOf } from './journal-file.ts'

/** The key-value store writes 4 MiB logs and then copies them into tables. */
const STARTUP_BYTES = 8 * 1024 * 1024
const DISK_BLOCK_BYTES = 4096

export class ReplaySpace {
  readonly #fileSystem: FileSystem
  #spareBytes = Number.POSITIVE_INFINITY

  constructor(fileSystem: FileSystem) {
    this.#fileSystem = fileSystem
  }

  /** Decides how much the replays into these log directories may take. */
  async plan(directories: readonly string[], index: JournalIndex, capacityBytes: number): Promise<void> {
    const fileSystem = this.#fileSystem
    const space = await fileSystem.space?.(directories[0]!).catch(() => null)
    const freeBytes = space?.freeBytes ?? Number.POSITIVE_INFINITY
    let neededBytes = 0
    for (const directory of freeBytes < capacityBytes + STARTUP_BYTES ? directories : []) {
      // The replay reports a directory that cannot be read.
      const segment = await journaledSegmentOf(fileSystem, directory).catch(() => null)
      if (segment !== null) neededBytes += await this.#growthBytes(segment, index.entries.get(segment.token) ?? [])
    }
    this.#spareBytes = neededBytes <= freeBytes ? Number.POSITIVE_INFINITY : Math.max(0, freeBytes - STARTUP_BYTES)
  }

  /** Call it before a log's entries are replayed. Errors: ENOSPC. */
  async claim(segment: JournaledSegment, entries: readonly IndexedEntry[]): Promise<void> {
    if (this.#spareBytes === Number.POSITIVE_INFINITY) return
    const bytes = await this.#growthBytes(segment, entries)
    if (bytes > this.#spareBytes)
      throw Object.assign(new Error(`ENOSPC: no space to replay ${bytes} bytes of the journal`), { code: 'ENOSPC' })
    this.#spareBytes -= bytes
  }

  async #growthBytes({ path }: JournaledSegment, entries: readonly IndexedEntry[]): Promise<number> {
    const last = entries.at(-1)
    if (last === undefined) return 0
    const endBytes = last.position + last.sizeBytes
    const missingBytes = endBytes - (await this.#fileSystem.size(path).catch(() => endBytes))
    return missingBytes > 0 ? missingBytes + DISK_BLOCK_BYTES : 0
  }
}
