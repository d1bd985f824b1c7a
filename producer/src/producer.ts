/**
 * The producer: accepts records, waits for buffer space, passes them to the accumulator and settles their promises.
 *
 * Order: records of one partition are written in the order of their `send`, `sendBatch` and `enqueue` calls.
 * Memory: the bytes of unsettled records never exceed `bufferMemoryBytes`. On a slow link they are further limited to
 * what the brokers accept in a quarter of the delivery timeout, or in 3 s if that is shorter (drain-rate.ts). Records
 * that wait for a serializer count with an estimated size (pending-records.ts).
 */
import { setMaxListeners } from 'node:events'
import type { Writable } from 'node:stream'
import {
  type Bytes,
  type Client,
  type CloseOptions,
  CloseTimer,
  closeTimeoutOf,
  onAbort,
  throwIfAborted,
  withAbort,
} from '@stratalog/client'
import { runInBackground } from '@stratalog/client/background'
import { messageOf, ProduceService, StratalogError } from '@stratalog/proto'
import { BatchCompleter } from './batch-completer.ts'
import { BufferMemory } from './buffer-memory.ts'
import { BuilderPool } from './builder-pool.ts'
import { type ProducerConfig, type ProducerOptions, resolveProducerConfig } from './config.ts'
import { type RejectAck, type ResolveAck, SendBatchCall } from './delivery.ts'
import { DrainRate } from './drain-rate.ts'
import { EnqueuedRecords } from './enqueued-records.ts'
import { encodedForOtherClusterError } from './error-action.ts'
import { Idempotence } from './idempotence.ts'
import { LostRecordReporter } from './lost-record-reporter.ts'
import { PendingRecords } from './pending-records.ts'
import type { ProducerBatch } from './producer-batch.ts'
import { ProducerEnvironment } from './producer-environment.ts'
import type { ProducerStats } from './producer-stats.ts'
import type { ProducerRecord } from './record.ts'
import { RecordAccumulator } from './record-accumulator.ts'
import type { DeliveryFailure, RecordAck } from './record-ack.ts'
import { checkUnchanged, RecordPreparer } from './record-preparer.ts'
import { RecordWritable } from './record-writable.ts'
import { NO_OPTIONS, type SendOptions, signalOf } from './send-options.ts'
import { isSendTraced, TracedBulkSend, TracedRecord, traceSend } from './send-tracing.ts'
import { Sender } from './sender.ts'
import type { PreparedRecord, TopicBuffer } from './topic-buffer.ts'
import { TopicRegistry } from './topic-registry.ts'
import { PREPARE_BY_PRODUCER } from './transactions/record-sender.ts'
import type { Transaction } from './transactions/transaction.ts'
import { openTransactions, type TransactionOptions, type Transactions } from './transactions/transactions.ts'

