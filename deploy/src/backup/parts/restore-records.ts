/**
 * Restores topics with their settings and records.
 *
 * For a topic that already exists, the restore appends after its last record. restore.ts has checked such topics.
 *
 * A control batch may take an offset that the backup needs for a record, as when a partition moves, or its new leader
 * does not know of the restore. If this run created the topic and no other client has written to it, the
 * topic is then deleted and restored again.
 */
import { type Client, delay, isStratalogError, sendChangeOnce, type TopicMetadata } from '@stratalog/client'
import { createRateLimit, RateLimiter } from '@stratalog/consumer/output'
import { BackupService, fallbackOn, mapConcurrently, ProduceService, type StratalogError } from '@stratalog/proto'
import { CommandError, fallbackOnClusterError } from '../../diagnostics/command-error.ts'
import { isCorruptBackupError } from '../backup-storage.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../concurrency.ts'
import { PartitionRestore, type RestoreContext } from '../restore-partition.ts'
import type { PlannedPartition, PlannedTopic } from '../restore-plan.ts'
import {
  isOriginalTopicStillPresent,
  newTopicOf,
  type RestoreProgress,
  type RestoreRun,
  skipTopic,
} from '../restore-run.ts'
import { TopicConfigRestore } from './topic-configs.ts'

/** Short, so that a broker that has restarted knows of the holds before it leads again. */
const RENEWAL_MS = 1000
const TIMEOUT_MS = 5000

/** Time allowed for the preferred replicas of new topics to take leadership; see {@link waitForPreferredLeaders}. */
const LEADER_WAIT_TIMEOUT_MS = 10_000
const LEADER_POLL_INTERVAL_MS = 200
/** Maximum attempts to restore a topic in which control batches take offsets. */
const ATTEMPTS_MAX = 5

/** Creates the missing topics and writes their records. Errors: TOPIC_ALREADY_EXISTS; cluster errors. */
export function restoreRecords(run: RestoreRun): Promise<void> {
  const names = run.plan.topics.flatMap((topic) => (isOriginalTopicStillPresent(run, topic) ? [] : topic.name))
  return withHolds(run.client, names, run.options.signal, () => restoreTopics(run))
}

async function restoreTopics(run: RestoreRun): Promise<void> {
  const { client, plan, options, targets } = run
  const { signal } = options
  const context = restoreContext(run)
  const configs = new TopicConfigRestore(run)
  let topics = plan.topics.filter(({ name }) => !run.skipped.has(name))
  const attached = new Set<PlannedTopic>()
  await mapConcurrently(topics, options.parallelism, async (topic) => {
    const pinnedKeys = run.existingEndOffsets.has(topic.name) ? null : await attachHistory(run, topic)
    if (pinnedKeys === null) return
    attached.add(topic)
    configs.recordPinned(topic, pinnedKeys)
    context.onWritten(topic.recordCount, topic.bytes)
  })
  topics = topics.filter((topic) => !attached.has(topic))
  for (let attempt = 1; topics.length > 0; attempt++) {
    for (const topic of topics.filter(({ name }) => !run.existingEndOffsets.has(name))) {
      targets.set(topic.name, await createTopic(run, topic))
    }
    // Apply the topic settings before writing records, because the cluster's default retention might delete records.
    await mapConcurrently(
      topics.filter((topic) => !isOriginalTopicStillPresent(run, topic)),
      REQUESTS_IN_FLIGHT_MAX,
      (topic) => configs.apply(topic),
    )
    await waitForPreferredLeaders(client, [...targets.keys()], signal)
    const tasks = topics.flatMap((topic) => partitionTasksOf(run, context, topic))
    const conflicts = await restoreAll(run, tasks)
    for (const [topic, error] of conflicts) {
      const topicTasks = tasks.filter((each) => each.topic === topic)
      const mayRepeat =
        attempt < ATTEMPTS_MAX && !run.existingEndOffsets.has(topic.name) && (await haveOnlyBackupRecords(topicTasks))
      if (!mayRepeat) throw error
      options.onWarning({
        code: 'RESTORE_REPEATED',
        message: `a partition of ${topic.name} was moved or has restarted, and a control record took an offset that the backup needs`,
        hint: 'the topic is restored from the beginning; do not move its partitions until then',
      })
      await client.admin.deleteTopic(topic.name, { permanent: true, signal })
    }
    topics = [...conflicts.keys()]
  }
  for (const topic of plan.topics)
    if (!run.skipped.has(topic.name) && !isOriginalTopicStillPresent(run, topic)) await configs.adjust(topic)
  configs.reportWarnings()
}

function restoreContext({ client, reader, options }: RestoreRun): RestoreContext {
  const { signal, bytesPerSecondMax, onProgress } = options
  let progress: RestoreProgress = { recordCount: 0, bytes: 0 }
  return {
    client,
    reader,
    signal,
    limiter: bytesPerSecondMax === null ? null : new RateLimiter(createRateLimit(bytesPerSecondMax)),
    onWritten: (recordCount, bytes) => {
      progress = { recordCount: progress.recordCount + recordCount, bytes: progress.bytes + bytes }
      onProgress(progress)
    },
  }
}

