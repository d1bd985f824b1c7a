/**
 * The output records that a handler has sent during one attempt to process one input (a record or job). They are
 * buffered until a transaction commits them together with the input's offset.
 *
 * Invariant: records are in call order, and are copies, so the application may reuse its memory.
 */
import type { Bytes, PlainRecord, TopicMetadata } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import { estimateMeasuredBytes, fieldLength, type RecordBytes, type RecordHeaderInput } from '@stratalog/proto/records'
import type { ProducerRecord } from '../record.ts'
import type { RecordPreparer } from '../record-preparer.ts'
import { isSendTraced, traceSend } from '../send-tracing.ts'
import { chosenPartition, type PreparedRecord } from '../topic-buffer.ts'
import { ACCEPTED, CallOrder, errorOf } from './call-order.ts'
import { type Prepare, type RecordSender, type SerializingProducer, senderVia } from './record-sender.ts'
import { lookUpTopic, type TopicLookupContext } from './topic-lookup.ts'

/** The interface through which a handler sends its output records. */
export interface Outputs<K = Bytes, V = Bytes> extends RecordSender<K, V> {
  /** The size of the accepted records. */
  readonly bytes: number
  /** Returns a sender that adds records to this transaction with the serializers and partitioner of another producer. */
  via<OtherK, OtherV>(producer: SerializingProducer<OtherK, OtherV>): RecordSender<OtherK, OtherV>
  /** Sends raw bytes, bypassing the producer's serializers. */
  sendPlain(topic: string, record: PlainRecord): Promise<void>
  /**
   * Called when the handler has returned. Returns `null` if all records are accepted, or else a promise that resolves
   * when they are.
   * Rejects with the error of the first failed call, even if the handler caught that error.
   */
  end(): Promise<void> | null
}

export interface OutputRecord {
  readonly topic: string
  readonly record: PreparedRecord
}

export interface OutputsContext<K, V> extends TopicLookupContext {
  readonly preparer: RecordPreparer<K, V>
  /** Aborts the waits for topic metadata and for serializers. */
  readonly signal: AbortSignal
  /** Maximum bytes that the handler of one input may send. */
  readonly bytesMax: number
  /** Called with the size of each accepted record, and with a negative size when records are dropped. */
  readonly onBytesChanged: (bytes: number) => void
}

const NOT_A_LIST_MESSAGE = 'sendBatch takes a list of records'

export class HandlerOutputs<K, V> implements Outputs<K, V> {
  readonly #context: OutputsContext<K, V>
  readonly #header: (() => RecordHeaderInput) | undefined
  readonly #records: OutputRecord[] = []
  #bytes = 0
  #phase: 'open' | 'returned' | 'dropped' = 'open'
  readonly #calls = new CallOrder()

  /** @param header returns a header that `send` sets on each record. */
  constructor(context: OutputsContext<K, V>, header?: () => RecordHeaderInput) {
    this.#context = context
    this.#header = header
  }

  get records(): readonly OutputRecord[] {
    return this.#records
  }

  get bytes(): number {
    return this.#bytes
  }

  send(record: ProducerRecord<K, V>): Promise<void> {
    return this.#traced(record, (each) => this.#context.preparer.prepare(each, this.#context.environment.now()))
  }

  via<OtherK, OtherV>(producer: SerializingProducer<OtherK, OtherV>): RecordSender<OtherK, OtherV> {
    return senderVia(producer, (record, prepare) => this.#traced(record, prepare))
  }

  #traced<A, B>(record: ProducerRecord<A, B>, prepare: Prepare<A, B>): Promise<void> {
    const accepted = isSendTraced()
      ? traceSend(record, (traced) => this.#send(traced, prepare))
      : this.#send(record, prepare)
    return this.#withRejectionHandled(accepted)
  }

  sendBatch(records: readonly ProducerRecord<K, V>[]): Promise<void> {
    if (!Array.isArray(records))
      return this.#withRejectionHandled(this.#rejectCall(new StratalogError('INVALID_REQUEST', NOT_A_LIST_MESSAGE)))
    return this.#withRejectionHandled(Promise.all(records.map((record) => this.send(record))).then(() => {}))
  }

  sendPlain(topic: string, record: PlainRecord): Promise<void> {
    return this.#withRejectionHandled(
      this.#acceptCopy(topic, preparePlain(record, null, this.#context.environment.now())),
    )
  }

