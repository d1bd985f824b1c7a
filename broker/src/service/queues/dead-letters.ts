/**
 * Writes failed jobs to the dead-letter topic `QUEUE.dead`, which is itself a queue. The topic is created with the
 * queue, or with the first dead letter if a group consumes an ordinary topic.
 */

import { DEAD_SUFFIX, isStratalogError, JOB_HEADERS, jobPlacement, StratalogError } from '@stratalog/proto'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { DEAD_LETTER_TOPIC_CONFIGS, type FailedJob, toDeadLetter } from './dead-letter-format.ts'
import { withPutId } from './delayed-job-batch.ts'
import { withHeader } from './delayed-job-check.ts'
import type { JobWriter } from './job-writer.ts'
import type { QueueContext } from './queue-context.ts'

export interface DeadLetter extends FailedJob {
  /** Unique within the group, so that a write that is retried after a failure is deduplicated. */
  readonly id: string
}

export interface DeadLettersOptions extends QueueContext {
  readonly writer: JobWriter
}

export class DeadLetters {
  readonly #options: DeadLettersOptions
  readonly #creating = new Map<string, Promise<void>>()

  constructor(options: DeadLettersOptions) {
    this.#options = options
  }

  /**
   * Resolves when the dead letter is committed. Errors: any error from {@link JobWriter} or from creating the topic,
   * with a message that names the job.
   */
  async add(letter: DeadLetter): Promise<void> {
    const { writer } = this.#options
    const { queue, groupId, id, dead } = letter
    const job = { ...toDeadLetter(letter), priority: 0, jobId: `${groupId}/${id}` }
    try {
      const topic = await this.#ensureTopic(queue + DEAD_SUFFIX)
      if (writer.isOversized(topic, job)) await writer.append(topic, job, Number.POSITIVE_INFINITY)
      else await writer.put(topic, [job])
    } catch (error) {
      if (!isStratalogError(error)) throw error
      const { partition, offset } = dead.delivery
      const name = partition < 0 ? JSON.stringify(id) : `${partition}@${offset}`
      const text = `job ${name} of group ${groupId} cannot be written to ${queue}${DEAD_SUFFIX}: ${error.message}`
      const hint =
        'The broker keeps trying, and later jobs of its key wait until the cause is fixed or the queue is purged.'
      throw new StratalogError(error.code, text, { topic: queue, hint, cause: error })
    }
  }

  /** Writes dead letters for delayed jobs that the queue rejected when they became due. Errors: as for {@link add}. */
  async addRejected(queue: string, jobs: readonly DueJob[], { code, message }: StratalogError): Promise<void> {
    for (const job of jobs) {
      const { priorityHeader } = jobPlacement(job.value.priority, true)
      const record = withPutId(job)
      const { key, value, headers } =
        priorityHeader === null ? record : withHeader(record, JOB_HEADERS.priority, priorityHeader)
      const content = { timestampMs: job.dueMs, key, value, headers }
      const delivery = { partition: -1, offset: -1, attempt: 0, epoch: 0 }
      const dead = { delivery, content, reason: message, error: { name: code, message, stack: '' } }
      await this.add({ queue, groupId: queue, id: `${job.jobId}@${job.dueMs}`, dead, content })
    }
  }

  async #ensureTopic(name: string): Promise<TopicImage> {
    const { lookup, topics, queueTopics } = this.#options
    const existing = await queueTopics.find(name)
    if (existing !== null) return existing
    // Concurrent callers share one request.
    await this.#creating.getOrInsertComputed(name, () =>
      topics
        .ensure(name, 1, new Map(Object.entries(DEAD_LETTER_TOPIC_CONFIGS)))
        .finally(() => this.#creating.delete(name)),
    )
    return await lookup.topic(name)
  }
}
