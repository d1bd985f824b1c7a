/**
 * A sink that copies records to another topic, with their keys, values, headers and timestamps. Records either keep
 * their partition number or are repartitioned by key.
 *
 * Invariant: every record is in the destination exactly once. The order of records in each destination partition
 * depends only on the replay's manifest (its list of offset ranges, or *splits*), so an interrupted run has written a
 * prefix of that order. A resumed run compares the records already written with the source and skips them. Within a
 * run, the idempotent producer prevents duplicates from retries.
 *
 * A filter on values or headers makes no old value current. It keeps tombstones, and in a compacted topic, a record that
 * it or a start time excludes deletes the key's earlier value.
 *
 * The copy fails if another client writes to, deletes from or compacts the destination meanwhile.
 */
import { delay } from '@stratalog/client'
import { checkOptions, fallbackOn, type OptionNames, partitionForKey, StratalogError } from '@stratalog/proto'
import { crc32c, type LogRecord } from '@stratalog/proto/records'
import { SCHEMA_ID_HEADERS } from '@stratalog/registry'
import { hasCurrentValues, hasKeySchemaVersions, hasMovedKeysIn } from '../../moved-keys.ts'
import { lostDeletions, partitionError } from '../errors.ts'
import { hasStartTime, plannedPartitions, type ReplaySplit, wholeSplit } from '../manifest.ts'
import { readSplit } from '../read-split.ts'
import { schemasOf } from '../schemas/source-schemas.ts'
import type { ReplaySource, SourceBounds } from '../source.ts'
import { SchemaCopy } from './schema-copy.ts'
import type { MergedRecord, MergingSink, RecordSink, RecordSinkContext } from './sink.ts'

export interface CopiedRecord {
  readonly topic: string
  readonly partition: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
  /** ms since 1970; missing where the record has none. */
  readonly timestamp?: number
  /** The offset in the source. It tells the producer to accept any timestamp. */
  readonly offset: number
}

/**
 * The producer methods that the copy uses; see `createProducer` of @stratalog/producer. The producer must be
 * idempotent, with `acks: 'all'`. The caller closes it.
 */
export interface CopyProducer {
  /** Writes records in order and resolves when all are acknowledged. */
  sendBatch(
    records: readonly CopiedRecord[],
  ): Promise<readonly { readonly partition: number; readonly offset: number; readonly durability?: string }[]>
}

export interface TopicCopyOptions {
  readonly producer: CopyProducer
  /** The destination: a topic that exists, and is empty unless a copy is continued. */
  readonly topic: string
  /** A source for reading the destination topic, normally `clusterSource(client)`. */
  readonly destination: ReplaySource
  /**
   * How records are assigned to partitions. With `same`, each record keeps its partition number. With `key`, records
   * are partitioned by key like a producer does (murmur2). Records without a key then use their old partition number
   * modulo the partition count, and the source's partitions are merged by timestamp.
   */
  readonly partitioning: 'same' | 'key'
  readonly signal?: AbortSignal | undefined
}

const OPTION_NAMES: OptionNames<TopicCopyOptions> = {
  producer: true,
  topic: true,
  destination: true,
  partitioning: true,
  signal: true,
}

/** The state stored in the checkpoint with each split: the destination's end offsets once that split was copied. */
interface CopyState {
  /** Absent in checkpoints of release 0.5.0. */
  readonly topicId?: string
  readonly ends: Readonly<Record<string, number>>
}

/** Maximum number of `sendBatch` calls in flight. */
const IN_FLIGHT_MAX = 4
/** The destination's end offsets must be stable for this long, because records from a killed run may still arrive. */
const STABLE_INTERVAL_MS = 500

/**
 * Creates a sink that copies the records to another topic.
 * Errors: OUTPUT_EXISTS if the destination of a new copy is not empty; INVALID_PARTITIONS if it has too few partitions;
 * CHECKPOINT_MISMATCH if it holds records that this copy did not write; SCHEMA_REQUEST_REJECTED if its registry
 * has another schema for an id; any error of the producer.
 */
export function topicCopy(options: TopicCopyOptions): RecordSink {
  checkOptions('topicCopy', options, OPTION_NAMES)
  return new TopicCopy(options)
}

class TopicCopy implements MergingSink {
  readonly kind = 'records'
  readonly name: string
  readonly joinsPartitions: boolean
  readonly topicsNeedingTombstones = new Set<string>()
  readonly #options: TopicCopyOptions
  readonly #inFlight: Promise<void>[] = []
  /** The end offset of the acknowledged records, by destination partition. */
  readonly #ends = new Map<number, number>()
  /**
   * The records that an earlier run wrote after its last finished split, as 4-byte fingerprints by destination
   * partition. Each list is in reverse order, so that the next record can be popped.
   */
  readonly #writtenFingerprints = new Map<number, number[]>()
  /** The keys that have a value in the destination. Null unless it is compacted and the filter may exclude a later one. */
  #liveKeys: Set<string> | null = null
  #schemas: SchemaCopy | null = null
  #partitionCount = 0
  #topicId = ''

