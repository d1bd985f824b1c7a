/** Reads the batches of a partition that hold certain records, and none of those between. */
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import type { RecordReads } from '../../partition/record-path.ts'
import type { ReadCharge } from '../../runtime/read-charge.ts'

export interface JobBatches {
  /** Whole batches, ascending. */
  readonly chunks: readonly Buffer[]
  readonly sizeBytes: number
  /** Records from here on were not looked for, as the bytes or the memory were used up. */
  readonly endOffset: number
}

/** From a file: most batches are smaller. */
const READ_BYTES = 256 * 1024

/**
 * @param offsets ascending. @param maxBytes exceeded by the last batch.
 * @param newCharge accounts for one read: the batches that are kept hold its whole buffer. Errors: those of {@link RecordReads.read}.
 */
export async function readJobBatches(
  records: Pick<RecordReads, 'read'>,
  offsets: readonly number[],
  maxBytes: number,
  newCharge: () => ReadCharge,
): Promise<JobBatches> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  let place = 0
  while (place < offsets.length && sizeBytes < maxBytes) {
    const admission = newCharge()
    const keptBytes = sizeBytes
    const read = await records.read(offsets[place]!, Math.min(READ_BYTES, maxBytes - sizeBytes), { admission })
    for (const chunk of read.chunks) {
      for (let at = 0; at < chunk.length; at += sizeOf(chunk, at)) {
        const lastOffset = lastOffsetOf(chunk, at)
        // Records that compaction or retention has removed since are in no batch.
        while (place < offsets.length && offsets[place]! < baseOffsetOf(chunk, at)) place++
        if (place === offsets.length || offsets[place]! > lastOffset) continue
        chunks.push(chunk.subarray(at, at + sizeOf(chunk, at)))
        sizeBytes += sizeOf(chunk, at)
        while (place < offsets.length && offsets[place]! <= lastOffset) place++
      }
    }
    if (sizeBytes === keptBytes) admission.reduceTo(0)
    while (place < offsets.length && offsets[place]! < read.nextOffset) place++
    if (read.chunks.length === 0) break
  }
  return { chunks, sizeBytes, endOffset: offsets[place] ?? Number.POSITIVE_INFINITY }
}
