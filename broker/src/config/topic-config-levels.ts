/**
 * Determines which cluster features a topic config needs before it can be stored. Feature level 2 corresponds to
 * release 0.2.0. Level 3 adds the feature `kafka-settings`, which allows more of Kafka's configs and values.
 */
import type { Feature } from './feature-levels.ts'
import { hasLevel3FieldTypes, hasLevel3Parameters, TABLE_LOCATION } from './table-config.ts'
import { topicConfigKey } from './topic-config.ts'
import { PLAIN_DECIMAL } from './value-type.ts'

const MEBIBYTE = 1024 * 1024

/**
 * The inclusive ranges that release 0.2.0 accepts. For all other integer configs, that release has the same minimum as
 * this one, and accepts only safe integers.
 */
const LEVEL_2_RANGES: ReadonlyMap<string, readonly [number, number]> = new Map([
  ['retention.bytes', [-1, Number.MAX_SAFE_INTEGER]],
  ['index.interval.bytes', [512, 16 * MEBIBYTE]],
  ['max.message.bytes', [1024, 60 * MEBIBYTE]],
])

/** The features that must be enabled to store `value`, which must be valid. */
export function topicConfigFeatures(key: string, value: string): readonly Feature[] {
  const feature = topicConfigKey(key)?.feature
  const keyFeatures = feature === undefined ? [] : [feature]
  if (key === 'table.fields' && !hasLevel3FieldTypes(value)) keyFeatures.push('table-field-types')
  if (key === TABLE_LOCATION && !hasLevel3Parameters(value)) keyFeatures.push('table-s3-options')
  return isLevel2Value(key, value) ? keyFeatures : [...keyFeatures, 'kafka-settings']
}

/** Whether release 0.2.0 accepts this value. */
function isLevel2Value(key: string, value: string): boolean {
  const type = topicConfigKey(key)?.type
  if (type === undefined) return true
  if (type.kind === 'decimal') return PLAIN_DECIMAL.test(value)
  if (type.kind !== 'integer') return value !== '' && type.choices.includes(value)
  const [min, max] = LEVEL_2_RANGES.get(key) ?? [Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER]
  return /^-?\d{1,16}$/.test(value) && Number(value) >= min && Number(value) <= max
}
