/**
 * The part of a backup that saves topics, with their settings and the records that the backup does not have yet. One
 * *run* of the backup command makes one or more *passes* over the cluster.
 */
import { randomUUID } from 'node:crypto'
import type { BackupOffset } from '@stratalog/bucket'
import {
  type BackupPartition,
  type BackupTopic,
  currentFiles,
  effectiveConfig,
  firstUnfinishedOffset,
  newPartition,
} from '@stratalog/bucket/backup'
import {
  type Client,
  delay,
  isStratalogError,
  type OffsetResult,
  StratalogError,
  type TopicMetadata,
} from '@stratalog/client'
import { clusterSource } from '@stratalog/consumer'
import {
  compareLog,
  createRateLimit,
  encodeTrail,
  RateLimiter,
  sourceLog,
  type Trail,
  TrailRecorder,
  wholeSplit,
} from '@stratalog/consumer/output'
import { DEAD_SUFFIX, mapConcurrently } from '@stratalog/proto'
import type { BackupReader } from '../backup-reader.ts'
import {
  type BackupPass,
  type BackupProgress,
  type BackupRun,
  isSelectedName,
  isTopicDeleted,
  listChosenTopics,
  nonFatalError,
  recordLoss,
} from '../backup-run.ts'
import { isCorruptBackupError, isStorageError } from '../backup-storage.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../concurrency.ts'
import { divergenceError, isDivergence, readLogEnds, type SavedPartition, savedTrail } from '../log-ends.ts'
import { backUpPartition } from '../partition-backup.ts'
import type { CopyContext } from '../partition-copy.ts'
import { saveSchemas } from './save-schemas.ts'
import { saveTopicConfigs } from './topic-configs.ts'

/**
 * The largest gap between a committed offset and the log start offset that is checked. A larger gap means that
 * retention deleted records before the group read them.
 */
const GAP_OFFSETS_MAX = 1024

/** Minimum interval between manifest writes while records are copied, because a manifest can be megabytes in size. */
const SAVE_INTERVAL_MS = 5_000
/** The interval is at least this many times the duration of the last write, which limits the cost of large manifests. */
const SAVE_INTERVAL_FACTOR = 20
const TRANSACTION_POLL_MS = 50

interface PartitionTask extends SavedPartition {
  /** The offset up to which records are copied (exclusive). */
  readonly end: number
  /** The log start offset that the previous pass or run saw. */
  readonly previousLogStartOffset: number
  /** Whether a completed run has seen the partition. */
  readonly isContinued: boolean
}

type SharedContext = Omit<CopyContext, 'onMissed' | 'onLostFile'>

const LOSSES = {
  deleted: {
    code: 'RECORDS_MISSED',
    text: 'were deleted by the cluster before they could be saved',
    hint: 'back up more often than records are deleted',
  },
  corrupt: { code: 'RECORDS_DAMAGED', text: 'are corrupt and were skipped', hint: 'another replica may have them' },
  file: {
    code: 'FILE_LOST',
    text: 'were in a file that was missing or corrupt, and the cluster has deleted them',
    hint: 'check the disk or bucket of the backup',
  },
} as const

/** Copies the new records of the chosen topics. Throws only fatal errors; records copied until then are kept. */
export async function saveRecords(run: BackupRun, pass: BackupPass): Promise<void> {
  const chosen = await listChosenTopics(run)
  for (const { topicId } of chosen) pass.topicIds.add(topicId.toString('hex'))
  await markMissingTopics(run, pass)
  if (run.options.withAccess) await checkVisibility(run, pass)
  run.manifest = { ...run.manifest, topics: mergeTopics(run.manifest.topics, chosen) }
  const topics = run.manifest.topics.filter(({ topicId }) => pass.topicIds.has(topicId))
  await mapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, (topic) => saveTopicConfigs(run, pass, topic))
  const tasks = await planTasks(run, pass, topics)
  await saveSchemas(run, pass)
  const offsetCount = tasks.reduce((sum, { partition, end }) => sum + Math.max(0, end - partition.endOffset), 0)
  run.progress = {
    ...run.progress,
    offsetCount,
    doneOffsetCount: 0,
    partitionCount: tasks.length,
    donePartitionCount: 0,
  }
  const context = copyContext(run, pass)
  try {
    await mapConcurrently(tasks, run.options.parallelism, async (each) => {
      await copyPartition(run, context, pass, each)
      addProgress(run, { donePartitionCount: 1 })
    })
  } catch (error) {
    if (!isStorageError(error) && !isDivergence(error)) await run.writer.save(run.manifest)
    throw error
  }
  await advanceToLogStarts(run, pass, tasks)
}

