/**
 * The catalog of one partition's history. docs/tiered-storage.md specifies the format. End offsets are exclusive, and
 * times are in ms since 1970.
 *
 * History holds what a reader of committed records sees. Offsets that lie between two batches belong to control batches
 * or aborted transactions.
 */
import type { Stamp } from './stamp.ts'

export const MANIFEST_FORMAT = 'stratalog-partition'
/** Later versions are rejected. */
export const MANIFEST_VERSION = 1

/**
 * About a MiB of whole batches: the unit of ranged reads. `startOffset` and `leaderEpoch` are those of its first batch.
 * The CRC-32C covers all its bytes, including the offsets and epochs that a batch's own CRC omits.
 */
export type Block = readonly [
  startOffset: number,
  bytes: number,
  maxTimestamp: number,
  leaderEpoch: number,
  crc: number,
]

/** The parts of an object's description that a reader needs. The files of a backup have no blocks. */
export interface ReadableObject {
  readonly key: string
  readonly startOffset: number
  readonly endOffset: number
  readonly bytes: number
  /** Of the first `bytes` bytes. */
  readonly sha256: string
  /** The greatest record timestamp; -1 if there is none. Absent if it is unknown. */
  readonly maxTimestamp?: number | undefined
  readonly blocks?: readonly Block[] | undefined
}

interface EntryTotals {
  readonly recordCount: number
  readonly maxTimestamp: number
  /** The time from which retention counts: the later of the newest record's timestamp and its arrival. */
  readonly newestMs: number
}

/** An object with record batches. */
export interface ObjectEntry extends Omit<ReadableObject, 'maxTimestamp'>, EntryTotals {
  readonly blocks: readonly Block[]
}

/** A page: a JSON object with entries of the next lower level. Offsets and totals are those of its entries. */
export interface PageEntry extends Omit<ReadableObject, 'maxTimestamp' | 'blocks'>, EntryTotals {
  /** 1 for a page of objects. */
  readonly level: number
}

export type Entry = ObjectEntry | PageEntry

/** An earlier manifest. A sweep deletes the keys that were already unreferenced in it; see sweep.ts. */
export interface Mark {
  readonly stamp: Stamp
  /** By the clock of its writer. */
  readonly writtenAtMs: number
}

/** The part of a fork's history that may be only in its origin's directory; see origin.ts. */
export interface Borrowing {
  /** The origin's directory in the bucket. */
  readonly directory: string
  /** Keys with a stamp up to this one are the origin's. */
  readonly stamp: Stamp
  /** Objects below this offset have been copied. */
  readonly startOffset: number
  readonly endOffset: number
}

/**
 * Marks the history of a compacted partition. Its replicas keep their whole logs, so a mirror serves only restores and
 * offline readers. Besides the latest record of each key, it may have records that compaction has since removed.
 */
export interface Mirror {
  /** When the history was last written from the start of the log. */
  readonly rewrittenAtMs: number
}

export interface PartitionIdentity {
  readonly clusterId: string
  /** The topic's name when the manifest was written. */
  readonly topic: string
  readonly topicId: string
  readonly partition: number
}

/** The records of a partition, as a manifest or a backup lists them. */
export interface History<Listed extends ReadableObject = ReadableObject> {
  /** Records below this offset are deleted, even if an entry still has them. */
  readonly startOffset: number
  readonly endOffset: number
  /** Ascending and disjoint. */
  readonly entries: readonly (Listed | PageEntry)[]
}

export interface Manifest extends PartitionIdentity, History<ObjectEntry> {
  readonly stamp: Stamp
  readonly writtenAtMs: number
  /** The leader epoch at `endOffset - 1`. */
  readonly endEpoch: number
  /** The end that clients see, which excludes trailing control batches. */
  readonly visibleEnd: number
  /** Totals of the objects that end above `startOffset`. */
  readonly bytes: number
  readonly objectCount: number
  readonly mark: Mark
  /** Present while a fork borrows objects. */
  readonly origin?: Borrowing | undefined
  /** Present if the partition was compacted when its history began. */
  readonly mirror?: Mirror | undefined
}

/** Identifies a confirmed manifest, with the figures that replicas need without reading it. */
export interface Pointer
  extends Pick<Manifest, 'stamp' | 'startOffset' | 'endOffset' | 'bytes' | 'objectCount' | 'mirror'> {
  /** Of the manifest's file. */
  readonly sha256: string
  /** The oldest object, which decides when retention is due; null if there is none. */
  readonly oldest: Pick<ObjectEntry, 'endOffset' | 'bytes' | 'newestMs'> | null
  /** The time from which the delay of the next sweep counts; null if there is nothing to sweep. */
  readonly sweepFromMs: number | null
  /** Present while a fork borrows objects. */
  readonly isBorrowing?: true | undefined
  /**
   * The history's last block, by which a replica recognizes a later manifest as a descendant, even if it has none of
   * the records on disk.
   */
  readonly lastBlock?: { readonly startOffset: number; readonly crc: number } | undefined
}

export function isPage(entry: ReadableObject | PageEntry): entry is PageEntry {
  return 'level' in entry
}

export function levelOf(entry: Entry): number {
  return isPage(entry) ? entry.level : 0
}
