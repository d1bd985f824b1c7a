/**
 * The produce stream to one broker. A message carries batches of several partitions. Each batch is acknowledged
 * separately, by its correlation id.
 *
 * Invariant: a batch is in `#inFlight` from when it is added to a message until its response or the end of the stream.
 * With `acks: 'none'` it counts as acknowledged once the message is written to the socket, and moves to `#unconfirmed`.
 * Invariant: every batch in `#unconfirmed` is either confirmed (see `requestConfirmation`) or reported by
 * `onUndelivered`.
 * Invariant: after a failure, the next stream opens only after a capped, jittered backoff, unless the broker has since
 * won an election.
 */
import {
  type BrokerAddress,
  backoffDelayMs,
  durabilityName,
  formatAddress,
  freeFrame,
  RETRY_BACKOFF,
  type WriteListeners,
} from '@stratalog/client'
import { type ErrorDetailProperties, fromErrorDetail, invariant, StratalogError, stratalog } from '@stratalog/proto'
import { BatchLimit } from './batch-limit.ts'
import type { AcksName, ProducerConfig } from './config.ts'
import type { PartitionQueue } from './partition-queue.ts'
import type { ProducerBatch } from './producer-batch.ts'
import type { BatchAck } from './record-ack.ts'
import { type BatchSizeLimit, SendWindow } from './send-window.ts'
import type { ProduceStream, SenderEnvironment } from './sender-environment.ts'
import { type LostRecords, UnconfirmedBatches } from './unconfirmed-batches.ts'

export interface InFlightBatch {
  readonly queue: PartitionQueue
  readonly batch: ProducerBatch
}

interface SentBatch extends InFlightBatch {
  readonly frame: FrameLease
  readonly sizeBytes: number
  /** The period in which BatchLimit counted this batch. BatchLimit restarts its count with each round. */
  readonly round: number
}

export interface LeaderStreamEvents {
  readonly onAck: (inFlight: InFlightBatch, ack: BatchAck) => void
  readonly onError: (inFlight: InFlightBatch, error: StratalogError) => void
  /** With `acks: 'none'`: the broker rejected a batch that counted as sent. `onUndelivered` reports its records. */
  readonly onBatchRejected: (error: StratalogError) => void
  /** With `acks: 'none'`: records that counted as sent were rejected, or their stream ended without a confirmation. */
  readonly onUndelivered: (lost: LostRecords) => void
  /** The stream has ended; these batches may or may not have been written. */
  readonly onLost: (inFlight: readonly InFlightBatch[], error: StratalogError) => void
  readonly onWritable: () => void
}

/** Extra time to wait for the response that the broker itself sends when `requestTimeoutMs` expires. */
const RESPONSE_GRACE_MS = 2_000
/** A transfer may take this many times as long as the link's rate predicts. */
const TRANSFER_TIME_FACTOR = 3
/**
 * If a broker stays silent for this long after a response was due, it may no longer lead its partitions, so other
 * brokers are queried. This time is shorter than the brokers' own failure detection, so the client is already waiting
 * when the next leader is elected.
 */
const SILENCE_MS = 400
/**
 * Maximum time for which a batch keeps filling while the broker has several messages pending. Small batches would only
 * add to the broker's load.
 */
const FILL_DELAY_MS = 50
/** Replaces FILL_DELAY_MS while the broker's backlog is so large that another batch would wait much longer anyway. */
const BUSY_FILL_DELAY_MS = 10_000
const BUSY_BYTES = 4 * 1024 * 1024
const BUSY_BATCH_COUNT = 100
/** Per-batch overhead in a request: topic name, topic id and lengths. */
const BATCH_OVERHEAD_BYTES = 64
/**
 * With `acks: 'none'`, a confirmation (see `requestConfirmation`) is requested after this time or this many batches.
 * That bounds the number of records whose outcome is unknown after a failure.
 */
const CONFIRM_INTERVAL_MS = 10_000
const UNCONFIRMED_BATCHES_MAX = 50_000
/**
 * Maximum duration of a confirmation, as a multiple of the request timeout. The time limit is extended only while data
 * still arrives from the broker, as on a slow link.
 */
const CONFIRM_TIMEOUTS_MAX = 4

