/**
 * Translates batches of `__consumer_offsets` into Kafka's format.
 *
 * Every record keeps its offset, timestamp and leader epoch. Records without a Kafka equivalent become gaps, as after
 * compaction. If the last record of a read would be a gap, a no-op record replaces it. Otherwise clients would fetch
 * that offset again, and lag monitors, which read to the end before they report, would never reach it.
 */

import { setImmediate } from 'node:timers/promises'
import { StratalogError } from '@stratalog/proto'
import {
  decodeBatchSync,
  iterateBatches,
  type LogRecord,
  RecordBatchBuilder,
  stampBatch,
} from '@stratalog/proto/records'
import type { CoordinatorRecord } from '../../coordinator/consumer-groups/group-records.ts'
import { decodeRecord, type EncodedRecord } from '../../coordinator/consumer-groups/record-codec.ts'
import { GroupRecordError } from '../../coordinator/consumer-groups/record-error.ts'
import { isTopicStored } from '../../metadata/metadata-image.ts'
import type { MetadataChange } from '../../metadata/metadata-log.ts'
import type { ServiceContext } from '../service-context.ts'
import { kafkaRecordOf, NO_OP_RECORD } from './kafka-records.ts'

export interface Translation {
  readonly batches: Buffer
  /** False if records at the end were left for the next fetch. */
  readonly isComplete: boolean
}

/** A record's position in the log. */
interface Position extends Pick<LogRecord, 'offset' | 'timestamp'> {
  readonly leaderEpoch: number
}

/** The translator yields to the event loop after this many records. */
const RECORDS_PER_TURN = 1000
const REMEMBERED_TOPICS_MAX = 10_000
const INITIAL_BATCH_BYTES = 256

export class OffsetsTranslator {
  readonly #broker: ServiceContext
  /**
   * Topic names by id, kept to translate the offset tombstones that follow a topic's deletion. Null = the topic was
   * deleted before this broker started.
   */
  readonly #names = new Map<string, string | null>()
  /** The ids in `#names` of topics that were purged after a grace period. */
  readonly #purgedIds = new Set<string>()
  #processedRecordCount = 0

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /**
   * Translates the records from `startOffset` on. Stops once the output is as large as the input, so that the size
   * limits of the fetch are exceeded by one record at most. Errors: CORRUPT_MESSAGE.
   * @param chunks the input; each buffer contains whole batches.
   */
  async translate(chunks: readonly Buffer[], startOffset: number): Promise<Translation> {
    const bytesMax = chunks.reduce((sum, { length }) => sum + length, 0)
    const output = new BatchWriter()
    let trailingGap: Position | null = null
    for (const { key, value, ...position } of recordsIn(chunks)) {
      if (position.offset < startOffset) continue
      if (output.sizeBytes >= bytesMax) return { batches: output.finish(), isComplete: false }
      const record = decode(key, value, position.offset)
      if (record.type === 'offset' && this.#isUnknown(record.topicId)) await this.#broker.lookup.catchUp()
      const translated = this.#translate(record, position.timestamp)
      if (translated !== null) output.append(position, translated)
      trailingGap = translated === null ? position : null
      if (++this.#processedRecordCount % RECORDS_PER_TURN === 0) await setImmediate()
    }
    if (trailingGap !== null) output.append(trailingGap, NO_OP_RECORD)
    return { batches: output.finish(), isComplete: true }
  }

  /**
   * Remembers the names of deleted topics, even if this translator has not seen their offsets. A reader may have
   * received those offsets from another broker or before a restart, and still needs their tombstones.
   */
  onMetadataChange({ before, records }: MetadataChange): void {
    for (const record of records) {
      if (record.type !== 'topic-deleted' && record.type !== 'topic-retained') continue
      const deleted = before.topicsById.get(record.topicId) ?? before.retainedTopics.get(record.topicId)?.topic
      if (deleted !== undefined) this.#remember(deleted.topicId, deleted.name)
      if (before.retainedTopics.has(record.topicId)) this.#purgedIds.add(record.topicId)
    }
  }

  /** An unknown topic is either deleted or newer than this broker's metadata. */
  #isUnknown(topicId: string): boolean {
    return !this.#names.has(topicId) && !isTopicStored(this.#broker.image(), topicId)
  }

  /**
   * The offsets of a retained topic are still stored, but must appear deleted. Each becomes a tombstone, unless its key
   * now belongs to another topic with the same name.
   */
  #translate(record: CoordinatorRecord, timestampMs: number): EncodedRecord | null {
    const { retainedTopics, topicsByName } = this.#broker.image()
    const name = record.type === 'offset' ? retainedTopics.get(record.topicId)?.topic.name : undefined
    if (record.type !== 'offset' || name === undefined) return kafkaRecordOf(record, this.#topicOf(record), timestampMs)
    return topicsByName.has(name) ? null : kafkaRecordOf({ ...record, value: null }, name, timestampMs)
  }

  /**
   * The topic name for an offset record. Returns null for a commit to a deleted topic, so that the commit is omitted.
   * Otherwise readers could keep that offset indefinitely, because its tombstone may not be translatable.
   */
  #topicOf(record: CoordinatorRecord): string | null {
    if (record.type !== 'offset') return null
    const { topicId, value } = record
    const name = this.#broker.image().topicsById.get(topicId)?.name ?? null
    const remembered = this.#names.get(topicId) ?? null
    this.#remember(topicId, name ?? remembered)
    if (name !== null || value !== null || remembered === null) return name
    // A deleted topic's tombstones are written when it is purged. By then, the key may hold another topic's offset.
    return this.#purgedIds.has(topicId) && this.#broker.image().topicsByName.has(remembered) ? null : remembered
  }