  constructor(options: TopicCopyOptions) {
    this.#options = options
    this.name = `topic ${options.topic} by ${options.partitioning}`
    this.joinsPartitions = options.partitioning === 'key'
  }

  async open(context: RecordSinkContext): Promise<void> {
    const { manifest, doneSplits, isResumed } = context
    const { filter } = context.options
    const { topic, destination, partitioning, signal } = this.#options
    const { partitions, topicId } = await destination.topic(topic, { signal })
    this.#partitionCount = partitions.length
    this.#topicId = topicId
    const highestSourcePartition = Math.max(-1, ...plannedPartitions(manifest).map(({ partition }) => partition))
    if (partitioning === 'same' && highestSourcePartition >= this.#partitionCount) {
      const message = `${topic} has ${this.#partitionCount} partitions; the source has a partition ${highestSourcePartition}`
      throw new StratalogError('INVALID_PARTITIONS', message, { topic })
    }
    const bounds = await this.#waitForStableBounds(partitions)
    const state = doneSplits.at(-1)?.sinkState as CopyState | undefined
    if (
      state !== undefined &&
      ((state.topicId ?? topicId) !== topicId || Object.keys(state.ends).length !== partitions.length)
    )
      throw changedDestination(topic, 0, `${topic} was re-created or has gained partitions since the last run`)
    if (
      (filter?.where ?? filter?.whereAny ?? filter?.headers ?? filter?.fromTimestampMs) !== undefined ||
      hasStartTime(manifest)
    ) {
      const { configs, inheritedConfigs } = (await destination.settings?.({ topic, topicId }, { signal })) ?? {}
      if ({ ...inheritedConfigs, ...configs }['cleanup.policy']?.includes('compact')) this.#liveKeys = new Set()
    }
    for (const [index, partition] of partitions.entries()) {
      const { logStartOffset, visibleEnd: endOffset } = bounds[index]!
      const copiedEnd = state?.ends[partition] ?? logStartOffset
      if (copiedEnd > endOffset)
        throw changedDestination(topic, partition, `${topic}-${partition} has lost copied records`)
      this.#ends.set(partition, copiedEnd)
      const fingerprints: number[] = []
      const startOffset = this.#liveKeys === null ? Math.max(copiedEnd, logStartOffset) : logStartOffset
      const split = wholeSplit({ topic, topicId, partition, startOffset, endOffset })
      for await (const batch of readSplit(destination, split, { signal })) {
        if (!isResumed) throw notEmpty(topic, partition)
        batch.forEach((record) => {
          if (record.offset < copiedEnd) this.#trackKey(record.key, record.value)
          else fingerprints.push(fingerprintOf(record))
        })
        this.#ends.set(partition, batch.lastOffset + 1)
      }
      this.#writtenFingerprints.set(partition, fingerprints.reverse())
    }
    if (context.options.onDeleted !== 'skip') await this.#findTopicsNeedingTombstones(context)
    this.#schemas = await SchemaCopy.open(context, this.#options)
  }

  get tracksKeys(): boolean {
    return this.#liveKeys !== null
  }

  records(records: Iterable<LogRecord>, split: ReplaySplit): Promise<void> {
    return this.merged(Array.from(records, (record) => ({ record, split, isExcluded: false })))
  }

