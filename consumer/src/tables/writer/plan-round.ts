/**
 * Plans a *round*, the work of one commit: the ranges that a table lacks, up to a size, and the checkpoint after them.
 *
 * During a backfill, every partition advances by the same share of its backlog, so that none waits for the others while
 * retention deletes its records. A partition that cannot be queried stays where it is.
 */

import { type Checkpoint, NOT_STARTED, nextOffsetOf, type TableGap } from '@stratalog/iceberg'
import { StratalogError } from '@stratalog/proto'
import { compareHistories, type HistoryId, recoveryCountAt } from '@stratalog/proto/records'
import { cli } from '@stratalog/proto/terminal-text'
import { type ReplaySplit, splitId } from '../../replay/manifest.ts'
import { findStarts } from './find-starts.ts'
import type { Advance } from './round-trails.ts'
import type { PartitionEnd, PartitionRange, TopicLog } from './topic-log.ts'

export interface RoundLimits {
  /** The most tasks in a round. */
  readonly taskCount: number
  /** The approximate stored size of the records of one task. */
  readonly taskBytes: number
  /** The approximate number of records in one task. Default: no limit. */
  readonly taskRecordCount?: number
}

export interface RoundPlan {
  /** Lists of splits that are read in sequence, and whose rows share files. */
  readonly tasks: readonly (readonly ReplaySplit[])[]
  readonly offsets: readonly number[]
  readonly leaderEpochs: readonly number[]
  readonly ends: readonly (PartitionEnd | StratalogError)[]
  readonly advances: readonly Advance[]
  readonly gaps: readonly Omit<TableGap, 'foundAtMs'>[]
  /** Whether records remain for the next round. */
  readonly isBehind: boolean
  /** The error of the first partition that could not be queried. */
  readonly error: StratalogError | null
}

interface Backlog extends PartitionRange {
  readonly end: PartitionEnd
  readonly gaps: RoundPlan['gaps']
}

/** A round is divided among threads only from this share of a task's size on, to avoid small files. */
const TASK_SHARE_MIN = 1 / 8

export async function planRound(log: TopicLog, checkpoint: Checkpoint, limits: RoundLimits): Promise<RoundPlan> {
  const ends = await log.ends()
  assertNotReplaced(checkpoint, ends)
  const partitions = Array.from({ length: Math.max(ends.length, checkpoint.offsets.length) }, (_, index) => index)
  const offsets = partitions.map((partition) => nextOffsetOf(checkpoint, partition))
  const leaderEpochs = partitions.map((partition) => checkpoint.leaderEpochs[partition] ?? 0)
  const errors: StratalogError[] = []
  const backlogs: Backlog[] = []
  const starts = await findStarts(log, checkpoint, ends)
  for (const [partition, start] of starts.entries()) {
    if (start instanceof StratalogError) errors.push(start)
    else backlogs.push(...backlogOf(partition, offsets[partition]!, start, ends[partition] as PartitionEnd))
  }
  const measured = (await log.measure(backlogs)).flatMap((info, index) => {
    if (!(info instanceof StratalogError)) return { ...backlogs[index]!, bytes: info.bytes }
    errors.push(info)
    return []
  })
  const totalBytes = measured.reduce((sum, { bytes }) => sum + bytes, 0)
  // A compacted range has fewer records than offsets.
  const recordCount = measured.reduce((sum, each) => sum + Math.min(each.endOffset - each.startOffset, each.bytes), 0)
  const bytesMax = Math.min(limits.taskBytes, ((limits.taskRecordCount ?? Infinity) * (totalBytes || 1)) / recordCount)
  const share = Math.min(1, (limits.taskCount * bytesMax) / totalBytes)
  const splits = measured.flatMap(({ partition, startOffset, endOffset: visibleEnd, bytes, end }) => {
    const endOffset = Math.min(visibleEnd, startOffset + Math.ceil((visibleEnd - startOffset) * share))
    offsets[partition] = endOffset === visibleEnd ? Math.max(endOffset, end.stableEnd) : endOffset
    leaderEpochs[partition] = end.leaderEpoch
    if (endOffset === startOffset) return []
    const { topic, topicId } = checkpoint
    const range = { topic, topicId, partition, startOffset, endOffset, bytes: bytes * share }
    return { ...range, id: '', leaderEpoch: null, leaderEpochMax: end.leaderEpoch, hosts: [] }
  })
  const taskBytes = Math.max(bytesMax * TASK_SHARE_MIN, (totalBytes * share) / limits.taskCount)
  return {
    tasks: divideIntoTasks(splits, { taskCount: limits.taskCount, taskBytes }),
    offsets,
    leaderEpochs,
    ends,
    advances: measured.map(({ partition, end }) => {
      return { partition, end, startOffset: starts[partition] as number, endOffset: offsets[partition]! }
    }),
    gaps: measured.flatMap(({ gaps }) => gaps),
    isBehind: share < 1,
    error: errors[0] ?? null,
  }
}

