/**
 * One transaction, from the call of its callback to its outcome.
 *
 * ```
 *   callback runs, records are buffered ─────────────────── returns ─> Committer.commit
 *        └─ more than HELD_BYTES_MAX ─> they are streamed ── returns ─> Committer.commitWritten
 * ```
 * Buffered records are called "held". A record is "accepted" once it is held or has been passed to the batch writer.
 *
 * Invariant: records are accepted in call order; a record that must wait blocks later ones.
 * Invariant: once a call has failed, the transaction is not committed, even if the callback caught the error.
 */
import {
  type Bytes,
  type MetadataCache,
  onAbort,
  type TopicMetadata,
  throwIfAborted,
  withAbort,
} from '@stratalog/client'
import {
  asStratalogError,
  messageOf,
  partitionForKey,
  StratalogError,
  type TopicPartition,
  topicPartitionKey,
} from '@stratalog/proto'
import { RECORD_BATCH_OVERHEAD_BYTES, type RecordBatchBuilder } from '@stratalog/proto/records'
import type { BufferMemory } from '../buffer-memory.ts'
import type { BuilderPool } from '../builder-pool.ts'
import type { ProducerConfig } from '../config.ts'
import type { DrainRate } from '../drain-rate.ts'
import type { EncodedBatch } from '../producer-batch.ts'
import type { ProducerRecord } from '../record.ts'
import { checkUnchanged, type RecordPreparer } from '../record-preparer.ts'
import { isSendTraced, traceSend } from '../send-tracing.ts'
import { batchBytesMaxOf, chosenPartition, type PreparedRecord } from '../topic-buffer.ts'
import { BatchWriter, STALE_IDENTITY_ERRORS, type WriterContext } from './batch-writer.ts'
import { ACCEPTED, CallOrder, errorOf } from './call-order.ts'
import type { Committer } from './committer.ts'
import type { TransactionIdentity } from './coordinator-calls.ts'
import type { OutputRecord } from './handler-outputs.ts'
import type { IdentityPool } from './identity-pool.ts'
import type { JobSource, OffsetSource, TransactionOffsets } from './offset-source.ts'
import { type Prepare, type RecordSender, type SerializingProducer, senderVia } from './record-sender.ts'
import { lookUpTopic, type TopicLookupContext } from './topic-lookup.ts'
import { abortedByClusterError, notCommittedError } from './transaction-errors.ts'
import type { SeriesOptions, TransactionSeries } from './transaction-series.ts'
import { type VisibleEnds, type WrittenEnd, waitUntilVisible } from './visibility.ts'

interface HeldBatch extends TopicPartition {
  readonly builder: RecordBatchBuilder
  reservedBytes: number
}

/** The records of a transaction that are buffered in the client, encoded into batches per partition. */
class HeldRecords {
  readonly #pool: BuilderPool
  /** In order of creation. */
  readonly #batches: HeldBatch[] = []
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
    this.#open.clear()
    return this.#batches.splice(0)
  }

  #finish({ topic, partition, builder, reservedBytes }: HeldBatch, bytes: Buffer): EncodedBatch {
    const { recordCount } = builder
    this.#pool.release(builder)
    return { topic, partition, bytes, recordCount, reservedBytes }
  }
}

/** The argument of the `producer.transaction` callback. Every call must start before the callback returns. */
export interface Transaction<K = Bytes, V = Bytes> extends RecordSender<K, V> {
  /** Returns a sender that adds records to this transaction with the serializers and partitioner of another producer. */
  via<OtherK, OtherV>(producer: SerializingProducer<OtherK, OtherV>): RecordSender<OtherK, OtherV>
  /**
   * Commits the offsets that the subscription has processed so far, atomically with the records.
   *
   * @param items records, batches or offsets that count as processed once the transaction commits, such as the current
   * record of a loop. May be omitted only if no record is being processed.
   */
  commitOffsets<Items>(subscription: OffsetSource<Items>, items?: NoInfer<Items>): Promise<void>
  /**
   * Acknowledges the job when the transaction commits. Otherwise the worker keeps the job until its lock expires or it
   * is returned.
   * Errors: JOB_ENDED.
   */
  done(job: JobSource): Promise<void>
  /**
   * Opens a series of transactions. The `run` method of a subscription or queue uses a series to commit the outputs of
   * each input record. The series is independent of this transaction and outlives it.
   */
  series<Item>(options: SeriesOptions<Item>): TransactionSeries<K, V, Item>
}

