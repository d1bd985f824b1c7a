/**
 * The table of topic configs: type, range, default and documentation.
 *
 * Values are transferred and stored as the text that was given. Names are Kafka's.
 */
import { nearestName, StratalogError } from '@stratalog/proto'
import { BATCH_BYTES_MAX } from '@stratalog/proto/records'
import type { Feature } from './feature-levels.ts'
import type { PartitionConfig, QueueConfig } from './partition-config.ts'

export interface TopicConfig extends PartitionConfig, QueueConfig {}

/** Topic configuration that the broker's settings replace, by key. */
export type TopicDefaults = Pick<ReadonlyMap<string, string>, 'get'>

/** `min` and `max` are inclusive. */
type ConfigType =
  | { readonly type: 'integer' | 'decimal'; readonly min: number; readonly max: number }
  | { readonly type: 'choice'; readonly choices: readonly string[] }

export interface TopicConfigKey {
  readonly key: string
  readonly field: keyof TopicConfig
  readonly type: ConfigType
  readonly default: string
  readonly documentation: string
  /** Absent for configs that release 0.1.0 knows. */
  readonly feature?: Feature
}

const MEBIBYTE = 1024 * 1024
const INT64_MAX = '9223372036854775807'
const DAY_MS = 24 * 3600 * 1000
const integer = (min: number, max = Number.MAX_SAFE_INTEGER): ConfigType => ({ type: 'integer', min, max })
const decimal = (min: number, max: number): ConfigType => ({ type: 'decimal', min, max })
const choice = (...choices: string[]): ConfigType => ({ type: 'choice', choices })

function config(
  key: string,
  field: keyof TopicConfig,
  type: ConfigType,
  fallback: string,
): { describe(documentation: string): TopicConfigKey } {
  return { describe: (documentation) => ({ key, field, type, default: fallback, documentation }) }
}