/** Advances committed offsets to the log start where no record lies in between. */
async function advanceToLogStarts(run: BackupRun, pass: BackupPass, tasks: readonly PartitionTask[]): Promise<void> {
  if (pass.groups === null) return
  const logStartOffsets = new Map(
    tasks.map(({ topic, partition }) => [`${topic.topicId}/${partition.partition}`, partition.logStartOffset]),
  )
  const groups = new Map(pass.groups)
  await mapConcurrently([...groups.values()], REQUESTS_IN_FLIGHT_MAX, async (group) => {
    const offsets: BackupOffset[] = []
    for (const each of group.offsets) {
      const start = logStartOffsets.get(`${each.topicId}/${each.partition}`) ?? 0
      const canAdvance = await resumesAtLogStart(run.client, each, start, run.options.signal).catch(
        (error: unknown) => {
          if (!isTopicDeleted(nonFatalError(error))) pass.recordFailure(nonFatalError(error), each.topicId)
          return false
        },
      )
      offsets.push(canAdvance ? { ...each, offset: start } : each)
    }
    groups.set(group.groupId, { ...group, offsets })
  })
  pass.groups = groups
}

function copyContext(run: BackupRun, pass: BackupPass): SharedContext {
  const { signal, skipCorrupt, bytesPerSecondMax } = run.options
  let nextSaveMs = performance.now() + SAVE_INTERVAL_MS
  return {
    writer: run.writer,
    source: clusterSource(run.client),
    limiter: bytesPerSecondMax === null ? null : new RateLimiter(createRateLimit(bytesPerSecondMax)),
    signal,
    skipCorrupt,
    onLaterEnd: () => saveSchemas(run, pass),
    onRead: (doneOffsetCount, recordCount, bytes) => addProgress(run, { doneOffsetCount, recordCount, bytes }),
    onFile: async () => {
      const startMs = performance.now()
      if (startMs < nextSaveMs) return
      nextSaveMs = Number.POSITIVE_INFINITY
      await run.writer.save(run.manifest)
      const endMs = performance.now()
      nextSaveMs = endMs + Math.max(SAVE_INTERVAL_MS, SAVE_INTERVAL_FACTOR * (endMs - startMs))
    },
  }
}

function addProgress(run: BackupRun, added: Partial<BackupProgress>): void {
  const progress = { ...run.progress }
  for (const field of Object.keys(added) as (keyof BackupProgress)[]) progress[field] += added[field] ?? 0
  run.progress = { ...progress, offsetCount: Math.max(progress.offsetCount, progress.doneOffsetCount) }
  run.options.onProgress(run.progress)
}