  #remember(topicId: string, name: string | null): void {
    if (!this.#names.has(topicId) && this.#names.size >= REMEMBERED_TOPICS_MAX) {
      const oldestId = this.#names.keys().next().value!
      this.#names.delete(oldestId)
      this.#purgedIds.delete(oldestId)
    }
    this.#names.set(topicId, name)
  }
}

/** Writes one batch for each run of consecutive offsets. */
class BatchWriter {
  readonly #batches: Buffer[] = []
  #openBatch: { readonly builder: RecordBatchBuilder; readonly first: Position } | null = null
  #closedBytes = 0

  get sizeBytes(): number {
    return this.#closedBytes + (this.#openBatch?.builder.sizeBytes ?? 0)
  }

  append(position: Position, record: EncodedRecord): void {
    if (this.#openBatch !== null) {
      const { builder, first } = this.#openBatch
      const isNext = position.offset === first.offset + builder.recordCount
      if (!isNext || position.leaderEpoch !== first.leaderEpoch) this.#closeBatch()
    }
    this.#openBatch ??= { builder: new RecordBatchBuilder({ initialBytes: INITIAL_BATCH_BYTES }), first: position }
    this.#openBatch.builder.append({ ...record, timestamp: position.timestamp })
  }

  finish(): Buffer {
    this.#closeBatch()
    return Buffer.concat(this.#batches)
  }

  #closeBatch(): void {
    if (this.#openBatch === null) return
    const { builder, first } = this.#openBatch
    const batch = builder.buildSync()
    stampBatch(batch, 0, first.offset, first.leaderEpoch)
    this.#batches.push(batch)
    this.#closedBytes += batch.length
    this.#openBatch = null
  }
}

function* recordsIn(chunks: readonly Buffer[]): Generator<Position & Pick<LogRecord, 'key' | 'value'>> {
  for (const chunk of chunks) {
    for (const { position, header } of iterateBatches(chunk)) {
      for (const { offset, timestamp, key, value } of decodeBatchSync(chunk, position)) {
        yield { offset, timestamp, leaderEpoch: header.leaderEpoch, key, value }
      }
    }
  }
}

function decode(key: Buffer | null, value: Buffer | null, offset: number): CoordinatorRecord {
  try {
    return decodeRecord(key ?? Buffer.alloc(0), value)
  } catch (cause) {
    if (!(cause instanceof GroupRecordError)) throw cause
    throw new StratalogError('CORRUPT_MESSAGE', `offset ${offset}: ${cause.message}`, { cause })
  }
}
