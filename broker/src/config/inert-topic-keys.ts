/**
 * *Inert* topic configs: Kafka topic configs that are validated, stored and returned, but have no effect.
 *
 * They are accepted because tools that create or mirror topics often react to a rejected config by logging it and
 * continuing with defaults, which can lose data. Ignoring the configs listed here cannot lose data.
 */
import type { TopicConfigKey } from './topic-config-keys.ts'
import { BOOLEAN, int32, int64, listOf, type ValueType } from './value-type.ts'

/** Kafka reports this config only if it is set. */
export const INTERNAL_SEGMENT_BYTES = 'internal.segment.bytes'

const UPLOAD_LAG_REASON = 'remote.upload.interval.ms limits how long records wait for their upload'
const THROTTLE_REASON = 'the broker setting replication.catch.up.bytes.per.second throttles all reassignments'

const THROTTLED_REPLICAS = listOf('a list of PARTITION:BROKER of up to 32767 characters, or *', (items) =>
  items.join() === '*' || items.every((item) => /^(\d+:\d+)?$/.test(item)) ? items : null,
)

function inert(key: string, type: ValueType, defaultValue: string, reason: string): TopicConfigKey {
  const documentation = `No effect: ${reason}.`
  return { key, field: null, type, default: defaultValue, documentation }
}

export const INERT_TOPIC_KEYS: readonly TopicConfigKey[] = [
  inert('unclean.leader.election.enable', BOOLEAN, 'false', 'only a replica with all acknowledged records can lead'),
  inert('compression.lz4.level', int32(1, 17), '9', 'the LZ4 compressor has one level'),
  inert('errors.deadletterqueue.group.enable', BOOLEAN, 'false', 'dead letters of a topic go to TOPIC.dead'),
  inert('file.delete.delay.ms', int64(0), '60000', 'files are deleted once they have no readers'),
  inert('follower.replication.throttled.replicas', THROTTLED_REPLICAS, '', THROTTLE_REASON),
  inert(INTERNAL_SEGMENT_BYTES, int32(), '', 'segment.bytes sets the size of segments'),
  inert('leader.replication.throttled.replicas', THROTTLED_REPLICAS, '', THROTTLE_REASON),
  inert('preallocate', BOOLEAN, 'false', 'segment files grow as they are written'),
  inert('remote.copy.lag.bytes', int64(-1), '-1', UPLOAD_LAG_REASON),
  inert('remote.copy.lag.ms', int64(-1), '0', UPLOAD_LAG_REASON),
  inert('segment.index.bytes', int32(4), '10485760', 'indexes grow with their segment'),
  inert('segment.jitter.ms', int64(0), '0', 'segments roll at segment.ms exactly'),
]
