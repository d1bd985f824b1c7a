/** Dynamic settings as stored in the cluster metadata, and validation of changes to them. */

import { nearestName, type StratalogError } from '@stratalog/proto'
import { fromStoredSettingName, toStoredSettingName } from '@stratalog/proto/stored-setting-names'
import { inertBrokerSetting, isKafkaSecuritySetting, WIDER_KAFKA_RANGES } from './kafka-dynamic-settings.ts'
import { DERIVED_SETTINGS, kafkaSettingName, nativeSettingName } from './kafka-setting-names.ts'
import { allSettings } from './load-config.ts'
import type { Setting } from './setting.ts'
import { topicDefaultType } from './topic-config.ts'
import { BOOLEAN, int64, invalidConfig, type ValueType } from './value-type.ts'

/**
 * Settings by broker id, with `all` for cluster-wide ones, and then by {@link storedSettingName}. Values are text that
 * was validated when it was set.
 */
export type StoredSettings = ReadonlyMap<number | 'all', ReadonlyMap<string, string>>

/** A change to the settings of one broker or of all brokers. Uses Stratalog names, not Kafka aliases. */
export interface SettingsChange {
  readonly set: Readonly<Record<string, string>>
  readonly unset: readonly string[]
}

const VALUE_TYPES_BY_KIND: Partial<Record<Setting<unknown>['kind'], ValueType>> = { integer: int64(), boolean: BOOLEAN }

/** @param name any name of the setting. */
export function storedSettingName(name: string): string {
  return toStoredSettingName(nativeSettingName(name))
}

/** Errors: INVALID_CONFIG if a client's change has a name that only the cluster metadata uses. */
export function assertNoStoredNames({ set, unset }: SettingsChange): void {
  for (const givenName of [...Object.keys(set), ...unset]) {
    const name = fromStoredSettingName(givenName)
    if (name !== givenName) throw invalidConfig(givenName, `there is no setting ${givenName}; did you mean ${name}?`)
  }
}

/**
 * Validates a change, resolves its aliases and normalizes its values. If the change is invalid, returns an
 * INVALID_CONFIG error that names the setting and gives the allowed values or another reason.
 */
export function checkedChange({ set, unset }: SettingsChange): SettingsChange | StratalogError {
  const table = allSettings()
  const normalizedChange = { set: {} as Record<string, string>, unset: [] as string[] }
  for (const [givenName, value] of [...Object.entries(set), ...unset.map((name) => [name, null] as const)]) {
    const name = nativeSettingName(givenName)
    const key = storedSettingName(name)
    const setting = table.get(name)
    const type = setting === undefined ? inertBrokerSetting(name)?.type : dynamicType(name, setting)
    if (type === undefined) return invalidConfig(givenName, unknownNameMessage(givenName, table))
    if (Object.hasOwn(normalizedChange.set, key) || normalizedChange.unset.includes(key))
      return invalidConfig(givenName, `${name} is changed twice${givenName === name ? '' : `, once as ${givenName}`}`)
    if (setting?.isChangeable === false) {
      const remedy = 'change its flag, variable or file, and restart the broker'
      return invalidConfig(givenName, `${givenName} cannot be changed while a broker runs: ${remedy}`)
    }
    const normalizedValue = value === null ? null : type.normalize(value)
    if (value === null) normalizedChange.unset.push(key)
    else if (normalizedValue !== null) normalizedChange.set[key] = normalizedValue
    else {
      const reason = topicDefaultType(name)?.explain?.(value)
      if (reason) return invalidConfig(givenName, `${givenName} is invalid: ${reason}`, { allowed: type.allowed })
      const text = `${givenName} = ${JSON.stringify(value)} is not allowed: it must be ${type.allowed}`
      return invalidConfig(givenName, text, { value, allowed: type.allowed })
    }
  }
  return normalizedChange
}

function dynamicType(name: string, setting: Setting<unknown>): Pick<ValueType, 'allowed' | 'normalize'> {
  const syntax = topicDefaultType(name) ?? VALUE_TYPES_BY_KIND[setting.kind]
  const normalize = (text: string): string | null => {
    const value = syntax?.normalize(text) ?? text
    return setting.schema.try(value).ok ? value : (WIDER_KAFKA_RANGES.get(name)?.normalize(text) ?? null)
  }
  return { allowed: setting.allowed, normalize }
}

/**
 * Parses a stored value. A value that only Kafka's wider range allows is clamped. Returns undefined if this release
 * does not accept the value, which can happen if another release stored it.
 */
export function parseStoredValue(name: string, setting: Setting<unknown>, text: string): unknown {
  if (!setting.isChangeable) return undefined
  const parsed = setting.schema.try(text)
  if (parsed.ok) return parsed.value
  const wider = WIDER_KAFKA_RANGES.get(name)?.normalize(text) ?? null
  if (wider === null || setting.range === undefined) return undefined
  return Math.min(Math.max(Math.ceil(Number(wider)), setting.range.min), setting.range.max)
}

function unknownNameMessage(name: string, table: ReadonlyMap<string, unknown>): string {
  const source = DERIVED_SETTINGS.find(([derived]) => derived === name)?.[1]
  if (source !== undefined) return `${name} is read-only: it follows ${kafkaSettingName(source)}`
  return `there is no setting ${name}${unknownNameHint(name, table)}`
}

function unknownNameHint(name: string, table: ReadonlyMap<string, unknown>): string {
  const nearest = nearestName(name, [...table.keys()])
  if (nearest !== null) return `; did you mean ${nearest}?`
  return isKafkaSecuritySetting(name) ? ': listeners, TLS and authentication are configured when a broker starts' : ''
}
