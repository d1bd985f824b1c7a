/**
 * Finds the aborted transactions in a partition's files. Their records are stored in the segments like any other
 * records.
 *
 * An abort marker may be in a later segment than the transaction's records, even beyond the committed end. Each
 * segment's `.txnindex` lists its markers. The active segment's index lags behind the log, so its markers are also read
 * from the log itself. So are the markers of a segment whose index does not match the CRC in the checkpoint.
 */

import { readFile } from 'node:fs/promises'
import { AbortedBatches, type AbortedTransaction, type BatchView } from '@stratalog/proto/records'
import {
  AbortMarkerCollector,
  decodeAbortedIndex,
  type SealedSegment,
  verifiedAbortedIndex,
} from '@stratalog/proto/segment-files'
import { isValidBatch, type LocatedHeader, walkAllHeaders } from './header-walk.ts'
import type { PartitionState } from './partition-bounds.ts'
import { type SegmentFile, withFallbackIfMissing } from './partition-files.ts'
import { type SegmentHandle, withFile } from './segment-handle.ts'

const NO_BYTES: Buffer = Buffer.alloc(0)

/**
 * The aborted transactions of the segments that were scanned in full, by base offset. It is valid for one split, whose
 * transactions are all decided before it is read.
 */
export type ScannedSegments = Map<number, readonly AbortedTransaction[]>

export class AbortedTransactionFilter {
  readonly #state: PartitionState
  readonly #fromOffset: number
  readonly #endOffset: number
  readonly #scanned: ScannedSegments
  #aborted: Promise<AbortedBatches> | null = null

  /**
   * Creates a filter for one offset range. Only the aborts that affect batches in that range are read.
   * @param endOffset exclusive.
   */
  constructor(state: PartitionState, fromOffset: number, endOffset: number, scanned: ScannedSegments) {
    this.#scanned = scanned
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
    const found: (readonly AbortedTransaction[])[] = []
    // The checkpoint lists the sealed (no longer active) segments. For each, `abortedFrom` is the lowest offset that
    // its abort markers affect.
    const sealed = new Map(checkpoint?.sealed.map((each) => [each.baseOffset, each]))
    for (const [index, segment] of segments.entries()) {
      if ((segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY) <= this.#fromOffset) continue
      const sealedEntry = sealed.get(segment.baseOffset)
      if (sealedEntry !== undefined && (sealedEntry.abortedFrom ?? Number.POSITIVE_INFINITY) >= this.#endOffset)
        continue
      found.push(this.#scanned.get(segment.baseOffset) ?? (await this.#abortedIn(segment, sealedEntry)))
    }
    return new AbortedBatches(found.flat())
  }

  async #abortedIn(segment: SegmentFile, sealed: SealedSegment | undefined): Promise<readonly AbortedTransaction[]> {
    const scan = this.#state.checkpoint?.scan
    const file = await readAbortedIndex(segment)
    if (sealed !== undefined) {
      const verified = verifiedAbortedIndex(file, sealed)
      if (verified !== null) return decodeAbortedIndex(verified)
    } else if (scan?.segmentBaseOffset === segment.baseOffset) {
      const verified = scan.abortedFrom === undefined ? NO_BYTES : verifiedAbortedIndex(file, scan)
      // With more entries than the checkpoint counts, the segment may have been compacted, which moves its batches.
      if (verified?.length === file.length) {
        return decodeAbortedIndex(verified).concat(await abortedInLog(segment, scan.position, file))
      }
    }
    const found = await abortedInLog(segment, 0, file)
    this.#scanned.set(segment.baseOffset, found)
    return found
  }
}

function readAbortedIndex({ path }: SegmentFile): Promise<Buffer> {
  return withFallbackIfMissing(readFile(`${path.slice(0, -'log'.length)}txnindex`), NO_BYTES)
}

/**
 * Scans the segment for abort markers from byte `start` on. If a marker is corrupt, or lies in a corrupt range, its
 * entry in the unverified index is the only record of it and is used.
 */
async function abortedInLog(segment: SegmentFile, start: number, index: Buffer): Promise<AbortedTransaction[]> {
  const markers = new AbortMarkerCollector(index)
  const listed = decodeAbortedIndex(index)
  const listedOffsets = new Set(listed.map(({ lastOffset }) => lastOffset))
  const unreadable: AbortedTransaction[][] = []
  const addUnreadable = (from: number, end: number): void => {
    unreadable.push(listed.filter(({ lastOffset }) => lastOffset >= from && lastOffset < end))
  }
  let expectedOffset = start === 0 ? segment.baseOffset : null
  await withFile(segment, async (file) => {
    let position = start
    for await (const located of walkAllHeaders(file, start)) {
      const { control, transactional, baseOffset, lastOffset } = located.header
      if (expectedOffset !== null && baseOffset > expectedOffset) addUnreadable(expectedOffset, baseOffset)
      expectedOffset = lastOffset + 1
      position = located.position + located.header.sizeBytes
      if (!(control && transactional) && !listedOffsets.has(baseOffset)) continue
      if (await isValidBatch(file, located)) markers.visit(await readBatch(file, located), 0)
      else addUnreadable(baseOffset, lastOffset + 1)
    }
    if (expectedOffset !== null && position !== (await file.stat()).size)
      addUnreadable(expectedOffset, expectedOffset + 1)
  })
  return markers.found.concat(unreadable.flat())
}

async function readBatch(file: SegmentHandle, { position, header }: LocatedHeader): Promise<Buffer> {
  const batch = Buffer.allocUnsafe(header.sizeBytes)
  await file.read(batch, 0, batch.length, position)
  return batch
}
