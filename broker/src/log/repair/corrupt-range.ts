/** Locates a run of corrupt or missing batches in a segment file, with the evidence that identifies their copies. */
import { leaderEpochOf } from '@stratalog/proto/records'
import type { FileHandle, FileSystem } from '../../storage/file-system.ts'
import {
  type BatchBoundary,
  findNextIntact,
  readBatchAt,
  readHeaderAt,
  startsEpoch,
  walkSegment,
} from './segment-walk.ts'

/** The leader epoch that the log has recorded for an offset, independently of the batch; null if there is none. */
export type EpochLookup = (offset: number) => number | null

/** A range of a segment file that contains no intact batch. */
export interface CorruptRange extends BatchBoundary {
  /** The position of the next intact batch, or the end of the segment. */
  readonly endPosition: number
  /** The offset at {@link endPosition}; null if it is unknown. */
  readonly endOffset: number | null
  /** The bytes in place of the first batch's header. */
  readonly header: Buffer
  /** The leader epoch of the batch before the range; null if it is unknown. */
  readonly previousEpoch: number | null
  /** The leader epoch of the range's last batch, as the next intact batch implies it; null if it does not. */
  readonly lastEpoch: number | null
  readonly epochAt: EpochLookup
}

/** What the log knows about a segment, without reading its file. */
export interface SegmentLayout {
  readonly path: string
  /** The segment's size and end offset; null if only the file records them. */
  readonly end: BatchBoundary | null
  readonly epochAt: EpochLookup
}

/** A corrupt log, open or closed, whose bytes can be replaced. */
export interface RepairTarget {
  /** Returns the range to repair; null if no batch is found to be corrupt. */
  findRange(): Promise<CorruptRange | null>
  /**
   * Durably writes batches at a position in that range.
   * @returns false if the segment was truncated, compacted or deleted since it was searched, and nothing was written.
   */
  write(batches: Buffer, position: number): Promise<boolean>
}

/**
 * Finds the first corrupt range at or after `start`, which must be a true batch boundary.
 * @param lastPosition batches that begin after this position are not checked.
 */
export async function findCorruptRange(
  fileSystem: FileSystem,
  { path, end, epochAt }: SegmentLayout,
  start: BatchBoundary,
  lastPosition: number = Number.POSITIVE_INFINITY,
): Promise<CorruptRange | null> {
  const unknown = { header: Buffer.alloc(0), previousEpoch: null, lastEpoch: null, epochAt }
  if (!(await fileSystem.exists(path))) {
    return end === null || start.position > 0
      ? null
      : { ...start, ...unknown, endPosition: end.position, endOffset: end.offset }
  }
  return withFile(fileSystem, path, async (file) => {
    const fileEnd = Math.min(await file.size(), end?.position ?? Number.POSITIVE_INFINITY)
    const stop = await walkSegment(file, start, fileEnd, (batch, { position, offset }) => {
      const epoch = leaderEpochOf(batch, 0)
      return position > lastPosition || epoch !== (epochAt(offset) ?? epoch) ? 'stop' : 'continue'
    })
    const endPosition = end?.position ?? fileEnd
    if (stop.position >= endPosition || stop.position > lastPosition) return null
    const next = await findNextIntact(file, stop, fileEnd)
    const nextBatch = next === null ? null : await readBatchAt(file, next.position, fileEnd)
    return {
      position: stop.position,
      offset: stop.offset,
      endPosition: next?.position ?? endPosition,
      endOffset: next?.offset ?? end?.offset ?? null,
      header: await readHeaderAt(file, stop.position),
      previousEpoch: stop.lastEpoch,
      lastEpoch: nextBatch === null || startsEpoch(nextBatch) ? null : leaderEpochOf(nextBatch, 0),
      epochAt,
    }
  })
}

/**
 * Durably overwrites a part of a segment file, and creates the file if it is missing. It uses its own file descriptor,
 * so that its sync cannot consume a write-back error that the log's writer must see.
 */
export async function overwriteSegment(
  fileSystem: FileSystem,
  { directory, path }: { readonly directory: string; readonly path: string },
  batches: Buffer,
  position: number,
): Promise<void> {
  const isMissing = !(await fileSystem.exists(path))
  const file = await fileSystem.open(path, { create: true })
  try {
    await file.write([batches], position)
    await file.datasync()
  } finally {
    await file.close()
  }
  if (isMissing) await fileSystem.syncDirectory(directory)
}

/** Opens a file for reading while `use` runs. */
export async function withFile<T>(
  fileSystem: FileSystem,
  path: string,
  use: (file: FileHandle) => Promise<T>,
): Promise<T> {
  const file = await fileSystem.open(path, { readonly: true })
  try {
    return await use(file)
  } finally {
    await file.close()
  }
}
