/** Validates, describes and resolves topic configs. Values are stored as text in the normal form of their type. */

import { nearestName, type StratalogError } from '@stratalog/proto'
import { BATCH_BYTES_MAX } from '@stratalog/proto/records'
import { INERT_TOPIC_KEYS } from './inert-topic-keys.ts'
import { parseLong } from './kafka-values.ts'
import { hasKeyIndex } from './partition-config.ts'
import { SAME_AS_TOTAL } from './remote-storage-rules.ts'
import { EFFECTIVE_TOPIC_KEYS, type TopicConfig, type TopicConfigKey } from './topic-config-keys.ts'
import type { ValueType } from './value-type.ts'
import { invalidConfig } from './value-type.ts'

export type { TopicConfig, TopicConfigKey }

/** Topic config defaults from the broker's settings, by key. */
export type TopicDefaults = Pick<ReadonlyMap<string, string>, 'get'>

/** All topic configs, in display order. *Inert* ones are accepted for compatibility with Kafka, but have no effect. */
export const TOPIC_CONFIG_KEYS: readonly TopicConfigKey[] = [...EFFECTIVE_TOPIC_KEYS, ...INERT_TOPIC_KEYS]

/** Prefix that turns a topic config key into the broker setting for its default. */
export const TOPIC_DEFAULTS_PREFIX = 'topic.defaults.'

const BY_KEY: ReadonlyMap<string, TopicConfigKey> = new Map(TOPIC_CONFIG_KEYS.map((entry) => [entry.key, entry]))

const MEBIBYTE = 1024 * 1024
const INDEX_INTERVAL_BYTES = { min: 512, max: 16 * MEBIBYTE }
const MESSAGE_BYTES_MAX = Math.min(BATCH_BYTES_MAX, 60 * MEBIBYTE)
/** `flush.policy=replicated` syncs after about 100 ms, which satisfies any `flush.ms` of at least this value. */
const REPLICATED_FLUSH_MS_MIN = 1000
/** Smaller than the usual default, because local retention removes whole segments. */
const TIERED_SEGMENT_BYTES = 128 * MEBIBYTE
const KEY_SEGMENTS_PER_RETENTION = 10
const KEY_SEGMENT_MS_MIN = 10_000
/** Maximum length of a value quoted in an error. */
const QUOTED_CHARS_MAX = 100

export type TopicConfigSource = 'default' | 'broker' | 'topic'

export interface TopicConfigEntry {
  readonly key: string
  readonly value: string
  readonly source: TopicConfigSource
  readonly documentation: string
  /** `no effect`, or `in effect: VALUE` if the broker applies another value; otherwise empty. */
  readonly note: string
}

export function topicConfigKey(key: string): TopicConfigKey | undefined {
  return BY_KEY.get(key)
}

/** If `name` is the default of a topic config (`topic.defaults.KEY`), returns that config's type. */
export function topicDefaultType(name: string): ValueType | undefined {
  if (!name.startsWith(TOPIC_DEFAULTS_PREFIX)) return undefined
  const entry = topicConfigKey(name.slice(TOPIC_DEFAULTS_PREFIX.length))
  return entry?.defaultType ?? entry?.type
}

/** Returns an INVALID_CONFIG error with the key, the value and the allowed values, or null if the config is valid. */
export function checkTopicConfig(key: string, value: string): StratalogError | null {
  const entry = BY_KEY.get(key)
  if (entry === undefined) return unknownKey(key)
  return entry.type.normalize(value) === null ? invalidValue(entry, value) : null
}

/** Returns an INVALID_CONFIG error if the key is unknown, otherwise null. */
export function checkTopicConfigKey(key: string): StratalogError | null {
  return BY_KEY.has(key) ? null : unknownKey(key)
}

/**
 * Returns an INVALID_CONFIG error if the minimum compaction lag exceeds the maximum, otherwise null.
 *
 * @param textOf returns the value of a config, which must already have been validated.
 */
export function checkCompactionLags(textOf: (key: string) => string | undefined): StratalogError | null {
  const [min = null, max = null] = ['min', 'max'].map((bound) => parseLong(textOf(`${bound}.compaction.lag.ms`) ?? ''))
  if (min === null || max === null || min <= max) return null
  const text = `max.compaction.lag.ms is ${max}; it must be at least min.compaction.lag.ms, which is ${min}`
  return invalidConfig('max.compaction.lag.ms', text)
}

/** Normalizes the values. Invalid entries are left unchanged for the controller to reject. */
export function normalizeTopicConfigs(configs: Readonly<Record<string, string>>): Map<string, string> {
  return new Map(Object.entries(configs).map(([key, value]) => [key, BY_KEY.get(key)?.type.normalize(value) ?? value]))
}

/** The default that replaces the broker's for this topic, if any. Indexed keys expire only if their topic says so. */
export function ownDefaultOf(configs: ReadonlyMap<string, string>, key: string): string | undefined {
  return (key === 'retention.ms' || key === 'retention.bytes') && hasKeyIndex(configs) ? '-1' : undefined
}

/**
 * Describes the configs in display order. The topic's value overrides the broker's, which overrides the default.
 * Configs without an effect are listed only if they are set.
 */
export function describeTopicConfig(
  configs: ReadonlyMap<string, string>,
  brokerDefaults: TopicDefaults,
): TopicConfigEntry[] {
  const resolved = resolveTopicConfig(configs, brokerDefaults)
  return TOPIC_CONFIG_KEYS.flatMap((entry): TopicConfigEntry[] => {
    const { key, field, documentation } = entry
    const ownDefault = ownDefaultOf(configs, key)
    const given = configs.get(key) ?? (ownDefault === undefined ? brokerDefaults.get(key) : undefined)
    if (given === undefined && field === null) return []
    const source = given === undefined ? 'default' : configs.has(key) ? 'topic' : 'broker'
    const value = given ?? ownDefault ?? entry.default
    return [{ key, value, source, documentation, note: noteOf(entry, value, resolved) }]
  })
}