async function copyPartition(
  run: BackupRun,
  context: SharedContext,
  pass: BackupPass,
  task: PartitionTask,
): Promise<void> {
  const { topic, partition, end } = task
  const { topicId } = topic
  const name = `${topic.name}-${partition.partition}`
  // Removed dead letters are deleted without that setting.
  const hasLetters =
    topic.name.endsWith(DEAD_SUFFIX) && pass.groups?.get(topic.name)?.queues.some((each) => each.topicId === topicId)
  const deletesDoneJobs = effectiveConfig(topic, 'queue.done.jobs') === 'delete' || hasLetters === true
  const lose = (cause: keyof typeof LOSSES, startOffset: number, endOffset: number): void => {
    const { code, text, hint } = LOSSES[cause]
    const message = `offsets ${startOffset} to ${endOffset - 1} of ${name} ${text}`
    recordLoss(run, { code, topicId, range: { partition: partition.partition, startOffset, endOffset }, message, hint })
  }
  const onMissed: CopyContext['onMissed'] = async ({ cause, startOffset, endOffset }) => {
    if (cause === 'deleted') {
      // A restore needs no done jobs, and a partition's backup begins with the first record that a run finds.
      if (deletesDoneJobs || (!task.isContinued && partition.files.length === 0)) return
      const position = { topic: topic.name, topicId, partition: partition.partition, offset: startOffset }
      if (await resumesAtLogStart(run.client, position, endOffset, context.signal)) return
    }
    lose(cause, startOffset, endOffset)
  }
  const onLostFile: CopyContext['onLostFile'] = (problem, { startOffset, endOffset }) => {
    run.options.onLostFile(problem)
    if (!deletesDoneJobs && startOffset < partition.logStartOffset)
      lose('file', startOffset, Math.min(endOffset, partition.logStartOffset))
  }
  try {
    if (!(await backUpPartition(run.client, { ...context, onMissed, onLostFile }, topic, partition, end))) {
      const message = `${name} was compacted faster than it was read, so some keys may be missing or outdated`
      pass.recordOmission('OVERTAKEN', topicId, message, 'raise min.compaction.lag.ms of the topic')
    }
  } catch (error) {
    return recordTopicError(pass, topic, nonFatalError(error))
  }
  if (deletesDoneJobs && hasLostUnfinishedJobs(pass, task)) {
    pass.needsAnotherPass = true
    const message = `jobs of ${name} were finished and deleted during the run, so their results or dead letters may be missing`
    pass.recordOmission('OVERTAKEN', topicId, message, 'run the backup again when the queue is less busy')
  }
}

/**
 * Whether the queue has deleted jobs that were still unfinished when the group progress was read. Records that those
 * jobs produced may lie beyond the saved end offsets, and so be missing from the backup.
 */
function hasLostUnfinishedJobs(
  { groups }: BackupPass,
  { topic, partition, previousLogStartOffset }: PartitionTask,
): boolean {
  if (groups === null || partition.logStartOffset <= previousLogStartOffset) return false
  const firstOpenOffsets = [...groups.values()]
    .flatMap(({ queues }) => queues)
    .filter((progress) => progress.topicId === topic.topicId && progress.partition === partition.partition)
    .map(firstUnfinishedOffset)
  return firstOpenOffsets.length === 0 || firstOpenOffsets.some((offset) => offset < partition.logStartOffset)
}

/** Marks the topic as missing if the cluster has deleted it, and records any other error as a failure. */
function recordTopicError(pass: BackupPass, topic: BackupTopic, error: StratalogError): void {
  if (isTopicDeleted(error)) topic.missingSince ??= new Date().toISOString()
  else pass.recordFailure(error, topic.topicId)
}

/** A listing omits what the user may not see. So this asks for a name that only a permission for all names covers. */
async function checkVisibility({ client: { admin }, options: { signal } }: BackupRun, pass: BackupPass): Promise<void> {
  const name = randomUUID()
  const results = await Promise.allSettled([
    admin.describeTopics([name], { signal }),
    admin.describeGroup(name, { signal }),
  ])
  for (const [index, kind] of ['topics', 'groups'].entries()) {
    const result = results[index]!
    if (result.status === 'fulfilled' || !nonFatalError(result.reason).code.endsWith('_AUTHORIZATION_FAILED')) continue
    const message = `some ${kind} may be missing, because the user may not see all`
    const hint = `grant Describe on all ${kind}, or select topics with --topic`
    pass.recordOmission('NOT_AUTHORIZED', null, message, hint)
  }
}

/**
 * Marks saved topics that the cluster has deleted. Each topic that is absent from the listing is queried by name,
 * because a listing also omits topics that the user may not see or that the broker does not know yet. A topic wrongly
 * marked as deleted would not be restored, and `--prune` would remove it.
 */