interface PartitionTask {
  readonly topic: PlannedTopic
  readonly planned: PlannedPartition
  readonly restore: PartitionRestore
  /** Moves the log start offset to the planned start, which drops records that the original cluster had deleted. */
  readonly trim: () => Promise<void>
}

function partitionTasksOf(
  { targets, existingEndOffsets }: RestoreRun,
  context: RestoreContext,
  topic: PlannedTopic,
): PartitionTask[] {
  const { client, signal } = context
  const { topicId } = targets.get(topic.name)!
  return topic.partitions.map((planned) => {
    const { partition, startOffset, files } = planned
    const target = { topic: topic.name, topicId, partition }
    const trim = async (): Promise<void> => {
      const deletion = { ...target, topicId: topicId.toString('hex'), beforeOffset: startOffset }
      if (startOffset > 0) await client.admin.deleteRecords(deletion, { signal })
    }
    const restore = new PartitionRestore(context, target, files)
    restore.position = existingEndOffsets.get(topic.name)?.[partition] ?? 0
    return { topic, planned, restore, trim }
  })
}

/**
 * Restores the partitions concurrently.
 * @returns the topics that have conflicting data at an offset that the backup needs, each with its error.
 */
async function restoreAll(
  run: RestoreRun,
  tasks: readonly PartitionTask[],
): Promise<Map<PlannedTopic, StratalogError>> {
  const conflicts = new Map<PlannedTopic, StratalogError>()
  await mapConcurrently(tasks, run.options.parallelism, async ({ topic, planned, restore, trim }) => {
    if (conflicts.has(topic)) return
    try {
      await restore.run(planned.endOffset)
      await trim()
    } catch (error) {
      if (isCorruptBackupError(error)) skipTopic(run, topic.name, error)
      else if (isStratalogError(error, 'TOPIC_ALREADY_EXISTS')) conflicts.set(topic, error)
      else throw error
    }
  })
  return conflicts
}

/** Whether the only conflicts are the log's own control batches, so that deleting the topic loses nothing. */
async function haveOnlyBackupRecords(tasks: readonly PartitionTask[]): Promise<boolean> {
  for (const { restore } of tasks) if (!(await restore.hasOnlyBackupRecords())) return false
  return true
}

/** Errors: INCOMPLETE if brokers have failed since the creation was validated; cluster errors. */
async function createTopic(run: RestoreRun, topic: PlannedTopic): Promise<TopicMetadata> {
  try {
    return await run.client.admin.createTopic(newTopicOf(run, topic), { signal: run.options.signal })
  } catch (error) {
    if (!isStratalogError(error, 'INVALID_REPLICATION_FACTOR')) throw error
    const hint = 'start the brokers that are down, or give --replication-factor, and run the command again'
    throw new CommandError('INCOMPLETE', `${topic.name} could not be created: ${error.message}`, hint)
  }
}

/** Waits, with a timeout, for the preferred leaders, so that leadership does not move during the restore. */
async function waitForPreferredLeaders(client: Client, names: readonly string[], signal: AbortSignal): Promise<void> {
  const deadlineMs = performance.now() + LEADER_WAIT_TIMEOUT_MS
  while (performance.now() < deadlineMs) {
    const topics = await client.admin.describeTopics(names, { signal })
    const partitions = topics.flatMap((topic) => topic.partitions)
    if (partitions.every(({ leaderId, replicas }) => leaderId === replicas[0])) return
    await delay(LEADER_POLL_INTERVAL_MS, signal)
  }
}

/**
 * Keeps the brokers from writing control batches to topics while they are restored; see `HoldStandbys` in produce.proto.
 * Runs `work` with the holds in place. A broker that misses them can only cause the repetition of a topic.
 */
async function withHolds(
  client: Client,
  topics: readonly string[],
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  const { brokers } = await client.admin.describeCluster({ signal })
  const addresses = brokers.flatMap(({ address, standby }) => (standby || address === null ? [] : [address]))
  const send = (release: boolean): Promise<unknown> =>
    Promise.all(
      addresses.map((broker) =>
        client
          .call(ProduceService.holdStandbys, { topics: [...topics], release }, { broker, timeoutMs: TIMEOUT_MS })
          .catch(fallbackOnClusterError(null)),
      ),
    )
  let sending = send(false)
  await sending
  const timer = setInterval(() => {
    sending = Promise.all([sending, send(false)])
  }, RENEWAL_MS)
  try {
    await work()
  } finally {
    clearInterval(timer)
    await sending
    await send(true)
  }
}

/**
 * Restores a topic without copying its records, if the target cluster's bucket is the one that has its history.
 * Creates the topic with its history. Errors: cluster errors.
 * @returns the inherited settings that are now set on the topic; null if the topic was not created and must be copied.
 */
async function attachHistory(run: RestoreRun, topic: PlannedTopic): Promise<readonly string[] | null> {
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
    fallbackOn('OBJECT_NOT_FOUND', null),
  )
  if (response === null) return null
  const [created] = await client.admin.describeTopics([name], { signal })
  targets.set(name, created!)
  return response.pinnedKeys
}
