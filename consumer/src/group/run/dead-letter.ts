/**
 * Writes records that cannot be processed to dead-letter topics, and creates missing topics. A dead letter keeps the
 * record's key, value and headers. Additional headers describe its origin and the error.
 */

import { type Client, isStratalogError, type NewTopic, type PlainRecord, type TopicMetadata } from '@stratalog/client'
import { DEAD_LETTER_HEADERS, fallbackOn, StratalogError } from '@stratalog/proto'
import { BATCH_BYTES_MAX } from '@stratalog/proto/records'
import { cli, shellQuote } from '@stratalog/proto/terminal-text'
import { retrying } from '@stratalog/proto/waiting'
import type { ConsumerRecord } from '../../consumer-record.ts'
import { describeError } from '../../handler-error.ts'

const RETENTION_MS_MIN = 30 * 24 * 3_600_000
const UNLIMITED = -1
/** The largest batch that a topic can be configured to accept. */
const MESSAGE_BYTES_MAX = Math.min(BATCH_BYTES_MAX, 60 * 1024 * 1024)

/** Builds the dead letter for a record whose handler threw `error`. */
export function toDeadLetter<K, V>(
  record: ConsumerRecord<K, V>,
  group: string,
  attempts: number,
  error: unknown,
): PlainRecord {
  const { name: errorName, message } = describeError(error)
  const headerValues = {
    topic: record.topic,
    partition: String(record.partition),
    offset: String(record.offset),
    timestamp: String(record.timestamp),
    group,
    attempts: String(attempts),
    error: errorName,
    message,
  }
  const names = Object.keys(DEAD_LETTER_HEADERS) as (keyof typeof DEAD_LETTER_HEADERS)[]
  const added = names.map((name) => ({ key: DEAD_LETTER_HEADERS[name], value: headerValues[name] }))
  const headers = [...record.headers.map(({ key, value }) => ({ key, value })), ...added]
  return { key: record.rawKey, value: record.rawValue, headers }
}

/**
 * Ensures that dead-letter topics exist. Each topic is looked up only once, and is created if it is missing.
 *
 * A new topic has as many partitions and replicas as the largest topic that the group reads, and accepts the largest
 * possible records. It is not compacted, because dead letters may have no key or the same key. It retains records for
 * 30 days, or as long as the source topic does if that is longer.
 */
export class DeadLetterTopics {
  readonly #client: Client
  readonly #group: string
  readonly #ensured = new Map<string, Promise<void>>()

  constructor(client: Client, group: string) {
    this.#client = client
    this.#group = group
  }

  /**
   * Resolves when the topic exists. Retriable failures are retried until the signal aborts.
   *
   * @param source the topic that the records come from; null = all topics that the group reads.
   * Errors: CANCELLED; INVALID_CONFIG if it is compacted; the broker's error if it cannot create the topic.
   */
  ensure(name: string, source: string | null, signal: AbortSignal): Promise<void> {
    const known = this.#ensured.get(name)
    if (known !== undefined) return known
    const ensuring = this.#ensure(name, source, signal)
    this.#ensured.set(name, ensuring)
    ensuring.catch(() => this.#ensured.delete(name))
    return ensuring
  }

  /**
   * Sends a dead letter, retrying until a majority acknowledges it. Not idempotent: after a failure with an unknown
   * outcome, the record may be duplicated. A topic that was deleted since {@link ensure} is created again.
   * Errors: non-retriable ones; CANCELLED.
   */
  async send(topic: string, source: string, record: PlainRecord, signal: AbortSignal): Promise<void> {
    const send = (): Promise<void> =>
      retrying(Number.POSITIVE_INFINITY, signal, async () => {
        const [ack] = await this.#client.admin.produceRecords({ topic, records: [record] }, { signal })
        if (ack?.error) throw ack.error
      })
    await send().catch(async (error: unknown) => {
      if (!isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION')) throw error
      await this.#ensure(topic, source, signal)
      await send()
    })
  }

  async #ensure(name: string, source: string | null, signal: AbortSignal): Promise<void> {
    /** The topic to create; null while it is not known to be missing. */
    let wanted: NewTopic | null = null
    let isCompacted = false
    try {
      await retrying(Number.POSITIVE_INFINITY, signal, async () => {
        const existing = await this.#describe(name, signal)
        isCompacted = existing?.configs['cleanup.policy']?.includes('compact') === true
        if (existing !== null) return
        // Set first, so that a failure to look up the settings is also reported as a failed creation.
        wanted = { name }
        wanted = await this.#newTopicSettings(name, source, signal)
        await this.#client.admin.createTopic(wanted, { signal })
        const { name: topic, ...settings } = wanted
        const text = 'the dead-letter topic did not exist and was created'
        this.#client.options.logger.info({ group: this.#group, topic, ...settings }, text)
      })
    } catch (error) {
      if (isStratalogError(error, 'TOPIC_ALREADY_EXISTS')) return
      if (!isStratalogError(error) || signal.aborted) throw error
      throw wanted === null ? topicAccessError(name, error) : topicCreationError(wanted, error)
    }
    if (!isCompacted) return
    const text = `the dead-letter topic ${name} is compacted, so it would keep only the last record of each key`
    const hint = `Choose another topic, or run: ${cli`topic alter ${name} --config cleanup.policy=delete`}`
    throw new StratalogError('INVALID_CONFIG', text, { topic: name, hint })
  }

  /** Returns null if the topic does not exist. */
  async #describe(name: string, signal: AbortSignal): Promise<TopicMetadata | null> {
    const [topic] = await this.#client.admin
      .describeTopics([name], { signal })
      .catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', []))
    return topic ?? null
  }