  end(): Promise<void> | null {
    if (this.#phase === 'open') this.#phase = 'returned'
    if (this.#calls.isWaiting) return this.#allAccepted()
    return this.#calls.failure === null ? null : Promise.reject(this.#calls.failure)
  }

  /** Discards all records. */
  drop(): void {
    this.#phase = 'dropped'
    this.#context.onBytesChanged(-this.#bytes)
    this.#bytes = 0
    this.#records.length = 0
  }

  /** Prevents an unhandled rejection if the call is not awaited. `end` still reports the error. */
  #withRejectionHandled(call: Promise<void>): Promise<void> {
    if (call !== ACCEPTED) call.catch(() => {})
    return call
  }

  #send<A, B>(record: ProducerRecord<A, B>, prepare: Prepare<A, B>): Promise<void> {
    try {
      this.#checkOpen()
      const prepared = prepare(record)
      if (this.#header !== undefined) setHeader(prepared, this.#header())
      return this.#acceptCopy(record.topic, prepared)
    } catch (error) {
      return this.#rejectCall(error)
    }
  }

  #rejectCall(thrown: unknown): Promise<never> {
    return Promise.reject(this.#phase === 'open' ? this.#calls.recordFailure(thrown) : errorOf(thrown))
  }

  #checkOpen(): void {
    if (this.#phase === 'open') return
    throw new StratalogError('INVALID_REQUEST', 'a record was sent after the handler had ended', {
      hint: 'Await every call on tx inside the handler.',
    })
  }

  /** Accepts a copy of `prepared`, because that object may be reused for later records. */
  #acceptCopy(topicName: string, prepared: PreparedRecord): Promise<void> {
    try {
      const record = copyOf(prepared)
      const mustWait = this.#calls.isWaiting || record.pending !== undefined
      const topic = mustWait ? undefined : this.#context.topics.peekCurrent(topicName, record.partition)
      if (topic === undefined) return this.#calls.acceptLater(() => this.#acceptLater(topicName, record))
      this.#accept(topic, record)
      return ACCEPTED
    } catch (error) {
      return this.#rejectCall(error)
    }
  }

  async #acceptLater(topicName: string, record: PreparedRecord): Promise<void> {
    const { topics, signal, preparer } = this.#context
    const topic =
      topics.peekCurrent(topicName, record.partition) ??
      (await lookUpTopic(this.#context, topicName, record.partition, signal))
    // There is no timeout, because it would fail the handler, and its input would count as a poison record.
    if (record.pending !== undefined) await preparer.complete(topicName, record, signal, Infinity)
    this.#accept(topic, record)
  }

  async #allAccepted(): Promise<void> {
    await this.#calls.whenNoneWaiting()
    if (this.#calls.failure !== null) throw this.#calls.failure
  }

  #accept(topic: TopicMetadata, record: PreparedRecord): void {
    if (this.#phase === 'dropped') return
    const { name, partitions } = topic
    const { recordBytes } = record
    const { bytesMax, onBytesChanged } = this.#context
    if (this.#bytes > 0 && this.#bytes + recordBytes > bytesMax) throw outputTooLargeError(name, bytesMax)
    // Run the application's partitioner now, because it reads the application's record, which may change later.
    record.partition = chosenPartition(record, name, partitions.length)
    record.partitioner = null
    this.#records.push({ topic: name, record })
    this.#bytes += recordBytes
    onBytesChanged(recordBytes)
  }
}

export function preparePlain(
  { key = null, value, headers, timestamp }: PlainRecord,
  partition: number | null,
  nowMs: number,
): PreparedRecord {
  const [keyLength, valueLength] = [fieldLength(key), fieldLength(value)]
  const recordBytes = estimateMeasuredBytes(keyLength, valueLength, headers)
  return {
    key,
    value,
    keyLength,
    valueLength,
    headers,
    recordBytes,
    partition,
    partitioner: null,
    timestamp: timestamp ?? nowMs,
    acceptedMs: nowMs,
  }
}

function setHeader(record: PreparedRecord, header: RecordHeaderInput): void {
  const { keyLength, valueLength, headers } = record
  record.headers = [...(headers?.filter(({ key }) => key !== header.key) ?? []), header]
  record.recordBytes +=
    estimateMeasuredBytes(keyLength, valueLength, record.headers) -
    estimateMeasuredBytes(keyLength, valueLength, headers)
}

function copyOf(record: PreparedRecord): PreparedRecord {
  const { key, value, headers } = record
  return { ...record, key: copyBytes(key), value: copyBytes(value), headers: headers?.map(copyHeader) }
}

function copyHeader({ key, value }: RecordHeaderInput): RecordHeaderInput {
  return { key, value: copyBytes(value) }
}

function copyBytes(bytes: RecordBytes): RecordBytes {
  return bytes === null || typeof bytes === 'string' ? bytes : Buffer.from(bytes)
}

function outputTooLargeError(topic: string, bytesMax: number): StratalogError {
  const text = `the handler of one record has sent more than ${bytesMax} bytes, half of the producer's bufferMemoryBytes`
  return new StratalogError('RECORD_TOO_LARGE', text, {
    topic,
    hint: 'Raise bufferMemoryBytes of the producer, or write the records with producer.transaction.',
    metadata: { field: 'bufferMemoryBytes', limit: String(bytesMax) },
  })
}
