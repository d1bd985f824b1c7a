/** Reads a topic from its beginning into a map, and follows it until the map can no longer be trusted. */
import { type Client, delay, isStratalogError, StratalogError, throwIfAborted } from '@stratalog/client'
import { createConsumer } from '../consumer.ts'
import type { ConsumerRecord } from '../consumer-record.ts'
import { hasKeySchemaVersions, hasMovedKeys, MOVED_KEYS_TEXT } from '../moved-keys.ts'
import { registrySchemas } from '../replay/schemas/source-schemas.ts'
import { settledOffsets } from '../settled-offsets.ts'
import type { Subscription } from '../subscription.ts'
import { type KeyEntry, KeyMap, keyIdOf } from './key-map.ts'
import type { WatchSettings } from './watch-options.ts'

/** Receives each change of the map, with whether it had the key before. */
export type EntryListener<K> = (id: string, key: K, wasPresent: boolean) => void

/** Skipping batches without records wakes no reader, so the positions are polled. */
const POSITION_POLL_MS = 5

export class LogPass<K, V> {
  readonly map: KeyMap<K, V>
  onChange: EntryListener<K> | null = null
  /** By partition, the last offset from which compaction had removed a tombstone before the load read it. */
  readonly removedTombstones: Map<number, number> = new Map()
  /** Whether the load has read a partition from more than one leader. */
  hasChangedLeader = false
  readonly #client: Client
  readonly #settings: WatchSettings<K, V>
  readonly #ended = new AbortController()
  readonly #servingEpochs = new Map<number, number>()
  #subscription: Subscription<K, V> | null = null
  #topicId: Buffer | null = null
  #isLoaded = false

  constructor(client: Client, settings: WatchSettings<K, V>) {
    this.#client = client
    this.#settings = settings
    this.map = new KeyMap(settings.topic, settings.bytesMax)
  }

  /** Aborts when the pass ends. */
  get signal(): AbortSignal {
    return this.#ended.signal
  }

  /** Resolves when the map has reached the end of the log. Errors: the reason for which the pass ended. */
  async load(): Promise<void> {
    const { topic, serdes } = this.#settings
    const { signal } = this
    const consumer = createConsumer(this.#client, serdes)
    const subscription = await consumer.assign({ topics: [topic], from: 'earliest' }, { signal })
    this.#subscription = subscription
    this.#topicId = this.#client.metadata.peek(topic)?.topicId ?? null
    subscription.on('tombstonesRemoved', ({ partition, lastOffset }) => {
      if (this.#isLoaded) this.#outdate('compaction has removed an unread tombstone')
      else this.removedTombstones.set(partition, lastOffset)
    })
    this.#read(subscription).catch((error: unknown) => this.end(error))
    // The end at the start is not enough, because compaction may replace an unread record by a later one.
    for (const { partition } of subscription.assignment) {
      await this.#until(() => subscription.lag({ topic, partition }) === 0, signal)
    }
    await this.catchUp(signal)
    await this.#assertNoOldValues()
    this.map.endLoad()
    this.#isLoaded = true
  }

  /** Resolves when the map reflects everything that was committed, or deleted by retention, before the call. */
  async catchUp(signal: AbortSignal): Promise<void> {
    const { topic } = this.#settings
    const { metadata } = this.#client
    const subscription = this.#subscription!
    const { assignment } = subscription
    await metadata.refresh([topic], { signal })
    const { topicId, partitions } = await metadata.topic(topic, { signal })
    if (!this.#topicId?.equals(topicId) || partitions.length !== assignment.length) {
      throw this.#outdate('the topic was created again, or has new partitions')
    }
    const ends = await settledOffsets(this.#client, assignment, signal)
    for (const [index, { partition, visibleEnd, highWatermark }] of ends.entries()) {
      if (assignment[index]!.position > highWatermark) throw this.#outdate('the log was truncated')
      await this.#until(() => subscription.position({ topic, partition }) >= visibleEnd, signal)
    }
    for (const [id, { key }] of this.map.expire(ends)) this.onChange?.(id, key, true)
  }

  end(reason: unknown): void {
    this.#ended.abort(reason)
  }

  /** A pass that follows the topic sees each record, so only a load needs this. */
  async #assertNoOldValues(): Promise<void> {
    const { topic, allowsIncomplete } = this.#settings
    if (allowsIncomplete || (this.removedTombstones.size === 0 && !this.map.lacksFirstRecords)) return
    const hasOldRecords =
      this.map.hasMovedKeys ||
      (await hasMovedKeys(this.#client, topic, this.signal)) ||
      (this.removedTombstones.size > 0 &&
        (await hasKeySchemaVersions(registrySchemas(this.#client.schemas), topic, this.signal)))
    if (!hasOldRecords) return
    const hint = "See docs/keys.md#added-partitions, or accept such values with onIncomplete: 'ignore'."
    throw new StratalogError('INVALID_PARTITIONS', `in topic ${topic}, ${MOVED_KEYS_TEXT}`, { topic, hint })
  }

  #outdate(reason: string): StratalogError {
    const { topic } = this.#settings
    const error = new StratalogError('OFFSET_OUT_OF_RANGE', `topic ${topic} must be read again: ${reason}`, { topic })
    this.end(error)
    return error
  }

  async #until(isReached: () => boolean, signal: AbortSignal): Promise<void> {
    do {
      await delay(isReached() ? 0 : POSITION_POLL_MS, signal)
      throwIfAborted(this.signal)
    } while (!isReached())
  }

  async #read(subscription: Subscription<K, V>): Promise<void> {
    for await (const batch of subscription.batches()) {
      const { partition, servingEpoch } = batch
      this.hasChangedLeader ||= (this.#servingEpochs.get(partition) ?? servingEpoch) !== servingEpoch
      this.#servingEpochs.set(partition, servingEpoch)
      for (const record of batch) this.#apply(record)
    }
  }

  #apply(record: ConsumerRecord<K, V>): void {
    const { prefix, allowsIncomplete } = this.#settings
    const { rawKey, rawValue, partition, offset, timestamp } = record
    if (rawKey === null || rawKey.length < prefix.length || prefix.compare(rawKey, 0, prefix.length) !== 0) return
    let key: K | null | undefined
    let value: V | null | undefined
    let error: StratalogError | undefined
    try {
      key = copyOf(record.key)
      value = copyOf(record.value)
    } catch (thrown) {
      if (!isStratalogError(thrown, 'SERIALIZATION_FAILED')) throw thrown
      if (allowsIncomplete || rawValue === null) value = null
      else error = unreadableError(thrown)
    }
    if (key === null) return
    const bytes = rawKey.length + (rawValue?.length ?? 0)
    const entry = { key, value, error, partition, offset, timestamp, bytes } as KeyEntry<K, V>
    const id = key === undefined ? `#${rawKey.toString('base64')}` : keyIdOf(key)
    const wasPresent = this.map.entries.has(id)
    if (this.map.apply(id, entry) && (wasPresent || value !== null)) this.onChange?.(id, entry.key, wasPresent)
  }
}

/** A Buffer would keep its whole batch in memory. */
function copyOf<T>(field: T): T {
  return Buffer.isBuffer(field) ? (Buffer.from(field) as T) : field
}

function unreadableError(cause: StratalogError): StratalogError {
  const hint = "Write or delete the key, pass serializers that can read it, or omit it with onIncomplete: 'ignore'."
  return new StratalogError(cause.code, cause.message, { hint, cause })
}