const ACKS: Readonly<Record<AcksName, stratalog.v1.Acks>> = {
  all: stratalog.v1.Acks.ACKS_ALL,
  leader: stratalog.v1.Acks.ACKS_LEADER,
  none: stratalog.v1.Acks.ACKS_NONE,
}
/** Declares that batches are encoded only by RecordBatchBuilder, from records that RecordPreparer has validated. */
const RECORD_ENCODER = stratalog.v1.RecordEncoder.RECORD_ENCODER_STRATALOG
const ACKS_NONE_ACK: BatchAck = {
  baseOffset: -1,
  leaderEpoch: 0,
  logAppendTimeMs: -1,
  durability: 'none',
  duplicate: false,
}

export class LeaderStream {
  readonly broker: BrokerAddress
  /**
   * True if the broker lost the leadership of a partition while unresponsive, and has not responded since. It has
   * probably lost its other partitions too.
   */
  isDeposed = false
  readonly #environment: SenderEnvironment
  readonly #options: Pick<ProducerConfig, 'acks' | 'requestTimeoutMs'>
  readonly #events: LeaderStreamEvents
  /** Batches in flight, by correlation id. */
  readonly #inFlight = new Map<number, SentBatch>()
  /** Total size of the batches in `#inFlight`. */
  #inFlightBytes = 0
  readonly #window = new SendWindow()
  readonly #batchCountLimit = new BatchLimit()
  #stream: ProduceStream | null = null
  #isWritable = true
  #nextCorrelationId = 1
  /** The batches of the next message, which is not written yet. */
  #batches: stratalog.v1.ProduceBatch.$Properties[] = []
  #messageBytes = 0
  #frame = new FrameLease()
  readonly #unconfirmed = new UnconfirmedBatches()
  /** Set while the stream is half-closed and waiting for the broker to end it. */
  #confirmation: Promise<void> | null = null
  #resolveConfirmation: () => void = () => {}
  /** Cancels the timer that requests the next confirmation, or that limits the one in progress. */
  #cancelConfirmTimer: (() => void) | null = null
  #failureCount = 0
  /**
   * The end of the backoff. It is not initialized to 0, because V8 would then store it as an integer until the first
   * failure, and afterwards deoptimize the sender repeatedly.
   */
  #retryAtMs = -Infinity
  #lastResponseMs = 0
  /** Until this time the broker throttles the client for exceeding its quota, so no response counts as late. */
  #throttledUntilMs = 0
  #receivedBytes = 0

  constructor(
    broker: BrokerAddress,
    environment: SenderEnvironment,
    options: Pick<ProducerConfig, 'acks' | 'requestTimeoutMs'>,
    events: LeaderStreamEvents,
  ) {
    this.broker = broker
    this.#environment = environment
    this.#options = options
    this.#events = events
  }

  /**
   * The earliest time for the next attempt after a failure, in ms since 1970. Without a backoff, it is in the past.
   */
  get retryAtMs(): number {
    return this.#stream === null ? this.#retryAtMs : 0
  }

  /** Clears the backoff from earlier failures. Called when the broker is elected leader. */
  resetBackoff(): void {
    this.#retryAtMs = 0
  }

  /** Returns how long batches should keep filling because the broker is busy, in ms; 0 if it is not busy. */
  fillDelayMs(nowMs: number): number {
    const isBusy = this.#inFlightBytes >= BUSY_BYTES || this.#inFlight.size >= BUSY_BATCH_COUNT
    // Do not use the long delay if the broker is silent. A partition's new leader is looked up only after one of its
    // batches has been sent.
    if (isBusy && nowMs < this.silentAtMs) return BUSY_FILL_DELAY_MS
    return isBusy || this.#window.isBusy ? FILL_DELAY_MS : 0
  }

  /**
   * The number of the oldest unconfirmed record that was sent with `producer.enqueue`; Infinity if there is none.
   * EnqueuedRecords assigns these numbers.
   */
  get oldestUnconfirmed(): number {
    return this.#unconfirmed.oldestEnqueueIndex
  }

  /** The batch size limit for this broker, which follows the rate of the link. */
  get batchSizeLimit(): BatchSizeLimit {
    return this.#window
  }