async function markMissingTopics(run: BackupRun, pass: BackupPass): Promise<void> {
  const { signal } = run.options
  const unlisted = run.manifest.topics.filter(({ name, topicId, missingSince }) => {
    return missingSince === null && !pass.topicIds.has(topicId) && isSelectedName(run.options, name)
  })
  await mapConcurrently(unlisted, REQUESTS_IN_FLIGHT_MAX, async (topic) => {
    const { name, topicId } = topic
    try {
      const [found] = await run.client.admin.describeTopics([name], { signal })
      if (found!.topicId.toString('hex') !== topicId) topic.missingSince = new Date().toISOString()
      else
        pass.recordFailure(
          new StratalogError('UNKNOWN_TOPIC_ID', `${name} was missing from the list of topics`),
          topicId,
        )
    } catch (error) {
      const cause = nonFatalError(error)
      if (cause.code !== 'TOPIC_AUTHORIZATION_FAILED') return recordTopicError(pass, topic, cause)
      const message = `${name} was not updated, because the user may no longer see it`
      pass.recordOmission('NOT_AUTHORIZED', topicId, message, 'grant Read and DescribeConfigs on the topic')
    }
  })
}

/**
 * Merges the previous run's entries with the current topics and partitions. A deleted and re-created topic has two
 * entries.
 */
function mergeTopics(saved: readonly BackupTopic[], chosen: readonly TopicMetadata[]): BackupTopic[] {
  const topics = new Map(saved.map((topic) => [topic.topicId, topic]))
  for (const metadata of chosen) {
    const { name, configs, partitions, hasDefaultReplicationFactor } = metadata
    const topicId = metadata.topicId.toString('hex')
    const replicationFactor = metadata.wantedReplicationFactor ?? metadata.replicationFactor
    const entry: BackupTopic = topics.get(topicId) ?? {
      name,
      topicId,
      missingSince: null,
      replicationFactor,
      configs,
      inheritedConfigs: {},
      delayedJobs: null,
      partitions: [],
    }
    // A topic that was deleted can return, also under another name.
    topics.set(
      topicId,
      Object.assign(entry, { name, missingSince: null, replicationFactor, hasDefaultReplicationFactor }),
    )
    while (entry.partitions.length < partitions.length) entry.partitions.push(newPartition(entry.partitions.length))
  }
  return [...topics.values()].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
}

/**
 * Returns the partitions with the end offsets to copy up to. An open transaction hides all later records, even
 * acknowledged ones. So this polls until each last stable offset reaches the high watermark seen at the start of the
 * call, or until `transactionWaitMs` has passed.
 */
async function planTasks(run: BackupRun, pass: BackupPass, topics: readonly BackupTopic[]): Promise<PartitionTask[]> {
  const { signal, transactionWaitMs } = run.options
  const saved = topics.flatMap((topic) => topic.partitions.map((partition) => ({ topic, partition })))
  const wereSeen = saved.map(({ partition }) => run.manifest.asOf !== null && partition.leaderEpoch !== undefined)
  const initialEnds = await readLogEnds(run.client, saved, signal)
  const isBlockedByTransaction = ({ lastStableOffset }: OffsetResult, index: number): boolean =>
    lastStableOffset !== undefined && lastStableOffset < initialEnds[index]!.highWatermark
  const deadlineMs = performance.now() + transactionWaitMs
  let ends = initialEnds
  while (ends.some(isBlockedByTransaction) && performance.now() < deadlineMs) {
    await delay(TRANSACTION_POLL_MS, signal)
    ends = await readLogEnds(run.client, saved, signal)
  }
  const errors = ends.map(({ error }) => error)
  await mapConcurrently([...saved.keys()], REQUESTS_IN_FLIGHT_MAX, async (index) => {
    errors[index] ??= await checkAncestry(run, saved[index]!, ends[index]!).then(() => null, nonFatalError)
  })
  return saved.flatMap(({ topic, partition }, index) => {
    const { logStartOffset, visibleEnd, highWatermark } = ends[index]!
    const error = errors[index] ?? null
    if (error !== null) {
      recordTopicError(pass, topic, error)
      return []
    }
    if (isBlockedByTransaction(ends[index]!, index)) {
      pass.omissions.push({
        code: 'TRANSACTION_OPEN',
        topicId: topic.topicId,
        range: { partition: partition.partition, startOffset: visibleEnd, endOffset: highWatermark },
        message: `${topic.name}-${partition.partition} is saved only up to offset ${visibleEnd}, because a transaction is open there`,
        hint: 'see `stratalog transaction list`, or raise --transaction-wait',
      })
    }
    const previousLogStartOffset = partition.logStartOffset
    partition.logStartOffset = logStartOffset
    return [{ topic, partition, end: visibleEnd, previousLogStartOffset, isContinued: wereSeen[index]! }]
  })
}

