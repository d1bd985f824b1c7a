/**
 * The topics that a producer writes to. Fetches each topic's metadata on first use and keeps it current. Records that
 * were waiting for the metadata are appended to batches when it arrives.
 *
 * Invariant: at most one metadata request per topic is in flight. If a topic does not exist, its waiting records fail
 * and its entry is removed, so that the topic can be created and used later.
 * Invariant: beyond {@link IDLE_TOPIC_COUNT_MAX} topics, the registry does not grow with topics that are no longer used.
 */
import { type BackoffOptions, backoffDelayMs, delay, type MetadataCache, startDeadline } from '@stratalog/client'
import { asStratalogError, StratalogError } from '@stratalog/proto'
import type { ProducerConfig } from './config.ts'
import type { PendingRecords } from './pending-records.ts'
import type { ProducerBatch } from './producer-batch.ts'
import type { RecordAccumulator } from './record-accumulator.ts'
import { type PreparedRecord, TopicBuffer, type WaitingRecord } from './topic-buffer.ts'

/** Delay between metadata requests, in addition to the backoff of the metadata cache. */
const METADATA_BACKOFF: BackoffOptions = { initialMs: 10, maxMs: 250 }

/** The age of a topic's metadata is checked at most this often, because reading the clock is slow. */
const AGE_CHECK_INTERVAL_MS = 50
/** A registry of this size keeps its unused topics. */
const IDLE_TOPIC_COUNT_MAX = 100
/** Kafka: `metadata.max.idle.ms`. */
const TOPIC_IDLE_MS = 300_000

export interface TopicRegistryOptions {
  readonly metadata: MetadataCache
  /** The clock that the records' `acceptedMs` refers to. */
  readonly now: () => number
  readonly accumulator: RecordAccumulator
  readonly config: ProducerConfig
  readonly pending: Pick<PendingRecords, 'add'>
  /** Puts a record into a batch. On an error, releases the record's buffer memory. */
  readonly append: (topic: TopicBuffer, record: PreparedRecord) => ProducerBatch
  /** Releases the memory of a record that is in no batch. */
  readonly release: (bytes: number) => void
  /** Called after sequence numbers were discarded. They must not be used again with the same producer epoch. */
  readonly onSequencesRemoved: () => void
}

export class TopicRegistry {
  readonly #options: TopicRegistryOptions
  readonly #topics = new Map<string, TopicBuffer>()
  readonly #metadataRequests = new Map<string, Promise<void>>()
  readonly #closing = new AbortController()
  readonly #stopListening: () => void
  /** The topic that was used last, cached to avoid a map lookup per record. */
  #lastUsedTopic: TopicBuffer | null = null
  #nextIdleCheckMs = 0

