/**
 * Truncates a log at its end, or empties it and resets it to another offset. log-trimming.ts deletes from its start.
 *
 * Both operations write the checkpoint before they change files, so after a crash either the log is unchanged or
 * startup completes the change. All functions must be called in a step of the log, which serializes changes.
 */

import { invariant, type Offset, toOffset } from '@stratalog/proto'
import { lastOffsetOf, RECORD_BATCH_OVERHEAD_BYTES, sizeOf } from '@stratalog/proto/records'
import { type EpochEntry, findBatchFault, headerOrNull, nextBatch } from '@stratalog/proto/segment-files'
import { removeIfExists } from '../storage/file-system.ts'
import type { Checkpointer } from './checkpointer.ts'
import type { LogCore, StartState } from './log-core.ts'
import { LogSegmentCorruptError } from './log-errors.ts'
import { LogTransactions } from './log-transactions.ts'
import { Segment, scanStartAtBase } from './segment.ts'

/** The batches between a segment's last remaining index entry and the point of truncation. */
interface KeptBatches {
  readonly baseOffset: Offset
  readonly position: number
  readonly bytes: Buffer
}

/**
 * Removes all batches at or after `endOffset`.
 * @param endOffset a batch boundary in the log. If it is below `writtenEndOffset`, the log must have been synced.
 * @returns null, or the corruption just before `endOffset` that prevents the truncation. Nothing is changed in that case.
 */
export async function truncateLog(
  core: LogCore,
  checkpointer: Checkpointer,
  endOffset: Offset,
): Promise<LogSegmentCorruptError | null> {
  invariant(endOffset >= core.localStartOffset, () => `truncation to ${endOffset}, below the log start`)
  const segment = core.segments[core.segmentIndexAt(endOffset)]!
  const kept = endOffset >= core.writtenEndOffset ? null : await readKeptBatches(core, segment, endOffset)
  if (kept instanceof LogSegmentCorruptError) return kept
  core.tail.truncateTo(endOffset)
  core.epochs.truncateTo(endOffset)
  core.controlRuns.truncateTo(endOffset)
  core.deletions.truncateTo(endOffset)
  core.transactions?.truncateTo(endOffset)
  core.logEndOffset = endOffset
  core.cleanedEnd = toOffset(Math.min(core.cleanedEnd, endOffset))
  core.truncationCount++
  if (kept === null) {
    // A state snapshot may cover truncated batches that were never written. Remove it, as their offsets will be reused.
    if (await checkpointer.snapshots.removeBeyond(endOffset)) await core.fileSystem.syncDirectory(core.directory)
    return null
  }
  core.rewind = truncateSegments(core, checkpointer, kept, endOffset)
  await core.rewind
  core.rewind = null
  await core.retryWhileDiskFull(() => checkpointer.checkpoint({ withSnapshot: false }))
  return null
}

async function truncateSegments(
  core: LogCore,
  checkpointer: Checkpointer,
  kept: KeptBatches,
  endOffset: Offset,
): Promise<void> {
  const index = core.segmentIndexAt(endOffset)
  const segment = core.segments[index]!
  const removed = core.segments.slice(index + 1)
  core.segments = core.segments.slice(0, index + 1)
  core.writtenEndOffset = endOffset
  core.flushedEndOffset = toOffset(Math.min(core.flushedEndOffset, endOffset))
  await segment.rewindTo(kept.baseOffset, kept.position)
  const position = kept.position + kept.bytes.length
  await core.retryWhileDiskFull(async () => {
    await segment.persistKeptIndexes()
    const scan = await segment.describeScanStart()
    await checkpointer.write(scan, core.segments, { kind: 'truncate', position, endOffset })
  })
  for (const each of removed.toReversed()) await removeSegment(core, each)
  await checkpointer.snapshots.removeBeyond(endOffset)
  await core.fileSystem.syncDirectory(core.directory)
  await core.openFiles.withFile(segment.logPath, async (file) => {
    await file.truncate(position)
    await file.datasync()
  })
  const nowMs = core.options.clock.nowMs()
  for (let at = 0; at < kept.bytes.length; at += sizeOf(kept.bytes, at)) {
    segment.addBatch(kept.bytes, at, core.config.indexIntervalBytes, nowMs)
  }
  invariant(segment.endOffset === endOffset, () => `truncation to ${endOffset} ended at ${segment.endOffset}`)
}

