/**
 * Finds the offset at which each partition of a table continues: its next offset, or an earlier one if the log has lost
 * records and reused their offsets.
 *
 * After a recovery, the reused offsets have a later leader epoch than the checkpoint. After the restore of a snapshot,
 * the epochs are reused too, and only the checkpoint's trail shows the difference. Either way a new leader wrote the first
 * new record, so the two logs part where one of their epochs ends.
 */

import { type Checkpoint, nextOffsetOf } from '@stratalog/iceberg'
import { isStratalogError, mapConcurrently, StratalogError } from '@stratalog/proto'
import type { Fingerprint } from '@stratalog/proto/records'
import { spansRecovery } from '@stratalog/proto/segment-files'
import { cli } from '@stratalog/proto/terminal-text'
import { compareLog } from '../../replay/ancestry/compare-log.ts'
import type { Trail } from '../../replay/ancestry/trail.ts'
import { trailOf } from './round-trails.ts'
import type { PartitionEnd, TopicLog } from './topic-log.ts'

/** A partition that could be queried. */
interface Position {
  readonly log: TopicLog
  readonly checkpoint: Checkpoint
  readonly partition: number
  readonly end: PartitionEnd
  /** The checkpoint's next offset and leader epoch. */
  readonly offset: number
  readonly storedEpoch: number
}

/** Returns an offset or an error for each of `ends`. */
export async function findStarts(
  log: TopicLog,
  checkpoint: Checkpoint,
  ends: readonly (PartitionEnd | StratalogError)[],
): Promise<(number | StratalogError)[]> {
  return await mapConcurrently([...ends.entries()], async ([partition, end]) => {
    if (end instanceof StratalogError) return end
    const offset = nextOffsetOf(checkpoint, partition)
    const storedEpoch = checkpoint.leaderEpochs[partition] ?? 0
    try {
      return await findStart({ log, checkpoint, partition, end, offset, storedEpoch })
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return error
    }
  })
}

async function findStart(position: Position): Promise<number> {
  const { log, checkpoint, partition, end, offset, storedEpoch } = position
  const truncatedAt = await findTruncation(position)
  const trail = trailOf(checkpoint, partition)
  if (trail === null) return truncatedAt ?? (await checkedOffset(position, false))
  const { shared, ...comparison } = await compareLog(log.content(partition, end), trail)
  const differsAt = comparison.differsAt ?? (await findEarlyEnd(position, trail))
  if (differsAt === null) return truncatedAt ?? (await checkedOffset(position, shared !== null))
  const isRecovery = spansRecovery(storedEpoch, end.leaderEpoch)
  if (isRecovery && truncatedAt !== null && truncatedAt <= differsAt) return truncatedAt
  return Math.min(await findDivergence(position, trail, shared, differsAt), truncatedAt ?? offset)
}

/** Returns the next offset, unless the log is behind the table. @param isSameLog whether its content has shown that. */
async function checkedOffset(position: Position, isSameLog: boolean): Promise<number> {
  const { end, offset, storedEpoch } = position
  if (offset > end.highWatermark) throw logIsBehind(position)
  if (end.leaderEpoch >= storedEpoch) return offset
  // A restored log can have lost elections but no records.
  if (!isSameLog) throw logIsBehind(position)
  await currentEpochAt(position, end.highWatermark - 1)
  return offset
}

/** Returns the first offset below the next one whose leader epoch is later than the stored one; null if there is none. */
async function findTruncation(position: Position): Promise<number | null> {
  const { end, offset, storedEpoch } = position
  const lastOffset = Math.min(offset, end.highWatermark) - 1
  if (end.leaderEpoch <= storedEpoch || lastOffset < end.logStartOffset) return null
  const isTruncated = (await epochAt(position, lastOffset)) > storedEpoch
  return isTruncated ? await findEpochEnd(position, storedEpoch, lastOffset) : null
}

/**
 * Returns the high watermark if the log has lost the table's last offsets. A deposed leader also reports an early end, so
 * the leader must be as recent as the checkpoint, or more recent than a batch that it lacks. So does a new leader, until
 * it has committed a batch of its own.
 */
