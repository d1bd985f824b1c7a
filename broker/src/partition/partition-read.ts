/** The result of reading a partition, and the filters that the read paths share. */
import { isStratalogError, type Offset } from '@stratalog/proto'
import { baseOffsetOf, filterBatch, sizeOf } from '@stratalog/proto/records'

/** A download from the bucket that is queued or in flight. */
export interface PendingLoad {
  readonly isDone: boolean
  /** Resolves when the download has succeeded or failed. */
  readonly done: Promise<void>
}

/** Where the batches of a read come from. A read that returns a pending load is empty, and must be repeated after it. */
export type ReadSource = 'disk' | 'bucket' | PendingLoad

export class PartitionRead {
  /** Whole data batches in order, one or more per chunk; empty if nothing more is committed. Must not be modified. */
  readonly chunks: readonly Buffer[]
  readonly sizeBytes: number
  /** The offset to continue from, after the returned batches and any hidden ones that follow. */
  readonly nextOffset: number
  readonly source: ReadSource

  constructor(chunks: readonly Buffer[], nextOffset: number, source: ReadSource = 'disk') {
    this.chunks = chunks
    this.nextOffset = nextOffset
    this.source = source
    this.sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0)
  }

  /** The batches in one buffer, copied if there are several chunks; null if there are none. */
  get bytes(): Buffer | null {
    if (this.chunks.length === 0) return null
    return this.chunks.length === 1 ? this.chunks[0]! : Buffer.concat(this.chunks)
  }
}

/** Removes records below `readableFrom`. Only the first batch can contain any. */
export function withoutDeleted(read: PartitionRead, readableFrom: Offset): PartitionRead {
  const first = read.chunks[0]!
  if (baseOffsetOf(first, 0) >= readableFrom) return read
  const trimmedBatch = trimFirstBatch(first, readableFrom)
  if (trimmedBatch === null) return read
  const remainingChunks = [first.subarray(sizeOf(first, 0)), ...read.chunks.slice(1)].filter(({ length }) => length > 0)
  return new PartitionRead([trimmedBatch, ...remainingChunks], read.nextOffset, read.source)
}

/**
 * The first batch without its deleted records. Null if it has no deleted records or cannot be decoded; it is then
 * served unchanged.
 */
function trimFirstBatch(chunk: Buffer, readableFrom: Offset): Buffer | null {
  try {
    return filterBatch(chunk, 0, ({ offset }) => offset >= readableFrom)
  } catch (error) {
    if (isStratalogError(error)) return null
    throw error
  }
}

/** The batches that `isVisible` accepts, in as few contiguous slices as possible. */
export function visibleSlicesOf(
  chunks: readonly Buffer[],
  isVisible: (chunk: Buffer, at: number) => boolean,
): Buffer[] {
  const pieces: Buffer[] = []
  for (const chunk of chunks) {
    let start = 0
    let at = 0
    while (at < chunk.length) {
      const end = at + sizeOf(chunk, at)
      if (!isVisible(chunk, at)) {
        if (at > start) pieces.push(chunk.subarray(start, at))
        start = end
      }
      at = end
    }
    if (start === 0) pieces.push(chunk)
    else if (at > start) pieces.push(chunk.subarray(start))
  }
  return pieces
}
