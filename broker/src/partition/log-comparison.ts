/**
 * Compares two replicas of a log by content.
 *
 * Raft assumes that entries with the same offset and term are equal. That no longer holds once replicas were restored
 * from snapshots, because they elect leaders in terms that other replicas have already seen. The leader therefore finds
 * the offset at which Raft would continue the follower's log, and the follower compares the batches before it.
 */

import { toOffset } from '@stratalog/proto'
import {
  type BatchHeader,
  compareBatch,
  type Fingerprint,
  fingerprintOf,
  readBatchHeader,
} from '@stratalog/proto/records'
import { LogError } from '../log/log-errors.ts'
import type { LogMatch, LogOutline } from './log-outline.ts'
import type { ReplicaParts } from './partition-types.ts'

type ComparedReplica = Pick<ReplicaParts, 'log' | 'group' | 'context'>

/** Bounds the size of a request. The last epochs are those at which Raft usually continues. */
const EPOCH_COUNT_MAX = 1000

/** After a crash the high watermark can be behind what was applied or compacted, which Raft must not truncate either. */
export function outlineOf({ log, group }: ComparedReplica, appliedEnd: number): LogOutline {
  const committedEnd = Math.min(Math.max(group.highWatermark, log.cleanedEnd, appliedEnd), log.logEndOffset)
  const epochs = log.epochs.entries
    .map(({ epoch, startOffset }, index, all) => ({
      epoch,
      startOffset,
      endOffset: all[index + 1]?.startOffset ?? log.logEndOffset,
    }))
    .filter(({ endOffset }) => endOffset >= committedEnd)
  return { startOffset: log.localStartOffset, committedEnd, epochs: epochs.slice(-EPOCH_COUNT_MAX) }
}

/** A leader never loses an entry of its own epoch, so it must have those that are not known to be committed too. */
export function outlineFor(leaderEpoch: number, outline: LogOutline): LogOutline {
  const writtenEnd = outline.epochs.find(({ epoch }) => epoch === leaderEpoch)?.endOffset ?? 0
  return { ...outline, committedEnd: Math.max(outline.committedEnd, writtenEnd) }
}

/** Returns null unless the replica leads in this epoch, and its log has all entries of the earlier ones. */
export async function matchOutline(
  leader: ComparedReplica,
  leaderEpoch: number,
  outline: LogOutline,
): Promise<LogMatch | null> {
  const { log, group, context } = leader
  if (group.leaderId !== context.brokerId || group.leaderEpoch !== leaderEpoch) return null
  if (log.lastEpoch !== leaderEpoch && group.endOffset > 0) return null
  const { committedEnd } = outline
  if (committedEnd > log.logEndOffset)
    return committedEnd > group.endOffset ? { lacksCommitted: true, batches: [] } : null
  const sharedEnd = sharedEndOf(leader, outline)
  const comparableFrom = Math.max(log.localStartOffset, outline.startOffset)
  if (sharedEnd < committedEnd && committedEnd > comparableFrom) return { lacksCommitted: true, batches: [] }
  const recordsEnd = log.visibleEnd(toOffset(sharedEnd))
  const batches: Fingerprint[] = []
  for (const end of new Set([recordsEnd, Math.min(sharedEnd, log.logEndOffset)])) {
    const header = end > comparableFrom ? await readHeaderAt(leader, end - 1) : null
    if (header !== null && header.recordCount > 0) batches.push(fingerprintOf(header))
  }
  return { lacksCommitted: false, batches }
}

/** The highest offset below which both logs have the same epoch; 0 if there is none. */
function sharedEndOf({ log }: ComparedReplica, { epochs }: LogOutline): number {
  for (const { epoch, startOffset, endOffset } of epochs.toReversed()) {
    const own = log.epochs.endOffsetFor(epoch, log.logEndOffset)
    const sharedEnd = Math.min(endOffset, own?.endOffset ?? 0)
    if (sharedEnd > startOffset && log.epochs.epochAt(sharedEnd - 1) === epoch) return sharedEnd
  }
  return 0
}

/** Whether the log has another batch at these offsets in the same epoch. Another epoch is left to Raft. */
export async function hasOtherBatch(replica: ComparedReplica, expected: Fingerprint): Promise<boolean> {
  const lastOffset = Math.min(expected.endOffset, replica.log.logEndOffset) - 1
  const header = lastOffset < expected.baseOffset ? null : await readHeaderAt(replica, lastOffset)
  return header?.leaderEpoch === expected.leaderEpoch && compareBatch(expected, header) === 'different'
}

/** Returns null if the disk does not have the offset, or it cannot be read. */
export async function readBatchAt({ log, context }: ComparedReplica, offset: number): Promise<Buffer | null> {
  if (offset < log.localStartOffset || offset >= log.logEndOffset) return null
  const cached = log.readCached(toOffset(offset), log.logEndOffset, 1)?.[0]
  if (cached !== undefined) return cached
  try {
    const { bytes } = await context.lookups.run(() => log.read(toOffset(offset), log.logEndOffset, 1))
    return bytes.length === 0 ? null : bytes
  } catch (error) {
    if (error instanceof LogError) return null
    throw error
  }
}

export async function readHeaderAt(replica: ComparedReplica, offset: number): Promise<BatchHeader | null> {
  const batch = await readBatchAt(replica, offset)
  return batch === null ? null : readBatchHeader(batch, 0)
}
