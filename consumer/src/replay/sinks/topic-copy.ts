/**
 * A sink that copies records to another topic, with their keys, values, headers and timestamps. Records either keep
 * their partition number or are repartitioned by key.
 *
 * Invariant: every record is in the destination exactly once. The order of records in each destination partition
 * depends only on the replay's manifest (its list of offset ranges, or *splits*), so an interrupted run has written a
 * prefix of that order. A resumed run compares the records already written with the source and skips them. Within a
 * run, the idempotent producer prevents duplicates from retries.
 *
 * The copy fails if another client writes to, deletes from or compacts the destination meanwhile.
 */
import { delay } from '@stratalog/client'
import { checkOptions, type OptionNames, partitionForKey, StratalogError } from '@stratalog/proto'
import { crc32c, type LogRecord } from '@stratalog/proto/records'
import { partitionError } from '../errors.ts'
import { type ReplaySplit, splitId } from '../manifest.ts'
import { readSplit } from '../read-split.ts'
import type { ReplaySource, SourceBounds } from '../source.ts'
import type { RecordSink, RecordSinkContext } from './sink.ts'

export interface CopiedRecord {
  readonly topic: string
  readonly partition: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
  /** ms since 1970; missing where the record has none. */
  readonly timestamp?: number
}

/**
 * The producer methods that the copy uses; see `createProducer` of @stratalog/producer. The producer must be
 * idempotent, with `acks: 'all'`.
 */
export interface CopyProducer {
  close?(): Promise<void>
  /** Writes records in order and resolves when all are acknowledged. */
  sendBatch(
    records: readonly CopiedRecord[],
  ): Promise<readonly { readonly partition: number; readonly offset: number; readonly durability?: string }[]>
}

export interface TopicCopyOptions {
  readonly producer: CopyProducer
  /** The destination: a topic that exists, and is empty unless a copy is resumed. */
  readonly topic: string
  /** A source for reading the destination topic, normally `clusterSource(client)`. */
  readonly destination: ReplaySource
  /**
   * How records are assigned to partitions. With `same`, each record keeps its partition number. With `key`, records
   * are partitioned by key like a producer does (murmur2). Records without a key then use their old partition number
   * modulo the partition count.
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
  readonly ends: Readonly<Record<string, number>>
}

/** Maximum number of `sendBatch` calls in flight. */
const IN_FLIGHT_MAX = 4
/** The destination's end offsets must be stable for this long, because records from a killed run may still arrive. */
const STABLE_INTERVAL_MS = 500

/**
 * Creates a sink that copies the records to another topic.
 * Errors: OUTPUT_EXISTS if the destination of a new copy is not empty; INVALID_PARTITIONS if it has too few partitions;
 * CHECKPOINT_MISMATCH if it holds records that this copy did not write; any error of the producer.
 */
export function topicCopy(options: TopicCopyOptions): RecordSink {
  checkOptions('topicCopy', options, OPTION_NAMES)
  return new TopicCopy(options)
}

class TopicCopy implements RecordSink {
  readonly kind = 'records'
  readonly name: string
  readonly #options: TopicCopyOptions
  readonly #inFlight: Promise<void>[] = []
  /** The end offset of the acknowledged records, by destination partition. */
  readonly #ends = new Map<number, number>()
  /**
   * The records that an earlier run wrote after its last finished split, as 4-byte fingerprints by destination
   * partition. Each list is in reverse order, so that the next record can be popped.
   */
  readonly #writtenFingerprints = new Map<number, number[]>()
  #partitionCount = 0

  constructor(options: TopicCopyOptions) {
    this.#options = options
    this.name = `topic ${options.topic} by ${options.partitioning}`
  }

  async open({ manifest, doneSplits, isResumed }: RecordSinkContext): Promise<void> {
    const { topic, destination, partitioning, signal } = this.#options
    const { partitions, topicId } = await destination.topic(topic, { signal })
    this.#partitionCount = partitions.length
    const highestSourcePartition = Math.max(
      -1,
      ...manifest.topics.flatMap((each) => each.partitions.map((sourcePartition) => sourcePartition.partition)),
    )
    if (partitioning === 'same' && highestSourcePartition >= this.#partitionCount) {
      const message = `${topic} has ${this.#partitionCount} partitions; the source has a partition ${highestSourcePartition}`
      throw new StratalogError('INVALID_PARTITIONS', message, { topic })
    }
    const bounds = await this.#waitForStableBounds(partitions)
    const state = doneSplits.at(-1)?.sinkState as CopyState | undefined
    for (const [index, partition] of partitions.entries()) {
      const { logStartOffset, visibleEnd: endOffset } = bounds[index]!
      const startOffset = state?.ends[partition] ?? logStartOffset
      this.#ends.set(partition, startOffset)
      const id = splitId(topic, partition, startOffset, endOffset)
      const split = { id, topic, topicId, partition, startOffset, endOffset, bytes: 0, leaderEpoch: null, hosts: [] }
      const fingerprints = endOffset > startOffset ? await this.#readFingerprints(split) : []
      if (fingerprints.length > 0 && !isResumed) throw notEmpty(topic, partition)
      this.#writtenFingerprints.set(partition, fingerprints)
    }
  }

  async records(records: Iterable<LogRecord>, split: ReplaySplit): Promise<void> {
    const batch: CopiedRecord[] = []
    const { topic } = this.#options
    for (const record of records) {
      const partition = this.#partitionOf(record, split.partition)
      const writtenFingerprint = this.#writtenFingerprints.get(partition)?.pop()
      if (writtenFingerprint === undefined) {
        const { key, value, headers, timestamp } = record
        batch.push({ topic, partition, key, value, headers, ...(timestamp < 0 ? {} : { timestamp }) })
      } else if (writtenFingerprint !== fingerprintOf(record))
        throw unexpectedRecordError(topic, partition, split, record)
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
    return { ends: Object.fromEntries(this.#ends) }
  }

  async close(): Promise<void> {
    await this.#options.producer.close?.()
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

  async #readFingerprints(split: ReplaySplit): Promise<number[]> {
    const { destination, signal } = this.#options
    const fingerprints: number[] = []
    for await (const batch of readSplit(destination, split, { signal })) {
      batch.forEach((record) => void fingerprints.push(fingerprintOf(record)))
      this.#ends.set(split.partition, batch.lastOffset + 1)
    }
    return fingerprints.reverse()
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

function unexpectedRecordError(
  topic: string,
  partition: number,
  split: ReplaySplit,
  { offset }: LogRecord,
): StratalogError {
  const message = `${topic}-${partition} holds a different record where ${split.topic}-${split.partition} at ${offset} was expected`
  return partitionError('CHECKPOINT_MISMATCH', { topic, partition }, message, {
    hint: 'Another program wrote to the destination, or it lost records. Delete it and copy again.',
  })
}
