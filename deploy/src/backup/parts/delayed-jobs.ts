/**
 * Saves and restores delayed jobs, schedules, and the job ids that queues keep for deduplication. Only a few MiB of a
 * queue's jobs are in memory at a time.
 */
import { type BackupJob, type DelayedJobsFile, type StoredFile, saveJobs, sha256Of, textParts } from '@stratalog/bucket'
import { delayedJobsPath } from '@stratalog/bucket/backup'
import { StratalogError, sendRequest, type TopicMetadata } from '@stratalog/client'
import { BackupService, DEAD_SUFFIX, mapConcurrently, type stratalog } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { type BackupPass, type BackupRun, isTopicDeleted, listChosenTopics, nonFatalError } from '../backup-run.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../concurrency.ts'
import type { PlannedPartition, PlannedTopic } from '../restore-plan.ts'
import { isOriginalTopicStillPresent, type RestoreRun, restoreItem } from '../restore-run.ts'
import { retryWhileThrottled } from '../retry-while-throttled.ts'

type JobMessage = stratalog.v1.StoredDelayedJob.$Properties

/** Limits of one import request. */
const PAGE_JOBS_MAX = 1000
const PAGE_CHARS_MAX = 1024 * 1024

export async function saveDelayedJobs(run: BackupRun, pass: BackupPass): Promise<void> {
  // Skip delayed jobs if the group export has failed, because the same coordinators store them.
  if (pass.groups === null) return
  const topics = await listChosenTopics(run)
  // A job that becomes due and is rejected by its queue moves to the dead-letter topic. Read dead-letter topics last,
  // so that such a job is not missed.
  const isDeadLetterTopic = ({ name }: TopicMetadata): boolean => name.endsWith(DEAD_SUFFIX)
  for (const topicGroup of [topics.filter((topic) => !isDeadLetterTopic(topic)), topics.filter(isDeadLetterTopic)]) {
    await mapConcurrently(topicGroup, REQUESTS_IN_FLIGHT_MAX, (topic) => saveQueue(run, pass, topic))
  }
}

async function saveQueue(run: BackupRun, pass: BackupPass, topic: TopicMetadata): Promise<void> {
  const topicId = topic.topicId.toString('hex')
  try {
    pass.delayedJobs.set(topicId, await exportJobs(run, topic.name, topicId))
  } catch (error) {
    const cause = nonFatalError(error)
    if (isTopicDeleted(cause)) return
    const text = `the delayed jobs of ${topic.name} could not be read: ${cause.message}`
    pass.recordFailure(new StratalogError(cause.code, text, { cause }), topicId)
  }
}

async function exportJobs(
  { client, writer, options }: BackupRun,
  name: string,
  topicId: string,
): Promise<DelayedJobsFile | null> {
  const { signal } = options
  const pageAfter = (afterId: string): Promise<stratalog.v1.ExportDelayedJobsResponse> =>
    retryWhileThrottled(
      () => sendRequest(client, BackupService.exportDelayedJobs, { queue: name, afterId }, { signal }),
      signal,
    )
  return await saveJobs(pageAfter, (body) =>
    writer.writeFile((sha256) => delayedJobsPath({ name, topicId }, sha256), body),
  )
}

export async function restoreDelayedJobs(run: RestoreRun): Promise<void> {
  await mapConcurrently(run.plan.topics, REQUESTS_IN_FLIGHT_MAX, async (topic) => {
    const { name, saved } = topic
    const file = saved.delayedJobs
    if (file !== null && !run.skipped.has(name) && !isOriginalTopicStillPresent(run, topic))
      await restoreItem(run, `the delayed jobs of ${name}`, () => importJobs(run, topic, file))
  })
}

/**
 * Whether an earlier restore of the same records has begun to import the topic's delayed jobs. If so, it had written
 * all of these records, and jobs that have become due may have been appended after them.
 */
export async function hasDelayedJobImportBegun(run: RestoreRun, topic: PlannedTopic): Promise<boolean> {
  const file = topic.saved.delayedJobs
  return file !== null && (await importPage(run, topic, file, 0, [])).hasBegun
}

async function importJobs(run: RestoreRun, topic: PlannedTopic, file: DelayedJobsFile): Promise<void> {
  let firstIndex = 0
  let jobs: JobMessage[] = []
  let chars = 0
  const flush = async (): Promise<void> => {
    if (jobs.length > 0) await importPage(run, topic, file, firstIndex, jobs)
    firstIndex += jobs.length
    jobs = []
    chars = 0
  }
  for await (const line of run.reader.readLines(file)) {
    if (jobs.length >= PAGE_JOBS_MAX || chars + line.length > PAGE_CHARS_MAX) await flush()
    jobs.push(jobMessage(JSON.parse(line) as BackupJob))
    chars += line.length
  }
  await flush()
}

function importPage(
  { client, options, existingEndOffsets }: RestoreRun,
  { name: queue, partitions }: PlannedTopic,
  file: DelayedJobsFile,
  firstIndex: number,
  jobs: JobMessage[],
): Promise<stratalog.v1.ImportDelayedJobsResponse> {
  // If this run created the topic, replace any jobs that are waiting under its name. In a cluster created before
  // release 0.3.0, such jobs can be left over from a deleted queue of the same name.
  const replacesWaiting = !existingEndOffsets.has(queue)
  const request = { queue, importId: importIdOf(file, partitions), firstIndex, replacesWaiting, jobs }
  const { signal } = options
  return retryWhileThrottled(() => sendRequest(client, BackupService.importDelayedJobs, request, { signal }), signal)
}

/**
 * Identifies the saved jobs and the queue's records by their content, so that a repeated restore is recognized. The jobs
 * alone would not do: a later backup, or the bucket, can have the same jobs with other records.
 */
function importIdOf(file: DelayedJobsFile, partitions: readonly PlannedPartition[]): string {
  const hashesOf = (files: readonly StoredFile[]): string[] => files.map(({ sha256 }) => sha256)
  const records = partitions.map(({ startOffset, endOffset, files }) => [startOffset, endOffset, hashesOf(files)])
  return sha256Of(JSON.stringify([hashesOf(textParts(file)), records]))
}

export function jobMessage({
  key,
  value,
  headers,
  ...job
}: BackupJob): JobMessage & Pick<LogRecord, 'key' | 'value' | 'headers'> {
  const fromBase64 = (text: string | null): Buffer | null => (text === null ? null : Buffer.from(text, 'base64'))
  return {
    ...job,
    key: fromBase64(key),
    value: fromBase64(value),
    headers: headers.map((header) => ({ key: header.key, value: fromBase64(header.value) })),
  }
}