/**
 * Finds the last index entry below `endOffset`, and reads the batches from there up to `endOffset`. The caller rewinds
 * the segment to that entry and adds these batches again.
 */
async function readKeptBatches(
  core: LogCore,
  segment: Segment,
  endOffset: Offset,
): Promise<KeptBatches | LogSegmentCorruptError> {
  if (endOffset === segment.baseOffset) return { baseOffset: endOffset, position: 0, bytes: Buffer.alloc(0) }
  const { position, anchorLastOffset } = await segment.locate(toOffset(endOffset - 1))
  const buffer = Buffer.allocUnsafe(segment.sizeBytes - position)
  const readBytes = await core.openFiles.withFile(segment.logPath, (file) => file.read(buffer, position))
  const anchor = readBytes < RECORD_BATCH_OVERHEAD_BYTES ? null : headerOrNull(buffer, 0)
  if (anchorLastOffset !== null && anchor?.lastOffset !== anchorLastOffset)
    return new LogSegmentCorruptError(segment.logPath, anchorLastOffset, position, 'the batch contradicts the index')
  const baseOffset = toOffset(anchorLastOffset === null ? segment.baseOffset : anchor!.baseOffset)
  let at = 0
  let offset: number = baseOffset
  while (offset < endOffset) {
    const header = nextBatch(buffer, at, readBytes - at) ?? 'the file ends early'
    const fault = typeof header === 'string' ? header : findBatchFault(buffer, at, header.sizeBytes, offset, 0)
    if (fault !== null) return new LogSegmentCorruptError(segment.logPath, offset, position + at, fault)
    offset = lastOffsetOf(buffer, at) + 1
    at += sizeOf(buffer, at)
  }
  invariant(offset === endOffset, () => `truncation to ${endOffset} inside the batch that ends at ${offset}`)
  return { baseOffset, position, bytes: buffer.subarray(0, at) }
}

/**
 * Empties the log and resets it to `startOffset`.
 * @param previousEpoch the epoch of the batch before `startOffset`; null if unknown.
 * @param state what the batches before `startOffset` had established; null if unknown.
 */
export async function resetLog(
  core: LogCore,
  checkpointer: Checkpointer,
  startOffset: Offset,
  previousEpoch: EpochEntry | null,
  state: StartState | null,
): Promise<void> {
  await core.fileRemovals.run(async () => undefined)
  const removed = [...core.undeletedSegments.splice(0), ...core.segments]
  const newSegment = Segment.empty(core.directory, startOffset, core.openFiles)
  const scan = scanStartAtBase(startOffset)
  core.tail.clear()
  core.epochs.reset(previousEpoch === null ? [] : [previousEpoch])
  core.controlRuns.truncateTo(toOffset(0))
  if (state !== null && state.visibleEnd < startOffset) core.controlRuns.add(toOffset(state.visibleEnd), startOffset)
  core.startGaps = state?.startGaps ?? [[state?.visibleEnd ?? startOffset, startOffset]]
  core.deletions.truncateTo(0)
  core.deletions.applyDeletion(state?.deletedEnd ?? 0)
  core.transactions = state?.transactions?.length ? new LogTransactions(state.transactions) : null
  core.segments = [newSegment]
  core.resetCount++
  core.cleanedEnd = toOffset(0)
  core.localStartOffset = startOffset
  core.flushedEndOffset = startOffset
  core.writtenEndOffset = startOffset
  core.logEndOffset = startOffset
  core.truncationCount++
  await core.retryWhileDiskFull(() => checkpointer.write(scan, core.segments, { kind: 'reset' }))
  for (const segment of removed.toReversed()) await removeSegment(core, segment)
  await checkpointer.snapshots.removeBeyond(-1)
  await core.retryWhileDiskFull(async () => {
    await core.openFiles.create(newSegment.logPath)
    if (state !== null) await checkpointer.snapshots.save(startOffset, state.producers)
    await checkpointer.write(scan, core.segments, null)
  })
}

export async function removeIndexes(core: LogCore, segment: Segment): Promise<void> {
  for (const index of [segment.offsetIndex, segment.timeIndex]) {
    index.releaseFile()
    await removeIfExists(core.fileSystem, index.path)
  }
}

export async function removeSegment(core: LogCore, segment: Segment): Promise<void> {
  segment.evictFromCaches()
  for (const path of Segment.paths(core.directory, segment.baseOffset)) {
    await removeIfExists(core.fileSystem, path)
  }
}
