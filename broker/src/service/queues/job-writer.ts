/**
 * Writes the jobs that the broker moves between a queue and its dead letters.
 *
 * Jobs normally pass through the coordinator of their destination, which drops a job whose id it has seen in the last
 * five minutes. A job that is too large for the coordinator or the topic is appended directly. Such a job is not
 * deduplicated, so it may be written twice if this broker fails.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { BATCH_BYTES_MAX, RecordBatchBuilder } from '@stratalog/proto/records'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { ProducerIdentity } from '../../controller/producer-ids.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { sleepOn } from '../../runtime/clock.ts'
import type { BatchAppend } from './batch-append.ts'
import { type PrioritizedJob, partitionOf, withPriority } from './delayed-job-batch.ts'
import { buildJobBatch, type JobRecord, STORED_BYTES_MAX, storedBytes } from './delayed-job-check.ts'
import { DELAY_JOBS } from './delayed-job-messages.ts'
import type { QueueContext } from './queue-context.ts'
import { layoutOf } from './topic-view.ts'

export interface MovedJob extends PrioritizedJob {
  /** Stays the same when the move is retried. */
  readonly jobId: string
}

export interface JobWriterOptions extends QueueContext {
  readonly appender: Pick<BatchAppend, 'append'>
  readonly newProducer: () => Promise<ProducerIdentity>
}

/** The size limit of a direct append: above the largest `max.message.bytes`, and below the peer message limit. */
const APPENDED_BYTES_MAX = 61 * 1024 * 1024
const APPEND_RETRY_MS = 200
const APPEND_TIMEOUT_MS = 10_000

export class JobWriter {
  readonly #options: JobWriterOptions

  constructor(options: JobWriterOptions) {
    this.#options = options
  }

  /** Whether the job needs {@link append} instead of {@link put}. */
  isOversized(topic: TopicImage, job: JobRecord): boolean {
    return storedBytes(job) > Math.min(STORED_BYTES_MAX, this.#maxMessageBytesOf(topic))
  }

  /**
   * Writes jobs through the topic's coordinator, and resolves when they are committed. They wait at the coordinator
   * while the topic is full. Throws any error from the coordinator.
   */
  async put({ name }: TopicImage, jobs: readonly MovedJob[]): Promise<void> {
    const { coordinators, clock } = this.#options
    // With `unlessPut`, the coordinator drops a job whose id was enqueued recently.
    const dueNow = { everyMs: 0, cron: '', timeZone: '', dueMs: clock.nowMs(), delayMs: 0, unlessPut: true }
    const request = { queue: name, jobs: jobs.map((job) => ({ ...job, ...dueNow })), requestId: '' }
    await coordinators.send(name, DELAY_JOBS, request, { isRepeatable: true })
  }

  /**
   * Appends a job directly to its partition, and resolves when it is committed.
   * Errors: MESSAGE_TOO_LARGE, QUEUE_FULL, and any other error from the partition.
   * @param allowedExcessBytes bytes by which its batch may exceed `max.message.bytes`.
   */
  async append(topic: TopicImage, job: PrioritizedJob, allowedExcessBytes: number): Promise<void> {
    const { appender, newProducer, topicDefaults, clock } = this.#options
    const layout = layoutOf(topic, topicDefaults)
    const bytesMax = this.#maxMessageBytesOf(topic)
    const extraBytes = Math.min(allowedExcessBytes, APPENDED_BYTES_MAX - bytesMax)
    const batch = await this.#batchOf(withPriority(job, layout), (await newProducer()).producerId, bytesMax)
    if (batch === null || batch.length > bytesMax + extraBytes) {
      const text = `the job has ${storedBytes(job)} bytes; max.message.bytes of ${topic.name} is ${bytesMax}`
      throw new StratalogError('MESSAGE_TOO_LARGE', text, { topic: topic.name })
    }
    const target = { topic: topic.name, topicId: topic.topicId, partition: partitionOf(job, layout), extraBytes }
    for (const endMs = clock.monotonicMs() + APPEND_TIMEOUT_MS; ; await sleepOn(clock, APPEND_RETRY_MS)) {
      try {
        await appender.append(target, batch)
        return
      } catch (error) {
        if (isStratalogError(error, 'DUPLICATE_SEQUENCE_NUMBER')) return
        const mayRetry = isStratalogError(error) && error.retriable && error.code !== 'QUEUE_FULL'
        if (!mayRetry || clock.monotonicMs() >= endMs) throw error
      }
    }
  }

  /**
   * Builds the job's batch. An oversized job is compressed, because it may originally have fitted only in compressed
   * form. Returns null if no batch can hold the job.
   */
  async #batchOf(job: JobRecord, producerId: number, bytesMax: number): Promise<Buffer | null> {
    const bytes = storedBytes(job)
    if (bytes > BATCH_BYTES_MAX) return null
    const timestamp = this.#options.clock.nowMs()
    if (bytes <= bytesMax) return buildJobBatch([job], timestamp, producerId, 0)
    const builder = new RecordBatchBuilder({ codec: 'gzip', initialBytes: bytes })
    builder.append({ key: job.key, value: job.value, headers: [...job.headers], timestamp })
    const compressed = await builder.build({ producerId, producerEpoch: 0, baseSequence: 0 })
    return compressed.length < bytes ? compressed : buildJobBatch([job], timestamp, producerId, 0)
  }

  #maxMessageBytesOf({ configs }: TopicImage): number {
    return resolveTopicConfig(configs, this.#options.topicDefaults).maxMessageBytes
  }
}
