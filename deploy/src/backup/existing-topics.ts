/** Checks the topics of a restore that the cluster already has, before anything is written. */
import { isStratalogError, StratalogError, type TopicMetadata } from '@stratalog/client'
import type { BackupFolder } from './backup-folder.ts'
import { eachOf } from './each-of.ts'
import { effectiveConfig, firstOpenOffset } from './manifest.ts'
import { isDamagedBackup } from './manifest-json.ts'
import { hasImportBegun } from './parts/delayed-jobs.ts'
import { PartitionRestore } from './restore-partition.ts'
import type { PlannedPartition, PlannedTopic } from './restore-plan.ts'
import { type RestoreRun, skipTopic } from './restore-run.ts'

const RENAME_HINT = 'Restore it under another name with --rename, or delete the topic first.'

/**
 * Each must be empty, or have the beginning of the backup's records. Fills `run.targets` and `run.presentEnds`.
 * Errors: TOPIC_ALREADY_EXISTS; those of the cluster.
 */
export async function checkExistingTopics(run: RestoreRun, folder: BackupFolder): Promise<void> {
  const { client, plan, options } = run
  const { signal } = options
  await eachOf(plan.topics, options.parallelism, async (planned) => {
    const [topic] = await client.admin.describeTopics([planned.name], { signal }).catch((error: unknown) => {
      if (isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION')) return []
      throw error
    })
    if (topic === undefined) return
    try {
      run.presentEnds.set(planned.name, await checkTopic(run, folder, planned, topic))
      run.targets.set(planned.name, topic)
    } catch (error) {
      if (!isDamagedBackup(error)) throw error
      skipTopic(run, planned.name, error)
    }
  })
}

/** @returns by partition, the offset up to which the topic has the backup's records. */
async function checkTopic(
  run: RestoreRun,
  folder: BackupFolder,
  planned: PlannedTopic,
  topic: TopicMetadata,
): Promise<number[]> {
  const { client, options } = run
  const { signal } = options
  const { name, partitions } = planned
  if (topic.partitions.length !== partitions.length) {
    const text = `topic ${name} exists with ${topic.partitions.length} partitions; that of the backup has ${partitions.length}`
    throw new StratalogError('TOPIC_ALREADY_EXISTS', text, { topic: name, hint: RENAME_HINT })
  }
  if (await hasImportBegun(run, planned)) return partitions.map(({ endOffset }) => endOffset)
  const queries = partitions.map(({ partition }) => ({ topic: name, partition, position: 'latest' as const }))
  const context = { client, folder, signal, limiter: null, onWritten: () => undefined }
  const ends: number[] = []
  for (const { partition, logStartOffset, highWatermark, error } of await client.admin.listOffsets(queries, {
    signal,
  })) {
    if (error !== null) throw error
    const { files, endOffset } = partitions[partition]!
    const restore = new PartitionRestore(context, { topic: name, topicId: topic.topicId, partition }, files)
    if (highWatermark > 0) await restore.continueAt(highWatermark)
    const neededFrom = firstNeededOffset(run, planned, partitions[partition]!)
    if (neededFrom < Math.min(logStartOffset, endOffset)) {
      const text = `${name}-${partition} starts at offset ${logStartOffset}, so it cannot take the backup's records from offset ${neededFrom}`
      throw new StratalogError('TOPIC_ALREADY_EXISTS', text, { topic: name, partition, hint: RENAME_HINT })
    }
    ends.push(highWatermark)
  }
  return ends
}

/** A restored queue deletes its done jobs by itself, which must not prevent the restore from being repeated. */
function firstNeededOffset(
  { plan }: RestoreRun,
  { name, saved }: PlannedTopic,
  { partition, startOffset }: PlannedPartition,
): number {
  const firstOpenOffsets = plan.groups
    .flatMap(({ queues }) => queues)
    .filter((progress) => progress.topic === name && progress.partition === partition)
    .map(firstOpenOffset)
  const deletesDoneJobs = effectiveConfig(saved, 'queue.done.jobs') === 'delete'
  return deletesDoneJobs && firstOpenOffsets.length > 0 ? Math.min(...firstOpenOffsets) : startOffset
}
