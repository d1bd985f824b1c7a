/** The limits of the journal. A copy doubles the bytes, so a faster disk has higher ones. */
import type { Clock } from '../../runtime/clock.ts'
import type { FileHandle } from '../../storage/file-system.ts'

export interface JournalLimits {
  readonly capacityBytes: number
  /** Larger writes are synced in their segment, so that bulk data is written once. */
  readonly entryBytesMax: number
  /** A segment is synced once it has this much in the journal, because the journal's writes would queue behind more. */
  readonly unsyncedBytesMax: number
  /** The journal is created after this many small syncs within 5 s. */
  readonly demandCount: number
  /** The longest time that the ring takes for one lap, after which no erased value is left in it. */
  readonly lapMs: number
  /** The time without a journal after one has failed. */
  readonly pauseMs: number
}

const MIB = 1024 * 1024

/** For a cloud volume of 125 MB/s, or a slower disk. */
export const JOURNAL_LIMITS: JournalLimits = {
  capacityBytes: 128 * MIB,
  entryBytesMax: 64 * 1024,
  unsyncedBytesMax: 512 * 1024,
  demandCount: 1000,
  lapMs: 600_000,
  pauseMs: 60_000,
}

export const FAST_DISK_LIMITS: JournalLimits = {
  ...JOURNAL_LIMITS,
  entryBytesMax: 512 * 1024,
  unsyncedBytesMax: 8 * MIB,
}

/** The disk time that the copy of a write may take. A sync of the segment would take about as long. */
const ENTRY_MS_MAX = 0.5
/** The disk time for which the early sync of a segment may delay a frame. */
const EARLY_SYNC_MS_MAX = 4
/** A probe is large, so that a busy event loop adds little to its time. */
const PROBE_BYTES = 4 * MIB
const PROBE_COUNT = 8

/** Measures the disk's rate by overwriting the zeros of a new journal. Errors: file system errors. */
export async function limitsForDisk(file: FileHandle, clock: Pick<Clock, 'monotonicMs'>): Promise<JournalLimits> {
  const zeros = file.allocate?.(PROBE_BYTES) ?? Buffer.alloc(PROBE_BYTES)
  const timesMs: number[] = []
  for (let index = 0; index < PROBE_COUNT; index++) {
    const startMs = clock.monotonicMs()
    await file.write([zeros], (index + 1) * PROBE_BYTES)
    await file.datasync()
    timesMs.push(clock.monotonicMs() - startMs)
  }
  // Other writes delay some probes, and a volume may allow a burst.
  const bytesPerMs = PROBE_BYTES / timesMs.sort((left, right) => left - right)[PROBE_COUNT / 4]!
  const scaled = (name: 'entryBytesMax' | 'unsyncedBytesMax', ms: number): number =>
    Math.floor(Math.min(FAST_DISK_LIMITS[name], Math.max(JOURNAL_LIMITS[name], bytesPerMs * ms)))
  return {
    ...JOURNAL_LIMITS,
    entryBytesMax: scaled('entryBytesMax', ENTRY_MS_MAX),
    unsyncedBytesMax: scaled('unsyncedBytesMax', EARLY_SYNC_MS_MAX),
  }
}
