/** Describes the history with which a forked topic begins. It stays in the metadata for as long as the fork exists. */
import * as v from '@badrap/valita'
import type { PartitionOrigin } from '../partition/partition-types.ts'
import { pointerSchema } from '../replication/snapshot-data.ts'

export interface TopicOrigin {
  /** Set if the topic was restored from the bucket. Its origin may then be a topic of another cluster. */
  readonly clusterId?: string | undefined
  /** Set with `clusterId`. Retention counts from this time, as it does for records that a restore copies. */
  readonly restoredAtMs?: number | undefined
  /** The id of the forked topic, and the name of its directory in the bucket. */
  readonly topicId: string
  readonly directoryName: string
  /** By partition id; null for a partition that was never written. Partitions that are added later have no entry. */
  readonly partitions: readonly (PartitionOrigin | null)[]
}

const count = v.number().assert((value) => Number.isSafeInteger(value) && value >= 0)

export const partitionOriginSchema: v.Type<PartitionOrigin | null> = v
  .object({ pointer: pointerSchema, leaderEpoch: count, endEpoch: count, visibleEnd: count })
  .nullable()

export const topicOriginSchema: v.Type<TopicOrigin> = v.object({
  clusterId: v.string().optional(),
  restoredAtMs: count.optional(),
  topicId: v.string(),
  directoryName: v.string(),
  partitions: v.array(partitionOriginSchema),
})
