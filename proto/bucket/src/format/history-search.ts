/**
 * Looks up times, leader epochs and split points in a history. Entries and blocks serve as the index, so a lookup
 * usually reads one block.
 */
import {
  type BatchHeader,
  decodeBatch,
  iterateBatches,
  RECORD_BATCH_OVERHEAD_BYTES,
  readBatchHeader,
} from '@stratalog/proto/records'
import type { ObjectStore, RequestOptions } from '../store/object-store.ts'
import { type PageLoader, walkObjects, withLastPageCache } from './history-walk.ts'
import { type History, isPage, type ReadableObject } from './manifest.ts'
import { openVerifiedObject } from './object-pieces.ts'
import { type BlockedObject, blockEndOffset, blockIndexAt, readBlocks, readPage } from './verified-reads.ts'

/** How a search reads. A broker passes its cache here. */
export interface HistoryAccess {
  readonly store: ObjectStore
  readonly signal?: AbortSignal | undefined
  readonly loadPage: PageLoader
  readonly loadBlock: (object: BlockedObject, index: number) => Promise<Buffer>
  /** Runs the decoding of a batch, for example under a memory limit. Default: immediately. */
  readonly guardDecoding?: <Result>(header: BatchHeader, decode: () => Promise<Result>) => Promise<Result>
}

export interface OffsetRange {
  readonly startOffset: number
  readonly endOffset: number
}

