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
  iterateBatches,
  readBatchHeader,
} from '@stratalog/proto/records'
import { LogError } from '../log/log-errors.ts'
import type { LogMatch, LogOutline } from './log-outline.ts'
import type { ReplicaParts } from './partition-types.ts'

type ComparedReplica = Pick<ReplicaParts, 'log' | 'group' | 'context'>

/** Bounds the size of a request. The last epochs are those at which Raft usually continues. */
const EPOCH_COUNT_MAX = 1000
/** Raft's batches have no timestamp, so two histories can end with equal ones. Those before them are compared too. */
const CONTROL_BATCH_COUNT_MAX = 16
/** Enough for these batches, so that they cost one read. */
const READ_BYTES = 4096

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
  // A log knows the epoch just below its start, so the epochs are comparable even if no batch is.
  const committedEpoch = outline.epochs.findLast(({ startOffset }) => startOffset < committedEnd)?.epoch ?? 0
  const hasOtherEpoch = committedEnd >= comparableFrom && log.epochs.epochAt(committedEnd - 1) !== committedEpoch
  if (sharedEnd < committedEnd && hasOtherEpoch) return { lacksCommitted: true, batches: [] }
  return { lacksCommitted: false, batches: await lastBatchesOf(leader, comparableFrom, sharedEnd) }
}

/** The last batch with records in [from, end), and the last control batches after it. */
async function lastBatchesOf(replica: ComparedReplica, from: number, end: number): Promise<Fingerprint[]> {
  const recordsEnd = replica.log.visibleEnd(toOffset(end))
  const offsets = [recordsEnd - 1]
  for (let offset = Math.max(recordsEnd, end - CONTROL_BATCH_COUNT_MAX); offset < end; offset++) offsets.push(offset)
  const headerAt = headerReaderOf(replica)
  const batches: Fingerprint[] = []
  for (const offset of offsets) {
    const header = offset >= from ? await headerAt(offset) : null
    if (header !== null && header.recordCount > 0) batches.push(fingerprintOf(header))
  }
  return batches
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

/** Finds a batch for whose offsets the log has another one in the same epoch. Another epoch is left to Raft. */
export async function findReplacedBatch(
  replica: ComparedReplica,
  batches: readonly Fingerprint[],
): Promise<Fingerprint | null> {
  const headerAt = headerReaderOf(replica)
  for (const expected of batches) {
    const lastOffset = Math.min(expected.endOffset, replica.log.logEndOffset) - 1
    const header = lastOffset < expected.baseOffset ? null : await headerAt(lastOffset)
    if (header?.leaderEpoch === expected.leaderEpoch && compareBatch(expected, header) === 'different') return expected
  }
  return null
}

/** As {@link readHeaderAt} for ascending offsets, reading ahead. */
function headerReaderOf(replica: ComparedReplica): (offset: number) => Promise<BatchHeader | null> {
  let headers: BatchHeader[] = []
  return async (offset) => {
    const hasOffset = ({ lastOffset }: BatchHeader): boolean => lastOffset >= offset
    if (!headers.some(hasOffset)) {
      const chunks = await readChunks(replica, offset, READ_BYTES)
      headers = chunks.flatMap((chunk) => Array.from(iterateBatches(chunk), ({ header }) => header))
    }
    return headers.find(hasOffset) ?? null
  }
}

/** Returns whole batches from the one at `offset` on; none if the disk does not have it, or it cannot be read. */
async function readChunks(
  { log, context }: ComparedReplica,
  offset: number,
  maxBytes: number,
): Promise<readonly Buffer[]> {
  if (offset < log.localStartOffset || offset >= log.logEndOffset) return []
  const cached = log.readCached(toOffset(offset), log.logEndOffset, maxBytes)
  if (cached !== null) return cached
  try {
    const { bytes } = await context.lookups.run(() => log.read(toOffset(offset), log.logEndOffset, maxBytes))
    return bytes.length === 0 ? [] : [bytes]
  } catch (error) {
    if (error instanceof LogError) return []
    throw error
  }
}

/** Returns null if the disk does not have the offset, or it cannot be read. */
export async function readBatchAt(replica: ComparedReplica, offset: number): Promise<Buffer | null> {
  return (await readChunks(replica, offset, 1))[0] ?? null
}

export async function readHeaderAt(replica: ComparedReplica, offset: number): Promise<BatchHeader | null> {
  const batch = await readBatchAt(replica, offset)
  return batch === null ? null : readBatchHeader(batch, 0)
}
