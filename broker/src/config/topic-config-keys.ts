/**
 * Defines the type, range, default and documentation of each topic config that Stratalog implements. Other configs are
 * stored but have no effect. Configs that also exist in Kafka have Kafka's names and ranges.
 */
import type { Feature } from './feature-levels.ts'
import { INT64_MAX } from './kafka-values.ts'
import type { PartitionConfig, QueueConfig } from './partition-config.ts'
import {
  CATALOG_TYPE,
  DEFAULT_LOCATION_TYPE,
  FIELDS_TYPE,
  LOCATION_TYPE,
  PARTITION_BY_TYPE,
  TABLE_CATALOG,
  TABLE_LOCATION,
  type TableConfig,
} from './table-config.ts'
import { BOOLEAN, decimal, int32, int64, listOf, oneOf, restricted, type ValueType } from './value-type.ts'

/** `fifo` is stored as `put`, which earlier releases read. */
const QUEUE_ORDER: ValueType = {
  ...oneOf('put', 'key', 'fair'),
  allowed: 'fifo, key or fair',
  normalize: (text) => oneOf('fifo', 'put', 'key', 'fair').normalize(text)?.replace('fifo', 'put') ?? null,
}

/** The parsed configs of a topic. Integers beyond the safe range are capped at `Number.MAX_SAFE_INTEGER`. */
export interface TopicConfig extends PartitionConfig, QueueConfig, TableConfig {
  /** The value of `flush.messages`. Its effect, like that of `flushMs`, is already reflected in `flushPolicy`. */
  readonly flushMessages: number
  readonly flushMs: number
  /** Only clients act on it. */
  readonly keysMoved: 'true' | 'false'
}

export interface TopicConfigKey {
  readonly key: string
  /** The property that holds the parsed value; null for a config that is stored but has no effect. */
  readonly field: keyof TopicConfig | null
  readonly type: ValueType
  /** The type of the broker setting `topic.defaults.KEY`, if it is narrower than `type`. */
  readonly defaultType?: ValueType
  readonly default: string
  readonly documentation: string
  /** The feature that must be enabled to set this config. Absent if the previous release supports it. */
  readonly feature?: Feature
}

export const MIN_INSYNC_REPLICAS = 'min.insync.replicas'
/** Hidden from Kafka's clients, because their tools would revert it, or copy it to a cluster that rejects it. */
export const KEYS_MOVED = 'keys.moved'

const MEBIBYTE = 1024 * 1024
const DAY_MS = 24 * 3600 * 1000
const UNLIMITED = String(INT64_MAX)

const GZIP_LEVEL = restricted(int32(-1, 9), 'an integer from 1 to 9, or -1', (level) => level !== '0')
const SCHEMA_VALIDATION = oneOf('off', 'id', 'full')
const CLEANUP_POLICY: ValueType = {
  ...listOf('delete or compact or compact,delete or empty', (items) =>
    items.every((item) => item === 'delete' || item === 'compact') ? [...new Set(items)] : null,
  ),
  kind: 'choice',
  choices: ['delete', 'compact', 'compact,delete', 'delete,compact', ''],
}

function config(
  key: string,
  field: keyof TopicConfig,
  type: ValueType,
  defaultValue: string,
): { describe(documentation: string): TopicConfigKey } {
  return { describe: (documentation) => ({ key, field, type, default: defaultValue, documentation }) }
}