async function findEarlyEnd(position: Position, { fingerprints }: Trail): Promise<number | null> {
  const { end, offset, storedEpoch } = position
  const { logStartOffset, highWatermark, leaderEpoch } = end
  if (highWatermark >= offset || highWatermark <= logStartOffset) return null
  const missing = fingerprints.find(({ baseOffset }) => baseOffset >= highWatermark)
  if (leaderEpoch < storedEpoch && leaderEpoch <= (missing?.leaderEpoch ?? storedEpoch)) return null
  return (await epochAt(position, highWatermark - 1)) === leaderEpoch ? highWatermark : null
}

/**
 * Returns the offset at which the log parts from the table. It is lower than the true one if the fingerprints next to
 * that are missing or cannot be compared, so that records are added twice rather than missed.
 */
async function findDivergence(
  position: Position,
  { fingerprints, startOffset }: Trail,
  shared: Fingerprint | null,
  differsAt: number,
): Promise<number> {
  const { logStartOffset, highWatermark } = position.end
  const newOffset = Math.min(Math.max(differsAt, logStartOffset), highWatermark - 1)
  if (newOffset < logStartOffset) return logStartOffset
  const earlierEpoch = (await currentEpochAt(position, newOffset)) - 1
  const sharedEpoch = Math.min((shared ?? fingerprints[0])?.leaderEpoch ?? earlierEpoch, earlierEpoch)
  const loggedEnd = await findEpochEnd(position, sharedEpoch, newOffset)
  if (shared === null) return Math.max(logStartOffset, Math.min(loggedEnd, startOffset))
  // A leader never rewrites its own log, so both logs have the same batches of a shared epoch, as far as both have any.
  const copiedEnd = fingerprints.findLast(({ leaderEpoch }) => leaderEpoch === shared.leaderEpoch)!.endOffset
  return Math.max(shared.endOffset, Math.min(loggedEnd, copiedEnd))
}

/** Finds the first offset in the log whose leader epoch is later than `epoch`. That of `high` is. */
async function findEpochEnd(position: Position, epoch: number, high: number): Promise<number> {
  let low = position.end.logStartOffset
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2)
    if ((await epochFrom(position, middle)) > epoch) high = middle
    else low = middle + 1
  }
  return low
}

/** Like {@link epochFrom}, but fails if the result shows that a deposed leader has reported the partition's end. */
async function currentEpochAt(position: Position, offset: number): Promise<number> {
  const epoch = await epochFrom(position, offset)
  if (epoch > position.end.leaderEpoch) throw logIsBehind(position)
  return epoch
}

/** Like {@link epochAt}, but an offset without a batch counts as part of the next batch with records. */
async function epochFrom(position: Position, offset: number): Promise<number> {
  const { log, partition, end } = position
  const epoch = await epochAt(position, offset)
  if (epoch > 0 || offset >= end.stableEnd) return epoch
  for await (const batch of log.content(partition, end).read({ startOffset: offset, endOffset: end.stableEnd })) {
    if (batch !== null) return batch.leaderEpoch
  }
  return end.leaderEpoch
}

/** Returns 0 for a control batch or an aborted one that is only in tiered history, which does not keep them. */
async function epochAt({ log, partition }: Position, offset: number): Promise<number> {
  const [info] = await log.measure([{ partition, startOffset: offset, endOffset: offset + 1 }])
  if (info instanceof StratalogError) throw info
  return info!.firstEpoch
}

/** After a change of leader this passes by itself. */
function logIsBehind({ checkpoint: { topic }, partition, end, offset, storedEpoch }: Position): StratalogError {
  const table = `offset ${offset} in leader epoch ${storedEpoch}`
  const log = `offset ${end.highWatermark} in leader epoch ${end.leaderEpoch}`
  return new StratalogError(
    'OFFSET_NOT_AVAILABLE',
    `the table has ${topic}-${partition} up to ${table}, but the log is at ${log}`,
    {
      topic,
      partition,
      hint: `If the cluster was restored from an earlier state, run \`${cli`table adopt ${topic} --from checkpoint`}\`.`,
    },
  )
}
