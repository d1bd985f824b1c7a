/**
 * Restores a backup into a cluster, following a restore plan. Every part of the restore is idempotent, so running the
 * same command again completes an interrupted restore.
 */

import { effectiveConfig, firstUnfinishedOffset } from '@stratalog/bucket/backup'
import { type Client, isStratalogError, StratalogError, type TopicMetadata } from '@stratalog/client'
import { type BackupPart, fallbackOn, mapConcurrently } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import type { BackupReader } from './backup-reader.ts'
import { isCorruptBackupError } from './backup-storage.ts'
import { formatNames } from './backup-summary.ts'
import { restoreAccess } from './parts/access.ts'
import { hasDelayedJobImportBegun, restoreDelayedJobs } from './parts/delayed-jobs.ts'
import { checkGroups, restoreGroups } from './parts/groups.ts'
import { restoreRecords } from './parts/restore-records.ts'
import { checkSchemas, restoreSchemas } from './parts/restore-schemas.ts'
import { restoreSettings } from './parts/settings.ts'
import { conflictHint, PartitionRestore, type RestoreContext } from './restore-partition.ts'
import type { PlannedPartition, PlannedTopic, RestorePlan } from './restore-plan.ts'
import {
  isOriginalTopicStillPresent,
  newTopicOf,
  type RestoreOptions,
  type RestoreRun,
  skipTopic,
} from './restore-run.ts'
import { TABLE_LOCATION } from './table-settings.ts'
import { isTiered, TIERING_KEY } from './tiering-settings.ts'

const BUCKET_HINT =
  'Give all brokers a bucket that works, or restore the records to their disks with --no-remote-storage.'
const REPLICAS_HINT = 'Start the brokers that are down, or give --replication-factor.'

/**
 * The parts, in the order in which they run. Settings come first because topics inherit defaults from them.
 * Schemas precede the records that name them. Records precede delayed jobs, because a due job is appended to its queue
 * immediately. ACLs and quotas (`access`) come last because they could block the restore itself.
 */
const PARTS: Readonly<Record<BackupPart, (run: RestoreRun) => Promise<void>>> = {
  settings: restoreSettings,
  schemas: restoreSchemas,
  records: restoreRecords,
  groups: restoreGroups,
  'delayed-jobs': restoreDelayedJobs,
  access: restoreAccess,
}

/** Checks the target, then restores every part. An error in restoring schemas, topics or users aborts the restore. */
export async function executeRestore(
  client: Client,
  reader: BackupReader,
  plan: RestorePlan,
  options: RestoreOptions,
): Promise<RestoreRun> {
  const run: RestoreRun = {
    client,
    reader,
    plan,
    options,
    targets: new Map(),
    existingEndOffsets: new Map(),
    skipped: new Set(),
    failures: [],
    schemaEntries: [],
    access: null,
    skippedSettingCount: 0,
  }
  await checkTopics(run)
  await checkSchemas(run)
  await checkGroups(run)
  if (!options.isDryRun) for (const restore of Object.values(PARTS)) await restore(run)
  reportTables(run)
  return run
}

/**
 * Checks that each existing topic is empty or has a prefix of the backup's records. Fills `run.targets` and
 * `run.existingEndOffsets`.
 * Errors: TOPIC_ALREADY_EXISTS; cluster errors.
 */
async function checkTopics(run: RestoreRun): Promise<void> {
  const { client, plan, options } = run
  const { signal } = options
  await mapConcurrently(plan.topics, options.parallelism, async (planned) => {
    const [topic] = await client.admin
      .describeTopics([planned.name], { signal })
      .catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', []))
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

/** Reports how to continue the tables of restored topics. A restore leaves tables alone; see table-settings.ts. */
function reportTables(run: RestoreRun): void {
  const { plan, options, targets, skipped } = run
  const topics = plan.topics.filter((topic) => {
    if (topic.tableLocation === null || skipped.has(topic.name)) return false
    return !isOriginalTopicStillPresent(run, topic) && !targets.get(topic.name)?.configs[TABLE_LOCATION]
  })
  const [first] = topics
  if (first === undefined) return
  const setLocation = cli`topic alter ${first.name} --set ${TABLE_LOCATION}=${first.tableLocation!}`
  const adopt = cli`table adopt ${first.name} --from checkpoint`
  const others = topics.length === 1 ? '' : '; --output json has the locations of the others'
  options.onWarning({
    code: 'TABLES_NOT_RESTORED',
    message: `${TABLE_LOCATION} is not restored, because a table belongs to one topic: ${formatNames(topics.map(({ name }) => name))}`,
    hint: `if the saved topic is gone, continue its table before producers resume, with \`${setLocation}\` and \`${adopt}\`${others}`,
  })
}
