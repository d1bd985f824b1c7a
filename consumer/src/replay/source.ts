/**
 * The interface of a replay's sources: a cluster, a directory of segment files, or a bucket. A replay divides each
 * partition into splits, which are offset ranges that can be read independently.
 */
import type { StratalogError, TopicPartition } from '@stratalog/proto'
import type { BatchView } from '@stratalog/proto/records'
import type { Isolation } from '../isolation.ts'
import type { SourceAccess } from './cluster/source-access.ts'
import type { OffsetRange } from './gap.ts'
import type { ReplayArchive, ReplayHost, ReplaySplit } from './manifest.ts'
import type { SourceSchemas } from './schemas/source-schemas.ts'

/** A plain JSON description from which the same source can be opened in a worker thread or on another host. */
export type ReplaySourceSpec =
  | {
      readonly kind: 'cluster'
      /** `HOST:PORT` of the brokers to connect to first. */
      readonly bootstrap: readonly string[]
      readonly clientId: string
      readonly connectTimeoutMs: number
      readonly requestTimeoutMs: number
      readonly receiveMessageBytesMax: number
      readonly readFrom: 'leader' | 'any'
      readonly rack?: string | undefined
      /** Default: committed. */
      readonly isolation?: Isolation | undefined
      readonly retryTimeoutMs: number
      readonly stallTimeoutMs: number
    }
  /** `unsafeToLogEnd` also reads the batches that the broker has not recorded as committed. */
  | { readonly kind: 'folder'; readonly dir: string; readonly unsafeToLogEnd: boolean }
  /** The fields are the arguments of `bucketSource`. `credentials` names the source of the keys, never the keys. */
  | {
      readonly kind: 'bucket'
      readonly url: string
      readonly endpoint?: string | undefined
      readonly region?: string | undefined
      readonly credentials?: string | undefined
      readonly addressing?: 'auto' | 'path' | 'virtual-hosted' | undefined
      readonly clusterId?: string | undefined
      readonly retryTimeoutMs: number
    }

export interface SourceTopic {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  /** Ascending; a directory or a bucket may hold only some of the topic's partitions. */
  readonly partitions: readonly number[]
  /** Set by a bucket source. */
  readonly archive?: ReplayArchive | undefined
}

/** The currently readable range of a partition. */
export interface SourceBounds {
  readonly logStartOffset: number
  /** End of the last committed record (exclusive), as far as the source knows. */
  readonly visibleEnd: number
  /** Set if it is above `visibleEnd`: the offsets between the two will never have a record that the source returns. */
  readonly stableEnd?: number
}

/** Offsets that a partition has or may have, and that the source does not return. */
export interface Omission extends TopicPartition, OffsetRange {
  /** `head` and `tail` lie before and after the partition's bounds. */
  readonly kind: 'partition' | 'head' | 'tail'
  /** How long a tail may take to become readable. */
  readonly waitMs?: number
  readonly reason: string
  readonly hint: string
}

/** A topic's own settings, and those that it inherits, as far as the source knows them. */
export interface SourceSettings {
  readonly configs: Readonly<Record<string, string>>
  readonly inheritedConfigs: Readonly<Record<string, string>>
}

/** The start of a batch, where a split may begin. */
export interface SplitPoint {
  readonly offset: number
  /** Bytes of batches up to the next point or the end of the range. */
  readonly bytes: number
  /** `null` if it is unknown. */
  readonly leaderEpoch: number | null
}

/** How a range can be divided into splits. */
export interface SourceRange {
  /** Ascending; the first is the start of the range. Empty only when all files of the range are missing. */
  readonly points: readonly SplitPoint[]
  /** The brokers that hold the range; empty unless the source is a cluster. */
  readonly hosts: readonly ReplayHost[]
  /** No batch in the range has a later leader epoch. Default: unknown. */
  readonly leaderEpochMax?: number | undefined
  /** Parts of the range whose files are missing, ascending. */
  readonly missing?: readonly OffsetRange[] | undefined
  /** See `ReplaySplit.manifestKey`. */
  readonly manifestKey?: string | undefined
}

export interface PartitionOffsetRange extends TopicPartition {
  readonly topicId: string
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
  readonly period?: ReplaySplit['period']
}

export interface SourceCallOptions {
  readonly signal?: AbortSignal | undefined
}

