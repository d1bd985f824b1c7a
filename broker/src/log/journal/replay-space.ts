/**
 * Keeps a replay from filling the disk. If all entries fit, deleting the journal afterwards frees more than they take.
 * Otherwise the broker needs the remaining space to start, so that retention or an operator can free more.
 */
import { type JournalIndex, journaledEndOf } from '@stratalog/proto/segment-files'
import type { FileSystem } from '../../storage/file-system.ts'
import { findJournaledLog, type JournaledLog } from './journal-file.ts'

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
      const log = await findJournaledLog(fileSystem, directory, index).catch(() => null)
      if (log !== null) neededBytes += growthBytes(log)
    }
    this.#spareBytes = neededBytes <= freeBytes ? Number.POSITIVE_INFINITY : Math.max(0, freeBytes - STARTUP_BYTES)
  }

  /** Call it before a log's entries are replayed. Errors: ENOSPC. */
  claim(log: JournaledLog): void {
    const bytes = growthBytes(log)
    if (bytes > this.#spareBytes)
      throw Object.assign(new Error(`ENOSPC: no space to replay ${bytes} bytes of the journal`), { code: 'ENOSPC' })
    this.#spareBytes -= bytes
  }
}

function growthBytes({ segments }: JournaledLog): number {
  return segments
    .map(({ entries, fileBytes }) => journaledEndOf(entries) - (fileBytes ?? 0))
    .reduce((sum, missingBytes) => (missingBytes > 0 ? sum + missingBytes + DISK_BLOCK_BYTES : sum), 0)
}