/** In display order. */
export const TOPIC_CONFIG_KEYS: readonly TopicConfigKey[] = [
  config(
    'cleanup.policy',
    'cleanupPolicy',
    choice('delete', 'compact', 'compact,delete', 'delete,compact'),
    'delete',
  ).describe(
    'What becomes of old records. delete: segments go by age and size (retention.ms, retention.bytes); compact: of each key the last record stays, and records must have a key; compact,delete: both.',
  ),
  config('retention.ms', 'retentionMs', integer(-1), String(7 * DAY_MS)).describe(
    'How long records are kept, in milliseconds from their timestamp or their arrival, whichever is later; they go in whole segments. -1 keeps them for ever. No meaning where cleanup.policy is compact.',
  ),
  config('retention.bytes', 'retentionBytes', integer(-1), '-1').describe(
    'Oldest segments of a partition are deleted while it holds more than this many bytes; -1 is no limit. No meaning where cleanup.policy is compact.',
  ),
  config('segment.bytes', 'segmentBytesMax', integer(MEBIBYTE, 2 ** 31 - 1), String(1024 * MEBIBYTE)).describe(
    'Size at which a new segment file is begun. Retention deletes whole segments.',
  ),
  config('segment.ms', 'segmentMaxAgeMs', integer(1), String(7 * DAY_MS)).describe(
    'Age in milliseconds at which a new segment file is begun, even if it is not full.',
  ),
  config('min.compaction.lag.ms', 'minCompactionLagMs', integer(0), '0').describe(
    'Compaction leaves segments alone that hold a record younger than this many milliseconds.',
  ),
  config('delete.retention.ms', 'deleteRetentionMs', integer(0), String(DAY_MS)).describe(
    'How long compaction keeps a record without a value (a tombstone) after it has removed what it ends, in milliseconds: a reader that is not slower than that sees every end.',
  ),
  config('min.cleanable.dirty.ratio', 'minCleanableDirtyRatio', decimal(0, 1), '0.5').describe(
    'Part of the log, from 0 to 1, that has not been compacted yet when a compaction begins, by size. Less is more work for fewer replaced records.',
  ),
  config('index.interval.bytes', 'indexIntervalBytes', integer(512, 16 * MEBIBYTE), '4096').describe(
    'Bytes of log between two entries of the sparse indexes.',
  ),
  config(
    'max.message.bytes',
    'maxMessageBytes',
    integer(1024, Math.min(BATCH_BYTES_MAX, 60 * MEBIBYTE)),
    String(8 * MEBIBYTE),
  ).describe('Largest record batch (after compression) that the topic takes, in bytes.'),
  config('message.timestamp.type', 'timestampType', choice('CreateTime', 'LogAppendTime'), 'CreateTime').describe(
    'Whether records keep the time that the producer gave them or get the time of the append.',
  ),
  config('flush.policy', 'flushPolicy', choice('fsync', 'replicated'), 'fsync').describe(
    'What acks=all waits for: fsync = a majority of the replicas has the batch on disk; replicated = in memory, and on disk about 100 ms later (docs/operations.md says what can be lost).',
  ),
  ...[
    config('max.compaction.lag.ms', 'maxCompactionLagMs', integer(1), INT64_MAX).describe(
      'A record older than this many milliseconds makes its partition due for compaction, whatever min.cleanable.dirty.ratio says.',
    ),
    config('message.timestamp.before.max.ms', 'timestampBeforeMaxMs', integer(0), INT64_MAX).describe(
      "Records whose timestamp is more than this many milliseconds before the broker's time are rejected. Applies with CreateTime.",
    ),
    config('message.timestamp.after.max.ms', 'timestampAfterMaxMs', integer(0), INT64_MAX).describe(
      "Records whose timestamp is more than this many milliseconds after the broker's time are rejected. Applies with CreateTime.",
    ),
    config(
      'compression.type',
      'compressionType',
      choice('producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'),
      'producer',
    ).describe(
      'Codec of stored batches. The broker recompresses batches that use another one; producer keeps them as sent.',
    ),
    config('compression.gzip.level', 'gzipLevel', integer(-1, 9), '-1').describe(
      'Level at which the broker compresses if compression.type is gzip; -1 is the default of the codec.',
    ),
    config('compression.lz4.level', 'lz4Level', integer(1, 17), '9').describe(
      'Level at which the broker compresses if compression.type is lz4.',
    ),
    config('compression.zstd.level', 'zstdLevel', integer(-131_072, 22), '3').describe(
      'Level at which the broker compresses if compression.type is zstd.',
    ),
    config('max.decompressed.message.bytes', 'maxDecompressedBytes', integer(1, 2_147_483_639), '2147483639').describe(
      'Largest size of a record after decompression, in bytes.',
    ),
  ].map((entry): TopicConfigKey => ({ ...entry, feature: 'kafka-settings' })),
  ofQueues(
    config('queue.max.records', 'recordCountMax', integer(-1), '-1').describe(
      'Records that a partition holds before producers have to wait for room, as in a queue of limited length; -1 is no limit. With queue.done.jobs=delete room is made as jobs are done.',
    ),
  ),
  ofQueues(
    config('queue.done.jobs', 'queueDoneJobs', choice('keep', 'delete'), 'keep').describe(
      'What becomes of jobs that every group which works on the queue has done. delete: they go, in whole segments.',
    ),
  ),
  {
    ...config('queue.unfinished.jobs', 'unfinishedJobs', choice('expire', 'keep'), 'expire').describe(
      'keep: retention and compaction stop at the first job that a queue group has not finished. Queue clients set it on the topics that they use, unless it is explicitly expire.',
    ),
    feature: 'unfinished-jobs',
  },
  ofQueues(
    config('queue.attempts', 'queueAttemptsMax', integer(1, 1000), '5').describe(
      'How often a job is handed out before it goes to the dead letters.',
    ),
  ),
  ofQueues(
    config('queue.ttl.ms', 'queueTtlMs', integer(-1), '-1').describe(
      'Jobs that nobody has done within so many milliseconds go to the dead letters when their turn comes; -1 is never.',
    ),
  ),
  ofQueues(
    config('queue.priorities', 'queuePriorities', choice('no', 'yes'), 'no').describe(
      'yes: partition 0 has jobs of normal priority, 1 of high, 2 of low; workers get those of the highest first, and of ten jobs one of the lowest.',
    ),
  ),
  ofQueues(
    config('queue.order', 'queueOrder', choice('put', 'key'), 'put').describe(
      'put: workers get jobs as they come. key: a job waits until those of its key that were put before it are done.',
    ),
  ),
]

