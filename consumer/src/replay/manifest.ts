/**
 * The manifest is the plan of a replay: which records to read, and in which splits. It is plain JSON, so that it can be
 * saved, compared, run again and sent to other hosts. End offsets are exclusive, offsets are 0..2^53-1, and topic ids
 * are 32 hexadecimal digits.
 *
 * Invariant: a partition's splits cover its `[startOffset, endOffset)` in order, without gaps or overlaps. An empty
 * range has no splits.
 * Invariant: a split begins and ends at batch boundaries, except at the edges of the partition's range.
 */

export const REPLAY_MANIFEST_FORMAT = 'stratalog-replay'
/** Manifests of later versions are rejected. */
export const REPLAY_MANIFEST_VERSION = 1

export interface ReplayManifest {
  readonly format: typeof REPLAY_MANIFEST_FORMAT
  readonly version: typeof REPLAY_MANIFEST_VERSION
  /**
   * A hash (32 hexadecimal digits) of the topics' ids and ranges and the splits' bounds, including the end of their
   * period. Plans with the same id read the same splits. Hosts, sizes and the planning time do not affect it.
   */
  readonly id: string
  /** The source cluster's id; `null` if the source directory does not record it. */
  readonly clusterId: string | null
  /** ms since 1970. */
  readonly createdAtMs: number
  /** The requested start in words, such as `earliest` or `7d ago`. `to` is the requested end. */
  readonly from: string
  readonly to: string
  /** Sorted by name. */
  readonly topics: readonly ReplayTopic[]
  /** Sorted by topic, partition and offset. */
  readonly splits: readonly ReplaySplit[]
}

export interface ReplayTopic {
  readonly topic: string
  readonly topicId: string
  /** Sorted by partition number. */
  readonly partitions: readonly ReplayPartition[]
  /** Present if the topic was planned from a bucket or a backup. */
  readonly archive?: ReplayArchive
}

/** A copy of a topic outside its cluster. It ends before the topic's log does: it lacks the newest records. */
export interface ReplayArchive {
  readonly kind: 'tiered' | 'backup'
  /** The time of the latest upload or backup run, in ms since 1970; `null` if no backup run has completed. */
  readonly writtenAtMs: number | null
}

export interface ReplayPartition {
  readonly partition: number
  readonly startOffset: number
  /** Equal to `startOffset` for an empty range. */
  readonly endOffset: number
  /** Set if the offsets from `endOffset` up to this one are known to have no records, such as those of control batches. */
  readonly stableEnd?: number
  /** The leader epochs at the starts of the range's splits, as far as the plan knows them. In offset order. */
  readonly leaderEpochs: readonly ReplayEpoch[]
  /** Approximate size in segment files. */
  readonly bytes: number
}

/** The batch that holds `startOffset` was written by the leader of this epoch. */
export interface ReplayEpoch {
  readonly leaderEpoch: number
  readonly startOffset: number
}

/**
 * A range of one partition that one reader processes. It is self-contained, so the reader does not need the manifest.
 */
export interface ReplaySplit {
  /**
   * `<topic>/<partition>/<start>-<end>`, with offsets padded to 20 digits. It is unique within a manifest, and the same
   * range has the same id in every plan.
   */
  readonly id: string
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly startOffset: number
  readonly endOffset: number
  /** Set if the plan has a time bound. Only the records of this period, in ms since 1970, belong to the split. */
  readonly period?: { readonly fromTimestampMs?: number; readonly toTimestampMs?: number } | undefined
  /** Approximate size in segment files. */
  readonly bytes: number
  /** Epoch of the leader that wrote the record at `startOffset`; `null` when the plan does not know it. */
  readonly leaderEpoch: number | null
  /**
   * The partition's leader epoch when it was planned. A batch with a later epoch has replaced a planned one after a
   * truncation. Absent for a directory source, and in manifests from before release 0.3.0.
   */
  readonly leaderEpochMax?: number
  /** Brokers that hold the partition, the leader first; empty unless the source is a cluster. */
  readonly hosts: readonly ReplayHost[]
  /**
   * The partition's manifest in tiered history from which the split was planned, relative to the bucket's URL. Absent
   * for other sources.
   */
  readonly manifestKey?: string
}

/** A host from which a split can be read, so that a job can run near it. */
export interface ReplayHost {
  readonly brokerId: number
  readonly host: string
  readonly port: number
}

export function splitId(topic: string, partition: number, startOffset: number, endOffset: number): string {
  return `${topic}/${partition}/${offsetText(startOffset)}-${offsetText(endOffset)}`
}

/** Creates a single split for a range that was not planned, so that its size, epoch and hosts are unknown. */
export function wholeSplit(
  range: Pick<ReplaySplit, 'topic' | 'topicId' | 'partition' | 'startOffset' | 'endOffset'>,
): ReplaySplit {
  const { topic, topicId, partition, startOffset, endOffset } = range
  const id = splitId(topic, partition, startOffset, endOffset)
  return { id, topic, topicId, partition, startOffset, endOffset, bytes: 0, leaderEpoch: null, hosts: [] }
}

/** Pads the offset to 20 digits, as in segment file names, so that it sorts like the number. */
export function offsetText(offset: number): string {
  return String(offset).padStart(20, '0')
}

export function hasStartTime({ splits }: ReplayManifest): boolean {
  return splits.some(({ period }) => period?.fromTimestampMs !== undefined)
}

/** The planned range of every partition, with its topic. */
export function plannedPartitions({ topics }: Pick<ReplayManifest, 'topics'>): PlannedPartition[] {
  return topics.flatMap(({ topic, topicId, partitions }) => partitions.map((each) => ({ topic, topicId, ...each })))
}

type PlannedPartition = Pick<ReplayTopic, 'topic' | 'topicId'> & ReplayPartition