export interface TransactionContext<K, V> {
  readonly config: ProducerConfig
  readonly preparer: RecordPreparer<K, V>
  readonly topics: Pick<MetadataCache, 'peekCurrent' | 'topic'>
  readonly memory: BufferMemory
  readonly drainRate: DrainRate
  readonly writers: WriterContext
  readonly identities: IdentityPool
  readonly committer: Committer
  readonly visibleEnds: VisibleEnds
  readonly openSeries: <Item>(options: SeriesOptions<Item>) => TransactionSeries<K, V, Item>
}

/** The partition for records without a key. */
interface StickyPartition {
  partition: number
  bytesLeft: number
}

/** The state of a transaction that has started sending its records. */
interface Streaming {
  readonly identity: TransactionIdentity
  readonly writer: BatchWriter
}

/** Maximum bytes that one transaction buffers in the client. */
const HELD_BYTES_MAX = 16 * 1024 * 1024
const NOT_A_LIST_MESSAGE = 'sendBatch of a transaction takes a list of records'

export class OpenTransaction<K, V> implements Transaction<K, V> {
  readonly #context: TransactionContext<K, V>
  readonly #timeoutMs: number
  readonly #abortController = new AbortController()
  readonly #held: HeldRecords
  #heldBytes = 0
  readonly #offsets: TransactionOffsets[] = []
  readonly #stickyPartitions = new Map<string, StickyPartition>()
  #streaming: Streaming | null = null
  /** Whether the callback has returned or thrown. */
  #hasReturned = false
  /** Keeps the calls of this transaction's methods in order, and records the first failure. */
  readonly #calls = new CallOrder()
  readonly #prepare: Prepare<K, V> = (record) =>
    this.#context.preparer.prepare(record, this.#context.writers.environment.now())

  constructor(context: TransactionContext<K, V>, timeoutMs: number) {
    this.#context = context
    this.#timeoutMs = timeoutMs
    this.#held = new HeldRecords(context.writers.pool)
  }

