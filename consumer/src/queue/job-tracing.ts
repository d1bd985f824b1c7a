/**
 * Traces jobs on the same `diagnostics_channel` channels as records: `stratalog:producer:send` around each `put`, and
 * `stratalog:consumer:process` around each handler call. If a channel subscriber adds a header such as `traceparent`
 * during `put`, that header is visible when the job is processed.
 */

import { tracingChannel } from 'node:diagnostics_channel'
import { isSendTraced, type ProducerRecord, TracedRecord } from '@stratalog/producer'
import { bufferOf } from '@stratalog/proto'
import type { RecordBytes, RecordHeader } from '@stratalog/proto/records'
import type { ProcessTrace } from '../group/run/process-tracing.ts'
import type { Job } from './job.ts'
import type { JobMessage } from './job-messages.ts'

export type JobRecord = ProducerRecord<NonNullable<RecordBytes>, NonNullable<RecordBytes>>

/** The message of `stratalog:consumer:process` for a job; the same object in every event of an attempt. */
export interface JobTrace extends Omit<ProcessTrace, 'record'> {
  /** The job as a record that a consumer without deserializers would receive. */
  readonly record: {
    readonly topic: string
    readonly partition: number
    readonly offset: number
    readonly timestamp: number
    readonly key: Buffer | null
    readonly value: Buffer | null
    readonly headers: readonly RecordHeader[]
  }
  readonly job: Job<unknown>
}

const PROCESS_CHANNEL = tracingChannel<JobTrace, unknown>('stratalog:consumer:process')

/**
 * Traces jobs that are enqueued without a producer. A producer traces its own sends.
 * @param send receives the records, including any changes by subscribers.
 */
export async function tracePut<Result>(
  records: readonly JobRecord[],
  send: (records: readonly JobRecord[]) => Promise<Result>,
  isSchedule = false,
): Promise<Result> {
  if (!isSendTraced()) return await send(records)
  const traced = records.map((record) => new TracedRecord(record, isSchedule))
  try {
    const result = await send(traced.map(({ record }) => record))
    for (const each of traced) each.settled(undefined)
    return result
  } catch (error) {
    for (const each of traced) each.failed(error)
    throw error
  }
}

export function isHandlerTraced(): boolean {
  return PROCESS_CHANNEL.hasSubscribers
}

/** Traces a handler call. The handler runs in the AsyncLocalStorage contexts that subscribers bound to the channel. */
export function traceHandler(
  { queue, group }: { readonly queue: string; readonly group: string },
  message: JobMessage,
  job: Job<unknown>,
  handle: () => unknown,
): Promise<unknown> {
  const record = {
    topic: queue,
    partition: message.delivery!.partition,
    offset: message.delivery!.offset,
    timestamp: job.putAt,
    key: bufferOf(message.key),
    value: bufferOf(message.value),
    headers: job.headers,
  }
  const trace: JobTrace = { group, record, job, attempt: job.attempt, signal: job.signal, run: handle }
  return PROCESS_CHANNEL.tracePromise(async () => await trace.run(), trace)
}
