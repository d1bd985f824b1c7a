/**
 * Reads a split from tiered history or a backup.
 *
 * A leader or a backup run may replace an object with a longer one, and delete the old one. An object therefore counts
 * as lost only if the latest manifest still names it.
 */
import { type HistoryPiece, isLostObject, readHistory } from '@stratalog/bucket'
import { StratalogError, type TopicPartition } from '@stratalog/proto'
import { iterateBatches } from '@stratalog/proto/records'
import { partitionError, rangeDeleted, sourceEndsEarly } from '../errors.ts'
import type { OffsetRange } from '../gap.ts'
import type { ReplaySplit } from '../manifest.ts'
import type { SourceCallOptions, SourceChunk, SourceReadOptions } from '../source.ts'
import type { Catalog, PartitionReference, StoredPartition } from './catalog.ts'

type LostPiece = Extract<HistoryPiece, { kind: 'lost' }>

export async function* readBucket(
  catalog: Catalog,
  split: ReplaySplit,
  options: SourceReadOptions,
): AsyncGenerator<SourceChunk, void, undefined> {
  const { signal, skipCorrupt } = options
  let stored = await catalog.partition(split, { signal })
  let position = options.fromOffset
  /** The last key for whose loss the latest manifest was read. */
  let recheckedKey: string | null = null
  const isReplaced = async ({ key }: LostPiece): Promise<boolean> => {
    if (key === recheckedKey) return false
    recheckedKey = key
    const newer = await findNewerVersion(catalog, split, stored, { signal })
    stored = newer ?? stored
    return newer !== null
  }
  reading: while (position < split.endOffset) {
    checkRange(split, position, stored)
    for await (const piece of piecesOf(stored, { startOffset: position, endOffset: split.endOffset }, options)) {
      if (piece.kind === 'batches') {
        const batches = [...iterateBatches(piece.bytes)]
        position = Math.max(position, batches.at(-1)!.header.lastOffset + 1)
        yield { bytes: piece.bytes, batches, nextOffset: position, file: null, corrupt: null }
        continue
      }
      if (await isReplaced(piece)) continue reading
      const startOffset = Math.max(position, piece.startOffset)
      const error = rangeLost(split, { startOffset, endOffset: piece.endOffset }, piece.error)
      if (!skipCorrupt) throw error
      yield emptyChunk(startOffset, null)
      position = Math.max(startOffset, piece.endOffset)
      yield emptyChunk(position, { startOffset, error })
    }
    position = Math.max(position, split.endOffset)
    yield emptyChunk(position, null)
  }
}

/** Returns the partition's latest version; null if it is still `stored`, or if its manifest is corrupt. */
export async function findNewerVersion(
  catalog: Catalog,
  reference: PartitionReference,
  stored: StoredPartition,
  options: SourceCallOptions,
): Promise<StoredPartition | null> {
  try {
    const latest = await catalog.refresh(reference, options)
    return latest.version === stored.version ? null : latest
  } catch (error) {
    if (!isLostObject(error)) throw error
    return null
  }
}

function checkRange(split: ReplaySplit, position: number, { history }: StoredPartition): void {
  if (position < history.startOffset) throw rangeDeleted(split, position, history.startOffset)
  if (split.endOffset <= history.endOffset) return
  const hint = 'The bucket or backup ends before the plan does: read from the cluster, or plan from this source.'
  throw sourceEndsEarly(split, split.endOffset, history.endOffset, hint)
}

/** Yields the range's pieces in offset order, including the ranges that the manifest itself records as lost. */
async function* piecesOf(
  { store, history, lostRanges }: StoredPartition,
  { startOffset, endOffset }: OffsetRange,
  { signal, prefetchBytes }: SourceReadOptions,
): AsyncGenerator<HistoryPiece, void, undefined> {
  let fromOffset = startOffset
  for (const lost of lostRanges) {
    if (lost.endOffset <= fromOffset || lost.startOffset >= endOffset) continue
    yield* readHistory(store, history, { fromOffset, endOffset: lost.startOffset, prefetchBytes, signal })
    const message = `the backup ${store.url} has no file for them, because a run skipped or dropped corrupt data`
    const error = new StratalogError('OBJECT_NOT_FOUND', message, { metadata: { url: store.url } })
    yield { kind: 'lost', key: '', ...lost, error }
    fromOffset = lost.endOffset
  }
  if (fromOffset < endOffset) yield* readHistory(store, history, { fromOffset, endOffset, prefetchBytes, signal })
}

function emptyChunk(nextOffset: number, corrupt: SourceChunk['corrupt']): SourceChunk {
  return { bytes: Buffer.alloc(0), batches: [], nextOffset, file: null, corrupt }
}

/** CORRUPT_MESSAGE. Metadata: `offset` and `endOffset` (exclusive), `reason`, and `file`, the object's URL. */
function rangeLost(partition: TopicPartition, range: OffsetRange, cause: StratalogError): StratalogError {
  const { startOffset, endOffset } = range
  const message = `offsets ${startOffset} to ${endOffset} of ${partition.topic}-${partition.partition} cannot be read: ${cause.message}`
  return partitionError('CORRUPT_MESSAGE', partition, message, {
    cause,
    hint: 'Restore the object from a copy, or skip it with skipCorrupt, which reports the skipped offsets.',
    metadata: {
      offset: String(startOffset),
      endOffset: String(endOffset),
      reason: cause.metadata['reason'] ?? 'missing',
      file: cause.metadata['url'] ?? '',
    },
  })
}
