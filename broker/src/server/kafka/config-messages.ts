/** Converts settings to Kafka's config messages. */

import type { DescribeConfigsResponse } from '@stratalog/kafka'
import type { DescribedSetting, SettingSource, SettingType } from '../../config/described-setting.ts'
import { kafkaSettingName } from '../../config/kafka-setting-names.ts'
import { formatDouble, parseDouble } from '../../config/kafka-values.ts'

/** The numeric ids of Kafka's ConfigSource. */
const SOURCES: Readonly<Record<SettingSource, number>> = {
  topic: 1,
  group: 8,
  'dynamic-broker': 2,
  'dynamic-default': 3,
  broker: 4,
  default: 5,
}

/** The numeric ids of Kafka's ConfigType. */
const TYPES: Readonly<Record<SettingType, number>> = { boolean: 1, string: 2, int: 3, long: 5, double: 6, list: 7 }

type ConfigMessage = DescribeConfigsResponse['results'][number]['configs'][number]

/** Returns the fields that CreateTopics and DescribeConfigs share. */
export function settingMessage({
  name,
  value,
  source,
  isReadOnly,
}: DescribedSetting): Pick<ConfigMessage, 'name' | 'value' | 'readOnly' | 'configSource' | 'isSensitive'> {
  return { name, value, readOnly: isReadOnly, configSource: SOURCES[source], isSensitive: value === null }
}

export function settingTypeNumber(type: SettingType): number {
  return TYPES[type]
}

/** The value as DescribeConfigs reports it. Kafka prints a double in Java's format, such as `1.0`. */
export function describedValue({ type, value }: DescribedSetting): string | null {
  const number = type === 'double' && value !== null ? parseDouble(value) : null
  return number === null ? value : formatDouble(number)
}

/**
 * Returns a setting's synonyms: its value at each level where it is configured, the effective value first. A value
 * inherited from another setting is listed under Kafka's name for that setting.
 */
export function synonymMessages(setting: DescribedSetting): ConfigMessage['synonyms'] {
  return setting.origins.map(({ name, value, source }) => {
    return { name: name === setting.name ? name : kafkaSettingName(name), value, source: SOURCES[source] }
  })
}
