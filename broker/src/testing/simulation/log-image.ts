/**
 * An in-memory list (the *image*) of the batches in a partition directory, read directly from its segment files.
 *
 * The image is updated incrementally as files grow, and is rebuilt if bytes were truncated or changed. It reads one of
 * two layers: `durable` is the data that is sure to survive a power loss, and `content` is the data that a reader sees.
 * durable-log.ts adds the journal to the first.
 */
import { basename, join } from 'node:path'
import { invariant, isStratalogError } from '@stratalog/proto'
import {
  baseOffsetOf,
  baseSequenceOf,
  isControl,
  isTransactional,
  lastOffsetOf,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
  sizeOf,
  transactionMarkerIn,
} from '@stratalog/proto/records'
import type { FakeInode } from '../disk/fake-disk.ts'
import type { FakeFileSystem } from '../disk/fake-file-system.ts'

/** The batch fields that the checks need. */
export interface BatchInfo {
  readonly base: number
  /** The offset after the batch's last record. */
  readonly end: number
  readonly epoch: number
  /** Checksum that the batch carries; it covers everything that a producer sent. */
  readonly crc: number
  readonly isControl: boolean
  readonly isTransactional: boolean
  /** Null unless the batch is a transaction marker. */
  readonly outcome: 'commit' | 'abort' | null
  readonly producerId: number | null
  readonly producerEpoch: number | null
  readonly baseSequence: number | null
  readonly recordCount: number
  readonly maxTimestamp: number
  readonly sizeBytes: number
}

const CRC_POSITION = 17
const HEADER_BYTES = 61

/** Reads a batch's header. */
export function readBatchInfo(bytes: Buffer, position: number): BatchInfo {
  return {
    base: baseOffsetOf(bytes, position),
    end: lastOffsetOf(bytes, position) + 1,
    epoch: leaderEpochOf(bytes, position),
    crc: bytes.readUInt32BE(position + CRC_POSITION),
    isControl: isControl(bytes, position),
    isTransactional: isTransactional(bytes, position),
    outcome: outcomeOf(bytes, position),
    producerId: producerIdOf(bytes, position),
    producerEpoch: producerEpochOf(bytes, position),
    baseSequence: baseSequenceOf(bytes, position),
    recordCount: recordCountOf(bytes, position),
    maxTimestamp: maxTimestampOf(bytes, position),
    sizeBytes: sizeOf(bytes, position),
  }
}

/** Reads the headers of whole, consecutive batches. */
export function readBatchInfos(bytes: Buffer): BatchInfo[] {
  const batches: BatchInfo[] = []
  for (let at = 0; at < bytes.length; at += sizeOf(bytes, at)) batches.push(readBatchInfo(bytes, at))
  return batches
}

function outcomeOf(bytes: Buffer, position: number): BatchInfo['outcome'] {
  try {
    const marker = transactionMarkerIn(bytes, position)
    return marker === null ? null : marker.isCommit ? 'commit' : 'abort'
  } catch (error) {
    // The batch was corrupted deliberately.
    if (isStratalogError(error)) return null
    throw error
  }
}

interface SegmentFile {
  readonly path: string
  readonly inode: FakeInode
  /** The inode's `rewriteCount` when the file was found. It changes if bytes are truncated or overwritten. */
  readonly rewriteCount: number
  /** The byte position up to which the file has been read. */
  position: number
}

/** The batches of a log, as of its last refresh. */
export class BatchList {
  /** The batches in offset order. There are no gaps unless the log is corrupt. */
  readonly batches: BatchInfo[] = []

  /** Exclusive end of the log; 0 when there is none. */
  get end(): number {
    return this.batches.at(-1)?.end ?? 0
  }

  /** The batch that begins at that offset. */
  batchAt(base: number): BatchInfo | null {
    const at = this.indexAt(base)
    const batch = this.batches[at]
    return batch !== undefined && batch.base === base ? batch : null
  }

  /** Index of the first batch that ends after `offset`. */
  indexAt(offset: number): number {
    let low = 0
    let high = this.batches.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.batches[middle]!.end <= offset) low = middle + 1
      else high = middle
    }
    return low
  }
}

