/**
 * Compares a log with the trail of a copy. Everything that continues a copy does this first: backups, tables, exports,
 * and a read that has reconnected.
 *
 * Invariant: it reports a difference only on evidence. A batch that was deleted, merged by compaction or corrupted, or
 * that lies beyond the log's end, proves nothing, and the comparison continues with the previous fingerprint.
 */

import { type BatchComparison, type BatchIdentity, compareBatch, type Fingerprint } from '@stratalog/proto/records'
import type { OffsetRange } from '../gap.ts'
import { type Trail, TrailRecorder } from './trail.ts'

/** The range is the part of the log that can be read, up to the first open transaction. */
export interface ComparedLog extends OffsetRange {
  /** Whether the batches that compaction has emptied may be missing, as they may in a bucket. */
  readonly omitsEmptyBatches: boolean
  /** Yields the committed batches that overlap a range, in order, and null for a part that cannot be read. */
  read(range: OffsetRange): AsyncIterable<BatchIdentity | null>
}

export interface LogComparison {
  /** The lowest offset at which the log is known to differ from the copy; null if there is none. */
  readonly differsAt: number | null
  /** The last batch that both are known to have. */
  readonly shared: Fingerprint | null
}

/** Reads one batch if the log continues the copy. Errors: those of `log.read`. */
export async function compareLog(log: ComparedLog, trail: Trail): Promise<LogComparison> {
  let differsAt = await findRecord(log, { startOffset: trail.emptyFrom, endOffset: trail.endOffset })
  for (const fingerprint of trail.fingerprints.toReversed()) {
    const result = await compareFingerprint(log, fingerprint)
    if (result === 'same') return { differsAt, shared: fingerprint }
    if (result === 'different') differsAt = fingerprint.baseOffset
  }
  return { differsAt, shared: null }
}

/** Returns the trail that a copy of the range would have, without claims about offsets that have no record. */
export async function readTrail(log: ComparedLog, range: OffsetRange): Promise<Trail> {
  const recorder = new TrailRecorder(range.startOffset)
  for await (const batch of batchesIn(log, range)) if (batch !== null) recorder.add(batch)
  recorder.skipTo(range.endOffset)
  return recorder.trail(range.endOffset)
}

async function compareFingerprint(log: ComparedLog, fingerprint: Fingerprint): Promise<BatchComparison> {
  const { baseOffset: startOffset, endOffset } = fingerprint
  if (endOffset <= log.startOffset || startOffset >= log.endOffset) return 'unknown'
  for await (const batch of batchesIn(log, { startOffset, endOffset })) {
    return batch === null ? 'unknown' : compareBatch(fingerprint, batch)
  }
  // Control batches or aborted records have taken these offsets.
  return log.omitsEmptyBatches ? 'unknown' : 'different'
}

/** Returns the base offset of the first batch with records that begins in the range; null if there is none. */
async function findRecord(log: ComparedLog, range: OffsetRange): Promise<number | null> {
  for await (const batch of batchesIn(log, range)) {
    if (batch !== null && batch.recordCount > 0 && batch.baseOffset >= range.startOffset) return batch.baseOffset
  }
  return null
}

async function* batchesIn(log: ComparedLog, range: OffsetRange): AsyncGenerator<BatchIdentity | null, void, undefined> {
  const startOffset = Math.max(range.startOffset, log.startOffset)
  const endOffset = Math.min(range.endOffset, log.endOffset)
  if (startOffset < endOffset) yield* log.read({ startOffset, endOffset })
}
