/** The table of topic configs that have an effect: type, range, default and documentation. Names and ranges are Kafka's. */
import type { Feature } from './feature-levels.ts'
import { INT64_MAX } from './kafka-values.ts'
import type { PartitionConfig, QueueConfig } from './partition-config.ts'
import { decimal, int32, int64, listOf, oneOf, restricted, type ValueType } from './value-type.ts'

/** Integers beyond the safe range are `Number.MAX_SAFE_INTEGER`. */
export interface TopicConfig extends PartitionConfig, QueueConfig {
  /** Already applied to `flushPolicy`, as is `flushMs`. */
  readonly flushMessages: number
  readonly flushMs: number
}

export interface TopicConfigKey {
  readonly key: string
  /** Null for a config that is stored and has no effect. */
  readonly field: keyof TopicConfig | null
  readonly type: ValueType
  readonly default: string
  readonly documentation: string
  /** Absent for configs that release 0.1.0 knows. */
  readonly feature?: Feature
}

const MEBIBYTE = 1024 * 1024
const DAY_MS = 24 * 3600 * 1000
const UNLIMITED = String(INT64_MAX)

const GZIP_LEVEL = restricted(int32(-1, 9), 'an integer from 1 to 9, or -1', (level) => level !== '0')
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
  fallback: string,
): { describe(documentation: string): TopicConfigKey } {
  return { describe: (documentation) => ({ key, field, type, default: fallback, documentation }) }
}

