/**
 * Builds the Raft snapshot for a new replica, or one that is behind the leader's log start.
 *
 * The producer state is the leader's current one, without the batches from the snapshot's position on. A batch below
 * that position is missing only if later batches of its producer have displaced it. The replica receives those through
 * the log, and a producer retries only its last five batches.
 */
import type { Pointer } from '@stratalog/bucket'
import { toOffset } from '@stratalog/proto'
import type { CatchUpStart } from '../replication/raft-group-types.ts'
import { encodeSnapshotData } from '../replication/snapshot-data.ts'
import type { ReplicaParts } from './partition-types.ts'
import { encodeProducerSnapshot } from './producer-snapshot.ts'

/** Keeps a snapshot below 24 MB, so that it fits into one frame. */
const PRODUCER_COUNT_MAX = 100_000

/**
 * @param pointer the partition's history in the bucket; null if it has none.
 * @param skippedEnd a batch boundary below which the replica need not copy the log, because the bucket has it.
 */
export function catchUpStartOf(parts: ReplicaParts, pointer: Pointer | null, skippedEnd: number): CatchUpStart {
  const { log, group, producers } = parts
  const canSkip = skippedEnd <= Math.min(group.highWatermark, log.writtenEndOffset)
  const position = toOffset(Math.max(log.localStartOffset, canSkip ? skippedEnd : 0))
  if (position === 0) return { position, data: null }
  if (producers.isBeingRebuilt) return 'unavailable'
  const data = encodeSnapshotData({
    deletedEnd: log.deletedEnd,
    visibleEnd: log.visibleEnd(position),
    startGaps: log.startGaps,
    transactions: log.transactions.openAt(position),
    pointer,
    producers: encodeProducerSnapshot(producers, position, PRODUCER_COUNT_MAX),
  })
  return { position, data }
}
