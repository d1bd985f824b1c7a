/**
 * Publishes trace events for every record that is sent, for OpenTelemetry and similar tools. All send methods use the
 * `node:diagnostics_channel` tracing channel `stratalog:producer:send`.
 *
 * `start` fires before the record is encoded, so that a subscriber can add headers such as `traceparent`. `asyncEnd`
 * fires after the acknowledgement, `error` after a failure. Without subscribers, nothing is allocated or called.
 */
import { tracingChannel } from 'node:diagnostics_channel'
import { types } from 'node:util'
import type { StratalogError } from '@stratalog/proto'
import { isPlainObject } from '@stratalog/proto/input-values'
import { SendBatchCall } from './delivery.ts'
import type { ProducerRecord, RecordHeaders } from './record.ts'
import type { RecordAck } from './record-ack.ts'

/** The context passed to subscribers. All events of a record share the same object. */
export interface SendTrace {
  readonly topic: string
  /** A copy of the application's record. Subscribers of `start` may add headers to it, or replace it. */
  record: unknown
  /** True for a recurring job, whose headers are repeated in every run. */
  isSchedule?: boolean
  /**
   * The record's acknowledgement. It is false if `enqueue` rejected the record because the buffer was full. It is
   * undefined for records in a transaction, and for jobs that a queue sends without a producer.
   */
  result?: unknown
  error?: unknown
}

const CHANNEL = tracingChannel<SendTrace, unknown>('stratalog:producer:send')

export function isSendTraced(): boolean {
  return CHANNEL.hasSubscribers
}

export function traceSend<K, V, Result>(
  record: ProducerRecord<K, V>,
  send: (record: ProducerRecord<K, V>) => Promise<Result>,
): Promise<Result> {
  const trace = traceOf(record)
  return CHANNEL.tracePromise(() => send(trace.record as ProducerRecord<K, V>), trace)
}

/** The trace of one record. The constructor starts it, and a call of `settled` or `failed` ends it. */
export class TracedRecord<K, V> {
  readonly #trace: SendTrace
  /** The record to send: a copy of the application's record, with any changes that subscribers made. */
  readonly record: ProducerRecord<K, V>

  constructor(record: ProducerRecord<K, V>, isSchedule = false) {
    const trace = traceOf(record)
    if (isSchedule) trace.isSchedule = true
    this.#trace = trace
    CHANNEL.start.runStores(trace, () => {})
    CHANNEL.end.publish(trace)
    this.record = trace.record as ProducerRecord<K, V>
  }

  /** Ends the trace without an error; see {@link SendTrace.result}. */
  settled(result: RecordAck | false | undefined): void {
    this.#trace.result = result
    this.#end()
  }

  failed(error: unknown): void {
    this.#trace.error = error
    CHANNEL.error.publish(this.#trace)
    this.#end()
  }

  #end(): void {
    CHANNEL.asyncStart.publish(this.#trace)
    CHANNEL.asyncEnd.publish(this.#trace)
  }
}

/** A `sendBatch` call whose records are all traced. */
export class TracedBulkSend<K, V> extends SendBatchCall {
  readonly #traced: TracedRecord<K, V>[] = []

  /**
   * Starts the trace of the record at `index`.
   * @returns the record to send instead.
   */
  begin(index: number, record: ProducerRecord<K, V>): ProducerRecord<K, V> {
    const traced = new TracedRecord(record)
    this.#traced[index] = traced
    return traced.record
  }

  override setResult(index: number, result: RecordAck | StratalogError): void {
    // Undefined if the call was aborted before it reached this record.
    const traced = this.#traced[index]
    if (result instanceof Error) traced?.failed(result)
    else traced?.settled(result)
    super.setResult(index, result)
  }
}

function traceOf<K, V>(record: ProducerRecord<K, V>): SendTrace {
  // A non-object is rejected later, by record validation.
  if (typeof record !== 'object' || record === null) return { topic: '', record }
  return { topic: record.topic, record: copyOf(record) }
}

function copyOf<K, V>(record: ProducerRecord<K, V>): ProducerRecord<K, V> {
  const headers = copyHeaders(record.headers)
  const prototype = Object.getPrototypeOf(record)
  if (prototype === Object.prototype || prototype === null) return { ...record, headers }
  // Fields of a class may be getters, which a spread leaves out.
  const { topic, key, value, partition, timestamp } = record
  return { topic, key, value, partition, timestamp, headers }
}

function copyHeaders(headers: RecordHeaders | undefined): RecordHeaders | undefined {
  if (headers === undefined) return {}
  if (Array.isArray(headers)) return [...headers]
  if (types.isMap(headers)) return Object.fromEntries(headers)
  // Other values are left to the validation of the record.
  return typeof headers === 'object' && headers !== null && isPlainObject(headers) ? { ...headers } : headers
}
