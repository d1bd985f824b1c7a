/**
 * Serves reads of history from the cache, without ever waiting: a miss starts a download and returns it.
 *
 * A seek loads one block. Once a reader reaches the end of a block, the following ones are requested ahead, several per
 * request, so that the store's latency does not limit its rate.
 */

import {
  blockEndOffset,
  blockIndexAt,
  findGreatestTimestamp,
  findOffsetForTime,
  type HistoryAccess,
  type HistorySplit,
  isLostObject,
  type Manifest,
  type ObjectEntry,
  type ObjectStore,
  splitHistory,
} from '@stratalog/bucket'
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import { SPLIT_COUNT_MAX } from '../log/split-points.ts'
import type { ColdRange, ColdReads } from '../partition/cold-path.ts'
import type { PendingLoad } from '../partition/partition-read.ts'
import { withDecompressionLimit } from '../runtime/decompression-limit.ts'
import { current } from '../runtime/live.ts'
import type { Lookup } from './load-cache.ts'
import type { ObjectRepairs } from './object-repairs.ts'
import type { SurvivingHistories } from './surviving-histories.ts'
import type { TieringContext } from './tiered-replica.ts'

interface BlockPosition {
  readonly object: ObjectEntry
  readonly index: number
}

const BLOCKS_PER_REQUEST = 4
/** Requests ahead of a reader that has finished one block, and of one that has finished several. */
const REQUESTS_AHEAD = { initial: 1, max: 6 }

export class CachedReads implements ColdReads {
  readonly #shared: TieringContext
  readonly #repairs: ObjectRepairs
  readonly #survivors: SurvivingHistories

  constructor(shared: TieringContext, repairs: ObjectRepairs, survivors: SurvivingHistories) {
    this.#shared = shared
    this.#repairs = repairs
    this.#survivors = survivors
  }

  get copiesOnlyTail(): boolean {
    return current(this.#shared.options.copiesOnlyTail)
  }

  openHistory(topicId: string, partition: number): ReturnType<ColdReads['openHistory']> {
    return this.#survivors.open({ topicId, partition })
  }

  tryRead(range: ColdRange, maxBytes: number): ReturnType<ColdReads['tryRead']> {
    const { cache, storeOf } = this.#shared
    const store = storeOf(range)
    const chunks: Buffer[] = []
    let bytes = 0
    let nextOffset = range.startOffset
    while (nextOffset < range.endOffset && (bytes === 0 || bytes < maxBytes)) {
      // Once there is something to return, a miss or an error only ends the read.
      const position =
        bytes === 0 ? this.#locate(store, range, nextOffset) : this.#locateIfCached(store, range, nextOffset)
      if (position === null) return { chunks, nextOffset: bytes === 0 ? range.endOffset : nextOffset }
      if ('done' in position) return position
      const { object, index } = position
      const found =
        bytes === 0 ? this.#lookUpBlock(store, range, position) : { value: cache.peekBlock(store, object, index) }
      if ('done' in found) return found
      if (found.value === undefined) break
      const slice = sliceOf(found.value, nextOffset, range.endOffset, maxBytes - bytes, bytes === 0)
      if (slice.batches.length > 0) chunks.push(slice.batches)
      bytes += slice.batches.length
      nextOffset = Math.min(range.endOffset, slice.nextOffset ?? blockEndOffset(object, index))
      if (slice.nextOffset !== null) break
      this.#readAhead(store, range, position)
      cache.releaseBlock(store, object, index)
    }
    return { chunks, nextOffset }
  }

  async offsetForTimestamp(range: ColdRange, timestampMs: number): ReturnType<ColdReads['offsetForTimestamp']> {
    return await this.#search(range, (...history) => findOffsetForTime(...history, range, timestampMs))
  }

  async greatestTimestamp(range: ColdRange): Promise<number> {
    return await this.#search(range, (...history) => findGreatestTimestamp(...history, range))
  }

  async splits(range: ColdRange, targetBytes: number): Promise<readonly HistorySplit[]> {
    const stepBytes = targetBytes === 0 ? 0 : Math.max(targetBytes, Math.ceil(range.pointer.bytes / SPLIT_COUNT_MAX))
    return await this.#search(range, (...history) => splitHistory(...history, range, stepBytes))
  }

  /** If a key was swept, the search fails only after the replica has moved to the current manifest, so a retry succeeds. */
  async #search<Found>(
    range: ColdRange,
    search: (access: HistoryAccess, manifest: Manifest) => Promise<Found>,
  ): Promise<Found> {
    const { cache, storeOf } = this.#shared
    const store = storeOf(range)
    const access: HistoryAccess = {
      store,
      loadPage: (page) => cache.page(store, page),
      loadBlock: (object, index) => cache.block(store, object, index),
      guardDecoding: withDecompressionLimit,
    }
    try {
      return await search(access, await cache.manifest(store, range.pointer))
    } catch (error) {
      if (isLostObject(error)) await this.#findCurrentManifest(range)?.done
      throw error
    }
  }

