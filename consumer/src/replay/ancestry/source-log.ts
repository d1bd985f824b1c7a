/** Presents a partition of a replay's source as a log that can be compared with a copy. */
import { isStratalogError } from '@stratalog/proto'
import type { BatchHeader } from '@stratalog/proto/records'
import type { Isolation } from '../../isolation.ts'
import { wholeSplit } from '../manifest.ts'
import { PREFETCH_BYTES } from '../read-options.ts'
import type { PartitionOffsetRange, ReplaySource } from '../source.ts'
import type { ComparedLog } from './compare-log.ts'
import type { TrailRecorder } from './trail.ts'

export interface ComparedSource extends Pick<ReplaySource, 'read'> {
  readonly spec: { readonly kind: ReplaySource['kind']; readonly isolation?: Isolation | undefined }
}

/** @param bounds the part of the partition that the source can read. */
export function sourceLog(
  source: ComparedSource,
  bounds: PartitionOffsetRange,
  signal: AbortSignal | undefined,
): ComparedLog {
  return {
    startOffset: bounds.startOffset,
    endOffset: bounds.endOffset,
    omitsEmptyBatches: omitsEmptyBatches(source),
    async *read({ startOffset, endOffset }) {
      const options = { fromOffset: startOffset, skipCorrupt: true, prefetchBytes: PREFETCH_BYTES.min, signal }
      try {
        for await (const chunk of source.read(wholeSplit({ ...bounds, startOffset, endOffset }), options)) {
          if (chunk.corrupt !== null) yield null
          for (const { header } of chunk.batches) {
            if (header.control || header.lastOffset < startOffset || header.baseOffset >= endOffset) continue
            yield mayBeAborted(source, header) ? null : header
          }
        }
      } catch (error) {
        if (!isStratalogError(error, 'OFFSET_OUT_OF_RANGE') || error.metadata['reason'] !== 'deleted') throw error
        yield null
      }
    },
  }
}

/** Adds a batch that the source has returned to a trail, unless other sources may lack it. */
export function recordBatch(recorder: TrailRecorder, source: ComparedSource, header: BatchHeader): void {
  if (header.control) return
  if (mayBeAborted(source, header)) recorder.skipTo(header.lastOffset + 1)
  else recorder.add(header)
}

export function omitsEmptyBatches({ spec }: ComparedSource): boolean {
  return spec.kind === 'bucket'
}

function mayBeAborted({ spec }: ComparedSource, { transactional }: BatchHeader): boolean {
  return transactional && spec.isolation === 'uncommitted'
}
