/**
 * Topic settings of Apache Kafka that have one value here, whatever the topic.
 *
 * Kafka's clients and tools expect every setting to be listed, and some set them to what they are anyway. So setting the value that
 * holds changes nothing, and any other is refused. Values are Kafka's defaults, except where those would claim what is not so.
 */
import { StratalogError } from '@stratalog/proto'
import type { SettingType } from './described-setting.ts'

export interface FixedTopicConfig {
  readonly key: string
  readonly type: SettingType
  readonly value: string
  /** Why there is no other value. */
  readonly reason: string
}

const INT64_MAX = '9223372036854775807'
const ALWAYS_LOCAL = 'all of a log is on the disks of the brokers'
const NO_TOPIC_THROTTLE =
  'what replication may read is limited by the broker setting replication.catch.up.bytes.per.second'

function fixed(key: string, type: SettingType, value: string, reason: string): FixedTopicConfig {
  return { key, type, value, reason }
}

export const FIXED_TOPIC_CONFIGS: readonly FixedTopicConfig[] = [
  fixed('errors.deadletterqueue.group.enable', 'boolean', 'false', 'no group moves records to another topic'),
  fixed('file.delete.delay.ms', 'long', '60000', 'files are deleted once nobody reads them'),
  fixed('flush.messages', 'long', INT64_MAX, 'flush.policy says when records are on disk'),
  fixed('flush.ms', 'long', INT64_MAX, 'flush.policy says when records are on disk'),
  fixed('follower.replication.throttled.replicas', 'list', '', NO_TOPIC_THROTTLE),
  fixed('leader.replication.throttled.replicas', 'list', '', NO_TOPIC_THROTTLE),
  fixed('local.retention.bytes', 'long', '-2', ALWAYS_LOCAL),
  fixed('local.retention.ms', 'long', '-2', ALWAYS_LOCAL),
  fixed('preallocate', 'boolean', 'false', 'segment files grow as they are written'),
  fixed('remote.copy.lag.bytes', 'long', '-1', ALWAYS_LOCAL),
  fixed('remote.copy.lag.ms', 'long', '0', ALWAYS_LOCAL),
  fixed('remote.log.copy.disable', 'boolean', 'false', ALWAYS_LOCAL),
  fixed('remote.log.delete.on.disable', 'boolean', 'false', ALWAYS_LOCAL),
  fixed('remote.storage.enable', 'boolean', 'false', ALWAYS_LOCAL),
  fixed('segment.index.bytes', 'int', '10485760', 'indexes grow with their segment'),
  fixed('segment.jitter.ms', 'long', '0', 'segments end at the age that segment.ms names'),
  fixed('unclean.leader.election.enable', 'boolean', 'false', 'only a replica with all acknowledged records can lead'),
]

/** Acknowledged is what a majority has, so that any number up to it holds. */
export const MIN_INSYNC_REPLICAS = 'min.insync.replicas'

const BY_KEY: ReadonlyMap<string, FixedTopicConfig> = new Map(FIXED_TOPIC_CONFIGS.map((entry) => [entry.key, entry]))

export function isFixedConfig(key: string): boolean {
  return key === MIN_INSYNC_REPLICAS || BY_KEY.has(key)
}

/**
 * The settings without those that have one value. Errors: INVALID_CONFIG for another value.
 * @param majority replicas that have each acknowledged record.
 */
export function changeableConfigs(
  configs: Readonly<Record<string, string>>,
  majority: number,
): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(configs).filter(([key, value]) => {
      if (!isFixedConfig(key)) return true
      const text = key === MIN_INSYNC_REPLICAS ? majorityFault(value, majority) : fault(BY_KEY.get(key)!, value)
      if (text === null) return false
      throw new StratalogError('INVALID_CONFIG', `${key} is ${JSON.stringify(value)}; ${text}`, {
        metadata: { key, value },
      })
    }),
  )
}

function fault({ value: only, reason }: FixedTopicConfig, value: string): string | null {
  return value === only ? null : `here it is always ${JSON.stringify(only)}: ${reason}`
}

function majorityFault(value: string, majority: number): string | null {
  if (/^\d{1,5}$/.test(value) && Number(value) >= 1 && Number(value) <= majority) return null
  return `it must be 1 to ${majority}, the replicas that have each acknowledged record: a majority, whatever is set`
}