  constructor(options: TopicRegistryOptions) {
    this.#options = options
    this.#stopListening = options.metadata.onChange((name) => {
      const cachedMetadata = options.metadata.peek(name)
      const topic = this.#topics.get(name)
      if (cachedMetadata !== undefined && topic !== undefined && topic.partitionCount > 0)
        topic.applyMetadata(cachedMetadata)
    })
  }

  /** Returns the buffer of a topic for a record that was accepted at `nowMs`. */
  topic(name: string, nowMs: number): TopicBuffer {
    const topic = this.#bufferOf(name, nowMs)
    if (nowMs >= topic.nextCheckMs) {
      topic.nextCheckMs = nowMs + AGE_CHECK_INTERVAL_MS
      topic.isOutdated = this.#options.metadata.peekCurrent(name) === undefined
    }
    return topic
  }

  #bufferOf(name: string, nowMs: number): TopicBuffer {
    if (this.#lastUsedTopic?.name === name) return this.#lastUsedTopic
    let topic = this.#topics.get(name)
    if (topic === undefined) {
      this.#removeIdleTopics(nowMs)
      const { accumulator, config, metadata } = this.#options
      topic = new TopicBuffer(name, config.batchBytesMax, (partition) => accumulator.queue(name, partition))
      this.#topics.set(name, topic)
      const cachedMetadata = metadata.peek(name)
      if (cachedMetadata !== undefined) topic.applyMetadata(cachedMetadata)
    }
    this.#lastUsedTopic = topic
    return topic
  }

  #removeIdleTopics(nowMs: number): void {
    const { accumulator, onSequencesRemoved } = this.#options
    if (accumulator.topicCount <= IDLE_TOPIC_COUNT_MAX || nowMs < this.#nextIdleCheckMs) return
    this.#nextIdleCheckMs = nowMs + TOPIC_IDLE_MS
    const isInUse = (topic: TopicBuffer | undefined): boolean =>
      topic !== undefined &&
      (nowMs - topic.nextCheckMs < TOPIC_IDLE_MS || topic.waiting.length > 0 || topic.pendingCount > 0)
    const removed = accumulator.removeEmptyTopics((name) => !isInUse(this.#topics.get(name)))
    for (const name of removed) this.#topics.delete(name)
    if (removed.length > 0) onSequencesRemoved()
  }

  /** Buffers a copy of the record until its topic's metadata has arrived and its serializers have finished. */
  appendLater(
    topic: TopicBuffer,
    record: PreparedRecord,
    callbacks: Pick<WaitingRecord, 'onAppended' | 'onFailed'>,
  ): void {
    const waiting = { record: { ...record }, ...callbacks }
    if (topic.waiting.length === 0 && topic.hasMetadataFor(record)) {
      this.#appendWhenSerialized(topic, waiting)
      return
    }
    topic.waiting.push(waiting)
    if (this.#metadataRequests.has(topic.name)) return
    this.#metadataRequests.set(topic.name, this.#fetchMetadata(topic))
  }

  /** How long the oldest record has waited for its topic's metadata, in ms; 0 if none is waiting. */
  unresponsiveMs(): number {
    let oldestMs = Infinity
    for (const { waiting } of this.#topics.values()) {
      oldestMs = Math.min(oldestMs, waiting[0]?.record.acceptedMs ?? Infinity)
    }
    return oldestMs === Infinity ? 0 : this.#options.now() - oldestMs
  }

  async waitForMetadata(): Promise<void> {
    while (this.#metadataRequests.size > 0) await Promise.all(this.#metadataRequests.values())
  }

  close(error: StratalogError): void {
    this.#closing.abort(error)
    this.#stopListening()
    for (const { waiting } of this.#topics.values()) this.#failWaiting(waiting.splice(0), error)
  }

  /** Runs until no record waits for the topic's metadata. */
  async #fetchMetadata(topic: TopicBuffer): Promise<void> {
    const { config } = this.#options
    let cause = new StratalogError('BROKER_NOT_AVAILABLE', 'no broker responded')
    for (let failureCount = 0; topic.waiting.length > 0;) {
      const deadlineMs = topic.waiting[0]!.record.acceptedMs + config.deliveryTimeoutMs
      const expiry = new AbortController()
      const cancelDeadline = startDeadline(deadlineMs - this.#options.now(), () => expiry.abort())
      const signal = AbortSignal.any([this.#closing.signal, expiry.signal])
      try {
        await this.#lookUpAndAppend(topic, signal)
        continue
      } catch (thrown) {
        if (this.#closing.signal.aborted) break
        const error = asStratalogError(thrown)
        if (!error.retriable && error.code !== 'CANCELLED') {
          this.#remove(topic, error)
          return
        }
        if (error.code !== 'CANCELLED') cause = error
        this.#expire(topic, cause)
      } finally {
        cancelDeadline()
      }
      const pauseMs = backoffDelayMs(++failureCount, METADATA_BACKOFF, Math.random)
      await delay(pauseMs, this.#closing.signal).catch(() => {})
    }
    this.#metadataRequests.delete(topic.name)
  }

  async #lookUpAndAppend(topic: TopicBuffer, signal: AbortSignal): Promise<void> {
    const { waiting } = topic
    const requestedCount = waiting.length
    let partition = 0
    for (const { record } of waiting)
      if (Number.isInteger(record.partition)) partition = Math.max(partition, record.partition!)
    topic.applyMetadata(await this.#options.metadata.topic(topic.name, { signal, partition }))
    topic.isOutdated = false
    // A record that arrived during the request may be for a partition that is newer than the response.
    const end = waiting.findIndex(({ record }, index) => index >= requestedCount && !topic.hasMetadataFor(record))
    for (const each of waiting.splice(0, end < 0 ? waiting.length : end)) this.#appendWhenSerialized(topic, each)
  }

  #appendWhenSerialized(topic: TopicBuffer, waiting: WaitingRecord): void {
    if (!topic.waitsForSerializer(waiting.record)) this.#append(topic, waiting)
    else this.#options.pending.add(topic, waiting, () => this.#append(topic, waiting))
  }

  #append(topic: TopicBuffer, { record, onAppended, onFailed }: WaitingRecord): void {
    let batch: ProducerBatch
    try {
      batch = this.#options.append(topic, record)
    } catch (error) {
      onFailed(asStratalogError(error))
      return
    }
    onAppended(batch)
  }

  /** Fails the records whose delivery timeout has expired. */
  #expire({ name, waiting }: TopicBuffer, cause: StratalogError): void {
    const { deliveryTimeoutMs } = this.#options.config
    const nowMs = this.#options.now()
    const firstUnexpiredIndex = waiting.findIndex(({ record }) => nowMs - record.acceptedMs < deliveryTimeoutMs)
    const expired = waiting.splice(0, firstUnexpiredIndex < 0 ? waiting.length : firstUnexpiredIndex)
    const problem = `topic ${name} could not be looked up within ${deliveryTimeoutMs} ms`
    const text = `${problem}, the last error: ${cause.code}: ${cause.message}`
    const hint = 'The record was not sent. See the cause, or raise deliveryTimeoutMs to tolerate longer outages.'
    this.#failWaiting(expired, new StratalogError('DELIVERY_TIMED_OUT', text, { topic: name, cause, hint }))
  }

  #remove(topic: TopicBuffer, error: StratalogError): void {
    this.#topics.delete(topic.name)
    this.#metadataRequests.delete(topic.name)
    if (this.#lastUsedTopic === topic) this.#lastUsedTopic = null
    this.#failWaiting(topic.waiting.splice(0), error)
  }

  #failWaiting(waiting: readonly WaitingRecord[], error: StratalogError): void {
    for (const { record, onFailed } of waiting) {
      onFailed(error)
      this.#options.release(record.recordBytes)
    }
  }
}