  async #newTopicSettings(name: string, source: string | null, signal: AbortSignal): Promise<NewTopic> {
    const topics: TopicMetadata[] = []
    for (const each of source === null ? await this.#topicsOfGroup(signal) : [source]) {
      const topic = await this.#describe(each, signal)
      // A subscription may name topics that do not exist yet.
      if (topic !== null) topics.push(topic)
    }
    const partitionCount = Math.max(0, ...topics.map(({ partitions }) => partitions.length))
    const replicationFactor = Math.max(0, ...topics.map((topic) => topic.replicationFactor))
    const retentions = topics.map(({ configs }) => {
      const ms = Number(configs['retention.ms'] ?? 0)
      return configs['cleanup.policy'] === '' || !Number.isSafeInteger(ms) ? UNLIMITED : ms
    })
    const retentionMs = retentions.includes(UNLIMITED) ? UNLIMITED : Math.max(RETENTION_MS_MIN, ...retentions)
    const configs = {
      'cleanup.policy': 'delete',
      'retention.ms': String(retentionMs),
      'retention.bytes': String(UNLIMITED),
      'max.message.bytes': String(MESSAGE_BYTES_MAX),
    }
    // A count of 0 selects the broker's default.
    return { name, partitionCount, replicationFactor, configs }
  }

  async #topicsOfGroup(signal: AbortSignal): Promise<ReadonlySet<string>> {
    const { members, partitions } = await this.#client.admin.describeGroup(this.#group, { signal })
    const subscribed = members.flatMap(({ subscription, target }) => [
      ...subscription.topics,
      ...target.map(({ topic }) => topic),
    ])
    return new Set([...subscribed, ...partitions.map(({ topic }) => topic)].filter((topic) => topic !== ''))
  }
}

/** The error for a topic that could not be described, and so may or may not exist. */
function topicAccessError(name: string, cause: StratalogError): StratalogError {
  const hint =
    cause.code === 'TOPIC_AUTHORIZATION_FAILED'
      ? `Ask an administrator to run: ${cli`acl add --allow USER --producer --topic ${name}`}`
      : cause.hint
  return deadLetterTopicError(name, 'cannot be accessed', hint, cause)
}

function topicCreationError(
  { name, partitionCount = 0, configs = {} }: NewTopic,
  cause: StratalogError,
): StratalogError {
  const options = Object.entries(configs).map(([key, value]) => ` --config ${key}=${shellQuote(String(value))}`)
  const partitions = partitionCount === 0 ? '' : ` --partitions ${partitionCount}`
  const hint = `Create it, or ask an administrator to: stratalog topic create${partitions}${options.join('')} -- ${name}`
  return deadLetterTopicError(name, 'does not exist and could not be created', hint, cause)
}

function deadLetterTopicError(name: string, problem: string, remedy: string, cause: StratalogError): StratalogError {
  const hint = cause.code === 'INVALID_TOPIC' ? `Set onError to a valid topic name. ${cause.hint}` : remedy
  const text = `the dead-letter topic ${name} ${problem}: ${cause.message}`
  return new StratalogError(cause.code, `${text}. ${hint}`, { cause, topic: name, hint, metadata: cause.metadata })
}