export class Producer<K = Bytes, V = Bytes> implements AsyncDisposable {
  readonly client: Client
  readonly config: ProducerConfig
  readonly #ownsClient: boolean
  readonly #onError: (failure: DeliveryFailure) => void
  readonly #preparer: RecordPreparer<K, V>
  readonly #memory: BufferMemory
  readonly #drainRate: DrainRate
  readonly #pool: BuilderPool
  readonly #accumulator: RecordAccumulator
  readonly #idempotence: Idempotence | null
  readonly #environment: ProducerEnvironment
  readonly #sender: Sender
  readonly #topics: TopicRegistry
  readonly #pending: PendingRecords
  /** `null` until the first transaction. */
  #transactions: Transactions<K, V> | null = null
  readonly #completer: BatchCompleter
  readonly #enqueued = new EnqueuedRecords()
  #resolveAck: ResolveAck = () => {}
  #rejectAck: RejectAck = () => {}
  /** A reusable promise executor, which saves allocating a closure per record. */
  readonly #captureResolvers = (resolve: ResolveAck, reject: RejectAck): void => {
    this.#resolveAck = resolve
    this.#rejectAck = reject
  }
  /** Size of the largest record that `enqueue` has rejected since `ready` last resolved. */
  #rejectedBytes = 0
  #activeFlushCount = 0
  #closing: Promise<void> | null = null
  #closingTime: CloseTimer | null = null
  readonly #lostRecords: LostRecordReporter
  readonly #unregisterFromClient: () => void
  /** The error with which all further records fail. It is set once `close` has stopped waiting for acknowledgements. */
  #closedError: StratalogError | null = null
  /** Aborts with `#closedError`, which ends the waits of asynchronous serializers. */
  readonly #closed = new AbortController()

  constructor(client: Client, options: ProducerOptions<K, V>, ownsClient: boolean) {
    this.client = client
    this.config = resolveProducerConfig(options)
    this.#lostRecords = new LostRecordReporter(client)
    this.#onError = isolateListener(options.onError) ?? ((failure) => this.#lostRecords.onFailure(failure))
    this.#ownsClient = ownsClient
    this.#unregisterFromClient = client.closeFirst((closing) => this.close(closing))
    const { config } = this
    const environment = new ProducerEnvironment(client)
    this.#environment = environment
    const { signal } = this.#closed
    setMaxListeners(0, signal)
    this.#preparer = new RecordPreparer(options, config, (nowMs) => environment.toSystemTime(nowMs), { client, signal })
    PREPARE_BY_PRODUCER.set(this, (record: ProducerRecord<K, V>) => this.#preparer.prepare(record, environment.now()))
    this.#drainRate = new DrainRate(config.deliveryTimeoutMs)
    this.#memory = new BufferMemory(config.bufferMemoryBytes, this.#drainRate.bufferedBytesMax)
    const completer = new BatchCompleter(this.#memory, this.#drainRate, this.#enqueued, this.#onError)
    this.#completer = completer
    const pool = new BuilderPool(config.compression, config.compressionLevel)
    this.#pool = pool
    const queueOptions = { ...config, compresses: pool.usesCompression, random: this.#environment.random }
    this.#accumulator = new RecordAccumulator(pool, queueOptions, {
      sealed: (batch, queue) => this.#sender.compress(batch, queue),
      acknowledged: (batch, ack) => completer.onAcknowledged(batch, ack),
      failed: (batch, error) => completer.onFailed(batch, error),
    })
    this.#idempotence = config.idempotent ? this.#makeIdempotence() : null
    this.#sender = new Sender({
      environment: this.#environment,
      accumulator: this.#accumulator,
      drainRate: this.#drainRate,
      idempotence: this.#idempotence,
      pool,
      config,
      waiting: () => {
        if (this.#activeFlushCount > 0) return 'for-all'
        return this.#memory.waiterCount > 0 ? 'for-space' : null
      },
      logger: this.client.options.logger,
      onUndelivered: (lost) => completer.onUndelivered(lost),
    })
    this.#watchHistory()
    this.#pending = this.#createPendingRecords()
    this.#topics = new TopicRegistry({
      pending: this.#pending,
      metadata: client.metadata,
      now: () => environment.now(),
      accumulator: this.#accumulator,
      config,
      append: (topic, record) => this.#append(topic, record),
      release: (bytes) => this.#memory.release(bytes),
      onSequencesRemoved: () => this.#idempotence?.renew(this.#idempotence.current),
    })
  }

  /**
   * Sends one record. Waits for buffer space (backpressure) and then for the acknowledgement.
   *
   * Durability: reported in the acknowledgement. With `acks: 'all'`, a majority of replicas has the record, subject to
   * the topic's flush policy.
   * Errors: DELIVERY_TIMED_OUT, RECORD_TOO_LARGE, SERIALIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, CANCELLED,
   * CLIENT_CLOSED, and non-retriable broker errors.
   */
  send(record: ProducerRecord<K, V>, options: SendOptions = NO_OPTIONS): Promise<RecordAck> {
    if (!isSendTraced()) return this.#send(record, options)
    return traceSend(record, (traced) => this.#send(traced, options))
  }

  /**
   * Sends several records and returns their acknowledgements in the same order. Errors: SendBatchError, with each
   * record's result; CANCELLED; CLIENT_CLOSED.
   */
  async sendBatch(records: readonly ProducerRecord<K, V>[], options: SendOptions = NO_OPTIONS): Promise<RecordAck[]> {
    const signal = signalOf('sendBatch', options)
    this.#checkOpen(signal)
    const traced = isSendTraced() ? new TracedBulkSend<K, V>(records.length) : null
    const bulk = traced ?? new SendBatchCall(records.length)
    const done = withAbort(bulk.promise, signal)
    done.catch(() => {})
    for (let index = 0; index < records.length; index++) {
      try {
        throwIfAborted(signal)
        const record = traced === null ? records[index]! : traced.begin(index, records[index]!)
        let prepared = this.#preparer.prepare(record, this.#environment.now())
        if (!this.#memory.tryReserve(prepared.recordBytes)) {
          prepared = { ...prepared }
          this.#sender.wake()
          await this.#memory.reserve(prepared.recordBytes, signal)
        }
        this.#addToBulk(record.topic, prepared, bulk, index)
      } catch (error) {
        // Any error other than a StratalogError was thrown by a getter of the application's record.
        const text = `a record could not be read: ${messageOf(error)}`
        const isStratalogError = error instanceof StratalogError
        bulk.setResult(index, isStratalogError ? error : new StratalogError('INVALID_RECORD', text, { cause: error }))
      }
    }
    return done
  }

  /**
   * Buffers a record without creating a promise, for maximum throughput. Failures are reported to the `onError` option.
   *
   * @returns false if the buffer is full and the record was NOT accepted: await `ready()` and enqueue it again.
   * Errors, thrown: RECORD_TOO_LARGE, SERIALIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, CLIENT_CLOSED. If the record
   * must wait for metadata, a schema or a validator, its errors are reported to `onError` instead.
   */
  enqueue(record: ProducerRecord<K, V>): boolean {
    this.#checkOpen(undefined)
    if (isSendTraced()) return this.#enqueueTraced(new TracedRecord(record))
    return this.#enqueue(record, null)
  }

  #enqueueTraced(traced: TracedRecord<K, V>): boolean {
    try {
      const isAccepted = this.#enqueue(traced.record, traced)
      if (!isAccepted) traced.settled(false)
      return isAccepted
    } catch (error) {
      traced.failed(error)
      throw error
    }
  }

  #enqueue(record: ProducerRecord<K, V>, traced: TracedRecord<K, V> | null): boolean {
    const prepared = this.#preparer.prepare(record, this.#environment.now())
    if (!this.#memory.tryReserve(prepared.recordBytes)) {
      this.#rejectedBytes = Math.max(this.#rejectedBytes, prepared.recordBytes)
      this.#sender.wake()
      return false
    }
    const topic = this.#topicBufferOrThrow(record.topic, prepared)
    if (traced === null && topic.canAppend(prepared))
      this.#append(topic, prepared).registerEnqueued(this.#enqueued.assignIndex())
    else this.#enqueueSlowPath(topic, prepared, traced)
    return true
  }

  /** Slow path, for a record that is traced, or that waits for topic metadata or a serializer. */
  #enqueueSlowPath(topic: TopicBuffer, prepared: PreparedRecord, traced: TracedRecord<K, V> | null): void {
    const { timestamp } = prepared
    const batch = topic.canAppend(prepared) ? this.#append(topic, prepared) : null
    const index = this.#enqueued.assignUnbatchedIndex()
    let { partition } = prepared
    const failed = (error: StratalogError): void => {
      this.#enqueued.markLost(index)
      traced?.failed(error)
      this.#onError({ topic: topic.name, partition: error.partition ?? partition, recordCount: 1, error })
    }
    const appended = (targetBatch: ProducerBatch): void => {
      if (traced === null) {
        this.#enqueued.untrack(index)
        targetBatch.registerEnqueued(index)
        return
      }
      partition = targetBatch.partition
      const acknowledged = (ack: RecordAck): void => {
        this.#enqueued.untrack(index)
        traced.settled(ack)
      }
      targetBatch.registerCallbacks(timestamp, acknowledged, failed)
    }
    if (batch !== null) appended(batch)
    else this.#topics.appendLater(topic, prepared, { onAppended: appended, onFailed: failed })
  }

  /**
   * Waits until the buffer has space for the record that `enqueue` rejected, and at least a tenth of it is free.
   * Errors: CANCELLED, CLIENT_CLOSED.
   */
  async ready(options: SendOptions = NO_OPTIONS): Promise<void> {
    const signal = signalOf('ready', options)
    this.#checkOpen(signal)
    const { capacityBytes, limitBytes } = this.#memory
    const spaceBytes = Math.max(this.#rejectedBytes, Math.ceil(Math.min(capacityBytes, limitBytes) / 10))
    if (!this.#memory.tryReserve(spaceBytes)) {
      this.#sender.wake()
      await this.#memory.reserve(spaceBytes, signal)
    }
    this.#rejectedBytes = 0
    this.#memory.release(spaceBytes)
  }

  /**
   * Runs `work` and atomically commits the records that it sends, to any number of partitions, together with the
   * offsets that it commits. Nothing is written if it throws. Any number of transactions may run concurrently.
   *
   * Resolves with the result of `work` once the transaction is durable.
   * Errors: any error thrown by `work` or by `send`; TRANSACTION_ABORTED, TRANSACTION_FENCED, CANCELLED,
   * CLIENT_CLOSED. In all these cases nothing is committed. For TRANSACTION_OUTCOME_UNKNOWN, see
   * TransactionOutcomeError.
   */
  async transaction<T>(work: (tx: Transaction<K, V>) => T | Promise<T>, options: TransactionOptions = {}): Promise<T> {
    this.#checkOpen(undefined)
    this.#transactions ??= openTransactions(this.client, {
      environment: this.#environment,
      config: this.config,
      preparer: this.#preparer,
      memory: this.#memory,
      drainRate: this.#drainRate,
      pool: this.#pool,
      logger: this.client.options.logger,
    })
    return await this.#transactions.run(work, options)
  }

  /** A Node stream whose chunks are records, or values when a topic is given. See record-writable.ts. */
  writable(topic?: string): Writable {
    return new RecordWritable<K, V>(this, topic)
  }

  /**
   * Sends all records without lingering, and resolves once each has succeeded or failed. With `acks: 'none'`, it
   * resolves once each record is confirmed by its broker or reported to `onError`.
   */
  async flush(options: SendOptions = NO_OPTIONS): Promise<void> {
    const signal = signalOf('flush', options)
    throwIfAborted(signal)
    await withAbort(this.#flushAll(), signal)
    await this.#lostRecords.waitUntilPrinted()
  }

  /**
   * Stops accepting records, flushes the buffer and closes the producer. Records still unacknowledged at the timeout
   * fail with CLIENT_CLOSED. With `acks: 'none'`, records still unconfirmed are reported to `onError`.
   *
   * @param options how long to wait for acknowledgements. By default it waits up to 30 s, but stops once no broker has
   * responded for 3 s. A later call returns the same promise and may shorten the timeout.
   * Errors: INVALID_CONFIG for an invalid timeout.
   */
  close(options: CloseOptions = {}): Promise<void> {
    let timeoutMs: number | undefined
    try {
      timeoutMs = closeTimeoutOf(options)
    } catch (error) {
      return Promise.reject(error)
    }
    this.#closingTime?.shorten(timeoutMs)
    this.#closing ??= this.#close(timeoutMs ?? this.config.closeTimeoutMs ?? this.client.options.closeTimeoutMs)
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  stats(): ProducerStats {
    const oldestOutstanding = Math.min(this.#accumulator.oldestEnqueueIndex, this.#sender.oldestUnconfirmed)
    return {
      ...this.#completer.counters,
      retryCount: this.#sender.retryCount,
      bufferedBytes: this.#memory.usedBytes + this.#memory.heldBytes,
      outstandingBatchCount: this.#accumulator.outstandingCount,
      waitingSendCount: this.#memory.waiterCount,
      enqueuedAcknowledgedEnd: this.#enqueued.acknowledgedEnd(oldestOutstanding),
    }
  }

  #checkOpen(signal: AbortSignal | undefined): void {
    if (this.#closing !== null) throw new StratalogError('CLIENT_CLOSED', 'the producer is closed')
    if (signal !== undefined) throwIfAborted(signal)
  }

  #send(record: ProducerRecord<K, V>, options: SendOptions): Promise<RecordAck> {
    try {
      const signal = signalOf('send', options)
      this.#checkOpen(signal)
      const prepared = this.#preparer.prepare(record, this.#environment.now())
      if (!this.#memory.tryReserve(prepared.recordBytes))
        return this.#sendAfterReserving(record.topic, { ...prepared }, signal)
      const promise = this.#sendNow(record.topic, prepared)
      return signal === undefined ? promise : withAbort(promise, signal)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  #sendNow(topicName: string, prepared: PreparedRecord): Promise<RecordAck> {
    const topic = this.#topicBufferOrThrow(topicName, prepared)
    if (topic.canAppend(prepared)) {
      const batch = this.#append(topic, prepared)
      const promise = new Promise<RecordAck>(this.#captureResolvers)
      batch.registerCallbacks(prepared.timestamp, this.#resolveAck, this.#rejectAck)
      return promise
    }
    return new Promise((resolve, failed) => {
      const { timestamp } = prepared
      this.#topics.appendLater(topic, prepared, {
        onAppended: (batch) => batch.registerCallbacks(timestamp, resolve, failed),
        onFailed: failed,
      })
    })
  }

  /** Waits for buffer space first. Once it is granted, the record is sent even if the signal is aborted later. */
  async #sendAfterReserving(
    topic: string,
    prepared: PreparedRecord,
    signal: AbortSignal | undefined,
  ): Promise<RecordAck> {
    this.#sender.wake()
    await this.#memory.reserve(prepared.recordBytes, signal)
    return withAbort(this.#sendNow(topic, prepared), signal)
  }

  #addToBulk(topicName: string, prepared: PreparedRecord, bulk: SendBatchCall, index: number): void {
    const topic = this.#topicBufferOrThrow(topicName, prepared)
    const { timestamp } = prepared
    if (topic.canAppend(prepared)) this.#append(topic, prepared).registerSendBatchRecord(timestamp, bulk, index)
    else {
      this.#topics.appendLater(topic, prepared, {
        onAppended: (batch) => batch.registerSendBatchRecord(timestamp, bulk, index),
        onFailed: (error) => bulk.setResult(index, error),
      })
    }
  }

  /** Returns the topic's buffer. Throws if the producer has closed, for example while the record waited for space. */
  #topicBufferOrThrow(topicName: string, prepared: PreparedRecord): TopicBuffer {
    if (this.#closedError === null) return this.#topics.topic(topicName, prepared.acceptedMs)
    this.#memory.release(prepared.recordBytes)
    throw this.#closedError
  }

  /** Encodes the record into a batch of its partition. On an error, releases the record's buffer memory. */
  #append(topic: TopicBuffer, prepared: PreparedRecord): ProducerBatch {
    try {
      checkUnchanged(prepared, topic.name)
      const queue = topic.queueFor(prepared, this.#environment.random)
      const { recordBytes, acceptedMs } = prepared
      const batch = this.#accumulator.append(queue, prepared, recordBytes, topic.batchBytesMax, acceptedMs)
      this.#sender.wake()
      return batch
    } catch (error) {
      this.#memory.release(prepared.recordBytes)
      throw error
    }
  }

  #createPendingRecords(): PendingRecords {
    return new PendingRecords({
      preparer: this.#preparer,
      memory: this.#memory,
      now: () => this.#environment.now(),
      closed: this.#closed.signal,
      deliveryTimeoutMs: this.config.deliveryTimeoutMs,
      flushBatches: () => this.#withoutLingering(() => this.#accumulator.whenSettled()),
    })
  }

  /** Records that were encoded with the schema ids of one cluster must not be written to another. */
  #watchHistory(): void {
    if (!this.#preparer.isBoundToCluster) return
    const stopWatching = this.client.history.onChange((change) => {
      if (change === 'other') this.#sender.failAll(encodedForOtherClusterError())
    })
    onAbort(this.#closed.signal, stopWatching)
  }

  #makeIdempotence(): Idempotence {
    return new Idempotence({
      initProducerId: async (previous) => {
        const { producerId = -1, producerEpoch = -1 } = previous ?? {}
        const response = await this.client.call(ProduceService.initProducerId, { producerId, producerEpoch })
        return { producerId: response.producerId, producerEpoch: response.producerEpoch }
      },
      after: (ms, callback) => this.#environment.after(ms, callback),
      random: this.#environment.random,
      onIdentity: () => this.#sender.wake(),
      onRejected: (error) => this.#sender.failAll(error),
      logger: this.client.options.logger,
    })
  }

  /**
   * Waits for all accepted records. The reservation of zero bytes queues behind the callers that are waiting for buffer
   * space, so their records are included.
   */
  async #flushAll(): Promise<void> {
    await this.#withoutLingering(async () => {
      await this.#memory.reserve(0)
      await this.#topics.waitForMetadata()
      await this.#pending.whenDone()
      await this.#accumulator.whenSettled()
    })
    await this.#sender.whenConfirmed()
  }

  async #withoutLingering(wait: () => Promise<void>): Promise<void> {
    this.#activeFlushCount++
    try {
      this.#sender.wake()
      await wait()
    } finally {
      this.#activeFlushCount--
    }
  }

  /** Time since any broker with outstanding requests last sent data, in ms. */
  #unresponsiveMs(): number {
    return Math.max(
      this.#sender.unresponsiveMs(),
      this.#topics.unresponsiveMs(),
      this.#pending.unresponsiveMs(),
      this.#transactions?.unresponsiveMs() ?? 0,
    )
  }

  async #close(timeoutMs: number | undefined): Promise<void> {
    if (timeoutMs !== 0) {
      const timedOut = new Promise<void>((resolve) => {
        this.#closingTime = new CloseTimer(timeoutMs, { silentMs: () => this.#unresponsiveMs(), onOver: resolve })
      })
      const finished = Promise.all([this.#flushAll(), this.#transactions?.waitUntilIdle()])
      await Promise.race([finished, timedOut])
      this.#closingTime?.end()
    }
    const unresponsiveMs = this.#unresponsiveMs()
    const silenceText =
      unresponsiveMs < 1_000 ? '' : `, and no broker had responded for ${Math.round(unresponsiveMs / 1_000)} s`
    const error = new StratalogError(
      'CLIENT_CLOSED',
      `the producer was closed before the record was acknowledged${silenceText}`,
      {
        hint: 'The record may or may not have been written. Close with a longer timeoutMs, or await the sends first.',
      },
    )
    this.#closedError = error
    this.#closed.abort(error)
    this.#memory.rejectWaiters(error)
    this.#topics.close(error)
    this.#sender.failAll(error)
    this.#sender.close()
    this.#transactions?.close()
    this.#idempotence?.close()
    this.#environment.close()
    await this.#pending.whenDone()
    this.#lostRecords.reportPending()
    await this.#lostRecords.waitUntilPrinted()
    this.#unregisterFromClient()
    if (this.#ownsClient) await this.client.close()
  }
}

/** Wraps an application listener, so that its errors become uncaught exceptions and do not interrupt the producer. */
function isolateListener<T>(listener: ((event: T) => void) | undefined): ((event: T) => void) | undefined {
  if (listener === undefined) return undefined
  return (event) => {
    try {
      runInBackground(() => listener(event))
    } catch (error) {
      queueMicrotask(() => {
        throw error
      })
    }
  }
}
