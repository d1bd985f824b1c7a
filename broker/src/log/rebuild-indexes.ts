/** Rebuilds the indexes of a sealed (no longer written) segment from its log file. */
import { findBatchFault } from '@stratalog/proto/segment-files'
import { scanBatches } from './batch-scan.ts'
import type { LogCore } from './log-core.ts'
import { LogSegmentCorruptError } from './log-errors.ts'
import { Segment } from './segment.ts'

/** Errors: LOG_SEGMENT_CORRUPT if the log file itself is corrupt. In that case the index files are not changed. */
export async function rebuildIndexes(segment: Segment, core: LogCore): Promise<void> {
  const { directory, openFiles, config } = core
  const rebuilt = Segment.empty(directory, segment.baseOffset, openFiles)
  const { position, reason } = await openFiles.withFile(segment.logPath, (file) =>
    scanBatches(file, 0, segment.sizeBytes, (buffer, at, sizeBytes) => {
      const fault = findBatchFault(buffer, at, sizeBytes, rebuilt.endOffset, 0)
      if (fault === null) rebuilt.addBatch(buffer, at, config.indexIntervalBytes, null)
      return fault
    }),
  )
  if (reason !== null) throw new LogSegmentCorruptError(segment.logPath, rebuilt.endOffset, position, reason)
  rebuilt.timeIndex.maybeAppend(rebuilt.maxTimestamp, rebuilt.maxTimestampOffset)
  await segment.replaceIndexes(rebuilt)
}
