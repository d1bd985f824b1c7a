/**
 * Removes table locations from the saved settings. Pure.
 *
 * A table belongs to one topic, and a restored topic is another one, with a new id. With the saved location, a copy in
 * a staging cluster could create a table where the original topic writes, and a copy in the same cluster would be
 * rejected. Setting a location also needs a permission that the rest of a topic's settings do not.
 */
import type { BackupSettings } from '@stratalog/bucket'
import { type BackupTopic, effectiveConfig } from '@stratalog/bucket/backup'
import type { Warning } from '../diagnostics/warning.ts'

export const TABLE_LOCATION = 'table.location'
const DEFAULT_LOCATION = `topic.defaults.${TABLE_LOCATION}`

/** Returns null if the topic had no table. */
export function tableLocationOf(topic: BackupTopic): string | null {
  return effectiveConfig(topic, TABLE_LOCATION)?.replaceAll('{topic}', topic.name) || null
}

/** The topic inherits an empty location, which is pinned if the target cluster has a default location. */
export function withoutTable(topic: BackupTopic): BackupTopic {
  if (tableLocationOf(topic) === null) return topic
  const { [TABLE_LOCATION]: _, ...configs } = topic.configs
  return { ...topic, configs, inheritedConfigs: { ...topic.inheritedConfigs, [TABLE_LOCATION]: '' } }
}

export function withoutDefaultLocation(scope: BackupSettings, warnings: Warning[]): BackupSettings {
  const { [DEFAULT_LOCATION]: location, ...settings } = scope.settings
  if (!location) return scope
  warnings.push({
    code: 'SETTINGS_SKIPPED',
    message: `${DEFAULT_LOCATION}=${location} is not restored, because the saved cluster may still write there`,
    hint: 'if this cluster replaces it, set it with `stratalog broker config`',
  })
  return { ...scope, settings }
}
