/**
 * The controller's logic for changes of dynamic broker settings. It validates a command, and returns either an error or
 * the metadata records to write. It has no side effects.
 */

import { StratalogError } from '@stratalog/proto'
import { applyRevocationText, REVOKED_CERTIFICATES, REVOKED_CHARS_MAX } from '../config/revoked-certificates.ts'
import { CONTROLLER_COUNT } from '../config/shared-settings.ts'
import { STANDBY_REPLICAS } from '../config/site-settings.ts'
import { checkedChange, type SettingsChange } from '../config/stored-settings.ts'
import { checkCompactionLags, TOPIC_DEFAULTS_PREFIX } from '../config/topic-config.ts'
import { invalidConfig } from '../config/value-type.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { accepted, type CommandOf, type Decision, findBroker } from './commands.ts'
import { settingsRecords } from './profile-decisions.ts'

/**
 * Maximum number of dynamic settings per broker, and of cluster-wide settings. A limit is needed because listener
 * settings can have arbitrary names.
 */
const SETTING_COUNT_MAX = 1000

/** Decides on changing the dynamic settings of one broker or of all brokers. Skips changes that have no effect. */
export function decideChangeBrokerSettings(
  image: MetadataImage,
  { broker, ...requested }: CommandOf<'change-broker-settings'>,
): Decision {
  const found = broker === 'all' ? null : findBroker(image, broker)
  if (found instanceof StratalogError) return found
  const checked = checkedChange(requested)
  if (checked instanceof StratalogError) return checked
  const key = [STANDBY_REPLICAS, CONTROLLER_COUNT].find((name) => Object.hasOwn(checked.set, name))
  if (broker !== 'all' && key !== undefined)
    return invalidConfig(key, `${key} can only be set for all brokers together`)
  const currentSettings = image.brokerSettings.get(broker)
  const change = withRevocationsApplied(checked, broker, currentSettings?.get(REVOKED_CERTIFICATES) ?? '')
  if (change instanceof StratalogError) return change
  const set = Object.fromEntries(
    Object.entries(change.set).filter(([name, value]) => currentSettings?.get(name) !== value),
  )
  const unset = change.unset.filter((name) => currentSettings?.has(name))
  if (Object.keys(set).length === 0 && unset.length === 0) return accepted([])
  const resultingSettings = new Map(
    [...(currentSettings ?? []), ...Object.entries(set)].filter(([name]) => !unset.includes(name)),
  )
  if (resultingSettings.size > SETTING_COUNT_MAX) {
    return new StratalogError(
      'INVALID_CONFIG',
      `${resultingSettings.size} settings would be set; the limit is ${SETTING_COUNT_MAX}`,
    )
  }
  const conflict = checkCompactionLags((key) => resultingSettings.get(TOPIC_DEFAULTS_PREFIX + key))
  const released = broker === 'all' ? settingsRecords(image, Object.keys(set)) : []
  return conflict ?? accepted([{ type: 'broker-settings-changed', broker, set, unset }, ...released])
}

/** Converts a change that adds or removes revoked certificates into a change that sets the whole resulting list. */
function withRevocationsApplied(
  change: SettingsChange,
  broker: number | 'all',
  currentList: string,
): SettingsChange | StratalogError {
  const { [REVOKED_CERTIFICATES]: text, ...others } = change.set
  if (text === undefined) return change
  const invalid = (problem: string): StratalogError =>
    invalidConfig(REVOKED_CERTIFICATES, `${REVOKED_CERTIFICATES} ${problem}`)
  if (broker !== 'all') return invalid('can only be set for all brokers together')
  const list = applyRevocationText(currentList, text)
  if (list.length > REVOKED_CHARS_MAX) {
    const problem = `would have ${list.length} characters; the limit is ${REVOKED_CHARS_MAX}`
    return invalid(`${problem}. Remove the entries of expired certificates`)
  }
  if (list === '') return { set: others, unset: [...change.unset, REVOKED_CERTIFICATES] }
  return { set: { ...others, [REVOKED_CERTIFICATES]: list }, unset: change.unset }
}
