/** Describes broker settings to clients: values, sources, and whether they can be changed at runtime. */

import type { DescribedSetting, SettingOrigin, SettingSource, SettingType } from './described-setting.ts'
import { inertBrokerSetting } from './kafka-dynamic-settings.ts'
import { DELETE_TOPIC_ENABLE, kafkaSettingName } from './kafka-setting-names.ts'
import { allSettings, type BrokerConfig } from './load-config.ts'
import type { Setting } from './setting.ts'
import { parseStoredValue, type StoredSettings, storedSettingName } from './stored-settings.ts'
import { topicDefaultType } from './topic-config.ts'
import { withNote } from './topic-settings.ts'
import { withoutSettingSecrets } from './url-secrets.ts'

const SECRET_NAME_PATTERN = /password|secret|token/

const TYPES: Readonly<Record<Setting<unknown>['kind'], SettingType>> = {
  boolean: 'boolean',
  choice: 'string',
  integer: 'long',
  text: 'string',
}

/**
 * Returns all settings sorted by name, without secret values.
 * @param stored the dynamic settings.
 * @param agreed the values that apply because of other brokers' settings.
 */
export function describeBrokerSettings(
  { effective, settings }: Pick<BrokerConfig, 'effective' | 'settings'>,
  stored: StoredSettings = new Map(),
  agreed: ReadonlyMap<string, string> = new Map(),
): DescribedSetting[] {
  const table = allSettings()
  const nativeSettings = effective.map(({ name, value: startupValue, source }): DescribedSetting => {
    const setting = table.get(name)!
    const { kind, doc, isChangeable, schema, default: fallback } = setting
    const dynamicValueFor = (id: number | 'all'): string | undefined => {
      const text = stored.get(id)?.get(storedSettingName(name))
      return text !== undefined && parseStoredValue(name, setting, text) !== undefined ? text : undefined
    }
    const values: readonly (readonly [SettingSource, unknown])[] = [
      ['dynamic-broker', dynamicValueFor(settings['broker.id'])],
      ['dynamic-default', dynamicValueFor('all')],
      ['broker', agreed.get(name) ?? (source === 'default' ? undefined : startupValue)],
      ['default', fallback],
    ]
    const isSecret = SECRET_NAME_PATTERN.test(name)
    const origins = values.flatMap(([from, value]): SettingOrigin[] =>
      value === undefined ? [] : [{ name, value: withoutSettingSecrets(name, String(value)), source: from }],
    )
    const effectiveOrigin = origins[0]!
    const isClamped = effectiveOrigin.source.startsWith('dynamic') && !schema.try(effectiveOrigin.value).ok
    return {
      name,
      value: isSecret ? null : effectiveOrigin.value,
      source: effectiveOrigin.source,
      isReadOnly: !isChangeable,
      type: topicDefaultType(name)?.kafkaType ?? TYPES[kind],
      documentation: withNote(
        doc,
        isClamped ? `in effect: ${parseStoredValue(name, setting, effectiveOrigin.value)}` : '',
      ),
      origins: isSecret ? [] : origins,
    }
  })
  const deleteTopicEnable = describeReadOnlySetting(
    DELETE_TOPIC_ENABLE,
    'true',
    'default',
    'boolean',
    'Topics can always be deleted.',
  )
  const noEffectSettings = describeNoEffectSettings(stored, settings['broker.id'])
  return withKafkaNames([...nativeSettings, ...noEffectSettings, deleteTopicEnable])
}

/** Adds a copy of each setting that has a different name in Kafka, and sorts by name. */
export function withKafkaNames(settings: readonly DescribedSetting[]): DescribedSetting[] {
  const aliases = settings.flatMap((setting): DescribedSetting[] => {
    const name = kafkaSettingName(setting.name)
    const documentation = `Kafka's name of ${setting.name}. ${setting.documentation}`
    return name === setting.name ? [] : [{ ...setting, name, documentation }]
  })
  return [...settings, ...aliases].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Lists the Kafka settings that have no effect in Stratalog but were set for this broker or cluster-wide. */
function describeNoEffectSettings(stored: StoredSettings, brokerId: number): DescribedSetting[] {
  const scopes = [
    ['dynamic-broker', stored.get(brokerId)],
    ['dynamic-default', stored.get('all')],
  ] as const
  return [...new Set(scopes.flatMap(([, values]) => [...(values?.keys() ?? [])]))].flatMap((name) => {
    const setting = inertBrokerSetting(name)
    if (setting === undefined) return []
    const origins = [
      ...scopes.map(([source, values]) => ({ name, value: values?.get(name) ?? null, source })),
      { name, value: setting.default, source: 'default' },
    ].filter((origin): origin is SettingOrigin => origin.value !== null)
    const { value, source } = origins[0]!
    const { type, documentation } = setting
    return [{ name, value, source, isReadOnly: false, type: type.kafkaType, documentation, origins }]
  })
}

/** Describes a read-only setting. */
export function describeReadOnlySetting(
  name: string,
  value: string | null,
  source: SettingSource,
  type: SettingType,
  documentation: string,
): DescribedSetting {
  const origins = value === null ? [] : [{ name, value, source }]
  return { name, value, source, isReadOnly: true, type, documentation, origins }
}
