/**
 * Writes the batches of one transaction under one identity (producer id and epoch).
 *
 * Invariant: a batch that fails permanently fails the writer, because the transaction is incomplete without it. The
 * owner then stops the writer.
 * Invariant: the identity is never renewed. If a partition rejects it, the writer fails with one of
 * STALE_IDENTITY_ERRORS.
 */
import { type ErrorName, StratalogError, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import type { BuilderPool } from '../builder-pool.ts'
import { IDEMPOTENT_IN_FLIGHT_MAX, type ProducerConfig } from '../config.ts'
import type { DrainRate } from '../drain-rate.ts'
import type { ProducerIdentity } from '../idempotence.ts'
import type { EncodedBatch, ProducerBatch } from '../producer-batch.ts'
import { RecordAccumulator } from '../record-accumulator.ts'
import type { BatchAck } from '../record-ack.ts'
import type { Sender } from '../sender.ts'
import type { SenderEnvironment } from '../sender-environment.ts'
import type { PreparedRecord } from '../topic-buffer.ts'
import type { TransactionQueues } from './transaction-queues.ts'
import type { WrittenEnd } from './visibility.ts'

/** State shared by all writers of a producer. */
export interface WriterContext {
  readonly environment: SenderEnvironment
  readonly sender: Pick<Sender, 'wake' | 'compress' | 'removeQueue'>
  readonly queues: TransactionQueues
  readonly pool: BuilderPool
  readonly drainRate: Pick<DrainRate, 'recordFailed'>
  readonly config: Pick<ProducerConfig, 'maxInFlight' | 'deliveryTimeoutMs'>
}

export interface WriterOptions {
  readonly identity: ProducerIdentity
  /** Sequence of the first batch in each partition. Default 0. */
  readonly firstSequence?: number
  /** Whether a batch that is too large fails instead of being split. Default false. */
  readonly keepsBatchesWhole?: boolean
  /** Releases the memory of a batch that was acknowledged or has failed. Default: it is released elsewhere. */
  readonly release?: (bytes: number) => void
}

/**
 * Errors which mean that the partition has seen a later epoch or lacks earlier sequence numbers. The batches can be
 * written under a new identity.
 */
export const STALE_IDENTITY_ERRORS: ReadonlySet<ErrorName> = new Set([
  'INVALID_PRODUCER_EPOCH',
  'INVALID_TXN_STATE',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'PRODUCER_FENCED',
  'TRANSACTION_ABORTED',
  'UNKNOWN_PRODUCER_ID',
] as const)

export class BatchWriter {
  /** In ms since 1970. */
  readonly createdMs: number
  readonly #context: WriterContext
  readonly #accumulator: RecordAccumulator
  readonly #release: (bytes: number) => void
  readonly #partitions = new Map<string, TopicPartition>()
  readonly #ends = new Map<string, WrittenEnd>()
  #failure: StratalogError | null = null
  #isUncertain = false
  readonly #failed = Promise.withResolvers<void>()

  constructor(context: WriterContext, options: WriterOptions) {
    const { environment, pool, queues, config } = context
    const { identity, firstSequence = 0, keepsBatchesWhole = false, release = () => {} } = options
    this.createdMs = environment.now()
    this.#context = context
    this.#release = release
    const identities = {
      current: identity,
      renew: (stale: ProducerIdentity | null) => {
        if (stale !== null) this.#fail(new StratalogError('UNKNOWN_PRODUCER_ID'))
      },
    }
    this.#accumulator = new RecordAccumulator(
      pool,
      {
        idempotent: true,
        lingerMs: 0,
        maxInFlight: Math.min(config.maxInFlight, IDEMPOTENT_IN_FLIGHT_MAX),
        deliveryTimeoutMs: config.deliveryTimeoutMs,
        compresses: pool.usesCompression,
        random: environment.random,
        identities,
        firstSequence,
        keepsBatchesWhole,
      },
      {
        sealed: (batch, queue) => {
          if (batch.bytes === null) context.sender.compress(batch, queue)
        },
        acknowledged: (batch, ack) => this.#onAcknowledged(batch, ack),
        failed: (batch, error) => this.#onFailed(batch, error),
      },
      queues.active,
    )
    queues.add(this.#accumulator)
  }

  /** Why the transaction cannot be committed; `null` = nothing has failed. */
  get failure(): StratalogError | null {
    return this.#failure
  }

  /** Whether a failed batch may nevertheless have been written. */
  get isUncertain(): boolean {
    return this.#isUncertain
  }

  /** The partitions that may have received a batch. Complete once everything is written, or after `stop`. */
  get partitions(): readonly TopicPartition[] {
    return [...this.#partitions.values()]
  }

  /** The position after the last batch in each partition, where brokers have reported it. */
  get ends(): readonly WrittenEnd[] {
    return [...this.#ends.values()]
  }

  /**
   * Sends complete batches, preserving their order within each partition.
   * @param startedMs the start of their delivery timeout, in ms since 1970.
   * @param isUncertain whether an earlier writer with the same identity may have written them.
   */
  write(batches: readonly EncodedBatch[], startedMs: number, isUncertain = false): void {
    for (const encoded of batches) {
      const batch = this.#accumulator.appendEncoded(encoded, startedMs)
      batch.mayBeWritten = isUncertain
    }
    this.#context.sender.wake()
  }

  /** Adds a record to its partition's open batch. */
  append({ topic, partition }: TopicPartition, record: PreparedRecord, batchBytesMax: number): void {
    const queue = this.#accumulator.queue(topic, partition)
    this.#accumulator.append(queue, record, record.recordBytes, batchBytesMax, record.acceptedMs)
    this.#context.sender.wake()
  }

  /** Resolves when everything added so far is acknowledged. Rejects with the writer's failure. */
  async flush(): Promise<void> {
    for (const queue of this.#accumulator.queues()) queue.seal()
    this.#context.sender.wake()
    await Promise.race([this.#accumulator.whenSettled(), this.#failed.promise])
    if (this.#failure !== null) throw this.#failure
  }

  /** Unregisters the writer. Must be called once everything is written. */
  end(): void {
    this.#context.queues.delete(this.#accumulator)
  }

  /** Stops sending. Batches in flight may still be written. */
  stop(error: StratalogError): void {
    this.#fail(error)
    for (const queue of this.#accumulator.queues()) {
      queue.failAll(error)
      this.#context.sender.removeQueue(queue)
    }
    this.end()
  }

  #fail(error: StratalogError): void {
    this.#failure ??= error
    this.#failed.resolve()
  }

  #onAcknowledged(batch: ProducerBatch, ack: BatchAck): void {
    this.#trackPartition(batch)
    const { topic, partition } = batch
    const endOffset = ack.baseOffset + batch.recordCount
    if (ack.baseOffset >= 0) this.#ends.set(topicPartitionKey(topic, partition), { topic, partition, endOffset })
    batch.acknowledge(ack)
    this.#release(batch.reservedBytes)
  }

  #onFailed(batch: ProducerBatch, error: StratalogError): void {
    this.#trackPartition(batch)
    if (batch.mayBeWritten) this.#isUncertain = true
    this.#context.drainRate.recordFailed(batch)
    batch.fail(error)
    this.#release(batch.reservedBytes)
    this.#fail(error)
  }

  #trackPartition({ topic, partition, attemptCount, mayBeWritten }: ProducerBatch): void {
    if (attemptCount > 0 || mayBeWritten)
      this.#partitions.set(topicPartitionKey(topic, partition), { topic, partition })
  }
}
