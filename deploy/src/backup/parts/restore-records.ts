/**
 * Restores topics with their settings and records.
 *
 * A topic that exists must be empty, or one that an earlier run of the same restore has begun. A new leader of a partition writes an
 * entry of its own, which may take an offset that the backup has a record for. A topic that this run has created is then deleted and
 * restored again, unless another client has written to it.
 */
import { type Client, delay, isStratalogError, type TopicMetadata } from '@stratalog/client'
import { createRateLimit, RateLimiter } from '@stratalog/consumer/output'
import { StratalogError } from '@stratalog/proto'
import type { BackupFolder } from '../backup-folder.ts'
import { eachOf, REQUESTS_IN_FLIGHT } from '../each-of.ts'
import { PartitionRestore, type RestoreContext } from '../restore-partition.ts'
import type { PlannedPartition, PlannedTopic } from '../restore-plan.ts'
import type { RestoreProgress, RestoreRun } from '../restore-run.ts'
import { hasImportBegun } from './delayed-jobs.ts'
import { TopicConfigRestore } from './topic-configs.ts'

/** New topics are led by the first of their replicas soon; see {@link settled}. */
const SETTLE_MS = 10_000
const SETTLE_INTERVAL_MS = 200
/** How often a topic is begun whose partitions change their leaders meanwhile. */
const ATTEMPTS_MAX = 5

/** Errors: TOPIC_ALREADY_EXISTS, BACKUP_DAMAGED; those of the cluster. */
export async function restoreRecords(run: RestoreRun, folder: BackupFolder): Promise<void> {
  const { client, plan, options, targets } = run
  const { signal, parallelism } = options
  const context = restoreContext(run, folder)
  const configs = new TopicConfigRestore(run)
  const created = new Set<string>()
  let topics = plan.topics
  for (let attempt = 1; topics.length > 0; attempt++) {
    const unfinished: PlannedTopic[] = []
    for (const topic of topics) {
      targets.set(topic.name, await ensureTopic(run, topic, created))
      if (created.has(topic.name) || !(await hasImportBegun(run, topic))) unfinished.push(topic)
    }
    // Before the records, which the cluster's defaults might delete. A topic with other records must not be changed.
    await eachOf(unfinished, REQUESTS_IN_FLIGHT, async (topic) => {
      if (created.has(topic.name) || (await isEmpty(run, topic))) await configs.apply(topic)
    })
    await settled(client, [...targets.keys()], signal)
    const work = unfinished.flatMap((topic) => partitionsOf(context, topic, targets.get(topic.name)!))
    const conflicts = await restoreAll(work, parallelism)
    for (const [topic, error] of conflicts) {
      const own = work.filter((each) => each.topic === topic)
      const mayRepeat = attempt < ATTEMPTS_MAX && created.has(topic.name) && (await haveNothingElse(own))
      if (!mayRepeat) throw error
      options.onWarning({
        code: 'RESTORE_REPEATED',
        message: `a partition of ${topic.name} has changed its leader, which took an offset that the backup needs`,
        hint: 'the topic is restored from the beginning; do not restart or drain brokers until then',
      })
      await client.admin.deleteTopic(topic.name, { signal })
    }
    topics = [...conflicts.keys()]
  }
  // An earlier run may have failed to set them.
  const existing = plan.topics.filter(({ name }) => !created.has(name))
  await eachOf(existing, REQUESTS_IN_FLIGHT, (topic) => configs.apply(topic))
  configs.report()
}

function restoreContext({ client, options }: RestoreRun, folder: BackupFolder): RestoreContext {
  const { signal, bytesPerSecondMax, onProgress } = options
  let progress: RestoreProgress = { recordCount: 0, bytes: 0 }
  return {
    client,
    folder,
    signal,
    limiter: bytesPerSecondMax === null ? null : new RateLimiter(createRateLimit(bytesPerSecondMax)),
    onWritten: (recordCount, bytes) => {
      progress = { recordCount: progress.recordCount + recordCount, bytes: progress.bytes + bytes }
      onProgress(progress)
    },
  }
}

