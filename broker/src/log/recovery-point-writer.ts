/**
 * Writes a log's recovery point, which records the flushed end after each flush. Recovery treats invalid bytes below
 * that offset as corruption, and truncates those above it as a torn write.
 *
 * Durability: page cache. A write takes microseconds and survives a killed process, but not always a power loss. If the
 * disk is full, the previous point stays and the flush still succeeds.
 */
import { join } from 'node:path'
import {
  decodeRecoveryPoints,
  encodeRecoveryPoint,
  RECOVERY_POINT_FILE,
  RECOVERY_SLOT_BYTES,
  type RecoveryPoint,
} from '@stratalog/proto/segment-files'
import { readIfExists, shortageOf } from '../storage/file-system.ts'
import type { LogCore } from './log-core.ts'
import type { SharedSlot } from './shared-recovery-points.ts'

/** All logs can share this buffer, because it is written synchronously after encoding. */
const SLOT_BUFFER = Buffer.alloc(RECOVERY_SLOT_BYTES)
/** Sequences begin at the time in these parts of a millisecond, so that a re-created directory repeats none. */
const SEQUENCES_PER_MS = 1024

/** Moves the point that a crash has left in the shared file to the log's own file. */
export async function restoreRecoveryPoint(core: LogCore): Promise<void> {
  await core.options.sharedPoints?.handOver(core.directory, async (shared) => {
    const stored = await readIfExists(core.fileSystem, join(core.directory, RECOVERY_POINT_FILE))
    const { sequence } = decodeRecoveryPoints(stored ?? Buffer.alloc(0))
    if (sequence !== shared.sequence) return true
    const writer = new RecoveryPointWriter(core, sequence)
    return await writer.writeOwn(shared.point).finally(() => writer.close())
  })
}

export class RecoveryPointWriter {
  readonly #core: LogCore
  /** A new string would be hashed again for each lookup in the open-file cache. */
  #cachedPath: string | null = null
  /** Of the newest slot in the log's own file. */
  #sequence: number
  /** Whether this writer has written that slot, so that shared points may refer to it. */
  #hasOwnPoint = false
  #slot: SharedSlot | null = null
  /** The latest point, if only the shared file has it. */
  #sharedPoint: RecoveryPoint | null = null

  constructor(core: LogCore, sequence: number) {
    this.#core = core
    this.#sequence = sequence
  }

  get #path(): string {
    this.#cachedPath ??= join(this.#core.directory, RECOVERY_POINT_FILE)
    return this.#cachedPath
  }

  /** Writes the point after a flush. Returns null if the broker's shared file takes it with its next write. */
  write(point: RecoveryPoint): Promise<unknown> | null {
    if (!this.#hasOwnPoint) return this.writeOwn(point)
    this.#slot ??= this.#core.options.sharedPoints?.acquire(this.#core.directory) ?? null
    if (this.#slot?.set(this.#sequence, point) !== true) return this.writeOwn(point)
    this.#sharedPoint = point
    return null
  }

  /** Returns false if the disk is full. */
  async writeOwn(point: RecoveryPoint): Promise<boolean> {
    const { openFiles, options } = this.#core
    try {
      const lease = openFiles.acquireIfOpen(this.#path) ?? (await openFiles.acquire(this.#path, { create: true }))
      const earliest = options.sharedPoints === undefined ? 0 : options.clock.nowMs() * SEQUENCES_PER_MS
      // An odd step alternates between the file's two slots.
      const sequence = this.#sequence + 1 + 2 * Math.max(0, Math.ceil((earliest - this.#sequence) / 2))
      this.#hasOwnPoint = false
      try {
        const position = encodeRecoveryPoint(SLOT_BUFFER, sequence, point)
        lease.file.writeSync([SLOT_BUFFER], position)
      } finally {
        lease.release()
      }
      this.#sequence = sequence
      this.#hasOwnPoint = true
      this.#sharedPoint = null
      return true
    } catch (error) {
      if (shortageOf(error) === null) throw error
      return false
    }
  }

  /** Never rejects. */
  async close(): Promise<void> {
    const last = this.#sharedPoint
    const isStored = last === null || (await this.writeOwn(last).catch(() => false))
    this.#slot?.release(isStored)
    this.#slot = null
    this.#hasOwnPoint = false
    this.#sharedPoint = null
    this.#core.openFiles.invalidate(this.#path)
  }
}