  /**
   * Runs the callback and commits. Rejects with the callback's error, a commit error, or the signal's reason.
   * @param waitsForVisibility whether to wait until the records are visible to consumers.
   */
  async run<T>(
    work: (tx: Transaction<K, V>) => T | Promise<T>,
    signal: AbortSignal | undefined,
    waitsForVisibility: boolean = false,
  ): Promise<T> {
    const stopListening = onAbort(signal, (error) => this.cancel(error))
    try {
      const result = await withAbort(this.#runCallback(work), this.#abortController.signal)
      await this.#calls.whenNoneWaiting()
      throwIfAborted(this.#abortController.signal)
      if (this.#calls.failure !== null) throw this.#calls.failure
      const ends = await this.#commit()
      const { visibleEnds, writers } = this.#context
      if (waitsForVisibility)
        await waitUntilVisible(ends, {
          visibleEnds,
          environment: writers.environment,
          signal: this.#abortController.signal,
        })
      return result
    } catch (error) {
      if (!this.#abortController.signal.aborted)
        this.#abortController.abort(calledTooLateError('a method of the transaction'))
      await this.#calls.whenNoneWaiting()
      this.#abortStreaming(error)
      for (const offsets of this.#offsets) offsets.failed?.(error)
      throw error
    } finally {
      stopListening()
      this.#held.drop()
      this.#context.memory.releaseHeld(this.#heldBytes)
    }
  }

  async #runCallback<T>(work: (tx: Transaction<K, V>) => T | Promise<T>): Promise<T> {
    try {
      return await work(this)
    } finally {
      this.#hasReturned = true
    }
  }

  /** Aborts the transaction with this error, unless the commit request has been sent. */
  cancel(error: StratalogError): void {
    this.#abortController.abort(error)
  }

  send(record: ProducerRecord<K, V>): Promise<void> {
    return this.#traced(record, this.#prepare)
  }

  via<OtherK, OtherV>(producer: SerializingProducer<OtherK, OtherV>): RecordSender<OtherK, OtherV> {
    return senderVia(producer, (record, prepare) => this.#traced(record, prepare))
  }

  #traced<A, B>(record: ProducerRecord<A, B>, prepare: Prepare<A, B>): Promise<void> {
    const accepted = isSendTraced()
      ? traceSend(record, (traced) => this.#send(traced, prepare))
      : this.#send(record, prepare)
    return accepted === ACCEPTED ? accepted : this.#withRejectionHandled(accepted)
  }

  sendBatch(records: readonly ProducerRecord<K, V>[]): Promise<void> {
    if (!Array.isArray(records))
      return this.#withRejectionHandled(this.#rejectCall(new StratalogError('INVALID_REQUEST', NOT_A_LIST_MESSAGE)))
    return this.#withRejectionHandled(Promise.all(records.map((record) => this.send(record))).then(() => {}))
  }

  commitOffsets<Items>(subscription: OffsetSource<Items>, items?: NoInfer<Items>): Promise<void> {
    return this.#addOffsets('commitOffsets', () => {
      if (typeof subscription?.transactionOffsets === 'function') return subscription.transactionOffsets(items)
      const text = 'commitOffsets takes a subscription of consumer.subscribe: only a group has offsets to commit'
      throw new StratalogError('INVALID_REQUEST', text)
    })
  }

  done(job: JobSource): Promise<void> {
    return this.#addOffsets('done', () => {
      if (typeof job?.transactionJob === 'function') return job.transactionJob()
      throw new StratalogError('INVALID_REQUEST', 'done takes a job that was taken from a queue')
    })
  }

  #addOffsets(method: string, offsetsOf: () => TransactionOffsets | null): Promise<void> {
    try {
      this.#checkOpen(method)
      const offsets = offsetsOf()
      if (offsets !== null) this.#offsets.push(offsets)
      return ACCEPTED
    } catch (error) {
      return this.#withRejectionHandled(
        this.#rejectCall(error instanceof StratalogError ? notCommittedError(error) : error),
      )
    }
  }

  series<Item>(options: SeriesOptions<Item>): TransactionSeries<K, V, Item> {
    return this.#context.openSeries(options)
  }

  /** Sends already prepared records and their offsets, for a series. Errors: the same as for `send`. */
  async sendPrepared(records: readonly OutputRecord[], offsets: TransactionOffsets): Promise<void> {
    this.#offsets.push(offsets)
    const acceptedMs = this.#context.writers.environment.now()
    for (const { topic, record } of records) {
      const accepted = this.#append(topic, { ...record, acceptedMs })
      if (accepted !== ACCEPTED) await accepted
    }
  }

  /**
   * Prevents an unhandled rejection if the call is not awaited while the callback runs. The error still fails the
   * transaction.
   */
  #withRejectionHandled(call: Promise<void>): Promise<void> {
    if (!this.#hasReturned) call.catch(() => {})
    return call
  }

  #send<A, B>(record: ProducerRecord<A, B>, prepare: Prepare<A, B>): Promise<void> {
    try {
      this.#checkOpen('send')
      const prepared = prepare(record)
      prepared.acceptedMs = this.#context.writers.environment.now()
      return this.#append(record.topic, prepared)
    } catch (error) {
      return this.#rejectCall(error)
    }
  }

  /** Adds a record to the transaction. A record that must wait is copied, because the preparer reuses the object. */
  #append(topicName: string, record: PreparedRecord): Promise<void> {
    const mustWait = this.#calls.isWaiting || this.#streaming !== null || record.pending !== undefined
    const topic = mustWait ? undefined : this.#context.topics.peekCurrent(topicName, record.partition)
    if (topic !== undefined && this.#tryHold(topic, record)) return ACCEPTED
    const copy = { ...record }
    return this.#calls.acceptLater(() => this.#accept(topicName, copy))
  }

  #rejectCall(thrown: unknown): Promise<never> {
    return Promise.reject(this.#hasReturned ? errorOf(thrown) : this.#calls.recordFailure(thrown))
  }

  #checkOpen(method: string): void {
    throwIfAborted(this.#abortController.signal)
    if (this.#calls.failure !== null) throw this.#calls.failure
    if (this.#hasReturned) throw calledTooLateError(method)
  }

  /** Buffers a record in the client. Returns false if there is no space. Errors: UNKNOWN_TOPIC_OR_PARTITION. */
  #tryHold(topic: TopicMetadata, record: PreparedRecord): boolean {
    const { recordBytes } = record
    if (this.#heldBytes + recordBytes > HELD_BYTES_MAX) return false
    const partition = this.#partitionFor(topic, record)
    if (!this.#context.memory.tryHold(recordBytes)) return false
    this.#heldBytes += recordBytes
    this.#held.append({ topic: topic.name, partition }, record, this.#batchBytesMax(topic))
    return true
  }

  async #accept(topicName: string, record: PreparedRecord): Promise<void> {
    const { topics, memory, config, writers, preparer } = this.#context
    const { signal } = this.#abortController
    throwIfAborted(signal)
    if (this.#calls.failure !== null) throw this.#calls.failure
    const lookup: TopicLookupContext = { topics, config, environment: writers.environment }
    const topic =
      topics.peekCurrent(topicName, record.partition) ??
      (await lookUpTopic(lookup, topicName, record.partition, signal))
    if (record.pending !== undefined) await preparer.complete(topicName, record, signal, config.deliveryTimeoutMs)
    checkUnchanged(record, topicName)
    if (this.#streaming === null && this.#tryHold(topic, record)) return
    const { writer } = this.#streaming ?? (await this.#startStreaming())
    await memory.reserve(record.recordBytes, signal)
    try {
      if (writer.failure !== null) throw streamingError(writer.failure)
      checkUnchanged(record, topicName)
      const partition = this.#partitionFor(topic, record)
      writer.append({ topic: topicName, partition }, record, this.#batchBytesMax(topic))
    } catch (error) {
      memory.release(record.recordBytes)
      throw error
    }
  }

  /** Sends the buffered records, and streams later ones as they arrive. */
  async #startStreaming(): Promise<Streaming> {
    const { identities, writers, memory, drainRate } = this.#context
    const identity = await identities.take(this.#timeoutMs, this.#abortController.signal)
    const release = (bytes: number): void => {
      memory.limitBytes = drainRate.bufferedBytesMax
      memory.release(bytes)
    }
    const streaming = { identity, writer: new BatchWriter(writers, { identity, release }) }
    this.#streaming = streaming
    const batches = await this.#held.takeEncoded()
    memory.useHeld(this.#heldBytes)
    this.#heldBytes = 0
    streaming.writer.write(batches, writers.environment.now())
    return streaming
  }

  async #commit(): Promise<readonly WrittenEnd[]> {
    const commit = { offsets: this.#offsets, timeoutMs: this.#timeoutMs, signal: this.#abortController.signal }
    const streaming = this.#streaming
    if (streaming === null) {
      return await this.#context.committer.commit(await this.#held.takeEncoded(), commit)
    }
    // From here on the committer ends the transaction in every case.
    this.#streaming = null
    return await this.#context.committer.commitWritten(streaming.writer, streaming.identity, commit)
  }

  #abortStreaming(reason: unknown): void {
    const streaming = this.#streaming
    this.#streaming = null
    if (streaming !== null)
      this.#context.committer.abort(streaming.writer, streaming.identity, [], asStratalogError(reason))
  }

  #batchBytesMax(topic: TopicMetadata): number {
    return batchBytesMaxOf(topic, this.#context.config.batchBytesMax)
  }

  /**
   * Chooses the partition by key. Records without a key share a partition until they fill a batch, because a
   * single-batch transaction needs no coordinator.
   */
  #partitionFor(topic: TopicMetadata, record: PreparedRecord): number {
    const { name, partitions } = topic
    const { key, recordBytes } = record
    const chosen = chosenPartition(record, name, partitions.length)
    if (chosen !== null) return chosen
    if (key !== null) return partitionForKey(key, partitions.length)
    const bytesMax = this.#batchBytesMax(topic) - RECORD_BATCH_OVERHEAD_BYTES
    let sticky = this.#stickyPartitions.get(name)
    if (sticky === undefined) {
      const partition = Math.floor(this.#context.writers.environment.random() * partitions.length)
      sticky = { partition, bytesLeft: bytesMax }
      this.#stickyPartitions.set(name, sticky)
    } else if (sticky.bytesLeft < recordBytes) {
      sticky.partition = (sticky.partition + 1) % partitions.length
      sticky.bytesLeft = bytesMax
    }
    sticky.bytesLeft -= recordBytes
    return sticky.partition
  }
}

function calledTooLateError(method: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', `${method} was called after the transaction's callback had returned`, {
    hint: 'Await every call inside the callback that is passed to `transaction`.',
  })
}

/** Returns the error for a streaming transaction that can accept no more records. */
function streamingError(failure: StratalogError): StratalogError {
  return STALE_IDENTITY_ERRORS.has(failure.code) ? abortedByClusterError(failure) : notCommittedError(failure)
}