/** Consecutive complete batches, as stored. The reader owns the bytes; the source does not reuse them. */
export interface SourceChunk {
  readonly bytes: Buffer
  /** Complete batches with a valid CRC, in order. The first may start before the requested offset. May be empty. */
  readonly batches: readonly BatchView[]
  /** End offset of the chunk, including omitted batches. It never decreases from one chunk to the next. */
  readonly nextOffset: number
  /** The segment file that `bytes` was read from, and the byte position in that file; `null` for other sources. */
  readonly file: { readonly path: string; readonly position: number } | null
  /** Set if corruption from `startOffset` to `nextOffset` was skipped; `batches` is then empty. */
  readonly corrupt: { readonly startOffset: number; readonly error: StratalogError } | null
}

export interface SourceReadOptions extends SourceCallOptions {
  /** The split's start, or a later offset. */
  readonly fromOffset: number
  /** Skips corruption and reports it as a chunk without batches, instead of throwing. */
  readonly skipCorrupt: boolean
  /** Bytes to read ahead. At least one batch is read, whatever its size. */
  readonly prefetchBytes: number
}

export interface ReplaySource extends AsyncDisposable {
  readonly kind: 'cluster' | 'folder' | 'bucket'
  readonly spec: ReplaySourceSpec
  /** Returns the secrets that other threads need in addition to `spec`. They must not be persisted. */
  access?(): SourceAccess
  /** Returns the schemas that the source's records name; null if it has none, such as a directory without the registry. */
  schemas?(options?: SourceCallOptions): Promise<SourceSchemas | null>
  /** Returns the cluster id; `null` if it is unknown. */
  clusterId(options?: SourceCallOptions): Promise<string | null>
  /** Returns the names of the topics, including internal ones, in any order. A name may be repeated. */
  topicNames?(options?: SourceCallOptions): Promise<string[]>
  /**
   * Returns a topic's id and partitions. A bucket source also accepts the topic id as `name`.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION.
   */
  topic(name: string, options?: SourceCallOptions): Promise<SourceTopic>
  /** Returns null if the source does not have the topic's settings. */
  settings?(topic: Pick<SourceTopic, 'topic' | 'topicId'>, options?: SourceCallOptions): Promise<SourceSettings | null>
  /** Returns the partitions of a topic that the source lacks, and what it lacks of the `selected` ones. */
  omissions?(topic: SourceTopic, selected: readonly number[], options?: SourceCallOptions): Promise<Omission[]>
  /** Returns the bounds in the order of `partitions`, as close to a single point in time as possible. */
  bounds(partitions: readonly TopicPartition[], options?: SourceCallOptions): Promise<SourceBounds[]>
  /** Returns, for each query in order, the first offset with this timestamp (ms) or a later one; `null` for none. */
  offsetsForTime(
    queries: readonly (TopicPartition & { readonly timestampMs: number })[],
    options?: SourceCallOptions,
  ): Promise<(number | null)[]>
  /**
   * Returns a group's committed offsets, in the order of the partitions; `null` for none. Errors: INVALID_REQUEST from
   * a data directory or tiered history.
   */
  committedOffsets(
    groupId: string,
    partitions: readonly TopicPartition[],
    options?: SourceCallOptions,
  ): Promise<(number | null)[]>
  /**
   * Returns the points at which a range can be split, about every `targetBytes`. Errors: UNKNOWN_TOPIC_ID if the topic
   * was re-created.
   */
  range(range: PartitionOffsetRange, targetBytes: number, options?: SourceCallOptions): Promise<SourceRange>
  /**
   * Yields the batches of `[fromOffset, split.endOffset)` in order. They are complete and have valid CRCs. Reading
   * continues across leader changes.
   * Errors: UNKNOWN_TOPIC_ID if the topic was re-created; UNKNOWN_TOPIC_OR_PARTITION; OFFSET_OUT_OF_RANGE if the range
   * was deleted, with `logStartOffset` in its metadata; CORRUPT_MESSAGE with the topic and partition, and with the
   * offset, file and position in its metadata.
   */
  read(split: ReplaySplit, options: SourceReadOptions): AsyncIterable<SourceChunk>
}

/** A chunk without records, which moves the read to `nextOffset`. */
export function emptyChunk<Corrupt extends SourceChunk['corrupt']>(
  nextOffset: number,
  corrupt: Corrupt,
): SourceChunk & { readonly corrupt: Corrupt } {
  return { bytes: Buffer.alloc(0), batches: [], nextOffset, file: null, corrupt }
}