  /** Starts to look for a later manifest than the range's. Returns null if that was just done in vain. */
  #findCurrentManifest(range: ColdRange): PendingLoad | null {
    return this.#shared.replicaOf(range)?.stored.findCurrentManifest() ?? null
  }

  #lookUpBlock(store: ObjectStore, range: ColdRange, { object, index }: BlockPosition): Lookup<Buffer> {
    return this.#unlessSwept(range, object, () => this.#shared.cache.lookUpBlock(store, object, index))
  }

  /** A key counts as lost only if the bucket has no later manifest, because it may just have been swept. */
  #unlessSwept<Value>(range: ColdRange, object: ObjectEntry | null, lookUp: () => Lookup<Value>): Lookup<Value> {
    try {
      return lookUp()
    } catch (error) {
      if (!isLostObject(error)) throw error
      const search = this.#findCurrentManifest(range)
      if (search !== null) return search
      if (object !== null) this.#repairs.start(range, object)
      throw error
    }
  }

  /** Finds the first block that may have batches from `offset` on; null if none lies in the range. */
  #locate(store: ObjectStore, range: ColdRange, offset: number): BlockPosition | PendingLoad | null {
    const found = this.#unlessSwept(range, null, () => this.#shared.cache.lookUpObject(store, range.pointer, offset))
    return 'done' in found ? found : blockPositionIn(found.value, range, offset)
  }

  /** Like {@link #locate}, but returns null if a page is not cached yet, or cannot be read. */
  #locateIfCached(store: ObjectStore, range: ColdRange, offset: number): BlockPosition | null {
    return blockPositionIn(this.#shared.cache.peekObject(store, range.pointer, offset), range, offset)
  }

  /** Requests the blocks that follow one which a reader has finished. */
  #readAhead(store: ObjectStore, range: ColdRange, finished: BlockPosition): void {
    const { cache } = this.#shared
    const isSequential = finished.index === 0 || cache.hasBlock(store, finished.object, finished.index - 1)
    let offset = blockEndOffset(finished.object, finished.index)
    for (let count = 0; count < REQUESTS_AHEAD[isSequential ? 'max' : 'initial'] && offset < range.endOffset; count++) {
      const position = this.#locateIfCached(store, range, offset)
      if (position === null) return
      const { object, index } = position
      // Requests are aligned, so that successive calls do not split the window into single blocks.
      const alignedEnd = (Math.floor(index / BLOCKS_PER_REQUEST) + 1) * BLOCKS_PER_REQUEST
      const end = Math.min(alignedEnd, blockIndexAt(object, range.endOffset - 1) + 1)
      let first = end
      while (first > index && !cache.hasBlock(store, object, first - 1)) first--
      if (first < end && !cache.prefetchBlocks(store, object, first, end)) return
      offset = blockEndOffset(object, end - 1)
    }
  }
}

function blockPositionIn(object: ObjectEntry | null, range: ColdRange, offset: number): BlockPosition | null {
  if (object === null || object.startOffset >= range.endOffset) return null
  return { object, index: blockIndexAt(object, offset) }
}

/**
 * Returns the batches of a block that lie in `[from, endOffset)` and fit into `maxBytes`.
 * @returns a `nextOffset` of null if the block has no further batches.
 */
function sliceOf(
  block: Buffer,
  from: number,
  endOffset: number,
  maxBytes: number,
  needsOneBatch: boolean,
): { readonly batches: Buffer; readonly nextOffset: number | null } {
  let start = 0
  while (start < block.length && lastOffsetOf(block, start) < from) start += sizeOf(block, start)
  let end = start
  while (end < block.length && baseOffsetOf(block, end) < endOffset) {
    const fits = end + sizeOf(block, end) - start <= maxBytes || (needsOneBatch && end === start)
    if (!fits) break
    end += sizeOf(block, end)
  }
  return { batches: block.subarray(start, end), nextOffset: end < block.length ? baseOffsetOf(block, end) : null }
}