function ofQueues(entry: TopicConfigKey): TopicConfigKey {
  return { ...entry, feature: 'queues' }
}

/** The broker's setting for the default of a topic config is the config's key behind this. */
export const TOPIC_DEFAULTS_PREFIX = 'topic.defaults.'

const BY_KEY: ReadonlyMap<string, TopicConfigKey> = new Map(TOPIC_CONFIG_KEYS.map((entry) => [entry.key, entry]))

export type TopicConfigSource = 'default' | 'broker' | 'topic'

export interface TopicConfigEntry {
  readonly key: string
  readonly value: string
  readonly source: TopicConfigSource
  readonly documentation: string
}

/** INVALID_CONFIG with key, value and what is allowed; null if valid. */
export function checkTopicConfig(key: string, value: string): StratalogError | null {
  const entry = BY_KEY.get(key)
  if (entry === undefined) return unknownKey(key)
  const allowed = allowedValues(entry)
  return parseValue(entry, value) === null
    ? invalid(key, `${key} is ${JSON.stringify(value)}; it must be ${allowed}`, { value, allowed })
    : null
}

/** INVALID_CONFIG for an unknown key, else null. */
export function checkTopicConfigKey(key: string): StratalogError | null {
  return BY_KEY.has(key) ? null : unknownKey(key)
}

/** In the table's order; the topic's own value precedes the broker's, which precedes the default. */
export function describeTopicConfig(
  configs: ReadonlyMap<string, string>,
  brokerDefaults: TopicDefaults,
): TopicConfigEntry[] {
  return TOPIC_CONFIG_KEYS.map(({ key, default: fallback, documentation }) => {
    const own = configs.get(key)
    if (own !== undefined) return { key, value: own, source: 'topic', documentation }
    const broker = brokerDefaults.get(key)
    if (broker !== undefined) return { key, value: broker, source: 'broker', documentation }
    return { key, value: fallback, source: 'default', documentation }
  })
}

/** Parses the effective values, which were checked when they were set. Errors: INVALID_CONFIG. */
export function resolveTopicConfig(configs: ReadonlyMap<string, string>, brokerDefaults: TopicDefaults): TopicConfig {
  const resolved: Record<string, string | number> = {}
  for (const { key, value } of describeTopicConfig(configs, brokerDefaults)) {
    const entry = BY_KEY.get(key)!
    const parsed = parseValue(entry, value)
    if (parsed === null)
      throw invalid(key, `${key} is ${JSON.stringify(value)}; it must be ${allowedValues(entry)}`, { value })
    resolved[entry.field] = parsed
  }
  return resolved as unknown as TopicConfig
}

function parseValue(entry: TopicConfigKey, value: string): string | number | null {
  if (entry.type.type === 'choice') return entry.type.choices.includes(value) ? value : null
  if (value === INT64_MAX && entry.type.max === Number.MAX_SAFE_INTEGER) return entry.type.max
  if (!PATTERNS[entry.type.type].test(value)) return null
  const number = Number(value)
  const isExact = entry.type.type === 'decimal' || Number.isSafeInteger(number)
  return isExact && number >= entry.type.min && number <= entry.type.max ? number : null
}

const PATTERNS = { integer: /^-?\d{1,16}$/, decimal: /^\d(\.\d{1,9})?$/ } as const

/** In words, such as `an integer from 1 to 10`. */
export function allowedValues(entry: Pick<TopicConfigKey, 'type'>): string {
  const { type } = entry
  if (type.type === 'choice') return type.choices.join(' or ')
  return `${type.type === 'integer' ? 'an integer' : 'a number'} from ${type.min} to ${type.max}`
}

function unknownKey(key: string): StratalogError {
  const suggestion = nearestName(key, [...BY_KEY.keys()])
  const advice = suggestion === null ? `known keys are ${[...BY_KEY.keys()].join(', ')}` : `did you mean ${suggestion}?`
  return invalid(key, `there is no topic configuration ${JSON.stringify(key)}; ${advice}`, {})
}

function invalid(key: string, message: string, metadata: Record<string, string>): StratalogError {
  return new StratalogError('INVALID_CONFIG', message, { metadata: { key, ...metadata } })
}
