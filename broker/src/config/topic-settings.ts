/** All settings of a topic as Kafka's clients see them. */
import type { DescribedSetting, SettingOrigin } from './described-setting.ts'
import { INTERNAL_SEGMENT_BYTES } from './inert-topic-keys.ts'
import { describeTopicConfig, ownDefaultOf, TOPIC_CONFIG_KEYS, TOPIC_DEFAULTS_PREFIX } from './topic-config.ts'
import { KEYS_MOVED, MIN_INSYNC_REPLICAS } from './topic-config-keys.ts'

export interface TopicSettingsInput {
  /** Configs set on the topic itself. */
  readonly configs: ReadonlyMap<string, string>
  /** The broker's settings, whose topic defaults apply where the topic has no value. */
  readonly brokerSettings: readonly DescribedSetting[]
  /** The size of a majority of the topic's replicas. This many replicas hold every acknowledged record. */
  readonly majority: number
}

/**
 * Returns the settings sorted by name. If `min.insync.replicas` is not set, the size of a majority is reported as its
 * value, with the source `dynamic-default` (a cluster-wide default), as in Kafka.
 */
export function describeTopicSettings({ configs, brokerSettings, majority }: TopicSettingsInput): DescribedSetting[] {
  const defaults = new Map(brokerSettings.map(({ name, origins }) => [name, origins]))
  const inherited = (key: string): readonly SettingOrigin[] | undefined => defaults.get(TOPIC_DEFAULTS_PREFIX + key)
  const entries = describeTopicConfig(configs, { get: (key) => inherited(key)?.[0]?.value })
  const notes = new Map(entries.map(({ key, note }) => [key, note]))
  return TOPIC_CONFIG_KEYS.filter(
    ({ key }) => key !== KEYS_MOVED && (key !== INTERNAL_SEGMENT_BYTES || configs.has(key)),
  )
    .map((entry): DescribedSetting => {
      const { key: name, field, type } = entry
      const topicValue = configs.get(name)
      const ownDefault = ownDefaultOf(configs, name)
      const defaultOrigin = { name, value: ownDefault ?? entry.default, source: 'default' } as const
      const origins = [
        ...(topicValue === undefined ? [] : [{ name, value: topicValue, source: 'topic' } as const]),
        ...((ownDefault === undefined && inherited(name)) || [defaultOrigin]),
      ].map((origin) =>
        name === MIN_INSYNC_REPLICAS && origin.source === 'default'
          ? { ...origin, value: String(majority), source: 'dynamic-default' as const }
          : origin,
      )
      const { value, source } = origins[0]!
      const documentation = withNote(entry.documentation, field === null ? '' : (notes.get(name) ?? ''))
      return { name, value, source, isReadOnly: false, type: type.kafkaType, documentation, origins }
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Appends a config's note to its documentation, for protocols that have no separate field for it. */
export function withNote(documentation: string, note: string): string {
  return note === '' ? documentation : `${documentation} (${note})`
}
