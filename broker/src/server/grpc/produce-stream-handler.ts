/**
 * One produce stream: batches in, acknowledgements out. Those of one turn of the event loop share a message.
 *
 * While the budget of its connection is used up, the client is over its quota or does not take its answers, the stream is not read.
 * Invariant: every batch is answered once, unless the call is over or its acks are `none` and it succeeded.
 */
import { StratalogError, stratalog, toErrorDetail } from '@stratalog/proto'
import type { BatchAppender, ProduceOptions, ProduceSuccess } from '../../service/batch-appender.ts'
import { acksOf, DURABILITY } from '../../service/peer-requests.ts'
import type { ProduceApi } from '../../service/produce-api.ts'
import type { StreamCall } from '../stream-call.ts'
import { errorForClient } from './error-for-client.ts'

type ProduceRequest = stratalog.v1.ProduceRequest
type ProduceBatch = stratalog.v1.ProduceBatch
type ProduceAck = stratalog.v1.ProduceAck.$Properties

/** Near upper bound of an acknowledgement on the wire. */
const ACK_BYTES = 64
/** Answers of one message: clients take 4 MiB by default, and a hundred thousand refusals may come in one turn. */
const MESSAGE_BYTES_MAX = 1024 * 1024
/** Answers that a client may leave unread before its stream is paused. */
const UNTAKEN_ANSWER_BYTES_MAX = 1024 * 1024

export class ProduceStreamHandler {
  readonly #call: StreamCall<ProduceRequest, stratalog.v1.ProduceResponse.$Properties>
  readonly #appender: BatchAppender
  #acks: ProduceAck[] = []
  #ackBytes = 0
  #isFlushScheduled = false
  #isPaused = false
  #isWaitingForBudget = false
  /** Waits for the client's quota: a message may have come after the pause. */
  #throttleCount = 0
  #isDraining = false
  #isClosed = false
  #hasHalfClosed = false
  #unansweredCount = 0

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

  /** Reads no more, answers pending batches, then ends the call with SHUTTING_DOWN. */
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
    this.#heedQuota()
    if (this.#isPaused || !this.#mustWait) return
    this.#isPaused = true
    this.#call.pause()
    this.#awaitBudget()
  }

  #heedQuota(): void {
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
    const { correlationId, recordBatch } = batch
    this.#unansweredCount++
    this.#appender.append(batch, asBuffer(recordBatch), options, (outcome) => {
      this.#unansweredCount--
      if (outcome.kind === 'error') {
        const error = errorForClient(this.#call.context.connection, outcome.error)
        this.#answer({ correlationId, error: toErrorDetail(error) })
      } else if (options.acks !== 'none') {
        this.#answer(ackOf(correlationId, outcome))
      }
      this.#finishIfDone()
    })
  }

  #answer(ack: ProduceAck): void {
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
    return this.#appender.isOverBudget || this.#call.unflushedBytes + this.#ackBytes >= UNTAKEN_ANSWER_BYTES_MAX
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
    if (this.#isClosed || this.#unansweredCount > 0 || this.#isFlushScheduled) return
    if (this.#hasHalfClosed) this.#call.end()
    else if (this.#isDraining) this.#call.fail(new StratalogError('SHUTTING_DOWN'))
  }
}

function ackOf(correlationId: number, outcome: ProduceSuccess): ProduceAck {
  const { baseOffset, leaderEpoch, logAppendTimeMs, logStartOffset, durability, duplicate } = outcome
  return {
    correlationId,
    baseOffset,
    leaderEpoch,
    logAppendTimeMs,
    logStartOffset,
    durability: DURABILITY[durability],
    duplicate,
  }
}

/** The same memory as a Buffer: decoded payloads are views of the message, which belongs to this stream. */
function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}
