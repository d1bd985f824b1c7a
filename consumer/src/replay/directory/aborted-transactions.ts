/**
 * Finds the aborted transactions in a partition's files. Their records are stored in the segments like any other
 * records.
 *
 * An abort marker may be in a later segment than the transaction's records, even beyond the committed end. Each
 * segment's `.txnindex` lists its markers. The active segment's index lags behind the log, so its markers are also read
 * from the log itself.
 */
import { type FileHandle, readFile } from 'node:fs/promises'
import { AbortedBatches, type AbortedTransaction, abortedTransactionIn, type BatchView } from '@stratalog/proto/records'
import { ABORTED_INDEX_ENTRY_BYTES, type LogCheckpoint, readAbortedIndexEntry } from '@stratalog/proto/segment-files'
import { isValidBatch, type LocatedHeader, walkAllHeaders } from './header-walk.ts'
import { type PartitionState, withFile } from './partition-bounds.ts'
import { type SegmentFile, withFallbackIfMissing } from './partition-files.ts'

export class AbortedTransactionFilter {
  readonly #state: PartitionState
  readonly #fromOffset: number
  readonly #endOffset: number
  #aborted: Promise<AbortedBatches> | null = null

  /**
   * Creates a filter for one offset range. Only the aborts that affect batches in that range are read.
   * @param endOffset exclusive.
   */
  constructor(state: PartitionState, fromOffset: number, endOffset: number) {
    this.#state = state
    this.#fromOffset = fromOffset
    this.#endOffset = endOffset
  }

  /**
   * Returns the batches that are not part of an aborted transaction. Reads no file until a transactional batch appears.
   */
  async omitAborted(bytes: Buffer, batches: readonly BatchView[]): Promise<readonly BatchView[]> {
    if (!batches.some(({ header }) => header.transactional && !header.control)) return batches
    this.#aborted ??= this.#findAborted()
    const aborted = await this.#aborted
    return batches.filter(({ position }) => !aborted.has(bytes, position))
  }

  async #findAborted(): Promise<AbortedBatches> {
    const { segments, checkpoint } = this.#state
    const found: AbortedTransaction[] = []
    // The checkpoint lists the sealed (no longer active) segments. For each, `abortedFrom` is the lowest offset that
    // its abort markers affect.
    const sealed = new Map(checkpoint?.sealed.map((each) => [each.baseOffset, each]))
    for (const [index, segment] of segments.entries()) {
      if ((segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY) <= this.#fromOffset) continue
      const sealedEntry = sealed.get(segment.baseOffset)
      if (sealedEntry !== undefined && (sealedEntry.abortedFrom ?? Number.POSITIVE_INFINITY) >= this.#endOffset)
        continue
      const indexed = await readAbortedIndex(segment)
      found.push(...indexed)
      const isIndexComplete = checkpoint === null || (sealedEntry !== undefined && indexed.length > 0)
      if (!isIndexComplete) found.push(...(await abortedInLog(segment, checkpoint)))
    }
    return new AbortedBatches(found)
  }
}

async function readAbortedIndex({ path }: SegmentFile): Promise<AbortedTransaction[]> {
  const bytes = await withFallbackIfMissing(readFile(`${path.slice(0, -'log'.length)}txnindex`), Buffer.alloc(0))
  const count = Math.floor(bytes.length / ABORTED_INDEX_ENTRY_BYTES)
  return Array.from({ length: count }, (_, index) => readAbortedIndexEntry(bytes, index * ABORTED_INDEX_ENTRY_BYTES))
}

/**
 * Scans the segment itself for abort markers, because its index may be incomplete. If the segment was active at the
 * time of the checkpoint, only the part written after the checkpoint is read.
 */
async function abortedInLog(segment: SegmentFile, checkpoint: LogCheckpoint): Promise<AbortedTransaction[]> {
  const { scan } = checkpoint
  const start = scan.segmentBaseOffset === segment.baseOffset ? scan.position : 0
  const found: AbortedTransaction[] = []
  await withFile(segment, async (file) => {
    for await (const located of walkAllHeaders(file, start)) {
      const { control, transactional } = located.header
      if (!control || !transactional || !(await isValidBatch(file, located))) continue
      const aborted = abortedTransactionIn(await readBatch(file, located), 0)
      if (aborted !== null) found.push(aborted)
    }
  })
  return found
}

async function readBatch(file: FileHandle, { position, header }: LocatedHeader): Promise<Buffer> {
  const batch = Buffer.allocUnsafe(header.sizeBytes)
  await file.read(batch, 0, batch.length, position)
  return batch
}
