/** Reads the batches of a partition that contain the given offsets, and skips the batches in between. */
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import type { RecordReads } from '../../partition/kafka-read-path.ts'
import type { ReadCharge } from '../../runtime/read-charge.ts'

export interface JobBatches {
  /** Whole batches, ascending. */
  readonly chunks: readonly Buffer[]
  readonly sizeBytes: number
  /** Records from this offset on were not read, because the byte limit was reached or memory was refused. */
  readonly endOffset: number
  /** Offsets below `endOffset` that are in no batch, because retention or compaction has removed them. */
  readonly removed: readonly number[]
}

export interface BatchLimit {
  readonly maxBytes: number
  /** Whether the response has no batch yet. Only its first batch may exceed `maxBytes`. */
  readonly isFirst: boolean
}

/** The size of one read from a file. Most batches are smaller. */
const READ_BYTES = 256 * 1024

/**
 * @param offsets ascending.
 * @param newCharge creates the memory charge for one read. If any batch is kept, the whole read buffer stays charged.
 * Errors: as for {@link RecordReads.read}.
 */
export async function readJobBatches(
  records: Pick<RecordReads, 'read' | 'range'>,
  offsets: readonly number[],
  { maxBytes, isFirst }: BatchLimit,
  newCharge: () => ReadCharge,
): Promise<JobBatches> {
  const chunks: Buffer[] = []
  const removed: number[] = []
  let sizeBytes = 0
  let nextIndex = 0
  const fits = (bytes: number): boolean => sizeBytes + bytes <= maxBytes || (isFirst && sizeBytes === 0)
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
    const keptBytes = sizeBytes
    const readBytes = Math.max(1, Math.min(READ_BYTES, maxBytes - sizeBytes))
    const read = await records.read(offsets[nextIndex]!, readBytes, { admission: charge })
    const isFull = !read.chunks.every(keepBatchesOf)
    if (sizeBytes === keptBytes) charge.reduceTo(0)
    if (isFull) break
    skipRemoved(read.nextOffset)
    if (read.chunks.length === 0) break
  }
  return { chunks, sizeBytes, endOffset: offsets[nextIndex] ?? Number.POSITIVE_INFINITY, removed }
}