/**
 * A site that a promotion has replaced still has leaders, and records that the promoted one lacks. One partition suffices
 * to show that, because the table may have no rows of the promoted site in the others yet. Errors: OFFSET_NOT_AVAILABLE.
 */
function assertNotReplaced(
  { topic, leaderEpochs }: Checkpoint,
  ends: readonly (PartitionEnd | StratalogError)[],
): void {
  const historyAt = (leaderEpoch: number): HistoryId => ({ recoveryCount: recoveryCountAt(leaderEpoch) })
  const partition = ends.findIndex(
    (end, index) =>
      !(end instanceof StratalogError) &&
      compareHistories(historyAt(leaderEpochs[index] ?? 0), historyAt(end.leaderEpoch)) === 'older',
  )
  if (partition < 0) return
  const text = `the table continues ${topic}-${partition} after a promotion or recovery that this cluster has missed`
  const hint = `Stop the writers of the replaced site. If the cluster was restored from an earlier state, run \`${cli`table adopt ${topic} --from checkpoint`}\`.`
  throw new StratalogError('OFFSET_NOT_AVAILABLE', text, { topic, partition, hint })
}

/** Returns nothing if the partition's checkpoint is current. */
function backlogOf(partition: number, offset: number, start: number, end: PartitionEnd): Backlog[] {
  const startOffset = Math.max(start, end.logStartOffset)
  if (startOffset === offset && end.stableEnd <= offset) return []
  const truncated = { cause: 'truncated', partition, startOffset: start, endOffset: offset } as const
  const deleted = { cause: 'deleted', partition, startOffset: start, endOffset: startOffset } as const
  const gaps = offset === NOT_STARTED ? [] : [truncated, deleted].filter((gap) => gap.endOffset > gap.startOffset)
  return [{ partition, startOffset, endOffset: Math.max(startOffset, end.visibleEnd), end, gaps }]
}

/** Cuts the splits, in order, into tasks of about `taskBytes`. It assumes that a split's records have equal sizes. */
function divideIntoTasks(splits: readonly ReplaySplit[], { taskCount, taskBytes }: RoundLimits): ReplaySplit[][] {
  const tasks: ReplaySplit[][] = []
  let freeBytes = 0
  for (const split of splits) {
    const { topic, partition } = split
    const bytesPerOffset = Math.max(split.bytes, 1) / (split.endOffset - split.startOffset)
    for (let startOffset = split.startOffset; startOffset < split.endOffset;) {
      if (freeBytes <= 0) {
        tasks.push([])
        // The last task takes what rounding has left over.
        freeBytes = tasks.length < taskCount ? taskBytes : Number.POSITIVE_INFINITY
      }
      const endOffset = Math.min(split.endOffset, startOffset + Math.ceil(freeBytes / bytesPerOffset))
      const bytes = Math.ceil((endOffset - startOffset) * bytesPerOffset)
      tasks
        .at(-1)!
        .push({ ...split, id: splitId(topic, partition, startOffset, endOffset), startOffset, endOffset, bytes })
      freeBytes -= bytes
      startOffset = endOffset
    }
  }
  return tasks
}
