/** Rebuilds a segment's index of aborted transactions from its log file. Appends continue meanwhile. */
import { lastOffsetOf } from '@stratalog/proto/records'
import { AbortMarkerCollector, findBatchFault } from '@stratalog/proto/segment-files'
import { type FileHandle, fileErrorCode } from '../storage/file-system.ts'
import type { AbortedIndex } from './aborted-index.ts'
import { scanBatches } from './batch-scan.ts'
import type { LogCore } from './log-core.ts'
import { LogSegmentCorruptError } from './log-errors.ts'
import type { Segment } from './segment.ts'

/**
 * Rebuilds the index unless it can be verified. Gives up if the segment is truncated, deleted or replaced meanwhile, so
 * the caller must check the index again. Must not be called in a step.
 * @returns the corruption of the log file that prevents the rebuild, or null.
 */
export async function rebuildAbortedIndex(
  core: LogCore,
  segment: Segment,
  index: AbortedIndex,
): Promise<LogSegmentCorruptError | null> {
  // A truncation in progress has been counted already, but may not have shortened the segment yet.
  const truncationCount =
    core.truncatingTo === null ? core.truncationCount : await core.steps.run(async () => core.truncationCount)
  core.assertReadable()
  return await core.indexUpdateQueue.run(async () => {
    const isStale = (): boolean => core.truncationCount !== truncationCount || !core.segments.includes(segment)
    if (isStale() || (await index.isVerified())) return null
    try {
      await core.openFiles.withFile(segment.logPath, (file) => restoreFromLog(file, segment, index, isStale))
    } catch (error) {
      if (isStale()) return null
      if (error instanceof LogSegmentCorruptError) return error
      if (fileErrorCode(error) !== 'ENOENT') throw error
      return new LogSegmentCorruptError(segment.logPath, segment.baseOffset, 0, 'the file is missing')
    }
    persistInBackground(core, segment, index)
    return null
  })
}

async function restoreFromLog(
  file: FileHandle,
  segment: Segment,
  index: AbortedIndex,
  isStale: () => boolean,
): Promise<void> {
  const markers = new AbortMarkerCollector(await index.loadFile())
  let endOffset: number = segment.baseOffset
  let position = 0
  let persistCount: number
  // A checkpoint during the scan moves newer entries to the unverified file, so their batches must be scanned too.
  do {
    persistCount = index.persistCount
    const end = await scanBatches(file, position, segment.sizeBytes, (buffer, at, sizeBytes) => {
      const fault = findBatchFault(buffer, at, sizeBytes, endOffset, 0)
      if (fault !== null) return fault
      markers.visit(buffer, at)
      endOffset = lastOffsetOf(buffer, at) + 1
      return null
    })
    if (isStale()) return
    if (end.reason !== null) throw new LogSegmentCorruptError(segment.logPath, endOffset, end.position, end.reason)
    position = end.position
  } while (persistCount !== index.persistCount)
  index.restore(markers.found, endOffset)
}

/** Reads do not wait for the write, because a full disk blocks the log's steps. */
function persistInBackground(core: LogCore, segment: Segment, index: AbortedIndex): void {
  const persist = async (): Promise<void> => {
    if (core.state.kind !== 'open' || !core.segments.includes(segment)) return
    try {
      await index.persist()
    } catch {
      // The entries stay in memory, and the next start finds that the file is not valid.
    }
  }
  void core.steps.run(persist)
}
