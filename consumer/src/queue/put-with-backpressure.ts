/** Enqueues a job. While the queue is full, the request is retried until the caller's timeout expires. */
import type { Client, PlainAck } from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'
import { retrying } from '@stratalog/proto/waiting'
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
  const putWhenReachable = (): Promise<PlainAck> =>
    retrying(client.options.requestTimeoutMs, signal, put, isUnsentError)
  return await retrying(timeoutMs, signal, putWhenReachable, ({ code }) => code === 'QUEUE_FULL')
}

/** Whether the error proves that no broker has stored the job. */
export function isUnsentError({ code }: StratalogError): boolean {
  return code === 'BROKER_NOT_AVAILABLE' || code === 'LEADER_NOT_AVAILABLE' || code === 'OVERLOADED'
}