/**
 * Checks by content that a log still has the batches at which its backup ends. A cluster that was restored from a
 * snapshot reuses offsets and leader epochs, so the check of the epochs in log-ends.ts does not notice that.
 * Gives the partition a trail if it lacks one. Errors: {@link divergenceError}; those of the cluster and the storage.
 */
async function checkAncestry(
  { client, writer, options }: BackupRun,
  { topic, partition }: SavedPartition,
  { logStartOffset, visibleEnd, lastStableOffset = 0 }: OffsetResult,
): Promise<void> {
  const trail = savedTrail(partition) ?? (await trailOfLastFile(writer.reader, partition))
  if (trail === null) return
  partition.trail = encodeTrail(trail)
  const bounds = { startOffset: logStartOffset, endOffset: Math.max(visibleEnd, lastStableOffset) }
  const range = { topic: topic.name, topicId: topic.topicId, partition: partition.partition, ...bounds }
  const { differsAt } = await compareLog(sourceLog(clusterSource(client), range, options.signal), trail)
  if (differsAt !== null) throw divergenceError(topic.name, partition.partition, differsAt)
}

/** Returns null if there is no file, or if it is lost. */
async function trailOfLastFile(reader: BackupReader, partition: BackupPartition): Promise<Trail | null> {
  const file = currentFiles(partition).at(-1)
  if (file === undefined) return null
  const recorder = new TrailRecorder(file.startOffset)
  try {
    for await (const { batches } of reader.readBatches(file)) for (const { header } of batches) recorder.add(header)
  } catch (error) {
    if (isCorruptBackupError(error)) return null
    throw error
  }
  recorder.skipTo(partition.endOffset)
  return recorder.trail(partition.endOffset)
}

/**
 * Whether a read from the committed offset continues at the log start offset instead of failing as out of range.
 * Throws any other error of `ReplaySource.read`.
 * When a partition is emptied, its log start offset also moves past any trailing control batches. The broker lets a
 * consumer resume from an offset just before those batches. A restored log does not have them, so the same offset would
 * be out of range there.
 */
export async function resumesAtLogStart(
  client: Client,
  { topic, topicId, partition, offset: startOffset }: Pick<BackupOffset, 'topic' | 'topicId' | 'partition' | 'offset'>,
  logStartOffset: number,
  signal?: AbortSignal,
): Promise<boolean> {
  if (startOffset < 0 || startOffset >= logStartOffset || logStartOffset - startOffset > GAP_OFFSETS_MAX) return false
  const split = wholeSplit({ topic, topicId, partition, startOffset, endOffset: logStartOffset })
  const options = { fromOffset: startOffset, skipCorrupt: true, prefetchBytes: 1, signal }
  try {
    // The range has no records, so the first response is enough.
    for await (const _ of clusterSource(client, { readFrom: 'leader' }).read(split, options)) break
    return true
  } catch (error) {
    if (isStratalogError(error, 'OFFSET_OUT_OF_RANGE')) return false
    throw error
  }
}