export interface TimeHit {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

export interface HistorySplit extends OffsetRange {
  /** Approximate. */
  readonly sizeBytes: number
  /** The leader epoch of the batch at `startOffset`; 0 if the history has no batch there. */
  readonly leaderEpoch: number
}

/** Reads directly from the store. */
export function directAccess(store: ObjectStore, { signal }: RequestOptions = {}): HistoryAccess {
  return {
    store,
    signal,
    loadPage: withLastPageCache((page) => readPage(store, page, { signal })),
    loadBlock: async (object, index) => (await readBlocks(store, object, index, index + 1, { signal }))[0]!,
  }
}

/** Returns the first record in the range whose timestamp is at least `timestampMs`; null if there is none. */
export async function findOffsetForTime(
  access: HistoryAccess,
  history: History,
  range: OffsetRange,
  timestampMs: number,
): Promise<TimeHit | null> {
  const options = { fromOffset: range.startOffset, endOffset: range.endOffset, minTimestamp: timestampMs }
  for await (const object of walkObjects(history, access.loadPage, options)) {
    for await (const { bytes, position, header } of batchesOf(access, object, range, timestampMs)) {
      const hit = (await recordTimes(access, bytes, position, header)).find(
        ({ offset, timestamp }) => timestamp >= timestampMs && offset >= range.startOffset && offset < range.endOffset,
      )
      if (hit !== undefined) return { ...hit, leaderEpoch: header.leaderEpoch }
    }
  }
  return null
}

/** Returns the greatest timestamp of the records in the range; -1 if there is none. */
export async function findGreatestTimestamp(
  access: HistoryAccess,
  history: History,
  range: OffsetRange,
): Promise<number> {
  const isInside = (start: number, end: number): boolean => start >= range.startOffset && end <= range.endOffset
  let greatest = -1
  // Entries inside the range come first, because their maximum usually makes it unnecessary to read those at its edges.
  const atEdges: History['entries'][number][] = []
  for (const entry of history.entries) {
    if (entry.endOffset <= range.startOffset || entry.startOffset >= range.endOffset) continue
    if (entry.maxTimestamp === undefined || !isInside(entry.startOffset, entry.endOffset)) atEdges.push(entry)
    else greatest = Math.max(greatest, entry.maxTimestamp)
  }
  for (const entry of atEdges) {
    if (entry.maxTimestamp !== undefined && entry.maxTimestamp <= greatest) continue
    if (isPage(entry)) {
      const entries = await access.loadPage(entry)
      greatest = Math.max(greatest, await findGreatestTimestamp(access, { ...history, entries }, range))
      continue
    }
    for await (const { bytes, position, header } of batchesOf(access, entry, range, greatest + 1)) {
      if (isInside(header.baseOffset, header.lastOffset + 1)) {
        greatest = Math.max(greatest, header.maxTimestamp)
        continue
      }
      for (const { offset, timestamp } of await recordTimes(access, bytes, position, header)) {
        if (isInside(offset, offset + 1)) greatest = Math.max(greatest, timestamp)
      }
    }
  }
  return greatest
}

/**
 * Divides the range into contiguous splits of about `targetBytes`, at the starts of blocks or objects.
 * @param targetBytes 0 for a single split.
 */
export async function splitHistory(
  access: HistoryAccess,
  history: History,
  range: OffsetRange,
  targetBytes: number,
): Promise<HistorySplit[]> {
  if (range.startOffset >= range.endOffset) return []
  const splits: HistorySplit[] = []
  let open = {
    startOffset: range.startOffset,
    sizeBytes: 0,
    leaderEpoch: await epochAt(access, history, range.startOffset),
  }
  const options = { fromOffset: range.startOffset, endOffset: range.endOffset }
  for await (const object of walkObjects(history, access.loadPage, options)) {
    const cuts = object.blocks ?? [[object.startOffset, object.bytes] as const]
    for (const [index, [startOffset, bytes, , leaderEpoch]] of cuts.entries()) {
      if (startOffset >= range.endOffset) break
      if ((cuts[index + 1]?.[0] ?? object.endOffset) <= range.startOffset) continue
      if (targetBytes > 0 && open.sizeBytes >= targetBytes) {
        splits.push({ ...open, endOffset: startOffset })
        open = { startOffset, sizeBytes: 0, leaderEpoch: leaderEpoch ?? (await firstEpochOf(access, object)) }
      }
      open.sizeBytes += bytes
    }
  }
  return [...splits, { ...open, endOffset: range.endOffset }]
}

/** Returns the leader epoch of the batch at `offset`; 0 if the history has no batch there. */
async function epochAt(access: HistoryAccess, history: History, offset: number): Promise<number> {
  const range = { startOffset: offset, endOffset: offset + 1 }
  for await (const object of walkObjects(history, access.loadPage, { fromOffset: offset, endOffset: offset + 1 })) {
    const block = object.blocks?.find(([startOffset]) => startOffset === offset)
    if (block !== undefined) return block[3]
    if (object.startOffset === offset) return await firstEpochOf(access, object)
    for await (const { header } of batchesOf(access, object, range, Number.NEGATIVE_INFINITY)) return header.leaderEpoch
  }
  return 0
}

async function firstEpochOf({ store, signal }: HistoryAccess, { key }: ReadableObject): Promise<number> {
  const header = await store.get(key, { range: { start: 0, length: RECORD_BATCH_OVERHEAD_BYTES }, signal })
  return readBatchHeader(header, 0).leaderEpoch
}

/** Yields the object's batches that overlap the range and have a timestamp of at least `minTimestamp`. */
async function* batchesOf(
  access: HistoryAccess,
  object: ReadableObject,
  range: OffsetRange,
  minTimestamp: number,
): AsyncGenerator<{ readonly bytes: Buffer; readonly position: number; readonly header: BatchHeader }> {
  for await (const bytes of piecesOf(access, object, range, minTimestamp)) {
    for (const { position, header } of iterateBatches(bytes)) {
      if (header.baseOffset >= range.endOffset) return
      if (header.lastOffset >= range.startOffset && header.maxTimestamp >= minTimestamp)
        yield { bytes, position, header }
    }
  }
}

async function* piecesOf(
  access: HistoryAccess,
  object: ReadableObject,
  range: OffsetRange,
  minTimestamp: number,
): AsyncGenerator<Buffer> {
  const { key, blocks, endOffset } = object
  if (blocks === undefined) return yield* await openVerifiedObject(access.store, object, { signal: access.signal })
  const blocked = { key, blocks, endOffset }
  for (let index = blockIndexAt(blocked, range.startOffset); index < blocks.length; index++) {
    const [startOffset, , maxTimestamp] = blocks[index]!
    if (startOffset >= range.endOffset) return
    const isWanted = maxTimestamp >= minTimestamp && blockEndOffset(blocked, index) > range.startOffset
    if (isWanted) yield await access.loadBlock(blocked, index)
  }
}

function recordTimes(
  { guardDecoding = (_, decode) => decode() }: HistoryAccess,
  bytes: Buffer,
  position: number,
  header: BatchHeader,
): Promise<Omit<TimeHit, 'leaderEpoch'>[]> {
  return guardDecoding(header, async () =>
    Array.from(await decodeBatch(bytes, position), ({ offset, timestamp }) => ({ offset, timestamp })),
  )
}
