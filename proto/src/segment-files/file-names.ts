/** Names of the files in a partition's directory. Segment file names are Kafka's; docs/log-format.md lists them all. */
import { type Offset, toOffset } from '../ids.ts'

/** Stores the leader epochs and their start offsets, in Kafka's text format. */
export const LEADER_EPOCH_CHECKPOINT_FILE = 'leader-epoch-checkpoint'
export const LOG_CHECKPOINT_FILE = 'log-checkpoint'
export const RECOVERY_POINT_FILE = 'recovery-point'
/** Stores the topic's id, in Kafka's text format. */
export const PARTITION_METADATA_FILE = 'partition.metadata'

export type SegmentFileKind = 'log' | 'index' | 'timeindex' | 'txnindex' | 'snapshot'

const SEGMENT_FILE = /^(\d{20})\.(log|index|timeindex|txnindex|snapshot)$/

/** `<20-digit offset>.<kind>`. */
export function segmentFileName(offset: number, kind: SegmentFileKind): string {
  return `${String(offset).padStart(20, '0')}.${kind}`
}

/**
 * Parses a file name that is given without its directory.
 * @returns null if it is not the name of a segment file.
 */
export function parseSegmentFileName(name: string): { offset: Offset; kind: SegmentFileKind } | null {
  const match = SEGMENT_FILE.exec(name)
  if (match === null) return null
  const offset = Number(match[1])
  return Number.isSafeInteger(offset) ? { offset: toOffset(offset), kind: match[2] as SegmentFileKind } : null
}

/** Whether an entry of a data directory is the data directory of another broker of the host. */
export function isProcessDirectory(name: string): boolean {
  return /^process-\d+$/.test(name)
}
