/**
 * Finds the split points of a range in a bucket: the starts of blocks, or of a backup's files. No records are read, so
 * planning is cheap and does not depend on intact objects.
 */
import { type Entry, isLostObject, type PageEntry, readPage, walkObjects } from '@stratalog/bucket'
import type { OffsetRange } from '../gap.ts'
import type { SourceCallOptions, SplitPoint } from '../source.ts'
import type { StoredPartition } from './catalog.ts'

/** Returns points that are about `targetBytes` apart. The first is the start of the range. */
export async function bucketSplitPoints(
  { store, history }: StoredPartition,
  range: OffsetRange,
  targetBytes: number,
  options: SourceCallOptions,
): Promise<SplitPoint[]> {
  const points: SplitPoint[] = []
  let open = { offset: range.startOffset, bytes: 0, leaderEpoch: null as number | null }
  const loadPage = (page: PageEntry): Promise<readonly Entry[]> =>
    readPage(store, page, options).catch((error: unknown) => {
      if (!isLostObject(error)) throw error
      // The page's offsets join the open split, whose reader reports them.
      open.bytes += page.bytes
      return []
    })
  const walkOptions = { fromOffset: range.startOffset, endOffset: range.endOffset }
  for await (const object of walkObjects(history, loadPage, walkOptions)) {
    const blocks = object.blocks ?? [[object.startOffset, object.bytes] as const]
    for (const [index, [offset, bytes, , leaderEpoch = null]] of blocks.entries()) {
      if (offset >= range.endOffset) break
      if ((blocks[index + 1]?.[0] ?? object.endOffset) <= range.startOffset) continue
      if (offset === open.offset) open.leaderEpoch = leaderEpoch
      else if (open.bytes >= targetBytes) {
        points.push(open)
        open = { offset, bytes: 0, leaderEpoch }
      }
      open.bytes += bytes
    }
  }
  return [...points, open]
}
