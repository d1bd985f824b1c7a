/**
 * Truncates a log at its end, or empties it and resets it to another offset. log-trimming.ts deletes from its start.
 *
 * Both operations write the checkpoint before they change files, so after a crash either the log is unchanged or
 * startup completes the change. All functions must be called from the log's writer loop, which serializes changes.
 */
import { invariant, type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import type { EpochEntry } from '@stratalog/proto/segment-files'
import type { Checkpointer } from './checkpointer.ts'
import type { LogCore } from './log-core.ts'
import { LogSegmentCorruptError } from './log-errors.ts'
import { Segment, scanStartAtBase } from './segment.ts'

/**
 * Removes all batches at or after `endOffset`.
 * @param endOffset a batch boundary in the log. If it is below `writtenEndOffset`, the log must have been synced.
 */
export async function truncateLog(core: LogCore, checkpointer: Checkpointer, endOffset: Offset): Promise<void> {
  invariant(endOffset >= core.logStartOffset, () => `truncation to ${endOffset}, below the log start`)
  core.tail.truncateTo(endOffset)
  core.epochs.truncateTo(endOffset)
  core.controlRuns.truncateTo(endOffset)
  core.deletions.truncateTo(endOffset)
  core.transactions?.truncateTo(endOffset)
  core.logEndOffset = endOffset
  core.cleanedEnd = toOffset(Math.min(core.cleanedEnd, endOffset))
  core.truncationCount++
  if (endOffset >= core.writtenEndOffset) {
    // A state snapshot may cover truncated batches that were never written. Remove it, as their offsets will be reused.
    if (await checkpointer.snapshots.removeBeyond(endOffset)) await core.fileSystem.syncDirectory(core.directory)
    return
  }
  const index = core.segmentIndexAt(endOffset)
  const segment = core.segments[index]!
  const removed = core.segments.slice(index + 1)
  const kept = await readKeptBatches(core, segment, endOffset)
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
  await core.retryWhileDiskFull(() => checkpointer.checkpoint(false))
}

/**
 * Finds the last index entry below `endOffset`, and reads the batches from there up to `endOffset`. The caller rewinds
 * the segment to that entry and adds these batches again.
 */
async function readKeptBatches(
  core: LogCore,
  segment: Segment,
  endOffset: Offset,
): Promise<{ baseOffset: Offset; position: number; bytes: Buffer }> {
  if (endOffset === segment.baseOffset) return { baseOffset: endOffset, position: 0, bytes: Buffer.alloc(0) }
  const { position } = await segment.locate(toOffset(endOffset - 1))
  const bytes = Buffer.allocUnsafe(segment.sizeBytes - position)
  const readBytes = await core.openFiles.withFile(segment.logPath, (file) => file.read(bytes, position))
  let at = 0
  let scannedOffset: number = segment.baseOffset
  while (at < readBytes) {
    scannedOffset = baseOffsetOf(bytes, at)
    if (scannedOffset >= endOffset) break
    scannedOffset = lastOffsetOf(bytes, at) + 1
    at += sizeOf(bytes, at)
  }
  if (readBytes < bytes.length || at > bytes.length) {
    throw new LogSegmentCorruptError(segment.logPath, scannedOffset, position + readBytes, 'the file ends early')
  }
  invariant(
    scannedOffset === endOffset,
    () => `truncation to ${endOffset} inside the batch that ends at ${scannedOffset}`,
  )
  return { baseOffset: toOffset(baseOffsetOf(bytes, 0)), position, bytes: bytes.subarray(0, at) }
}

/**
 * Empties the log and resets it to `startOffset`.
 * @param previousEpoch the epoch of the batch before `startOffset`; null if unknown.
 */
export async function resetLog(
  core: LogCore,
  checkpointer: Checkpointer,
  startOffset: Offset,
  previousEpoch: EpochEntry | null,
): Promise<void> {
  const removed = [...core.undeletedSegments.splice(0), ...core.segments]
  const newSegment = Segment.empty(core.directory, startOffset, core.openFiles)
  const scan = scanStartAtBase(startOffset)
  core.tail.clear()
  core.epochs.reset(previousEpoch === null ? [] : [previousEpoch])
  core.controlRuns.truncateTo(toOffset(0))
  core.deletions.truncateTo(0)
  core.transactions = null
  core.segments = [newSegment]
  core.resetCount++
  core.cleanedEnd = toOffset(0)
  core.logStartOffset = startOffset
  core.flushedEndOffset = startOffset
  core.writtenEndOffset = startOffset
  core.logEndOffset = startOffset
  core.truncationCount++
  await core.retryWhileDiskFull(() => checkpointer.write(scan, core.segments, { kind: 'reset' }))
  for (const segment of removed.toReversed()) await removeSegment(core, segment)
  await checkpointer.snapshots.removeBeyond(-1)
  await core.retryWhileDiskFull(async () => {
    await core.openFiles.create(newSegment.logPath)
    await checkpointer.write(scan, core.segments, null)
  })
}

export async function removeIndexes(core: LogCore, segment: Segment): Promise<void> {
  for (const index of [segment.offsetIndex, segment.timeIndex]) {
    index.releaseFile()
    if (await core.fileSystem.exists(index.path)) await core.fileSystem.remove(index.path)
  }
}

export async function removeSegment(core: LogCore, segment: Segment): Promise<void> {
  segment.evictFromCaches()
  for (const path of Segment.paths(core.directory, segment.baseOffset)) {
    if (await core.fileSystem.exists(path)) await core.fileSystem.remove(path)
  }
}
