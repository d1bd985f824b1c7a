/**
 * Finds the offsets at which a range of a partition's segment files can be split for parallel reading. They are batch
 * boundaries about `targetBytes` apart.
 */

import type { SplitPoint } from '../source.ts'
import { findBatch, headerAt, type LocatedHeader, readOffsetIndex, walkHeaders } from './header-walk.ts'
import type { PartitionState } from './partition-bounds.ts'
import type { SegmentFile } from './partition-files.ts'
import { type SegmentHandle, withFile } from './segment-handle.ts'

/**
 * A candidate split point. `at` is a byte position, either in one segment file or in the concatenation of the
 * partition's segments.
 */
interface Cut {
  readonly offset: number
  readonly bytePosition: number
  readonly leaderEpoch: number
}

/** Returns the split points of a range. Missing and corrupt files are skipped here, and reported when they are read. */
export async function splitPoints(
  { segments }: PartitionState,
  startOffset: number,
  endOffset: number,
  targetBytes: number,
): Promise<SplitPoint[]> {
  const cuts: Cut[] = []
  let bytesBefore = 0
  let totalBytes = 0
  for (const [index, segment] of segments.entries()) {
    const segmentEnd = segments[index + 1]?.baseOffset ?? Number.MAX_SAFE_INTEGER
    if (segmentEnd <= startOffset || segment.baseOffset >= endOffset) continue
    const range = { startOffset, endOffset, targetBytes }
    const found = await withFile(segment, (file) => segmentCuts(file, segment, range))
    if (found === null) continue
    const { cuts: cutsInSegment, startPosition, endPosition } = found
    for (const { offset, bytePosition, leaderEpoch } of cutsInSegment) {
      const concatenatedPosition = bytesBefore + bytePosition - startPosition
      const last = cuts.at(-1)
      if (last === undefined)
        cuts.push({ offset: Math.max(offset, startOffset), bytePosition: concatenatedPosition, leaderEpoch })
      else if (concatenatedPosition - last.bytePosition >= targetBytes && offset > last.offset)
        cuts.push({ offset, bytePosition: concatenatedPosition, leaderEpoch })
    }
    bytesBefore += Math.max(0, endPosition - startPosition)
    totalBytes = bytesBefore
  }
  return cuts.map(({ offset, bytePosition, leaderEpoch }, index) => ({
    offset: index === 0 ? startOffset : offset,
    bytes: (cuts[index + 1]?.bytePosition ?? totalBytes) - bytePosition,
    leaderEpoch,
  }))
}

async function segmentCuts(
  file: SegmentHandle,
  segment: SegmentFile,
  range: { readonly startOffset: number; readonly endOffset: number; readonly targetBytes: number },
): Promise<{ readonly cuts: readonly Cut[]; readonly startPosition: number; readonly endPosition: number }> {
  const { startOffset, endOffset, targetBytes } = range
  const fileBytes = (await file.stat()).size
  const first = await findBatch(file, segment, Math.max(startOffset, segment.baseOffset))
  if (first === null) return { cuts: [], startPosition: fileBytes, endPosition: fileBytes }
  const last = await findBatch(file, segment, endOffset)
  const endPosition = last === null ? fileBytes : endPositionOf(last, endOffset)
  const cuts: Cut[] = [toCut(first)]
  let lastCutBatch = first
  const maybeAddCut = (located: LocatedHeader): void => {
    const { position, header } = located
    if (position - lastCutBatch.position < targetBytes || position >= endPosition) return
    // A corrupt header may hold any offset.
    if (header.baseOffset <= lastCutBatch.header.lastOffset || header.baseOffset >= endOffset) return
    cuts.push(toCut(located))
    lastCutBatch = located
  }
  let lastIndexedPosition = first.position
  for (const { lastOffset, position } of await readOffsetIndex(segment)) {
    if (position <= first.position || position >= endPosition) continue
    lastIndexedPosition = Math.max(lastIndexedPosition, position)
    if (position - lastCutBatch.position < targetBytes) continue
    const header = await headerAt(file, position)
    if (header?.lastOffset === lastOffset) maybeAddCut({ position, header })
  }
  // The index of the active segment may lag behind its log by more than `targetBytes`, so scan the unindexed tail.
  if (endPosition - lastIndexedPosition > targetBytes) {
    for await (const located of walkHeaders(file, lastIndexedPosition)) {
      if (located.header.baseOffset >= endOffset) break
      maybeAddCut(located)
    }
  }
  return { cuts, startPosition: first.position, endPosition }
}

function toCut({ position, header }: LocatedHeader): Cut {
  return { offset: header.baseOffset, bytePosition: position, leaderEpoch: Math.max(0, header.leaderEpoch) }
}

/** Returns the file position at which the range ends: the end of the batch that holds its last offset. */
function endPositionOf({ position, header }: LocatedHeader, endOffset: number): number {
  return header.baseOffset < endOffset ? position + header.sizeBytes : position
}
