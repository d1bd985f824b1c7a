/** Restores a topic without copying its records, if the target cluster's bucket is the one that has its history. */
import { isStratalogError, sendChangeOnce } from '@stratalog/client'
import { BackupService } from '@stratalog/proto'
import type { PlannedTopic } from '../restore-plan.ts'
import { newTopicOf, type RestoreRun } from '../restore-run.ts'

/**
 * Creates the topic with its history. Errors: cluster errors.
 * @returns the inherited settings that are now set on the topic; null if the topic was not created and must be copied.
 */
export async function attachHistory(run: RestoreRun, topic: PlannedTopic): Promise<readonly string[] | null> {
  const { client, options, targets } = run
  const { history, configs, inheritedConfigs } = topic.saved
  if (history === undefined) return null
  const { name, replicationFactor = 0 } = newTopicOf(run, topic)
  const request = {
    ...history,
    stamps: [...history.stamps],
    name,
    replicationFactor,
    configs,
    inheritedConfigs,
    commandId: '',
  }
  const { signal } = options
  const response = await sendChangeOnce(client, BackupService.attachHistory, request, { signal }).catch(
    (error: unknown) => {
      if (isStratalogError(error, 'OBJECT_NOT_FOUND')) return null
      throw error
    },
  )
  if (response === null) return null
  const [created] = await client.admin.describeTopics([name], { signal })
  targets.set(name, created!)
  return response.pinnedKeys
}
