/** The configuration of a topic as its partitions use it. */

/**
 * When an append counts as durable: once a majority of the replicas has fsynced it (`fsync`), or has it in the page
 * cache (`replicated`).
 */
export type FlushPolicy = 'fsync' | 'replicated'

/** Delete old segments, keep the last record of each key, or both. */
export type CleanupPolicy = 'delete' | 'compact' | 'compact,delete' | 'delete,compact'

/** `producer` keeps each batch as its producer compressed it. */
export type CompressionType = 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd'

/** The parsed topic configs that a partition uses. They may change while the partition is open. */
export interface PartitionConfig {
  /** How long records are retained; -1 = no limit. */
  readonly retentionMs: number
  /** Bytes retained per partition; -1 = no limit. */
  readonly retentionBytes: number
  /** Maximum segment size in bytes, unless a single batch is larger. */
  readonly segmentBytesMax: number
  /** A segment rolls this many ms after its first append. */
  readonly segmentMaxAgeMs: number
  /** Log bytes between two index entries. */
  readonly indexIntervalBytes: number
  /** Maximum batch size in bytes (inclusive), including the header. */
  readonly maxMessageBytes: number
  /** Whether records keep the producer's time or get the broker's. */
  readonly timestampType: 'CreateTime' | 'LogAppendTime'
  /** How far a producer's timestamp may be behind the broker's time; `Number.MAX_SAFE_INTEGER` = no limit. */
  readonly timestampBeforeMaxMs: number
  /** How far a producer's timestamp may be ahead of the broker's time; `Number.MAX_SAFE_INTEGER` = no limit. */
  readonly timestampAfterMaxMs: number
  /** The codec of stored batches. */
  readonly compressionType: CompressionType
  /** The gzip compression level, 1 to 9; -1 = the codec's default. */
  readonly gzipLevel: number
  /** The zstd compression level, -131072 to 22. */
  readonly zstdLevel: number
  /** The value of `max.decompressed.message.bytes`. The default, 2147483639, is no limit in practice. */
  readonly maxDecompressedBytes: number
  readonly flushPolicy: FlushPolicy
  /** The replicas that `acks=all` waits for, if they are more than a majority. */
  readonly inSyncReplicasMin: number
  readonly cleanupPolicy: CleanupPolicy
  /** Minimum age of a record before it may be compacted. */
  readonly minCompactionLagMs: number
  /** Record age in ms that triggers compaction regardless of the dirty ratio; `Number.MAX_SAFE_INTEGER` = never. */
  readonly maxCompactionLagMs: number
  /** How long a tombstone is retained after its first compaction. */
  readonly deleteRetentionMs: number
  /** Minimum uncompacted fraction of the log, 0 to 1, at which compaction starts. */
  readonly minCleanableDirtyRatio: number
  /** Record count at which the partition rejects appends until records are deleted; -1 = no limit. */
  readonly recordCountMax: number
  /** `keep`: retention and compaction stop at the first job that a queue group has not finished. */
  readonly unfinishedJobs: 'expire' | 'keep'
  /** Whether tiered storage is enabled. Use `historyModeOf` for the effect of this and the next two values. */
  readonly remoteStorage: 'true' | 'false'
  readonly remoteCopyDisabled: 'true' | 'false'
  readonly remoteDeleteOnDisable: 'true' | 'false'
  /** How long uploaded records stay on disk; -1 = no limit; -2 = `retentionMs`. */
  readonly localRetentionMs: number
  /** Bytes of a partition on disk above which uploaded segments are removed; -1 = no limit; -2 = `retentionBytes`. */
  readonly localRetentionBytes: number
  /** The longest time for which a committed record waits for its upload. */
  readonly remoteUploadIntervalMs: number
  readonly valueValidation: SchemaValidation
  readonly keyValidation: SchemaValidation
  readonly keyIndex: 'true' | 'false'
  /** Of the topic; it is not a config. Default 1. */
  readonly partitionCount?: number
}

/** `id`: the schema id must belong to the topic's subject. `full`: the payload must also match that schema. */
export type SchemaValidation = 'off' | 'id' | 'full'

/** The configuration of a topic that is a work queue, as the coordinators of its groups use it. */
export interface QueueConfig {
  /** Delivery attempts before a job is dead-lettered. */
  readonly queueAttemptsMax: number
  /** Time after which an unfinished job expires; -1 = never. */
  readonly queueTtlMs: number
  /** Whether to delete jobs that all groups have finished. */
  readonly queueDoneJobs: 'keep' | 'delete'
  /** Whether jobs that were routed to another group wait for the queue's own group before it has started. */
  readonly queueOwnGroup: 'required' | 'optional'
  /** `put`: as jobs arrive. `key`: a job waits until earlier jobs with its key are finished. `fair`: keys take turns. */
  readonly queueOrder: 'put' | 'key' | 'fair'
  /** The limits per key of fair order; 0 = none. */
  readonly queueKeyConcurrency: number
  readonly queueKeyRateMax: number
  readonly queueKeyRatePeriodMs: number
  /** Whether partitions represent priorities. */
  readonly queuePriorities: 'no' | 'yes'
}

export function isCompacted({ cleanupPolicy }: Pick<PartitionConfig, 'cleanupPolicy'>): boolean {
  return cleanupPolicy !== 'delete'
}

/** Whether a topic with these configs has a key index. No broker default can give it one. */
export function hasKeyIndex(configs: ReadonlyMap<string, string>): boolean {
  return configs.get('key.index')?.trim().toLowerCase() === 'true'
}
