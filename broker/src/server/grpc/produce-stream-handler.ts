/**
 * Handles one produce stream: batches in, acknowledgements out. Acknowledgements from one event loop turn share a
 * message.
 *
 * The stream is paused while the connection's memory budget is exhausted, the client is over its quota, or the client
 * does not read its responses.
 * Invariant: every batch gets exactly one response, unless the call has ended or the batch succeeded with acks `none`.
 */
import { bufferOf, StratalogError, stratalog } from '@stratalog/proto'
import { acksOf, DURABILITY } from '../../service/plain-records/record-messages.ts'
import type { BatchAppender, ProduceOptions, ProduceSuccess } from '../../service/produce/batch-appender.ts'
import type { ProduceApi } from '../../service/produce/produce-api.ts'
import type { StreamCall } from '../stream-call.ts'
import { errorDetailFor } from './call-status.ts'

type ProduceRequest = stratalog.v1.ProduceRequest
type ProduceBatch = stratalog.v1.ProduceBatch
type ProduceAck = stratalog.v1.ProduceAck.$Properties

/** Approximate upper bound on the size of an encoded acknowledgement. */
const ACK_BYTES = 64
/**
 * Maximum size of a response message. A limit is needed because clients accept only 4 MiB by default, and one event
 * loop turn can produce 100,000 error responses.
 */
const MESSAGE_BYTES_MAX = 1024 * 1024
/** Unread response bytes at which the stream is paused. */
const UNREAD_RESPONSE_BYTES_MAX = 1024 * 1024

export class ProduceStreamHandler {
  readonly #call: StreamCall<ProduceRequest, stratalog.v1.ProduceResponse.$Properties>
  readonly #appender: BatchAppender
  #acks: ProduceAck[] = []
  #ackBytes = 0
  #isFlushScheduled = false
  #isPaused = false
  #isWaitingForBudget = false
  /** Number of active quota delays. There can be several, as a request can still arrive after the stream is paused. */
  #throttleCount = 0
  #isDraining = false
  #isClosed = false
  #hasHalfClosed = false
  #inFlightCount = 0

  constructor(
    call: StreamCall<ProduceRequest, stratalog.v1.ProduceResponse.$Properties>,
    produce: Pick<ProduceApi, 'openAppender'>,
  ) {
    this.#call = call
    this.#appender = produce.openAppender(call.context)
    call.onMessage((request) => this.#onRequest(request))
    call.onHalfClose(() => {
      this.#hasHalfClosed = true
      this.#finishIfDone()
    })
    call.onFlush(() => this.#maybeResume())
    call.onClose(() => {
      this.#isClosed = true
    })
  }

  /** Stops reading, acknowledges pending batches, then ends the call with SHUTTING_DOWN. */
  drain(): void {
    this.#isDraining = true
    this.#appender.drain()
    this.#call.pause()
    this.#finishIfDone()
  }

  #onRequest({ acks, timeoutMs, recordEncoder, batches }: ProduceRequest): void {
    const options: ProduceOptions = {
      acks: acksOf(acks),
      timeoutMs: this.#appender.timeoutMs(timeoutMs),
      isEncoderTrusted: recordEncoder === stratalog.v1.RecordEncoder.RECORD_ENCODER_STRATALOG,
      awaitsElection: true,
    }
    for (const batch of batches) this.#append(batch as ProduceBatch, options)
    this.#applyThrottle()
    if (this.#isPaused || !this.#mustWait) return
    this.#isPaused = true
    this.#call.pause()
    this.#awaitBudget()
  }

  #applyThrottle(): void {
    const { throttleMs } = this.#appender
    if (throttleMs === 0) return
    this.#throttleCount++
    this.#call.write({ throttleMs }, ACK_BYTES)
    this.#appender.afterThrottle(() => {
      this.#throttleCount--
      this.#maybeResume()
    })
  }

  #append(batch: ProduceBatch, options: ProduceOptions): void {
    const { correlationId, topic, recordBatch } = batch
    this.#inFlightCount++
    this.#appender.append(batch, bufferOf(recordBatch), options, (outcome) => {
      this.#inFlightCount--
      if (outcome.kind === 'error') {
        this.#queueAck({ correlationId, error: errorDetailFor(this.#call.context.connection, outcome.error) })
      } else if (options.acks !== 'none') {
        this.#queueAck(ackOf(correlationId, outcome, this.#appender.partitionCountOf(topic)))
      }
      this.#finishIfDone()
    })
  }

  #queueAck(ack: ProduceAck): void {
    if (this.#isClosed) return
    this.#acks.push(ack)
    this.#ackBytes += ACK_BYTES + (ack.error ? (ack.error.message?.length ?? 0) + (ack.error.hint?.length ?? 0) : 0)
    if (this.#ackBytes >= MESSAGE_BYTES_MAX) this.#flush()
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    setImmediate(() => {
      this.#isFlushScheduled = false
      this.#flush()
      this.#finishIfDone()
    })
  }

  #flush(): void {
    if (this.#acks.length === 0) return
    const acks = this.#acks
    const bytes = this.#ackBytes
    this.#acks = []
    this.#ackBytes = 0
    this.#call.write({ acks }, bytes)
  }

  get #mustWait(): boolean {
    if (this.#throttleCount > 0) return true
    return this.#appender.isOverBudget || this.#call.unflushedBytes + this.#ackBytes >= UNREAD_RESPONSE_BYTES_MAX
  }

  #awaitBudget(): void {
    if (this.#isWaitingForBudget || !this.#appender.isOverBudget) return
    this.#isWaitingForBudget = true
    this.#appender.whenUnderBudget(() => {
      this.#isWaitingForBudget = false
      this.#maybeResume()
    })
  }

  #maybeResume(): void {
    if (!this.#isPaused || this.#isDraining || this.#isClosed) return
    if (this.#mustWait) {
      this.#awaitBudget()
      return
    }
    this.#isPaused = false
    this.#call.resume()
  }

  #finishIfDone(): void {
    if (this.#isClosed || this.#inFlightCount > 0 || this.#isFlushScheduled) return
    if (this.#hasHalfClosed) this.#call.end()
    else if (this.#isDraining) this.#call.fail(new StratalogError('SHUTTING_DOWN'))
  }
}

function ackOf(correlationId: number, outcome: ProduceSuccess, partitionCount: number): ProduceAck {
  const { baseOffset, leaderEpoch, logAppendTimeMs, logStartOffset, durability, duplicate } = outcome
  return {
    correlationId,
    baseOffset,
    leaderEpoch,
    logAppendTimeMs,
    logStartOffset,
    durability: DURABILITY[durability],
    duplicate,
    partitionCount,
  }
}
