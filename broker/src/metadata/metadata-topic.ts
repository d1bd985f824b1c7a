/**
 * The topic whose single partition is the metadata log. Its Raft group runs before any metadata exists, so its
 * properties are constants.
 */
import type { PartitionConfig } from '../config/partition-config.ts'
import { resolveTopicConfig } from '../config/topic-config.ts'

/** The topic's name. The metadata image does not list this topic. */
export const METADATA_TOPIC = '__cluster_metadata'

/** 32 hexadecimal digits, like any topic id. */
export const METADATA_TOPIC_ID = '00000000000000000000000000000001'

export const METADATA_PARTITION = 0

/**
 * Maximum size of a batch of metadata records, including its header. For comparison, a topic of 10,000 partitions is
 * one record of about 3 MiB.
 */
export const METADATA_BATCH_BYTES_MAX: number = 16 * 1024 * 1024

/** The partition's config. The log is never trimmed, because new brokers replay it to learn the cluster state. */
export const METADATA_PARTITION_CONFIG: PartitionConfig = {
  ...resolveTopicConfig(new Map(), new Map()),
  retentionMs: -1,
  retentionBytes: -1,
  segmentMaxAgeMs: Number.MAX_SAFE_INTEGER,
  maxMessageBytes: METADATA_BATCH_BYTES_MAX,
  flushPolicy: 'fsync',
}
