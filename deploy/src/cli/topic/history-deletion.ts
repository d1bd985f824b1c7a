/**
 * Asks for confirmation before a change of settings deletes the records that are only in the bucket. A script gets a
 * warning instead, because it has consented with `remote.log.delete.on.disable`.
 */
import type { AdminClient, TieredPartition } from '@stratalog/client'
import { isStratalogError } from '@stratalog/proto'
import { confirm } from '../confirm.ts'
import type { OutputFormat } from '../output/failure.ts'
import { formatNameList } from '../output/waiting.ts'
import { printWarning } from '../output/warning.ts'

interface SettingsChange {
  readonly set?: Readonly<Record<string, string>> | undefined
  readonly unset?: readonly string[] | undefined
}

const ENABLE = 'remote.storage.enable'
const DELETE_ON_DISABLE = 'remote.log.delete.on.disable'

/** Resolves at once if the change keeps the history, or the disks have all of it. Errors: `USAGE`; those of the change. */
export async function confirmHistoryDeletion(
  admin: AdminClient,
  name: string,
  change: SettingsChange,
  output: OutputFormat,
): Promise<void> {
  const keys = [...Object.keys(change.set ?? {}), ...(change.unset ?? [])]
  if (!keys.includes(ENABLE) && !keys.includes(DELETE_ON_DISABLE)) return
  const { configs } = await admin.alterTopicConfig(name, { ...change, validateOnly: true })
  const current = await admin.describeTopicConfig(name)
  // The default behind an override that is being unset is unknown, and counts as the value that deletes.
  const settingOf = (key: string): string | undefined =>
    configs[key] ?? current.find((entry) => entry.key === key && entry.source !== 'topic')?.value
  if (settingOf(ENABLE) === 'true' || settingOf(DELETE_ON_DISABLE) === 'false') return
  const { partitions } = await admin.bucket.describe({ topic: name }).catch((error: unknown) => {
    // The topic has no history, or the cluster has no bucket.
    if (isStratalogError(error, 'INVALID_REQUEST') || isStratalogError(error, 'INVALID_CONFIG'))
      return { partitions: [] }
    throw error
  })
  const losses = partitions.flatMap(lossOf)
  if (losses.length === 0) return
  const effect = `permanently deletes the records that are only in the bucket (${formatNameList(losses)})`
  if (!process.stdin.isTTY) {
    const hint = 'add --yes to omit this warning'
    printWarning({ code: 'HISTORY_DELETED', message: `disabling remote storage ${effect}`, hint }, output)
    return
  }
  const warning = `Disabling remote storage ${effect}. To keep them and only stop uploads, set remote.log.copy.disable=true instead.`
  await confirm({ warning, name, declinedMessage: `disabling remote storage ${effect}, so nothing was changed` }, false)
}

/** A partition with a problem may have records in the bucket that its log lacks. */
function lossOf({ topic, partition, status, problems }: TieredPartition): string[] {
  if (status !== null && status.logStartOffset < status.localStartOffset)
    return [`${topic}-${partition}: offsets ${status.logStartOffset} to ${status.localStartOffset - 1}`]
  return status === null || problems.length > 0 ? [`${topic}-${partition}: unknown offsets`] : []
}
