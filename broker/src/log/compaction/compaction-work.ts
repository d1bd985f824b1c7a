/**
 * The CPU work of compaction: finds the last record of each key and removes the others from their batches.
 *
 * ```
 *  1. map      every batch of the dirty part: key -> last offset, until the map is full
 *  2. filter   every batch from the log start to the mapped end: removes a record if the map has a later one of its key,
 *              and merges batches that an earlier round has emptied
 * ```
 * Records of aborted transactions are removed and never supersede others. Batches are validated as on a read, because a
 * corrupt batch must not be rewritten with a valid CRC. Records without a key are kept, as are batches whose records
 * cannot be decoded. No I/O. Runs in a worker thread in production (compaction-thread.ts), and inline in simulations.
 */
import { isStratalogError } from '@stratalog/proto'
import {
  AbortedBatches,
  type AbortedTransaction,
  baseOffsetOf,
  decodeBatchSync,
  filterBatch,
  isControl,
  lastOffsetOf,
  leaderEpochOf,
  recordCountOf,
  sizeOf,
} from '@stratalog/proto/records'
import { findBatchFault } from '@stratalog/proto/segment-files'
import { KeyMap, MEMORY_BYTES_PER_KEY } from './compaction-key-map.ts'
import { BatchMerger, type MergedRun } from './compaction-merge.ts'

/** Consecutive whole batches. */
export interface CompactionChunk {
  readonly bytes: Buffer
  /** Base offset of the first batch. */
  readonly baseOffset: number
  /** The first batch has this leader epoch or a later one; 0 if unknown. */
  readonly minEpoch: number
  /** Aborted transactions, whose records are removed and supersede no others. Default none. */
  readonly aborted?: readonly AbortedTransaction[]
}

export interface RoundStart {
  /** Number of offsets in the dirty part, which is an upper bound on its keys. */
  readonly offsetCount: number
  /** Size limit of the key map, exceeded only if the keys of a single batch need more. */
  readonly mapBytesMax: number
  /** Base offsets of the batches that the producer state tracks, which are never merged. Default none. */
  readonly trackedBaseOffsets?: ReadonlySet<number>
}

export interface MappedChunk {
  /** End of the mapped part (exclusive). */
  readonly mappedEnd: number
  /** Whether mapping stopped because the next batch did not fit. */
  readonly isFull: boolean
}

export interface FilterRequest extends CompactionChunk {
  /** Batches at or above this offset stay unchanged. */
  readonly end: number
  /** Tombstones below this offset are removed even if no later record supersedes them; 0 removes none. */
  readonly tombstonesEnd: number
  /** Empty batches below this offset are merged; 0 merges none. */
  readonly mergeEnd: number
}

export interface FilteredChunk {
  /** Null if nothing was removed or merged. */
  readonly bytes: Buffer | null
  readonly removedCount: number
  /** Remaining tombstones. */
  readonly tombstoneCount: number
}

export class ChunkFault extends Error {
  override readonly name = 'ChunkFault'
  readonly offset: number
  /** Position of the batch in the chunk, in bytes. */
  readonly at: number
  readonly reason: string

  constructor(offset: number, at: number, reason: string) {
    super(`the batch at offset ${offset} is corrupt: ${reason}`)
    this.offset = offset
    this.at = at
    this.reason = reason
  }
}

/**
 * Does the CPU work of one round at a time. A round calls `begin`, then `map` for each chunk of the dirty part, then
 * `filter` for each chunk of the log, then `end`.
 * Errors: {@link ChunkFault} for a corrupt batch.
 */
export interface CompactionEngine {
  begin(start: RoundStart): void | Promise<void>
  map(chunk: CompactionChunk): MappedChunk | Promise<MappedChunk>
  filter(request: FilterRequest): FilteredChunk | Promise<FilteredChunk>
  /** Frees the map. */
  end(): void | Promise<void>
}

/** An engine that runs on the calling thread. */
export class InlineCompactionEngine implements CompactionEngine {
  #map: KeyMap | null = null
  #merger = new BatchMerger(NO_OFFSETS)

  begin({ offsetCount, mapBytesMax, trackedBaseOffsets = NO_OFFSETS }: RoundStart): void {
    this.#merger = new BatchMerger(trackedBaseOffsets)
    this.#map = new KeyMap(Math.min(offsetCount, Math.floor(mapBytesMax / MEMORY_BYTES_PER_KEY)))
  }

