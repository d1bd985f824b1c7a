/**
 * Saves and restores dynamic broker settings. A restore keeps the values that the cluster already has. The exception is
 * the list of revoked certificates, which is merged with the cluster's list.
 */

import type { BackupSettings } from '@stratalog/bucket'
import { type Client, isStratalogError, sendRequest } from '@stratalog/client'
import { BackupService } from '@stratalog/proto'
import { fromStoredSettingName } from '@stratalog/proto/stored-setting-names'
import type { BackupPass, BackupRun } from '../backup-run.ts'
import { formatNames } from '../backup-summary.ts'
import { type RestoreRun, restoreItem } from '../restore-run.ts'

const REVOKED_CERTIFICATES = 'tls.revoked.certificates'
const REVOCATIONS_PER_CALL = 100
const TOPIC_DEFAULTS_PREFIX = 'topic.defaults.'

export async function saveSettings({ client, options }: BackupRun, pass: BackupPass): Promise<void> {
  if (!options.withSettings) return
  try {
    pass.settings = await readSettings(client, options.signal)
  } catch (error) {
    if (!isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    pass.omissions.push({
      code: 'NOT_AUTHORIZED',
      topicId: null,
      part: 'settings',
      message: 'dynamic settings were not saved, because that needs DescribeConfigs on the cluster',
      hint: 'grant the permission, or omit them with --no-settings',
    })
  }
}

async function readSettings(client: Client, signal: AbortSignal): Promise<BackupSettings[]> {
  return (await sendRequest(client, BackupService.exportSettings, {}, { signal })).scopes
}

export async function restoreSettings(run: RestoreRun): Promise<void> {
  const { client, plan, options } = run
  const { signal } = options
  if (plan.settings.length === 0) return
  await restoreItem(run, 'the dynamic settings', async () => {
    const clusterSettings = await readSettings(client, signal)
    const skipReasonOf = await loadSkipReasons(run)
    const skipped: string[] = []
    for (const { brokerId, settings } of plan.settings) {
      const existingSettings = clusterSettings.find((scope) => scope.brokerId === brokerId)?.settings ?? {}
      for (const [storedKey, value] of Object.entries(settings)) {
        if (existingSettings[storedKey] === value) continue
        const key = fromStoredSettingName(storedKey)
        if (key === REVOKED_CERTIFICATES) {
          await restoreItem(run, 'the revoked certificates', () => addRevocations(client, value, signal))
          continue
        }
        const name = `${key}=${value}${brokerId === null ? '' : ` of broker ${brokerId}`}`
        const skipReason = Object.hasOwn(existingSettings, storedKey)
          ? `the cluster has ${existingSettings[storedKey]}`
          : skipReasonOf(brokerId, key)
        const change = () => client.admin.alterBrokerConfig(brokerId, { set: { [key]: value } }, { signal })
        if (skipReason === null) await restoreItem(run, `the setting ${name}`, change)
        else skipped.push(`${name} (${skipReason})`)
      }
    }
    run.skippedSettingCount = skipped.length
    if (skipped.length === 0) return
    const message = `dynamic settings were not restored: ${formatNames(skipped)}`
    options.onWarning({ code: 'SETTINGS_SKIPPED', message, hint: 'set those you need with `stratalog broker config`' })
  })
}

/**
 * Adds revocations in chunks. Adding them one by one would rewrite the list for each entry, and adding all at once
 * could exceed the length limit of a setting.
 */
async function addRevocations(client: Client, list: string, signal: AbortSignal): Promise<void> {
  const additions = list.split(',').map((entry) => `+${entry}`)
  while (additions.length > 0) {
    const set = { [REVOKED_CERTIFICATES]: additions.splice(0, REVOCATIONS_PER_CALL).join(',') }
    await client.admin.alterBrokerConfig(null, { set }, { signal })
  }
}

/** Queries the cluster, and returns a function that gives the reason to skip a setting, or null to restore it. */
async function loadSkipReasons(run: RestoreRun): Promise<(brokerId: number | null, key: string) => string | null> {
  const { client, plan, options } = run
  const { signal, replicationFactor } = options
  const { brokers } = await client.admin.describeCluster({ signal })
  const restored = new Set(plan.topics.map(({ name }) => name))
  const topics = await client.admin.listTopics({ signal })
  const hasOtherTopics = topics.some(({ name, internal }) => !internal && !restored.has(name))
  return (brokerId, key) => {
    if (brokerId !== null && brokers.every((broker) => broker.brokerId !== brokerId)) return 'there is no such broker'
    // A shorter default retention would delete the records of topics that are not in the backup.
    if (key.startsWith(TOPIC_DEFAULTS_PREFIX) && hasOtherTopics)
      return 'it would change topics that are not in the backup'
    if (key === `${TOPIC_DEFAULTS_PREFIX}replication.factor` && replicationFactor !== null)
      return '--replication-factor is given'
    return null
  }
}
