/** Describes and changes a topic's settings for operators, and estimates the data that a change would delete. */

import {
  describeTopicConfig,
  normalizeTopicConfigs,
  type TopicConfigKey,
  type TopicConfigSource,
  type TopicDefaults,
  topicConfigKey,
} from '../../config/topic-config.ts'
import { withNote } from '../../config/topic-settings.ts'
import type { BucketApi } from '../bucket/bucket-api.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { Statistics } from '../statistics/statistics.ts'
import type { AlterTopicConfig, TopicApi } from './topic-api.ts'

export interface TopicSetting {
  readonly name: string
  readonly value: string
  readonly source: TopicConfigSource
  /** The value that applies unless the topic overrides it. */
  readonly inherited: string
  /** The setting's documentation. */
  readonly text: string
  readonly type: TopicConfigKey['type']['kind']
  /** Null if the value has no unit. */
  readonly unit: 'ms' | 'bytes' | null
  /** A description of the allowed values. */
  readonly allowed: string
  /** The allowed values of an enumeration; empty for other types. */
  readonly choices: readonly string[]
}

export interface SettingsChange {
  readonly settings: readonly TopicSetting[]
  /**
   * An estimate of how many more bytes retention deletes with the new settings than with the old ones, summed over all
   * replicas; null if a broker does not respond.
   */
  readonly deletedBytes: number | null
  /** Likewise for the history in the bucket; null if a leader or the bucket does not respond. */
  readonly deletedRemoteBytes: number | null
}

export interface TopicSettingsOptions extends ServiceContext {
  readonly topics: Pick<TopicApi, 'alterConfig'>
  readonly statistics: Pick<Statistics, 'expiringBytes'>
  readonly bucket: Pick<BucketApi, 'expiringBytes'>
}

/** The settings that affect retention. */
const RETENTION_SETTINGS: ReadonlySet<string> = new Set([
  'cleanup.policy',
  'retention.ms',
  'retention.bytes',
  'remote.storage.enable',
  'remote.log.delete.on.disable',
])

export class TopicSettings {
  readonly #options: TopicSettingsOptions

  constructor(options: TopicSettingsOptions) {
    this.#options = options
  }

  /**
   * Lists all settings, starting with the topic's overrides. Errors: TOPIC_AUTHORIZATION_FAILED,
   * UNKNOWN_TOPIC_OR_PARTITION.
   */
  async describe(context: RequestContext, name: string): Promise<readonly TopicSetting[]> {
    const { access, lookup, topicDefaults } = this.#options
    access.assert(context, 'describe-configs', 'topic', name)
    return settingsOf((await lookup.topic(name)).configs, topicDefaults)
  }

  /** Changes settings, and estimates how much data the change deletes. Errors: as for TopicApi.alterConfig. */
  async change(context: RequestContext, change: AlterTopicConfig): Promise<SettingsChange> {
    const { access, lookup, topics, statistics, bucket, topicDefaults } = this.#options
    const { name, set, unset } = change
    access.assert(context, 'alter-configs', 'topic', name)
    const topic = await lookup.topic(name)
    const configs = new Map([...topic.configs, ...normalizeTopicConfigs(set)])
    for (const key of unset) configs.delete(key)
    const concernsRetention = [...Object.keys(set), ...unset].some((key) => RETENTION_SETTINGS.has(key))
    // Estimate before the change, because retention may start right after it.
    const [deletedBytes, deletedRemoteBytes] = concernsRetention
      ? await Promise.all([statistics.expiringBytes(topic, configs), bucket.expiringBytes(topic, configs)])
      : [0, 0]
    await topics.alterConfig(context, change)
    return { settings: settingsOf(configs, topicDefaults), deletedBytes, deletedRemoteBytes }
  }
}

export function settingsOf(configs: ReadonlyMap<string, string>, topicDefaults: TopicDefaults): TopicSetting[] {
  const settings = describeTopicConfig(configs, topicDefaults).map(({ key, value, source, documentation, note }) => {
    const { type, field, default: fallback } = topicConfigKey(key)!
    return {
      name: key,
      value,
      source,
      inherited: topicDefaults.get(key) ?? fallback,
      text: field === null ? documentation : withNote(documentation, note),
      type: type.kind,
      unit: key.endsWith('.ms') ? ('ms' as const) : key.endsWith('.bytes') ? ('bytes' as const) : null,
      allowed: type.allowed,
      choices: type.choices,
    }
  })
  const isOverride = ({ source }: TopicSetting): boolean => source === 'topic'
  return [...settings.filter(isOverride), ...settings.filter((setting) => !isOverride(setting))]
}
