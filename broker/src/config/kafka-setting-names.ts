/** Kafka aliases for settings that have a different name in Stratalog. */

import type { SettingType } from './described-setting.ts'

/** Kafka's name, Stratalog's name, Kafka's type, and the number of Stratalog units per Kafka unit. */
export type DerivedSetting = readonly [kafkaName: string, stratalogName: string, type: SettingType, divisor?: number]

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

/**
 * Kafka broker settings that are computed from a Stratalog setting with a different unit or scope. They are reported as
 * read-only.
 */
export const DERIVED_SETTINGS: readonly DerivedSetting[] = [
  ['group.consumer.heartbeat.interval.ms', 'group.heartbeat.interval.ms', 'int'],
  ['group.consumer.max.session.timeout.ms', 'group.max.session.timeout.ms', 'int'],
  ['group.consumer.max.size', 'group.max.size', 'int'],
  ['group.consumer.min.session.timeout.ms', 'group.min.session.timeout.ms', 'int'],
  ['group.consumer.session.timeout.ms', 'group.session.timeout.ms', 'int'],
  ['log.dir', 'data.dir', 'list'],
  ['log.retention.check.interval.ms', 'retention.check.ms', 'long'],
  ['log.retention.hours', 'topic.defaults.retention.ms', 'int', HOUR_MS],
  ['log.retention.minutes', 'topic.defaults.retention.ms', 'int', MINUTE_MS],
  ['log.roll.hours', 'topic.defaults.segment.ms', 'int', HOUR_MS],
  ['log.roll.jitter.hours', 'topic.defaults.segment.jitter.ms', 'int', HOUR_MS],
  ['offsets.retention.minutes', 'offsets.retention.ms', 'int', MINUTE_MS],
  ['offsets.topic.num.partitions', 'offsets.topic.partitions', 'int'],
  ['queued.max.request.bytes', 'limits.produce.in.flight.bytes', 'long'],
]

/** Maps Kafka's name to the equivalent Stratalog name. */
export const KAFKA_NAMES: ReadonlyMap<string, string> = new Map([
  ['compression.gzip.level', 'topic.defaults.compression.gzip.level'],
  ['compression.lz4.level', 'topic.defaults.compression.lz4.level'],
  ['compression.type', 'topic.defaults.compression.type'],
  ['compression.zstd.level', 'topic.defaults.compression.zstd.level'],
  ['default.replication.factor', 'topic.defaults.replication.factor'],
  ['log.cleaner.delete.retention.ms', 'topic.defaults.delete.retention.ms'],
  ['log.cleaner.max.compaction.lag.ms', 'topic.defaults.max.compaction.lag.ms'],
  ['log.cleaner.min.cleanable.ratio', 'topic.defaults.min.cleanable.dirty.ratio'],
  ['log.cleaner.min.compaction.lag.ms', 'topic.defaults.min.compaction.lag.ms'],
  ['log.cleanup.policy', 'topic.defaults.cleanup.policy'],
  ['log.dirs', 'data.dir'],
  ['log.flush.interval.messages', 'topic.defaults.flush.messages'],
  ['log.flush.interval.ms', 'topic.defaults.flush.ms'],
  ['log.index.interval.bytes', 'topic.defaults.index.interval.bytes'],
  ['log.index.size.max.bytes', 'topic.defaults.segment.index.bytes'],
  ['log.local.retention.bytes', 'topic.defaults.local.retention.bytes'],
  ['log.local.retention.ms', 'topic.defaults.local.retention.ms'],
  ['log.message.timestamp.after.max.ms', 'topic.defaults.message.timestamp.after.max.ms'],
  ['log.message.timestamp.before.max.ms', 'topic.defaults.message.timestamp.before.max.ms'],
  ['log.message.timestamp.type', 'topic.defaults.message.timestamp.type'],
  ['log.preallocate', 'topic.defaults.preallocate'],
  ['log.remote.copy.lag.bytes', 'topic.defaults.remote.copy.lag.bytes'],
  ['log.remote.copy.lag.ms', 'topic.defaults.remote.copy.lag.ms'],
  ['log.retention.bytes', 'topic.defaults.retention.bytes'],
  ['log.retention.ms', 'topic.defaults.retention.ms'],
  ['log.roll.jitter.ms', 'topic.defaults.segment.jitter.ms'],
  ['log.roll.ms', 'topic.defaults.segment.ms'],
  ['log.segment.bytes', 'topic.defaults.segment.bytes'],
  ['log.segment.delete.delay.ms', 'topic.defaults.file.delete.delay.ms'],
  ['max.connections', 'limits.connections.max'],
  ['max.connections.per.ip', 'limits.address.connections.max'],
  ['max.decompressed.message.bytes', 'topic.defaults.max.decompressed.message.bytes'],
  ['message.max.bytes', 'topic.defaults.max.message.bytes'],
  ['min.insync.replicas', 'topic.defaults.min.insync.replicas'],
  ['node.id', 'broker.id'],
  ['num.partitions', 'topic.defaults.partition.count'],
  ['unclean.leader.election.enable', 'topic.defaults.unclean.leader.election.enable'],
])

const KAFKA_NAME_BY_NATIVE_NAME: ReadonlyMap<string, string> = new Map(
  [...KAFKA_NAMES].map(([name, nativeName]) => [nativeName, name]),
)

/** A setting that is always true and is reported only to Kafka tools. */
export const DELETE_TOPIC_ENABLE = 'delete.topic.enable'

export function isKafkaSettingName(name: string): boolean {
  return KAFKA_NAMES.has(name) || name === DELETE_TOPIC_ENABLE
}

/** Resolves a Kafka alias to Stratalog's name; other names are returned unchanged. */
export function nativeSettingName(name: string): string {
  return KAFKA_NAMES.get(name) ?? name
}

/** Returns the Kafka alias of a setting, or its own name if it has none. */
export function kafkaSettingName(nativeName: string): string {
  return KAFKA_NAME_BY_NATIVE_NAME.get(nativeName) ?? nativeName
}