  /** Returns whether any data has arrived from the broker since the last call, while responses are outstanding. */
  pollActivity(): boolean {
    const { receivedBytes = 0 } = this.#stream ?? {}
    const hasNewData = receivedBytes > 0 && receivedBytes !== this.#receivedBytes
    this.#receivedBytes = receivedBytes
    return hasNewData && this.#inFlight.size > 0
  }

  /** Returns the partitions whose responses are overdue while the broker is silent. */
  silentQueues(nowMs: number): Set<PartitionQueue> {
    const silent = new Set<PartitionQueue>()
    const limitMs = SILENCE_MS + this.#window.expectedTransferMs
    if (this.#options.acks === 'none' || nowMs - this.#lastResponseMs < limitMs) return silent
    for (const { queue, batch } of this.#inFlight.values()) if (nowMs - batch.sentAtMs >= limitMs) silent.add(queue)
    return silent
  }

  /**
   * The time at which the broker counts as silent unless data arrives first, in ms since 1970; Infinity if nothing is
   * in flight.
   */
  get silentAtMs(): number {
    const [oldest] = this.#inFlight.values()
    if (this.#options.acks === 'none' || oldest === undefined) return Infinity
    return Math.max(this.#lastResponseMs, oldest.batch.sentAtMs) + SILENCE_MS + this.#window.expectedTransferMs
  }

  /** Removes and returns the in-flight batches of a partition that has a new leader. They may have been written. */
  abandon(queue: PartitionQueue): InFlightBatch[] {
    const abandoned: InFlightBatch[] = []
    for (const [correlationId, inFlight] of this.#inFlight) {
      if (inFlight.queue !== queue) continue
      this.#removeInFlight(correlationId)
      this.#window.abandon(inFlight.frame)
      if (!inFlight.batch.done) abandoned.push(inFlight)
    }
    return abandoned
  }

  hasCapacity(nowMs: number): boolean {
    if (this.#confirmation !== null) return false
    return (
      this.#isWritable &&
      this.#window.hasCapacity(this.#messageBytes) &&
      this.#batchCountLimit.hasCapacity(nowMs) &&
      nowMs >= this.retryAtMs
    )
  }

  /** Adds a batch that is ready to send to the next message, and writes the message once it is large enough. */
  add(queue: PartitionQueue, batch: ProducerBatch, bytes: Buffer, topicId: Uint8Array): void {
    const correlationId = this.#nextCorrelationId++
    const round = this.#batchCountLimit.onSent(batch.sentAtMs)
    this.#inFlight.set(correlationId, { queue, batch, frame: this.#frame, sizeBytes: bytes.length, round })
    this.#inFlightBytes += bytes.length
    const { topic, partition } = batch
    this.#batches.push({ correlationId, topic, partition, topicId, recordBatch: bytes })
    this.#messageBytes += bytes.length + BATCH_OVERHEAD_BYTES
    if (this.#messageBytes >= this.#window.messageBytes) this.flush()
  }

  flush(): void {
    if (this.#batches.length === 0) return
    const batches = this.#batches
    const bytes = this.#messageBytes
    const frame = this.#frame
    this.#batches = []
    this.#messageBytes = 0
    this.#frame = new FrameLease()
    this.#stream ??= this.#open()
    const { acks, requestTimeoutMs } = this.#options
    const message = { acks: ACKS[acks], timeoutMs: requestTimeoutMs, batches, recordEncoder: RECORD_ENCODER }
    if (acks !== 'none') this.#window.onSent(frame, bytes, this.#environment.now())
    const listeners = acks === 'none' ? { onWritten: this.#writtenListener(this.#stream, batches) } : frame
    this.#isWritable = this.#stream.write(message, bytes, listeners)
  }

  /**
   * Ends the stream if a response is overdue. Everything in flight must then be resent, so the time limit allows for
   * the expected transfer time.
   */
  checkStall(nowMs: number): void {
    const transferMs = Math.ceil(this.#window.expectedTransferMs * TRANSFER_TIME_FACTOR)
    const limitMs = this.#options.requestTimeoutMs + RESPONSE_GRACE_MS + transferMs
    const [oldest] = this.#inFlight.values()
    if (oldest === undefined || nowMs - Math.max(oldest.batch.sentAtMs, this.#throttledUntilMs) < limitMs) return
    this.#stream?.close({ discardConnection: true })
    this.#onStreamFailed(this.#networkError(`did not respond within ${limitMs} ms`))
  }

  /**
   * With `acks: 'none'`: half-closes the stream. The broker ends it once it has appended or rejected every batch. Later
   * batches wait, and then open a new stream. Resolves when all written batches are confirmed or reported; never
   * rejects.
   */
  requestConfirmation(): Promise<void> {
    const stream = this.#stream
    if (stream === null || this.#options.acks !== 'none') return Promise.resolve()
    this.#confirmation ??= new Promise((resolve) => {
      this.#resolveConfirmation = resolve
      this.#startConfirmationTimer(stream, 1)
      stream.end()
    })
    return this.#confirmation
  }

  /** Cancels the stream, which discards what the broker has not read. */
  close(): void {
    this.#stream?.close({ discardConnection: false })
    const hint = 'Close with a longer timeoutMs, or await flush() first.'
    const undelivered = this.#unconfirmedAsLost(
      new StratalogError('CLIENT_CLOSED', 'the producer was closed', { hint }),
    )
    this.#reset()
    for (const each of undelivered) this.#events.onUndelivered(each)
  }

  /** Fails the stream if the broker does not end it in time. Time spent throttled by the broker does not count. */
  #startConfirmationTimer(stream: ProduceStream, timeoutCount: number): void {
    const limitMs = this.#options.requestTimeoutMs + RESPONSE_GRACE_MS
    const startMs = this.#environment.now()
    const { receivedBytes } = stream
    this.#cancelConfirmTimer?.()
    this.#cancelConfirmTimer = this.#environment.after(limitMs, () => {
      if (this.#throttledUntilMs > startMs) this.#startConfirmationTimer(stream, timeoutCount)
      else if (stream.receivedBytes !== receivedBytes && timeoutCount < CONFIRM_TIMEOUTS_MAX) {
        this.#startConfirmationTimer(stream, timeoutCount + 1)
      } else {
        stream.close({ discardConnection: true })
        this.#onStreamFailed(this.#networkError(`did not respond within ${timeoutCount * limitMs} ms`))
      }
    })
  }

  #unconfirmedAsLost(cause: StratalogError): LostRecords[] {
    const broker = formatAddress(this.broker)
    const text = `some or all may be lost, because broker ${broker} has not confirmed them (acks 'none'): ${cause.message}`
    const { code, hint } = cause
    return this.#unconfirmed.asLost(
      (topic, partition) => new StratalogError(code, text, { topic, partition, hint, cause }),
    )
  }

  /** With `acks: 'none'`: returns the listener that acknowledges a message's batches once the message is written. */
  #writtenListener(stream: ProduceStream, batches: readonly stratalog.v1.ProduceBatch.$Properties[]): () => void {
    return () => {
      if (this.#stream !== stream) return
      this.#failureCount = 0
      for (const batch of batches) {
        const correlationId = batch.correlationId ?? 0
        const inFlight = this.#inFlight.get(correlationId)
        if (inFlight === undefined) continue
        this.#removeInFlight(correlationId)
        if (inFlight.batch.done) continue
        this.#unconfirmed.add(correlationId, inFlight.batch)
        this.#events.onAck(inFlight, ACKS_NONE_ACK)
      }
      if (this.#stream !== stream) return
      if (this.#unconfirmed.size >= UNCONFIRMED_BATCHES_MAX) void this.requestConfirmation()
      else
        this.#cancelConfirmTimer ??= this.#environment.after(CONFIRM_INTERVAL_MS, () => void this.requestConfirmation())
    }
  }

  #open(): ProduceStream {
    const stream: ProduceStream = this.#environment.openStream(this.broker, {
      onMessage: (message) => {
        if (this.#stream !== stream) return
        this.#lastResponseMs = this.#environment.now()
        this.isDeposed = false
        if (message.throttleMs) this.#throttledUntilMs = this.#lastResponseMs + message.throttleMs
        for (const ack of message.acks) this.#onProduceAck(ack)
      },
      onDrain: () => {
        if (this.#stream !== stream) return
        this.#isWritable = true
        this.#events.onWritable()
      },
      onEnd: (error) => {
        if (this.#stream !== stream) return
        if (error === null && this.#confirmation !== null && this.#inFlight.size === 0) {
          this.#reset()
          this.#events.onWritable()
        } else this.#onStreamFailed(error ?? this.#networkError('ended the stream'))
      },
    })
    return stream
  }

  #onProduceAck(produceAck: stratalog.v1.ProduceAck): void {
    const correlationId = produceAck.correlationId
    const inFlight = this.#inFlight.get(correlationId)
    if (inFlight === undefined) {
      if (produceAck.error) this.#onRejected(correlationId, produceAck.error)
      return
    }
    this.#removeInFlight(correlationId)
    this.#window.onAcknowledged(inFlight.frame, this.#environment.now())
    inFlight.frame.onResponse()
    if (inFlight.batch.done) return
    if (produceAck.error) {
      const { topic, partition } = inFlight.batch
      this.#events.onError(inFlight, fromErrorDetail(produceAck.error, { topic, partition }))
      return
    }
    this.#failureCount = 0
    if (produceAck.partitionCount)
      this.#environment.applyPartitionCount(inFlight.batch.topic, produceAck.partitionCount)
    this.#events.onAck(inFlight, {
      baseOffset: produceAck.baseOffset,
      leaderEpoch: produceAck.leaderEpoch,
      logAppendTimeMs: produceAck.logAppendTimeMs,
      durability: durabilityName(produceAck.durability),
      duplicate: produceAck.duplicate,
    })
  }

  #onRejected(correlationId: number, detail: ErrorDetailProperties): void {
    const batch = this.#unconfirmed.take(correlationId)
    if (batch === undefined) return
    const error = fromErrorDetail(detail, { topic: batch.topic, partition: batch.partition })
    this.#events.onUndelivered({ ...batch, error })
    this.#events.onBatchRejected(error)
  }

  /** Removes a batch that has received its response or never will. */
  #removeInFlight(correlationId: number): void {
    const { sizeBytes, round } = this.#inFlight.get(correlationId)!
    this.#inFlightBytes -= sizeBytes
    this.#batchCountLimit.onCompleted(round)
    this.#inFlight.delete(correlationId)
  }

  #onStreamFailed(error: StratalogError): void {
    invariant(this.#batches.length === 0, 'a message must be written in the same event loop turn in which it is begun')
    this.#failureCount++
    this.#retryAtMs =
      this.#environment.now() + backoffDelayMs(this.#failureCount, RETRY_BACKOFF, this.#environment.random)
    const lost = [...this.#inFlight.values()].filter(({ batch }) => !batch.done)
    const undelivered = this.#unconfirmedAsLost(error)
    this.#reset()
    for (const each of undelivered) this.#events.onUndelivered(each)
    this.#events.onLost(lost, error)
  }

  #reset(): void {
    this.#stream = null
    this.#isWritable = true
    this.#throttledUntilMs = 0
    this.#inFlight.clear()
    this.#inFlightBytes = 0
    this.#batchCountLimit.startRound()
    this.#window.abandonAll()
    this.#unconfirmed.clear()
    this.#cancelConfirmTimer?.()
    this.#cancelConfirmTimer = null
    this.#resolveConfirmation()
    this.#confirmation = null
  }

  #networkError(problem: string): StratalogError {
    return new StratalogError('NETWORK_EXCEPTION', `broker ${formatAddress(this.broker)} ${problem}`)
  }
}

/**
 * The memory of one message. It is freed once the message is written and any of its batches has a response. That
 * response shows that the broker has read the whole message.
 */
class FrameLease implements WriteListeners {
  #frame: Uint8Array | null = null
  #written = false
  #responded = false

  readonly onFramed = (frame: Uint8Array): void => {
    this.#frame = frame
  }

  readonly onWritten = (): void => {
    this.#written = true
    this.#freeIfDone()
  }

  onResponse(): void {
    this.#responded = true
    this.#freeIfDone()
  }

  #freeIfDone(): void {
    if (!this.#written || !this.#responded || this.#frame === null) return
    freeFrame(this.#frame)
    this.#frame = null
  }
}
