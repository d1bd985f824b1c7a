/**
 * Where the jobs of a queue go that nobody could do: the topic with its name and `.dead` behind it, which is a queue as well. It is made
 * with the queue, or for the first of them where a group works on a topic that was made as such.
 */
import { DEAD_SUFFIX, isStratalogError, type StratalogError } from '@stratalog/proto'
import type { DueJob } from '../../coordinator/group-record-store.ts'
import type { DeadJob, JobContent } from '../../coordinator/queues/queue-types.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { TopicApi } from '../topic-api.ts'
import type { TopicLookup } from '../topic-lookup.ts'
import type { CoordinatorRequests } from './coordinator-requests.ts'
import { DELAY_JOBS } from './queue-messages.ts'

/** They wait for people who have other things to do, and have more headers than the jobs that they were. */
export const DEAD_CONFIGS: Readonly<Record<string, string>> = {
  'retention.ms': String(30 * 24 * 3_600_000),
  'max.message.bytes': String(8 * 1024 * 1024),
}

/** What has become of a job, beside its own headers. */
export const DEAD_HEADERS = {
  topic: 'stratalog.dead-letter.topic',
  partition: 'stratalog.dead-letter.partition',
  offset: 'stratalog.dead-letter.offset',
  timestamp: 'stratalog.dead-letter.timestamp',
  group: 'stratalog.dead-letter.group',
  attempts: 'stratalog.dead-letter.attempts',
  message: 'stratalog.dead-letter.message',
} as const

export interface DeadLetter {
  readonly queue: string
  readonly groupId: string
  /** Of all letters of the queue: one that is repeated after a failure is there once. */
  readonly id: string
  readonly dead: DeadJob
  readonly content: JobContent
}

export interface DeadLettersOptions {
  readonly lookup: Pick<TopicLookup, 'topic'>
  readonly topics: Pick<TopicApi, 'ensure'>
  readonly coordinators: Pick<CoordinatorRequests, 'ask'>
  readonly clock: Pick<Clock, 'nowMs'>
}

export class DeadLetters {
  readonly #options: DeadLettersOptions
  readonly #creating = new Map<string, Promise<void>>()

  constructor(options: DeadLettersOptions) {
    this.#options = options
  }

  /** Resolves when a majority has it. Errors: those of the coordinator, and of creating the topic. */
  async add({ queue, groupId, id, dead, content }: DeadLetter): Promise<void> {
    const { partition, offset, attempt } = dead.delivery
    const texts: Readonly<Record<keyof typeof DEAD_HEADERS, string>> = {
      ...{ topic: queue, partition: String(partition), offset: String(offset), group: groupId },
      ...{ timestamp: String(content.timestampMs), attempts: String(attempt), message: dead.reason },
    }
    const names = Object.keys(DEAD_HEADERS) as (keyof typeof DEAD_HEADERS)[]
    const added = names.map((name) => ({ key: DEAD_HEADERS[name], value: Buffer.from(texts[name]) }))
    const { key, value } = content
    const letter = { key, value, headers: [...content.headers, ...added], priority: 0 }
    const once = { everyMs: 0, cron: '', timeZone: '', dueMs: this.#options.clock.nowMs() }
    const name = queue + DEAD_SUFFIX
    await this.#ensure(name)
    const jobs = [{ ...letter, ...once, jobId: `${groupId}/${id}`, unlessPut: true }]
    await this.#options.coordinators.ask(name, DELAY_JOBS, { queue: name, groupId: name, jobs })
  }

  async #ensure(topic: string): Promise<void> {
    try {
      await this.#options.lookup.topic(topic)
    } catch (error) {
      if (!isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION')) throw error
      await this.#create(topic)
    }
  }

  /** Once for all jobs that need it. */
  async #create(topic: string): Promise<void> {
    const creating =
      this.#creating.get(topic) ?? this.#options.topics.ensure(topic, 1, new Map(Object.entries(DEAD_CONFIGS)))
    this.#creating.set(topic, creating)
    try {
      await creating
    } finally {
      this.#creating.delete(topic)
    }
  }

  /** Jobs that the queue did not take when their time came. Errors: as {@link add}. */
  async addUnput(queue: string, jobs: readonly DueJob[], error: StratalogError): Promise<void> {
    for (const { jobId, dueMs, value } of jobs) {
      const delivery = { partition: -1, offset: -1, attempt: 0, epoch: 0 }
      const content = { timestampMs: dueMs, key: value.key, value: value.value, headers: value.headers }
      const dead = { delivery, content, reason: error.message }
      await this.add({ queue, groupId: queue, id: `${jobId}@${dueMs}`, dead, content })
    }
  }
}

export function isDeadLetterQueue(name: string): boolean {
  return name.endsWith(DEAD_SUFFIX)
}