/** In display order. */
export const EFFECTIVE_TOPIC_KEYS: readonly TopicConfigKey[] = [
  config('cleanup.policy', 'cleanupPolicy', CLEANUP_POLICY, 'delete').describe(
    'What becomes of old records. delete: segments go by age and size (retention.ms, retention.bytes); compact: of each key the last record stays, and records must have a key; compact,delete: both; empty: neither.',
  ),
  config('retention.ms', 'retentionMs', int64(-1), String(7 * DAY_MS)).describe(
    'How long records are kept, in milliseconds from their timestamp or their arrival, whichever is later; they go in whole segments. -1 keeps them for ever. No meaning where cleanup.policy is compact.',
  ),
  config('retention.bytes', 'retentionBytes', int64(), '-1').describe(
    'Oldest segments of a partition are deleted while it holds more than this many bytes; a negative value is no limit. No meaning where cleanup.policy is compact.',
  ),
  config('segment.bytes', 'segmentBytesMax', int32(MEBIBYTE), String(1024 * MEBIBYTE)).describe(
    'Size at which a new segment file is begun. Retention deletes whole segments.',
  ),
  config('segment.ms', 'segmentMaxAgeMs', int64(1), String(7 * DAY_MS)).describe(
    'Age in milliseconds at which a new segment file is begun, even if it is not full.',
  ),
  config('min.compaction.lag.ms', 'minCompactionLagMs', int64(0), '0').describe(
    'Compaction leaves segments alone that hold a record younger than this many milliseconds.',
  ),
  config('delete.retention.ms', 'deleteRetentionMs', int64(0), String(DAY_MS)).describe(
    'How long compaction keeps a record without a value (a tombstone) after it has removed what it ends, in milliseconds: a reader that is not slower than that sees every end.',
  ),
  config('min.cleanable.dirty.ratio', 'minCleanableDirtyRatio', decimal(0, 1), '0.5').describe(
    'Part of the log, from 0 to 1, that has not been compacted yet when a compaction begins, by size. Less is more work for fewer replaced records.',
  ),
  config('index.interval.bytes', 'indexIntervalBytes', int32(0), '4096').describe(
    'Bytes of log between two entries of the sparse indexes. The value in effect is at least 512 and at most 16 MiB.',
  ),
  config('max.message.bytes', 'maxMessageBytes', int32(0), String(8 * MEBIBYTE)).describe(
    'Largest record batch (after compression) that the topic takes, in bytes. The value in effect is at most 60 MiB.',
  ),
  config('message.timestamp.type', 'timestampType', oneOf('CreateTime', 'LogAppendTime'), 'CreateTime').describe(
    'Whether records keep the time that the producer gave them or get the time of the append.',
  ),
  config('flush.policy', 'flushPolicy', oneOf('fsync', 'replicated'), 'fsync').describe(
    'What acks=all waits for: fsync = a majority of the replicas has the batch on disk; replicated = in memory, and on disk about 100 ms later (docs/operations.md says what can be lost).',
  ),
  ...[
    config('max.compaction.lag.ms', 'maxCompactionLagMs', int64(1), UNLIMITED).describe(
      'A record older than this many milliseconds makes its partition due for compaction, whatever min.cleanable.dirty.ratio says.',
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
      'Codec of stored batches. The broker recompresses batches that use another one; producer keeps them as sent.',
    ),
    config('compression.gzip.level', 'gzipLevel', GZIP_LEVEL, '-1').describe(
      'Level at which the broker compresses if compression.type is gzip; -1 is the default of the codec.',
    ),
    config('compression.zstd.level', 'zstdLevel', int32(-131_072, 22), '3').describe(
      'Level at which the broker compresses if compression.type is zstd.',
    ),
    config('max.decompressed.message.bytes', 'maxDecompressedBytes', int32(1, 2_147_483_639), '2147483639').describe(
      'Largest size of a record after decompression, in bytes.',
    ),
    config('flush.messages', 'flushMessages', int64(1), UNLIMITED).describe(
      'Most records that may be unsynced. Any limit makes flush.policy=replicated act as fsync, which syncs each batch before it is acknowledged.',
    ),
    config('flush.ms', 'flushMs', int64(0), UNLIMITED).describe(
      'Longest time that a record may be unsynced, in milliseconds. A value below 1000 makes flush.policy=replicated act as fsync.',
    ),
  ].map((entry): TopicConfigKey => ({ ...entry, feature: 'kafka-settings' })),
  ofQueues(
    config('queue.max.records', 'recordCountMax', int64(-1), '-1').describe(
      'Records that a partition holds before producers have to wait for room, as in a queue of limited length; -1 is no limit. With queue.done.jobs=delete room is made as jobs are done.',
    ),
  ),
  ofQueues(
    config('queue.done.jobs', 'queueDoneJobs', oneOf('keep', 'delete'), 'keep').describe(
      'What becomes of jobs that every group which works on the queue has done. delete: they go, in whole segments.',
    ),
  ),
  {
    ...config('queue.unfinished.jobs', 'unfinishedJobs', oneOf('expire', 'keep'), 'expire').describe(
      'keep: retention and compaction stop at the first job that a queue group has not finished. Queue clients set it on the topics that they use, unless it is explicitly expire.',
    ),
    feature: 'unfinished-jobs',
  },
  ofQueues(
    config('queue.attempts', 'queueAttemptsMax', int32(1, 1000), '5').describe(
      'How often a job is handed out before it goes to the dead letters.',
    ),
  ),
  ofQueues(
    config('queue.ttl.ms', 'queueTtlMs', int64(-1), '-1').describe(
      'Jobs that nobody has done within so many milliseconds go to the dead letters when their turn comes; -1 is never.',
    ),
  ),
  ofQueues(
    config('queue.priorities', 'queuePriorities', oneOf('no', 'yes'), 'no').describe(
      'yes: partition 0 has jobs of normal priority, 1 of high, 2 of low; workers get those of the highest first, and of ten jobs one of the lowest.',
    ),
  ),
  ofQueues(
    config('queue.order', 'queueOrder', oneOf('put', 'key'), 'put').describe(
      'put: workers get jobs as they come. key: a job waits until those of its key that were put before it are done.',
    ),
  ),
]

function ofQueues(entry: TopicConfigKey): TopicConfigKey {
  return { ...entry, feature: 'queues' }
}