export class LogImage extends BatchList {
  readonly directory: string
  /** Incremented whenever {@link batches} is rebuilt, because bytes were truncated, changed or removed. */
  rebuildCount = 0
  readonly #fileSystem: FakeFileSystem
  readonly #layer: 'content' | 'durable'
  #files: SegmentFile[] = []
  /** The directory's count of changed file names at the last scan; -1 forces a new scan. */
  #nameChangeCount = -1

  constructor(fileSystem: FakeFileSystem, directory: string, layer: 'content' | 'durable') {
    super()
    this.#fileSystem = fileSystem
    this.directory = directory
    this.#layer = layer
  }

  /** The base offset of the first segment; 0 when there is none. Call {@link refresh} first. */
  get start(): number {
    const [first] = this.#files
    return first === undefined ? 0 : Number.parseInt(basename(first.path), 10)
  }

  /** Whether this is an image of `fileSystem`. A crash creates a new file system. */
  isOf(fileSystem: FakeFileSystem): boolean {
    return this.#fileSystem === fileSystem
  }

  /** Reads new batches. */
  refresh(): void {
    if (!this.#hasOnlyGrown()) {
      this.rebuildCount++
      this.#files = []
      this.#nameChangeCount = -1
      this.batches.length = 0
    }
    this.#findFiles()
    for (const file of this.#files.slice(
      Math.max(
        0,
        this.#files.findLastIndex((each) => each.position > 0),
      ),
    )) {
      this.#read(file)
    }
  }

  #hasOnlyGrown(): boolean {
    return this.#files.every(
      ({ path, inode, rewriteCount }) => inode.rewriteCount === rewriteCount && this.#fileSystem.inode(path) === inode,
    )
  }

  #findFiles(): void {
    const nameChangeCount = this.#fileSystem.entryChangeCountIn(this.directory)
    if (this.#nameChangeCount === nameChangeCount) return
    this.#nameChangeCount = nameChangeCount
    const known = new Set(this.#files.map(({ path }) => path))
    for (const name of this.#fileSystem.namesIn(this.directory)) {
      const path = join(this.directory, name)
      if (!name.endsWith('.log') || known.has(path)) continue
      if (this.#layer === 'durable' && !this.#fileSystem.isEntryDurable(path)) {
        // A sync can make this name durable without changing the count, so scan the directory again next time.
        this.#nameChangeCount = -1
        continue
      }
      const inode = this.#fileSystem.inode(path)
      invariant(inode !== null, () => `${path} is not a file`)
      this.#files.push({ path, inode, rewriteCount: inode.rewriteCount, position: 0 })
    }
  }

  #read(file: SegmentFile): void {
    const bytes = this.#layer === 'durable' ? file.inode.durable : file.inode.content
    for (;;) {
      const batch = wholeBatchAt(bytes, file.position)
      if (batch === null || batch.base < this.end) return
      this.batches.push(batch)
      file.position += batch.sizeBytes
    }
  }
}

/** Reads the headers of consecutive batches, up to the first that is torn or corrupt. */
export function readWholeBatches(bytes: Buffer): BatchInfo[] {
  const batches: BatchInfo[] = []
  for (let at = 0, batch = wholeBatchAt(bytes, at); batch !== null; batch = wholeBatchAt(bytes, at)) {
    batches.push(batch)
    at += batch.sizeBytes
  }
  return batches
}

function wholeBatchAt(bytes: Buffer, position: number): BatchInfo | null {
  if (position + HEADER_BYTES > bytes.length) return null
  const size = sizeOf(bytes, position)
  return size < HEADER_BYTES || position + size > bytes.length ? null : readBatchInfoUnlessCorrupt(bytes, position)
}

/** A flipped bit can make a header unreadable. */
function readBatchInfoUnlessCorrupt(bytes: Buffer, position: number): BatchInfo | null {
  try {
    return readBatchInfo(bytes, position)
  } catch (error) {
    if (isStratalogError(error, 'CORRUPT_MESSAGE')) return null
    throw error
  }
}
