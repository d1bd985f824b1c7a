/**
 * The rules that relate a topic's tiered storage configs to each other and to its retention. They are Kafka's, except
 * that compacted topics can be tiered.
 */

import type { StratalogError } from '@stratalog/proto'
import type { PartitionConfig } from './partition-config.ts'
import { isCompacted } from './partition-config.ts'
import { invalidConfig } from './value-type.ts'

export const REMOTE_STORAGE_ENABLE = 'remote.storage.enable'
export const COPY_DISABLE = 'remote.log.copy.disable'
/** The value of a local retention that means "the same as the total retention". */
export const SAME_AS_TOTAL = -2

/** Whether a change of this topic config can violate {@link checkRemoteStorageChange}. */
export function concernsRemoteStorage(key: string): boolean {
  return /^(remote\.|local\.retention\.|retention\.|cleanup\.policy$)/.test(key)
}

/**
 * Returns INVALID_CONFIG if a topic may not change from one config to the other; otherwise null.
 * @param before null for a new topic.
 */
export function checkRemoteStorageChange(
  before: PartitionConfig | null,
  after: PartitionConfig,
): StratalogError | null {
  const keepsHistory = before?.remoteStorage === 'true' && historyModeOf(after) !== 'delete'
  if (keepsHistory && isCompacted(before) !== isCompacted(after)) {
    const message =
      'compaction cannot be turned on or off for a tiered topic; disable remote storage first, which deletes the records that are only in the bucket'
    return invalidConfig('cleanup.policy', message)
  }
  if (after.remoteStorage === 'false') {
    if (before?.remoteStorage !== 'true' || after.remoteDeleteOnDisable === 'true') return null
    const message =
      'disabling remote storage deletes the records that are only in the bucket, so it requires remote.log.delete.on.disable=true; ' +
      'to keep them readable and only stop uploads, set remote.log.copy.disable=true instead'
    return invalidConfig(REMOTE_STORAGE_ENABLE, message)
  }
  return (
    checkLocalRetention('ms', after.localRetentionMs, after.retentionMs, after) ??
    checkLocalRetention('bytes', after.localRetentionBytes, after.retentionBytes, after)
  )
}

function checkLocalRetention(
  unit: 'ms' | 'bytes',
  local: number,
  total: number,
  config: PartitionConfig,
): StratalogError | null {
  const key = `local.retention.${unit}`
  if (local === SAME_AS_TOTAL || local === total) return null
  if (isCompacted(config)) {
    return invalidConfig(key, `${key} is ${local}; a compacted topic keeps its whole log on disk, so it must be -2`)
  }
  if (total !== -1 && (local === -1 || local > total)) {
    return invalidConfig(key, `${key} is ${local}; it must not exceed retention.${unit}, which is ${total}`)
  }
  if (config.remoteCopyDisabled === 'false') return null
  return invalidConfig(
    key,
    `${key} is ${local}; with remote.log.copy.disable=true it must be -2 or equal retention.${unit}`,
  )
}

/**
 * What happens to a partition's history in the bucket; see HistoryPolicy.mode. History is deleted only on explicit
 * request. If remote storage is off for another reason, such as a changed default, the history stays readable.
 */
export function historyModeOf(config: PartitionConfig): 'copy' | 'keep' | 'delete' {
  if (config.remoteStorage === 'false') return config.remoteDeleteOnDisable === 'true' ? 'delete' : 'keep'
  return config.remoteCopyDisabled === 'true' ? 'keep' : 'copy'
}
