/** Puts a job, retrying while the queue is full until the caller's timeout. */
import type { Client, PlainAck } from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'
import { retrying } from '../retrying.ts'
import { headerMessages } from './job-messages.ts'
import type { JobRecord } from './job-tracing.ts'

/**
 * Puts one job. The request is not idempotent, so it is retried only if nothing was written.
 * Errors: QUEUE_FULL after `timeoutMs`, in which case the job is not enqueued.
 */
export async function putWithBackpressure(
  client: Client,
  { topic, partition, key = null, value, headers }: JobRecord,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<PlainAck> {
  const records = [{ key, value, headers: headerMessages(headers) }]
  const put = async (): Promise<PlainAck> => {
    const [ack] = await client.admin.produceRecords({ topic, partition, records }, { signal })
    if (ack!.error !== null) throw ack!.error
    return ack!
  }
  const putWhenReachable = (): Promise<PlainAck> => retrying(client.options.requestTimeoutMs, signal, put, isUnsent)
  return await retrying(timeoutMs, signal, putWhenReachable, ({ code }) => code === 'QUEUE_FULL')
}

/** Whether the error shows that the job reached no broker that could have stored it. */
export function isUnsent({ code }: StratalogError): boolean {
  return code === 'BROKER_NOT_AVAILABLE' || code === 'LEADER_NOT_AVAILABLE' || code === 'OVERLOADED'
}
