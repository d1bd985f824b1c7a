/** The records of a transaction that are buffered in the client, encoded into batches per partition. */
import { messageOf, StratalogError, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import type { RecordBatchBuilder } from '@stratalog/proto/records'
import type { BuilderPool } from '../builder-pool.ts'
import type { EncodedBatch } from '../producer-batch.ts'
import type { PreparedRecord } from '../topic-buffer.ts'

interface HeldBatch extends TopicPartition {
  readonly builder: RecordBatchBuilder
  reservedBytes: number
}

export class HeldRecords {
  readonly #pool: BuilderPool
  /** In order of creation. */
  #batches: HeldBatch[] = []
  /** For each partition, the batch to which new records are appended. */
  readonly #open = new Map<string, HeldBatch>()

  constructor(pool: BuilderPool) {
    this.#pool = pool
  }

  /** Copies the record into a batch. A batch exceeds `batchBytesMax` only if its first record alone is too large. */
  append({ topic, partition }: TopicPartition, record: PreparedRecord, batchBytesMax: number): void {
    const key = topicPartitionKey(topic, partition)
    let batch = this.#open.get(key)
    if (batch === undefined || batch.builder.sizeBytes + record.recordBytes > batchBytesMax) {
      batch = { topic, partition, builder: this.#pool.acquire(), reservedBytes: 0 }
      this.#batches.push(batch)
      this.#open.set(key, batch)
    }
    batch.builder.appendMeasured(record)
    batch.reservedBytes += record.recordBytes
  }

  /** Removes and returns all batches, in order within each partition. Errors: SERIALIZATION_FAILED. */
  async takeEncoded(): Promise<EncodedBatch[]> {
    const batches = this.#takeAll()
    if (!this.#pool.usesCompression) return batches.map((batch) => this.#finish(batch, batch.builder.buildSync()))
    try {
      return await Promise.all(batches.map(async (batch) => this.#finish(batch, await batch.builder.build())))
    } catch (cause) {
      throw new StratalogError('SERIALIZATION_FAILED', `cannot compress: ${messageOf(cause)}`, { cause })
    }
  }

  drop(): void {
    for (const { builder } of this.#takeAll()) this.#pool.release(builder)
  }

  #takeAll(): HeldBatch[] {
    const batches = this.#batches
    this.#batches = []
    this.#open.clear()
    return batches
  }

  #finish({ topic, partition, builder, reservedBytes }: HeldBatch, bytes: Buffer): EncodedBatch {
    const { recordCount } = builder
    this.#pool.release(builder)
    return { topic, partition, bytes, recordCount, reservedBytes }
  }
}
