/**
 * Publishes each call of a `run` handler on the `node:diagnostics_channel` tracing channel
 * `stratalog:consumer:process`. The handler runs within the stores that subscribers bind to the `start` event
 * (`bindStore`), so that its work belongs to their span.
 */
import { tracingChannel } from 'node:diagnostics_channel'
import type { ConsumerRecord } from '../../consumer-record.ts'
import type { HandlerContext, RecordHandler } from './run-options.ts'

/** The tracing context. All events of an attempt share the same object. */
export interface ProcessTrace {
  readonly group: string
  readonly record: ConsumerRecord<unknown, unknown>
  /** The number of this attempt to handle the record, starting at 1. */
  readonly attempt: number
  /** The handler's signal. The handler may still be running after it has aborted. */
  readonly signal: AbortSignal
  /** Calls the handler. Subscribers of `start` may replace it with a function that calls it in another context. */
  run: () => unknown
  error?: unknown
}

const CHANNEL = tracingChannel<ProcessTrace, unknown>('stratalog:consumer:process')

export function callHandler<K, V>(
  handler: RecordHandler<K, V>,
  record: ConsumerRecord<K, V>,
  context: HandlerContext,
  group: string,
): unknown {
  if (!CHANNEL.hasSubscribers) return handler(record, context)
  const { attempt, signal } = context
  const trace: ProcessTrace = { group, record, attempt, signal, run: () => handler(record, context) }
  return CHANNEL.tracePromise(async () => await trace.run(), trace)
}