async function isEmpty({ client, options }: RestoreRun, { name, partitions }: PlannedTopic): Promise<boolean> {
  const queries = partitions.map(({ partition }) => ({ topic: name, partition, position: 'latest' as const }))
  const ends = await client.admin.listOffsets(queries, { signal: options.signal })
  return ends.every(({ error, highWatermark }) => error === null && highWatermark === 0)
}

interface Work {
  readonly topic: PlannedTopic
  readonly planned: PlannedPartition
  readonly restore: PartitionRestore
  /** Deletes the records that the cluster had deleted. */
  readonly trim: () => Promise<void>
}

function partitionsOf(context: RestoreContext, topic: PlannedTopic, { topicId }: TopicMetadata): Work[] {
  const { client, signal } = context
  return topic.partitions.map((planned) => {
    const { partition, startOffset, files } = planned
    const target = { topic: topic.name, topicId, partition }
    const trim = async (): Promise<void> => {
      const deletion = { ...target, topicId: topicId.toString('hex'), beforeOffset: startOffset }
      if (startOffset > 0) await client.admin.deleteRecords(deletion, { signal })
    }
    return { topic, planned, restore: new PartitionRestore(context, target, files), trim }
  })
}

/** @returns the topics that have something else than the backup where a record belongs, with the error. */
async function restoreAll(work: readonly Work[], parallelism: number): Promise<Map<PlannedTopic, StratalogError>> {
  const conflicts = new Map<PlannedTopic, StratalogError>()
  await eachOf(work, parallelism, async ({ topic, planned, restore, trim }) => {
    if (conflicts.has(topic)) return
    try {
      await restore.run(planned.endOffset)
      await trim()
    } catch (error) {
      if (!isStratalogError(error, 'TOPIC_ALREADY_EXISTS')) throw error
      conflicts.set(topic, error)
    }
  })
  return conflicts
}

/** Whether only entries of the log itself are in the way: then nothing is lost with the topic. */
async function haveNothingElse(work: readonly Work[]): Promise<boolean> {
  for (const { restore } of work) if (!(await restore.hasNothingElse())) return false
  return true
}

/** Errors: TOPIC_ALREADY_EXISTS for one with another number of partitions; those of a creation. */
async function ensureTopic(
  { client, options }: RestoreRun,
  { name, saved }: PlannedTopic,
  created: Set<string>,
): Promise<TopicMetadata> {
  const { replicationFactor, signal } = options
  const partitionCount = saved.partitions.length
  const found = await client.admin.describeTopics([name], { signal }).catch((error: unknown) => {
    if (isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION')) return []
    throw error
  })
  const [topic] = found
  if (topic === undefined) {
    const wanted = { name, partitionCount, replicationFactor: replicationFactor ?? saved.replicationFactor }
    created.add(name)
    return await client.admin.createTopic({ ...wanted, configs: { ...saved.configs } }, { signal })
  }
  if (topic.partitions.length === partitionCount) return topic
  const text = `topic ${name} exists with ${topic.partitions.length} partitions; that of the backup has ${partitionCount}`
  throw new StratalogError('TOPIC_ALREADY_EXISTS', text, {
    topic: name,
    hint: 'Restore it under another name with --rename.',
  })
}

/**
 * Waits, for a limited time, until each partition is led by the first of its replicas: the cluster moves leadership there by itself, and
 * each new leader of a log that is not empty writes an entry of its own, at an offset that the backup needs.
 */
async function settled(client: Client, names: readonly string[], signal: AbortSignal): Promise<void> {
  const deadlineMs = performance.now() + SETTLE_MS
  while (performance.now() < deadlineMs) {
    const topics = await client.admin.describeTopics(names, { signal })
    const partitions = topics.flatMap((topic) => topic.partitions)
    if (partitions.every(({ leaderId, replicas }) => leaderId === replicas[0])) return
    await delay(SETTLE_INTERVAL_MS, signal)
  }
}