  async merged(records: readonly MergedRecord[]): Promise<void> {
    const batch: CopiedRecord[] = []
    const { topic } = this.#options
    for (const { record: read, split, isExcluded } of records) {
      const record = isExcluded ? this.#deletionBy(read) : read
      if (record === null) continue
      const { key, value, headers, timestamp, offset } = record
      this.#trackKey(key, value)
      const preparing = this.#schemas?.prepare(record)
      if (preparing) await preparing
      const partition = this.#partitionOf(record, split.partition)
      const writtenFingerprint = this.#writtenFingerprints.get(partition)?.pop()
      if (writtenFingerprint === undefined) {
        batch.push({ topic, partition, key, value, headers, offset, ...(timestamp < 0 ? {} : { timestamp }) })
      } else if (writtenFingerprint !== fingerprintOf(record)) {
        const expected = `${split.topic}-${split.partition} at ${record.offset}`
        throw changedDestination(
          topic,
          partition,
          `${topic}-${partition} holds a different record where ${expected} was expected`,
        )
      }
    }
    if (batch.length === 0) return
    if (this.#inFlight.length >= IN_FLIGHT_MAX) await this.#inFlight.shift()
    const sending = this.#send(batch)
    // Awaited later; until then a failure must not count as an unhandled rejection.
    sending.catch(() => {})
    this.#inFlight.push(sending)
  }

  async splitDone(): Promise<CopyState> {
    for (const sending of this.#inFlight.splice(0)) await sending
    const { topic } = this.#options
    for (const [partition, { length }] of this.#writtenFingerprints) {
      if (length > 0)
        throw changedDestination(topic, partition, `${topic}-${partition} holds records that were not copied`)
    }
    return { topicId: this.#topicId, ends: Object.fromEntries(this.#ends) }
  }

  /** The old value is in another partition, or has an earlier key schema. The copy's log would not show the loss. */
  async #findTopicsNeedingTombstones({ manifest, options }: RecordSinkContext): Promise<void> {
    const { signal } = this.#options
    const schemas = options.decode === false ? null : await schemasOf(options.source, options.schemaRegistry, signal)
    for (const { topic, topicId, partitions } of manifest.topics) {
      const settings = await options.source
        .settings?.({ topic, topicId }, { signal })
        .catch(fallbackOn('TOPIC_AUTHORIZATION_FAILED', null))
      const configs = { ...settings?.inheritedConfigs, ...settings?.configs }
      const isKeyed = this.joinsPartitions || hasCurrentValues(configs)
      const hasMovedKeys = isKeyed
        ? await hasMovedKeysIn(options.source, topic, configs, signal)
        : configs['keys.moved'] === 'true'
      if (hasMovedKeys || (await hasKeySchemaVersions(schemas, topic, signal))) this.topicsNeedingTombstones.add(topic)
      const cut = partitions.find(({ startOffset }) => startOffset > 0)
      if (cut !== undefined && manifest.from === 'earliest' && hasMovedKeys && isKeyed)
        throw lostDeletions({ topic, partition: cut.partition }, cut.startOffset)
    }
  }

  /** Returns the tombstone that stands for a record that the filter excludes; null if none is needed. */
  #deletionBy(record: LogRecord): LogRecord | null {
    const { offset, timestamp, key, value, headers } = record
    if (key === null || !(this.#liveKeys?.has(key.toString('latin1')) ?? value === null)) return null
    const keyHeaders = headers.filter((header) => value === null || header.key === SCHEMA_ID_HEADERS.key)
    return { offset, timestamp, key, value: null, headers: keyHeaders }
  }

  #trackKey(key: Buffer | null, value: Buffer | null): void {
    if (key !== null) this.#liveKeys?.[value === null ? 'delete' : 'add'](key.toString('latin1'))
  }

  async #send(batch: readonly CopiedRecord[]): Promise<void> {
    for (const { partition, offset, durability } of await this.#options.producer.sendBatch(batch)) {
      if (durability === 'none') {
        throw new StratalogError(
          'INVALID_CONFIG',
          "the producer of topicCopy has acks 'none', so the copy could lose records",
          {
            metadata: { field: 'producer' },
            hint: "Use a producer with acks 'all', which is the default.",
          },
        )
      }
      this.#ends.set(partition, Math.max(this.#ends.get(partition) ?? 0, offset + 1))
    }
  }

  #partitionOf({ key }: LogRecord, sourcePartition: number): number {
    if (this.#options.partitioning === 'same') return sourcePartition
    return key === null ? sourcePartition % this.#partitionCount : partitionForKey(key, this.#partitionCount)
  }

  /** Waits until the partitions' end offsets stop changing, and returns their bounds. */
  async #waitForStableBounds(partitions: readonly number[]): Promise<SourceBounds[]> {
    const { topic, destination, signal } = this.#options
    const topicPartitions = partitions.map((partition) => ({ topic, partition }))
    let previous = await destination.bounds(topicPartitions, { signal })
    if (previous.every(({ visibleEnd }) => visibleEnd === 0)) return previous
    for (;;) {
      await delay(STABLE_INTERVAL_MS, signal)
      const latest = await destination.bounds(topicPartitions, { signal })
      if (latest.every(({ visibleEnd }, index) => visibleEnd === previous[index]!.visibleEnd)) return latest
      previous = latest
    }
  }
}

function fingerprintOf({ key, value, timestamp }: LogRecord): number {
  const keyHash = key === null ? 1 : crc32c(key)
  const valueHash = value === null ? 2 : crc32c(value)
  return (Math.imul(keyHash, 31) ^ Math.imul(valueHash, 17) ^ (timestamp % 2 ** 31)) | 0
}

function notEmpty(topic: string, partition: number): StratalogError {
  return partitionError('OUTPUT_EXISTS', { topic, partition }, `${topic}-${partition} already has records`, {
    hint: 'Copy into a topic that is empty, or resume the copy that began there.',
  })
}

function changedDestination(topic: string, partition: number, message: string): StratalogError {
  return partitionError('CHECKPOINT_MISMATCH', { topic, partition }, message, {
    hint: 'Another program wrote to the destination, or it lost records. Delete it and copy again.',
  })
}
