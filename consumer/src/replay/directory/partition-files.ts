/**
 * Reads the small files of a partition's directory. A running broker may create, replace and delete files at any time,
 * so each result is a snapshot.
 */
import { readdir, readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import {
  allRecoveryPoints,
  decodeLogCheckpoint,
  decodePartitionMetadata,
  LOG_CHECKPOINT_FILE,
  type LogCheckpoint,
  type MissingWrite,
  PARTITION_METADATA_FILE,
  parseSegmentFileName,
  RECOVERY_POINT_FILE,
  SHARED_POINTS_FILE,
} from '@stratalog/proto/segment-files'

export interface SegmentFile {
  readonly baseOffset: number
  readonly path: string
  /** The writes that only the journal has, ascending. Default: none. */
  readonly missingWrites?: readonly MissingWrite[]
}

/** Lists the segment files in ascending order; empty if the directory is missing. */
export async function listSegments(directory: string): Promise<SegmentFile[]> {
  const segments: SegmentFile[] = []
  for (const name of await withFallbackIfMissing(readdir(directory), [])) {
    const file = parseSegmentFileName(name)
    if (file?.kind === 'log') segments.push({ baseOffset: file.offset, path: join(directory, name) })
  }
  return segments.sort((a, b) => a.baseOffset - b.baseOffset)
}

/** Reads the topic id as 32 hexadecimal digits; null if the file is missing or corrupt. */
export async function readTopicId(directory: string): Promise<string | null> {
  return decodePartitionMetadata(await readSmallFile(directory, PARTITION_METADATA_FILE))
}

/** Reads the log's checkpoint; null if it is missing, corrupt or of another version. */
export async function readCheckpoint(directory: string): Promise<LogCheckpoint | null> {
  return decodeLogCheckpoint(await readSmallFile(directory, LOG_CHECKPOINT_FILE))
}

/** Base offsets of all files that the log had at the checkpoint, ascending; the last one is the active segment. */
export function segmentBaseOffsets(checkpoint: LogCheckpoint | null): number[] {
  if (checkpoint === null) return []
  return [...checkpoint.sealed.map(({ baseOffset }) => baseOffset), checkpoint.scan.segmentBaseOffset]
}

/**
 * Returns the offset up to which the log is flushed, according to the `recovery-point` file; 0 if unknown.
 *
 * @param generation the checkpoint's generation. Recovery points of other generations are ignored, because they may
 * predate a truncation. If it is null, there is no checkpoint and the newest point is used.
 */
export async function readRecoveryPoint(directory: string, generation: number | null): Promise<number> {
  const own = await readSmallFile(directory, RECOVERY_POINT_FILE)
  const shared = await readSmallFile(join(directory, '..', '..'), SHARED_POINTS_FILE)
  const points = allRecoveryPoints(basename(directory), own, shared)
  return points.find((point) => generation === null || point.generation === generation)?.flushedEndOffset ?? 0
}

/** The leader epoch that the checkpoint has for `offset`; null where it has none. */
export function epochAt(checkpoint: LogCheckpoint | null, offset: number): number | null {
  if (checkpoint === null || offset >= checkpoint.scan.offset) return null
  return checkpoint.epochs.findLast(([, startOffset]) => startOffset <= offset)?.[0] ?? null
}

/** Resolves like `promise`, but with `fallback` if it rejects because a file or directory does not exist. */
export async function withFallbackIfMissing<T, M>(promise: Promise<T>, fallback: M): Promise<T | M> {
  try {
    return await promise
  } catch (error) {
    if (isMissing(error)) return fallback
    throw error
  }
}

/** Whether a call failed because the file, or a directory on its path, does not exist. */
export function isMissing(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException | null)?.code
  return code === 'ENOENT' || code === 'ENOTDIR'
}

function readSmallFile(directory: string, name: string): Promise<Buffer> {
  return withFallbackIfMissing(readFile(join(directory, name)), Buffer.alloc(0))
}