  map(chunk: CompactionChunk): MappedChunk {
    let mappedEnd = chunk.baseOffset
    const aborted = new AbortedBatches(chunk.aborted ?? [])
    for (const at of checkedBatches(chunk)) {
      const hasRecords = !isControl(chunk.bytes, at) && !aborted.has(chunk.bytes, at)
      const keyed = hasRecords ? keyedRecords(chunk.bytes, at) : []
      if (!this.#ensureCapacity(keyed.length)) return { mappedEnd, isFull: true }
      for (const { key, offset } of keyed) this.#map!.put(key, offset)
      mappedEnd = lastOffsetOf(chunk.bytes, at) + 1
    }
    return { mappedEnd, isFull: false }
  }

  filter(request: FilterRequest): FilteredChunk {
    const counts = { removedCount: 0, tombstoneCount: 0 }
    const { bytes, end, mergeEnd } = request
    const parts: Buffer[] = []
    let pendingCopyStart = 0
    const replace = (run: MergedRun | null): void => {
      if (run === null) return
      parts.push(bytes.subarray(pendingCopyStart, run.from), run.batch)
      pendingCopyStart = run.to
    }
    const aborted = new AbortedBatches(request.aborted ?? [])
    for (const at of checkedBatches(request)) {
      if (baseOffsetOf(bytes, at) >= end) break
      if (mergeEnd > 0) replace(this.#merger.add(bytes, at, mergeEnd))
      if (isControl(bytes, at)) continue
      const batch = aborted.has(bytes, at) ? withoutRecords(bytes, at, counts) : this.#filterBatch(request, at, counts)
      if (batch !== null) replace({ from: at, to: at + sizeOf(bytes, at), batch })
    }
    replace(this.#merger.finish(bytes))
    if (parts.length === 0) return { bytes: null, ...counts }
    parts.push(bytes.subarray(pendingCopyStart))
    return { bytes: Buffer.concat(parts), ...counts }
  }

  end(): void {
    this.#map = null
  }

  /** Returns whether the map can hold `keyCount` more keys. An empty map that is too small is enlarged first. */
  #ensureCapacity(keyCount: number): boolean {
    const map = this.#map!
    if (map.keyCount + keyCount <= map.keyCountMax) return true
    if (map.keyCount > 0) return false
    this.#map = new KeyMap(keyCount)
    return true
  }

  #filterBatch(
    { bytes, tombstonesEnd }: FilterRequest,
    at: number,
    counts: { removedCount: number; tombstoneCount: number },
  ): Buffer | null {
    const map = this.#map!
    let removedCount = 0
    let tombstoneCount = 0
    let hasRemovedTombstones = false
    const filtered = unlessUnreadable(() =>
      filterBatch(
        bytes,
        at,
        (record) => {
          const { key, isTombstone, offset } = record
          const isSuperseded = key !== null && map.get(key) > offset
          const isExpired = key !== null && isTombstone && offset < tombstonesEnd
          if (!isSuperseded && isExpired) hasRemovedTombstones = true
          if (isSuperseded || isExpired) removedCount++
          else if (key !== null && isTombstone) tombstoneCount++
          return !isSuperseded && !isExpired
        },
        { hasRemovedTombstones: () => hasRemovedTombstones },
      ),
    )
    if (filtered === UNREADABLE) return null
    counts.removedCount += removedCount
    counts.tombstoneCount += tombstoneCount
    return filtered
  }
}

/**
 * Removes all records from a batch of an aborted transaction. Returns null if the batch has no records or they cannot
 * be decoded.
 */
function withoutRecords(bytes: Buffer, at: number, counts: { removedCount: number }): Buffer | null {
  const filtered = unlessUnreadable(() => filterBatch(bytes, at, () => false))
  if (filtered === UNREADABLE || filtered === null) return null
  counts.removedCount += recordCountOf(bytes, at)
  return filtered
}

const NO_OFFSETS: ReadonlySet<number> = new Set()

const UNREADABLE = Symbol('a batch whose records cannot be read')

/** Validates the batches in order, and yields each batch's byte position in the chunk. */
export function* checkedBatches({ bytes, baseOffset, minEpoch }: CompactionChunk): Generator<number, void, undefined> {
  let expectedOffset = baseOffset
  let epoch = minEpoch
  for (let at = 0; at < bytes.length; at += sizeOf(bytes, at)) {
    const fault = findBatchFault(bytes, at, sizeOf(bytes, at), expectedOffset, epoch)
    if (fault !== null) throw new ChunkFault(expectedOffset, at, fault)
    yield at
    expectedOffset = lastOffsetOf(bytes, at) + 1
    epoch = leaderEpochOf(bytes, at)
  }
}

/** Records with keys; none if the batch cannot be decoded. */
function keyedRecords(bytes: Buffer, at: number): readonly { readonly key: Buffer; readonly offset: number }[] {
  const records = unlessUnreadable(() => {
    const found: { key: Buffer; offset: number }[] = []
    decodeBatchSync(bytes, at).forEach(({ key, offset }) => {
      if (key !== null) found.push({ key, offset })
    })
    return found
  })
  return records === UNREADABLE ? [] : records
}

/**
 * Runs `decode`, and returns UNREADABLE if it fails. The CRC is valid, so a decoding error means that the producer sent
 * bytes that are not records.
 */
function unlessUnreadable<T>(decode: () => T): T | typeof UNREADABLE {
  try {
    return decode()
  } catch (error) {
    if (isStratalogError(error)) return UNREADABLE
    throw error
  }
}
