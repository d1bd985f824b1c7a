/** Reads the batches of a partition that contain the given offsets, and skips the batches in between. */
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import type { RecordReads } from '../../partition/kafka-read-path.ts'
import type { ReadCharge } from '../../runtime/read-charge.ts'

export interface JobBatches {
  /** Whole batches, ascending. */
  readonly chunks: readonly Buffer[]
  readonly sizeBytes: number
  /** Records from this offset on were not read, because the byte limit was reached or no memory was available. */
  readonly endOffset: number
  /** Offsets below `endOffset` that are in no batch, because retention or compaction has removed them. */
  readonly removedOffsets: readonly number[]
}

export interface BatchLimit {
  readonly maxBytes: number
  /** Whether the response has no batch yet. Only its first batch may exceed `maxBytes`. */
  readonly isResponseEmpty: boolean
}

/** The size of one read from a file. Most batches are smaller. */
const READ_BYTES = 256 * 1024

/**
 * Reads the batches that contain `offsets`, up to the byte limit. Errors: as for {@link RecordReads.read}.
 * @param offsets in ascending order.
 * @param newCharge creates the object that counts one read against the broker's memory limit. If any batch of that
 * read is kept, the whole read buffer stays counted.
 */
export async function readJobBatches(
  records: Pick<RecordReads, 'read' | 'range'>,
  offsets: readonly number[],
  { maxBytes, isResponseEmpty }: BatchLimit,
  newCharge: () => ReadCharge,
): Promise<JobBatches> {
  const chunks: Buffer[] = []
  const removed: number[] = []
  let sizeBytes = 0
  let nextIndex = 0
  const fits = (bytes: number): boolean => sizeBytes + bytes <= maxBytes || (isResponseEmpty && sizeBytes === 0)
  const skipRemoved = (endOffset: number): void => {
    while (nextIndex < offsets.length && offsets[nextIndex]! < endOffset) removed.push(offsets[nextIndex++]!)
  }
  /** @returns false if a batch did not fit. */
  const keepBatchesOf = (chunk: Buffer): boolean => {
    for (let at = 0; at < chunk.length; at += sizeOf(chunk, at)) {
      const lastOffset = lastOffsetOf(chunk, at)
      skipRemoved(baseOffsetOf(chunk, at))
      if (nextIndex === offsets.length || offsets[nextIndex]! > lastOffset) continue
      if (!fits(sizeOf(chunk, at))) return false
      chunks.push(chunk.subarray(at, at + sizeOf(chunk, at)))
      sizeBytes += sizeOf(chunk, at)
      while (nextIndex < offsets.length && offsets[nextIndex]! <= lastOffset) nextIndex++
    }
    return true
  }
  skipRemoved(records.range().start)
  while (nextIndex < offsets.length && fits(1)) {
    const charge = newCharge()
    const sizeBeforeRead = sizeBytes
    const readBytes = Math.max(1, Math.min(READ_BYTES, maxBytes - sizeBytes))
    const read = await records.read(offsets[nextIndex]!, readBytes, { admission: charge })
    const isFull = !read.chunks.every(keepBatchesOf)
    if (sizeBytes === sizeBeforeRead) charge.reduceTo(0)
    if (isFull) break
    skipRemoved(read.nextOffset)
    if (read.chunks.length === 0) break
  }
  return { chunks, sizeBytes, endOffset: offsets[nextIndex] ?? Number.POSITIVE_INFINITY, removedOffsets: removed }
}
