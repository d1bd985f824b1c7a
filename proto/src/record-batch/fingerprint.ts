/**
 * Recognizes a record batch by its content. Offsets and leader epochs cannot do that, because a cluster that is restored
 * from a snapshot uses them again for other records.
 */
import { createHash } from 'node:crypto'
import type { BatchHeader } from './header.ts'

/** The fields of a header that a fingerprint depends on. */
export type BatchIdentity = Pick<
  BatchHeader,
  | 'baseOffset'
  | 'lastOffset'
  | 'leaderEpoch'
  | 'baseTimestamp'
  | 'producerId'
  | 'producerEpoch'
  | 'baseSequence'
  | 'recordCount'
  | 'crc'
>

export interface Fingerprint {
  readonly baseOffset: number
  readonly endOffset: number
  readonly leaderEpoch: number
  /** A hash of the timestamp, producer and sequence, which stay when records are removed from the batch; uint32. */
  readonly headerHash: number
  /** Null if records had been removed, because replicas remove them at different times. */
  readonly crc: number | null
}

/** `unknown` means that the log no longer has the evidence. */
export type BatchComparison = 'same' | 'different' | 'unknown'

export function fingerprintOf(batch: BatchIdentity): Fingerprint {
  const { baseOffset, lastOffset, leaderEpoch, baseTimestamp, producerId, producerEpoch, baseSequence } = batch
  const fields = JSON.stringify([baseTimestamp, producerId, producerEpoch, baseSequence])
  const headerHash = createHash('sha256').update(fields).digest().readUInt32BE()
  const endOffset = lastOffset + 1
  const crc = batch.recordCount === endOffset - baseOffset ? batch.crc : null
  return { baseOffset, endOffset, leaderEpoch, headerHash, crc }
}

/** @param batch has at least one of the fingerprint's offsets. */
export function compareBatch(expected: Fingerprint, batch: BatchIdentity): BatchComparison {
  if (batch.leaderEpoch !== expected.leaderEpoch) return 'different'
  // Compaction merges empty batches into one that keeps only their leader epoch.
  if (batch.recordCount === 0 && batch.baseTimestamp < 0 && batch.producerId === null) return 'unknown'
  const { baseOffset, endOffset, headerHash, crc } = fingerprintOf(batch)
  const hasSameHeader =
    baseOffset === expected.baseOffset && endOffset === expected.endOffset && headerHash === expected.headerHash
  return hasSameHeader && (crc === null || expected.crc === null || crc === expected.crc) ? 'same' : 'different'
}
