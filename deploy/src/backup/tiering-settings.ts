/** Adapts the saved settings of tiered storage to the cluster into which they are restored. Pure. */

import { type BackupTopic, effectiveConfig } from '@stratalog/bucket/backup'
import type { Warning } from '../diagnostics/warning.ts'

export const TIERING_KEY = 'remote.storage.enable'
const TIERING_SETTING = /^(topic\.defaults\.)?(remote\.|local\.retention\.)/
const SAME_AS_TOTAL = '-2'

/** A compacted topic does not inherit the setting. */
export function isTiered(topic: BackupTopic): boolean {
  const inherits = !effectiveConfig(topic, 'cleanup.policy')?.includes('compact')
  return (inherits ? effectiveConfig(topic, TIERING_KEY) : topic.configs[TIERING_KEY]) === 'true'
}

export function untiered(topic: BackupTopic): BackupTopic {
  // The explicit value overrides a default of the target cluster.
  const configs = isTiered(topic) ? { ...withoutTiering(topic.configs), [TIERING_KEY]: 'false' } : topic.configs
  return { ...topic, configs, inheritedConfigs: withoutTiering(topic.inheritedConfigs), history: undefined }
}

export function withoutTiering(settings: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(settings).filter(([key]) => !TIERING_SETTING.test(key)))
}

/**
 * Makes the local retention valid for a new topic, whatever the target's defaults. A changed default can leave it above
 * the total retention, where it has no effect.
 */
export function withValidLocalRetention(topic: BackupTopic, warnings: Warning[]): BackupTopic {
  if (!isTiered(topic)) return topic
  const configs = { ...topic.configs }
  for (const unit of ['ms', 'bytes']) {
    const [localKey, totalKey] = [`local.retention.${unit}`, `retention.${unit}`]
    const [local, total] = [effectiveConfig(topic, localKey) ?? SAME_AS_TOTAL, effectiveConfig(topic, totalKey)]
    if (local === SAME_AS_TOTAL || total === undefined) continue
    if (Number(total) >= 0 && (local === '-1' || Number(local) > Number(total))) {
      configs[localKey] = SAME_AS_TOTAL
      const message = `${topic.name} is restored with ${localKey}=${SAME_AS_TOTAL}, because ${local} exceeds its ${totalKey}`
      warnings.push({ code: 'SETTING_ADJUSTED', message, hint: 'no action is needed, because the effect is the same' })
    } else if (Object.hasOwn(configs, localKey) && Number(local) !== 0) configs[totalKey] = total
  }
  return { ...topic, configs }
}
