/** Checks, before a restore writes anything, that each topic can be created or, if it exists, appended to. */

import { effectiveConfig, firstUnfinishedOffset } from '@stratalog/bucket/backup'
import { isStratalogError, StratalogError, type TopicMetadata } from '@stratalog/client'
import { mapConcurrently } from '@stratalog/proto'
import { isCorruptBackupError } from './backup-storage.ts'
import { formatNames } from './backup-summary.ts'
import { hasDelayedJobImportBegun } from './parts/delayed-jobs.ts'
import { conflictHint, PartitionRestore, type RestoreContext } from './restore-partition.ts'
import type { PlannedPartition, PlannedTopic } from './restore-plan.ts'
import { isOriginalTopicStillPresent, newTopicOf, type RestoreRun, skipTopic } from './restore-run.ts'
import { isTiered, TIERING_KEY } from './tiering-settings.ts'

const BUCKET_HINT =
  'Give all brokers a bucket that works, or restore the records to their disks with --no-remote-storage.'
const REPLICAS_HINT = 'Start the brokers that are down, or give --replication-factor.'

/**
 * Checks that each existing topic is empty or has a prefix of the backup's records. Fills `run.targets` and
 * `run.existingEndOffsets`.
 * Errors: TOPIC_ALREADY_EXISTS; cluster errors.
 */
export async function checkTopics(run: RestoreRun): Promise<void> {
  const { client, plan, options } = run
  const { signal } = options
  await mapConcurrently(plan.topics, options.parallelism, async (planned) => {
    const [topic] = await client.admin.describeTopics([planned.name], { signal }).catch((error: unknown) => {
      if (isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION')) return []
      throw error
    })
    if (topic === undefined) return await checkCreation(run, planned)
    try {
      run.existingEndOffsets.set(planned.name, await checkTopic(run, planned, topic))
      run.targets.set(planned.name, topic)
    } catch (error) {
      if (!isCorruptBackupError(error)) throw error
      skipTopic(run, planned.name, error)
    }
  })
  const originals = plan.topics.filter((topic) => isOriginalTopicStillPresent(run, topic)).map(({ name }) => name)
  if (originals.length === 0) return
  options.onWarning({
    code: 'TOPICS_UNCHANGED',
    message: `the cluster still has the topics that were saved, so their settings, groups and delayed jobs stay as they are: ${formatNames(originals)}`,
    hint: 'only groups that no longer exist are restored; use --rename for a copy as of the backup',
  })
}

async function checkCreation(run: RestoreRun, topic: PlannedTopic): Promise<void> {
  // The topic needs a bucket even if it has only inherited the setting.
  const tiering = isTiered(topic.saved) ? { [TIERING_KEY]: 'true' } : {}
  const request = { ...newTopicOf(run, topic), configs: { ...topic.saved.configs, ...tiering }, validateOnly: true }
  try {
    await run.client.admin.createTopic(request, { signal: run.options.signal })
  } catch (error) {
    if (!isStratalogError(error)) throw error
    const needsBucket = error.metadata['key'] === TIERING_KEY
    if (error.code !== 'INVALID_CONFIG' && error.code !== 'INVALID_REPLICATION_FACTOR') throw error
    const configHint = needsBucket ? BUCKET_HINT : error.hint
    const hint = error.code === 'INVALID_CONFIG' ? configHint : REPLICAS_HINT
    throw new StratalogError(error.code, `${topic.name}: ${error.message}`, { cause: error, hint })
  }
}

/**
 * Checks that the restore can append to an existing topic.
 * @returns for each partition, the offset up to which the topic already has the backup's records.
 */
async function checkTopic(run: RestoreRun, planned: PlannedTopic, topic: TopicMetadata): Promise<number[]> {
  const { client, reader, options } = run
  const { signal } = options
  const { name, partitions } = planned
  const isOriginalTopic = topic.topicId.toString('hex') === planned.saved.topicId
  if (topic.partitions.length !== partitions.length) {
    const text = `topic ${name} exists with ${topic.partitions.length} partitions; the backup has ${partitions.length}`
    throw new StratalogError('TOPIC_ALREADY_EXISTS', text, { topic: name, hint: conflictHint(name) })
  }
  const queries = partitions.map(({ partition }) => ({ topic: name, partition, position: 'latest' as const }))
  const bounds = await client.admin.listOffsets(queries, { signal })
  for (const { error } of bounds) if (error !== null) throw error
  // A recovery can truncate a partition and leave the import's progress, which another partition stores.
  const isLongEnough = bounds.every(({ partition, highWatermark }) => highWatermark >= partitions[partition]!.endOffset)
  if (isLongEnough && (await hasDelayedJobImportBegun(run, planned)))
    return partitions.map(({ endOffset }) => endOffset)
  const context: RestoreContext = { client, reader, signal, limiter: null, onWritten: () => undefined }
  // In a compacted topic, an earlier restore may have written keys that were deleted since. If this backup has neither
  // their values nor their tombstones, continuing would leave those keys in the topic.
  const isCompacted = effectiveConfig(planned.saved, 'cleanup.policy')?.includes('compact') ?? false
  const mayHaveDeletedKeys = isCompacted && !isOriginalTopic
  const ends: number[] = []
  for (const { partition, logStartOffset, highWatermark } of bounds) {
    const { files, endOffset } = partitions[partition]!
    const restore = new PartitionRestore(context, { topic: name, topicId: topic.topicId, partition }, files)
    if (highWatermark > 0) await restore.continueAt(highWatermark)
    const neededFrom = firstNeededOffset(run, planned, partitions[partition]!)
    if (neededFrom < Math.min(logStartOffset, endOffset)) {
      const text = `${name}-${partition} starts at offset ${logStartOffset}, so it cannot take the backup's records from offset ${neededFrom}`
      throw new StratalogError('TOPIC_ALREADY_EXISTS', text, { topic: name, partition, hint: conflictHint(name) })
    }
    if (mayHaveDeletedKeys) await restore.assertNoOtherRecords(highWatermark)
    if (!isCompacted) await restore.assertNoGaps(logStartOffset, highWatermark)
    ends.push(highWatermark)
  }
  return ends
}

/**
 * Returns the first offset that the existing partition must still have for the restore to continue. For a queue that
 * deletes finished jobs, this is its first unfinished job, so that those deletions do not block a repeated restore.
 */
function firstNeededOffset(
  { plan }: RestoreRun,
  { name, saved }: PlannedTopic,
  { partition, startOffset }: PlannedPartition,
): number {
  const firstUnfinishedOffsets = plan.groups
    .flatMap(({ queues }) => queues)
    .filter((progress) => progress.topic === name && progress.partition === partition)
    .map(firstUnfinishedOffset)
  const deletesDoneJobs = effectiveConfig(saved, 'queue.done.jobs') === 'delete'
  return deletesDoneJobs && firstUnfinishedOffsets.length > 0 ? Math.min(...firstUnfinishedOffsets) : startOffset
}