/** The topic configs that have an effect, in display order. */
export const EFFECTIVE_TOPIC_KEYS: readonly TopicConfigKey[] = [
  config('cleanup.policy', 'cleanupPolicy', CLEANUP_POLICY, 'delete').describe(
    'How old records are removed. `delete` removes segments by retention.ms and retention.bytes. `compact` keeps the latest record per key and requires keys. `compact,delete` does both, and empty does neither.',
  ),
  config('retention.ms', 'retentionMs', int64(-1), String(7 * DAY_MS)).describe(
    'How long records are retained, in milliseconds from the later of their timestamp and arrival; -1 for no limit. Only whole segments are deleted. Ignored if cleanup.policy is compact.',
  ),
  config('retention.bytes', 'retentionBytes', int64(), '-1').describe(
    'Partition size in bytes above which the oldest segments are deleted; negative for no limit. Ignored if cleanup.policy is compact.',
  ),
  config('segment.bytes', 'segmentBytesMax', int32(MEBIBYTE), String(1024 * MEBIBYTE)).describe(
    'Size at which a segment is rolled. Retention deletes whole segments. With remote storage, the default is 128 MiB.',
  ),
  config('segment.ms', 'segmentMaxAgeMs', int64(1), String(7 * DAY_MS)).describe(
    'Age in milliseconds at which a segment is rolled, even if it is not full. With `key.index`, the default is at most a tenth of `retention.ms`, and at least 10 seconds.',
  ),
  config(MIN_INSYNC_REPLICAS, 'inSyncReplicasMin', int32(1), '1').describe(
    'The number of replicas that must have a record before `acks=all` acknowledges it, if that is more than a majority. With fewer in-sync replicas, such writes fail with NOT_ENOUGH_REPLICAS.',
  ),
  config('min.compaction.lag.ms', 'minCompactionLagMs', int64(0), '0').describe(
    'Compaction skips segments with a record younger than this many milliseconds.',
  ),
  config('delete.retention.ms', 'deleteRetentionMs', int64(0), String(DAY_MS)).describe(
    'How long a tombstone is retained after compaction removed the records it deletes, in milliseconds. A consumer that lags less sees every deletion.',
  ),
  config('min.cleanable.dirty.ratio', 'minCleanableDirtyRatio', decimal(0, 1), '0.5').describe(
    'Uncompacted fraction of the log, by size, at which compaction starts. Lower values cost more work per removed record.',
  ),
  config('index.interval.bytes', 'indexIntervalBytes', int32(0), '4096').describe(
    'Log bytes between sparse index entries. The effective value is between 512 bytes and 16 MiB.',
  ),
  config('max.message.bytes', 'maxMessageBytes', int32(0), String(8 * MEBIBYTE)).describe(
    'Maximum batch size after compression, in bytes. The effective value is at most 60 MiB.',
  ),
  config('message.timestamp.type', 'timestampType', oneOf('CreateTime', 'LogAppendTime'), 'CreateTime').describe(
    "Whether records keep the producer's timestamp or get the append time.",
  ),
  config('flush.policy', 'flushPolicy', oneOf('fsync', 'replicated'), 'fsync').describe(
    'What acks=all waits for. `fsync`: a majority of replicas has the batch on disk. `replicated`: a majority has it in memory and syncs about 100 ms later (see docs/operations.md for what can be lost).',
  ),
  config('max.compaction.lag.ms', 'maxCompactionLagMs', int64(1), UNLIMITED).describe(
    'Record age in milliseconds that triggers compaction regardless of min.cleanable.dirty.ratio.',
  ),
  config('message.timestamp.before.max.ms', 'timestampBeforeMaxMs', int64(0), UNLIMITED).describe(
    "Records whose timestamp is more than this many milliseconds before the broker's time are rejected. Applies with CreateTime.",
  ),
  config('message.timestamp.after.max.ms', 'timestampAfterMaxMs', int64(0), UNLIMITED).describe(
    "Records whose timestamp is more than this many milliseconds after the broker's time are rejected. Applies with CreateTime.",
  ),
  config(
    'compression.type',
    'compressionType',
    oneOf('producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'),
    'producer',
  ).describe(
    'Codec of stored batches. The broker recompresses batches with another codec; `producer` stores them as sent.',
  ),
  config('compression.gzip.level', 'gzipLevel', GZIP_LEVEL, '-1').describe(
    'Compression level if compression.type is gzip; -1 is the codec default.',
  ),
  config('compression.zstd.level', 'zstdLevel', int32(-131_072, 22), '3').describe(
    'Compression level if compression.type is zstd.',
  ),
  config('max.decompressed.message.bytes', 'maxDecompressedBytes', int32(1, 2_147_483_639), '2147483639').describe(
    'Maximum record size after decompression, in bytes.',
  ),
  config('flush.messages', 'flushMessages', int64(1), UNLIMITED).describe(
    'Maximum number of unsynced records. Any limit makes flush.policy=replicated act as fsync, which syncs each batch before it is acknowledged.',
  ),
  config('flush.ms', 'flushMs', int64(0), UNLIMITED).describe(
    'Maximum time that a record stays unsynced, in milliseconds. A value below 1000 makes flush.policy=replicated act as fsync.',
  ),
  config('remote.storage.enable', 'remoteStorage', BOOLEAN, 'false').describe(
    "Whether committed records are uploaded to the brokers' bucket, so that local.retention.ms and local.retention.bytes can remove them from disk. A compacted topic keeps its whole log on disk, and does not inherit this setting.",
  ),
  config('local.retention.ms', 'localRetentionMs', int64(-2), '-2').describe(
    'With remote storage, how long uploaded records stay on disk, in milliseconds; -2 for retention.ms. A broker that is short of disk space removes them earlier.',
  ),
  config('local.retention.bytes', 'localRetentionBytes', int64(-2), '-2').describe(
    'With remote storage, partition size on disk above which uploaded segments are removed; -2 for retention.bytes.',
  ),
  config('remote.log.copy.disable', 'remoteCopyDisabled', BOOLEAN, 'false').describe(
    'Stops uploads. Records in the bucket stay readable until they expire.',
  ),
  config('remote.log.delete.on.disable', 'remoteDeleteOnDisable', BOOLEAN, 'false').describe(
    "Whether remote.storage.enable=false deletes the topic's records from the bucket. Required to disable remote storage.",
  ),
  config('remote.upload.interval.ms', 'remoteUploadIntervalMs', int64(1000), String(15 * 60_000)).describe(
    'With remote storage, the longest time for which a committed record waits for its upload, in milliseconds. Each upload costs three requests.',
  ),
  config('schema.validation', 'valueValidation', SCHEMA_VALIDATION, 'off').describe(
    'Validation of values. `id`: each must carry the id of a schema in the subject TOPIC-value. `full`: it must also match that schema. Tombstones are accepted.',
  ),
  config('schema.key.validation', 'keyValidation', SCHEMA_VALIDATION, 'off').describe(
    'Like schema.validation, for keys and the subject TOPIC-key. Records without a key are accepted.',
  ),
  {
    ...config('key.index', 'keyIndex', BOOLEAN, 'false').describe(
      'Whether records can be read by key, and conditionally appended. Each key must then be in its default partition, and no partitions can be added.',
    ),
    defaultType: restricted(
      BOOLEAN,
      'false, because each topic must enable its own index',
      (value) => value === 'false',
    ),
  },
  {
    ...config(KEYS_MOVED, 'keysMoved', BOOLEAN, 'false').describe(
      'Set when partitions are added. Readers of current values then fail if a key may have lost its newest record (see docs/keys.md).',
    ),
    defaultType: restricted(BOOLEAN, 'false', (value) => value === 'false'),
  },
  {
    ...config(TABLE_LOCATION, 'tableLocation', LOCATION_TYPE, '').describe(
      "The directory or bucket prefix of the topic's Iceberg table; empty for no table. `{topic}` stands for the topic's name. An S3 URL can have the parameters endpoint, region and credentials. Setting it requires AlterConfigs on the cluster. Internal topics have no table.",
    ),
    defaultType: DEFAULT_LOCATION_TYPE,
  },
  config('table.commit.interval.ms', 'tableCommitIntervalMs', int64(100), '60000').describe(
    'How often new records are committed to the table, in milliseconds. Shorter intervals create more files and snapshots.',
  ),
  config('table.snapshot.retention.ms', 'tableSnapshotRetentionMs', int64(0), String(DAY_MS)).describe(
    'How long a replaced snapshot of the table stays readable, in milliseconds. At most 2,000 snapshots are kept.',
  ),
  config('table.fields', 'tableFields', FIELDS_TYPE, '').describe(
    "Declares the types of the table's columns instead of inferring them, such as `price:decimal(10,2),paid_at:timestamp(s),user.id:int64`.",
  ),
  config('table.mode', 'tableMode', oneOf('append', 'upsert'), 'append').describe(
    'With `append`, the table has a row for each record. With `upsert`, it has the latest row of each key, and a tombstone deletes. A change needs a new table.location.',
  ),
  config('table.envelope', 'tableEnvelope', oneOf('none', 'debezium'), 'none').describe(
    "With `debezium`, an upsert table applies Debezium's change events, and has the columns of their source table. A change needs a new table.location.",
  ),
  config('table.partition.by', 'tablePartitionBy', PARTITION_BY_TYPE, '').describe(
    'The partitioning of an append table, such as `day(paid_at),bucket(16,tenant)`; empty for `day(_timestamp)`. A change applies to new files.',
  ),
  config('table.retention.ms', 'tableRetentionMs', int64(-1), '-1').describe(
    "How long an append table keeps a row, in milliseconds from its record's timestamp; -1 for no limit.",
  ),
  config(TABLE_CATALOG, 'tableCatalog', CATALOG_TYPE, '').describe(
    "The table's name in another Iceberg REST catalog, which writers keep current, such as `sales.{topic}`; empty for none.",
  ),
  config('queue.max.records', 'recordCountMax', int64(-1), '-1').describe(
    'Maximum number of records per partition before producers must wait, as in a bounded queue; -1 for no limit. With queue.done.jobs=delete, finished jobs free capacity.',
  ),
  config('queue.done.jobs', 'queueDoneJobs', oneOf('keep', 'delete'), 'keep').describe(
    'Whether jobs that every queue group has finished are kept or deleted, in whole segments.',
  ),
  config('queue.unfinished.jobs', 'unfinishedJobs', oneOf('expire', 'keep'), 'expire').describe(
    'With `keep`, retention and compaction stop at the first job that a queue group has not finished. Queue clients set it on their topics unless it is explicitly `expire`.',
  ),
  config('queue.own.group', 'queueOwnGroup', oneOf('required', 'optional'), 'required').describe(
    "With `optional`, which new queues have, jobs that match a binding do not wait for the group with the queue's name until that group has started.",
  ),
  config('queue.attempts', 'queueAttemptsMax', int32(1, 1000), '5').describe(
    'Maximum delivery attempts before a job is dead-lettered.',
  ),
  config('queue.ttl.ms', 'queueTtlMs', int64(-1), '-1').describe(
    'Jobs still unfinished after this many milliseconds are dead-lettered when their turn comes; -1 for never.',
  ),
  config('queue.priorities', 'queuePriorities', oneOf('no', 'yes'), 'no').describe(
    'With `yes`, partitions 0, 1 and 2 hold normal, high and low priority jobs. Workers receive the highest priority first, but one job in ten is from the lowest.',
  ),
  config('queue.order', 'queueOrder', QUEUE_ORDER, 'put').describe(
    'With `fifo` (reported as `put`), jobs are delivered as they arrive. With `key`, a job waits until earlier jobs with the same key are finished. With `fair`, the keys take turns.',
  ),
  config('queue.key.concurrency', 'queueKeyConcurrency', int32(0, 1_000_000), '0').describe(
    'With fair order, the number of jobs of one key that the workers of a group may hold; 0 for no limit.',
  ),
  config('queue.key.rate.max', 'queueKeyRateMax', int32(0, 1_000_000_000), '0').describe(
    'With fair order, the number of deliveries of one key to a group in any `queue.key.rate.period.ms`; 0 for no limit.',
  ),
  config('queue.key.rate.period.ms', 'queueKeyRatePeriodMs', int32(1, 86_400_000), '1000').describe(
    'The period of `queue.key.rate.max`.',
  ),
]