/** Returns the text for {@link TopicConfigEntry.note}. */
function noteOf(entry: TopicConfigKey, value: string, resolved: TopicConfig): string {
  if (entry.field === null) return 'no effect'
  const effective = resolved[entry.field]
  const isAppliedAsConfigured = value === '' || effective === parseValue(entry, value)
  return isAppliedAsConfigured ? '' : `in effect: ${effective}`
}

/**
 * Returns the values in effect. Throws INVALID_CONFIG for an invalid value, which cannot happen if the values were
 * validated when they were set.
 */
export function resolveTopicConfig(configs: ReadonlyMap<string, string>, brokerDefaults: TopicDefaults): TopicConfig {
  const parsed = { ...PARSED_DEFAULTS }
  for (const entry of EFFECTIVE_TOPIC_KEYS) {
    const value = configs.get(entry.key) ?? ownDefaultOf(configs, entry.key) ?? brokerDefaults.get(entry.key)
    if (value !== undefined) parsed[entry.field!] = parseValue(entry, value)
  }
  // An empty policy neither deletes nor compacts.
  if (parsed['cleanupPolicy'] === '')
    Object.assign(parsed, { cleanupPolicy: 'delete', retentionMs: -1, retentionBytes: -1 })
  if (parsed['cleanupPolicy'] !== 'delete') {
    // As in Kafka, the defaults of tiered storage do not apply to compacted topics.
    if (!configs.has('remote.storage.enable') && parsed['remoteStorage'] === 'true') {
      // Remote storage was not disabled on request, so a history from before the change of policy must stay.
      Object.assign(parsed, { remoteStorage: 'false', remoteDeleteOnDisable: 'false' })
    }
    if (!configs.has('local.retention.ms')) parsed['localRetentionMs'] = SAME_AS_TOTAL
    if (!configs.has('local.retention.bytes')) parsed['localRetentionBytes'] = SAME_AS_TOTAL
  }
  const hasSegmentBytes = (configs.get('segment.bytes') ?? brokerDefaults.get('segment.bytes')) !== undefined
  if (parsed['remoteStorage'] === 'true' && !hasSegmentBytes) parsed['segmentBytesMax'] = TIERED_SEGMENT_BYTES
  const hasSegmentMs = (configs.get('segment.ms') ?? brokerDefaults.get('segment.ms')) !== undefined
  const retentionMs = parsed['cleanupPolicy'] === 'compact' ? -1 : Number(parsed['retentionMs'])
  if (parsed['keyIndex'] === 'true' && !hasSegmentMs && retentionMs >= 0) {
    // Retention removes whole segments, so a key outlives its retention by the age of one.
    const ageMs = Math.max(Math.floor(retentionMs / KEY_SEGMENTS_PER_RETENTION), KEY_SEGMENT_MS_MIN)
    parsed['segmentMaxAgeMs'] = Math.min(ageMs, Number(parsed['segmentMaxAgeMs']))
  }
  return clampToLogLimits(parsed as unknown as TopicConfig)
}

/**
 * Clamps values from Kafka's wider ranges to the limits of the log. Clamping never causes data to be deleted earlier or
 * synced later than configured.
 */
function clampToLogLimits(config: TopicConfig): TopicConfig {
  const { indexIntervalBytes, minCleanableDirtyRatio, flushMessages, flushMs } = config
  const needsSync = flushMessages < Number.MAX_SAFE_INTEGER || flushMs < REPLICATED_FLUSH_MS_MIN
  return {
    ...config,
    retentionBytes: Math.max(-1, config.retentionBytes),
    indexIntervalBytes: Math.min(Math.max(indexIntervalBytes, INDEX_INTERVAL_BYTES.min), INDEX_INTERVAL_BYTES.max),
    maxMessageBytes: Math.min(config.maxMessageBytes, MESSAGE_BYTES_MAX),
    minCleanableDirtyRatio: Number.isNaN(minCleanableDirtyRatio) ? 1 : minCleanableDirtyRatio,
    flushPolicy: needsSync ? 'fsync' : config.flushPolicy,
  }
}

const PARSED_DEFAULTS: Readonly<Record<string, string | number>> = Object.fromEntries(
  EFFECTIVE_TOPIC_KEYS.map((entry) => [entry.field, parseValue(entry, entry.default)]),
)

function parseValue(entry: TopicConfigKey, text: string): string | number {
  const { kind, normalize } = entry.type
  const value = normalize(text)
  if (value === null) throw invalidValue(entry, text)
  return kind === 'integer' || kind === 'decimal' ? Math.min(Number(value), Number.MAX_SAFE_INTEGER) : value
}

function invalidValue({ key, type: { allowed, explain } }: TopicConfigKey, text: string): StratalogError {
  if (explain !== undefined) return invalidConfig(key, `${key} is invalid: ${explain(text)}`, { allowed })
  const value = text.slice(0, QUOTED_CHARS_MAX)
  return invalidConfig(key, `${key} is ${JSON.stringify(value)}; it must be ${allowed}`, { value, allowed })
}

function unknownKey(key: string): StratalogError {
  const suggestion = nearestName(key, [...BY_KEY.keys()])
  const known = EFFECTIVE_TOPIC_KEYS.map((entry) => entry.key).join(', ')
  const advice = suggestion === null ? `known keys are ${known}` : `did you mean ${suggestion}?`
  return invalidConfig(key, `there is no topic configuration ${JSON.stringify(key)}; ${advice}`)
}
