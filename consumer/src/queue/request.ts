/**
 * Request-reply over a queue. The broker that the caller is connected to relays the worker's response; see the RPC
 * Queues.RequestJob.
 */

import { type Client, checkedInteger, jsonSerde, type NumberRange } from '@stratalog/client'
import {
  checkOptions,
  isStratalogError,
  messageOf,
  type OptionNames,
  QueuesService,
  StratalogError,
} from '@stratalog/proto'
import { plainJsonText } from '@stratalog/proto/input-values'
import { retrying } from '@stratalog/proto/waiting'
import type { Job } from './job.ts'
import { bytesOf, headerMessages, headerText } from './job-messages.ts'
import type { JobRecord } from './job-tracing.ts'
import { type PutOptions, type ResolvedPutOptions, resolvePutOptions } from './put-options.ts'
import { isUnsentError } from './put-with-backpressure.ts'

export interface RequestOptions
  extends Pick<PutOptions, 'key' | 'headers' | 'ttlMs' | 'attempts' | 'backoff' | 'signal'> {
  /** How long to wait for the response, ms. Default 30,000; at most 1 h. */
  readonly timeoutMs?: number
}

interface RequestLimits {
  readonly timeoutMs: number
  /** When `timeoutMs` expires, as a `performance.now()` value. */
  readonly deadlineMs: number
  readonly signal: AbortSignal | undefined
}

const REQUEST_OPTION_NAMES: OptionNames<RequestOptions> = {
  key: true,
  headers: true,
  ttlMs: true,
  attempts: true,
  backoff: true,
  signal: true,
  timeoutMs: true,
}
const TIMEOUT_RANGE_MS: NumberRange = { default: 30_000, min: 1, max: 3_600_000 }
/** Added to the call's timeout, so that the broker reports the timeout first. */
const TIMEOUT_GRACE_MS = 2000
/** How long a worker keeps retrying to send its response. */
const RESPONSE_RETRY_MS = 10_000
/** The largest response that the Queues.AnswerJob RPC accepts. */
const RESPONSE_BYTES_MAX = 1024 * 1024
/** Begins the failure that a worker reports if only the response has failed. */
const JOB_DONE = 'the job is done, but its response'
const RESPONSE_SERDE = jsonSerde<unknown>()

/** Errors: INVALID_CONFIG. */
export function resolveRequestOptions(options: RequestOptions): {
  readonly put: ResolvedPutOptions
  readonly timeoutMs: number
} {
  checkOptions('request', options, REQUEST_OPTION_NAMES)
  const { timeoutMs, ...put } = options
  return { put: resolvePutOptions(put, 1), timeoutMs: checkedInteger('timeoutMs', timeoutMs, TIMEOUT_RANGE_MS) }
}

/**
 * Sends a request job and waits for its response. Retries until the deadline, but only if the job certainly reached no
 * broker.
 * Errors: JOB_FAILED with the reason if the job became a dead letter; REQUEST_TIMED_OUT, CANCELLED, NETWORK_EXCEPTION
 * and SESSION_ENDED, after which the job may still be processed.
 */
export async function requestJob(client: Client, record: JobRecord, limits: RequestLimits): Promise<unknown> {
  const { deadlineMs, signal } = limits
  const queue = record.topic
  const job = { queue, key: bytesOf(record.key), value: bytesOf(record.value), headers: headerMessages(record.headers) }
  let isRetry = false
  const send = (): Promise<{ readonly value?: Uint8Array | null }> => {
    const timeoutMs = isRetry ? Math.max(1, Math.ceil(deadlineMs - performance.now())) : limits.timeoutMs
    isRetry = true
    return client.call(
      QueuesService.requestJob,
      { ...job, timeoutMs },
      { signal, timeoutMs: timeoutMs + TIMEOUT_GRACE_MS },
    )
  }
  const { value } = await retrying(deadlineMs - performance.now(), signal, send, isUnsentError).catch(rethrowWithHint)
  return value ? RESPONSE_SERDE.deserialize(Buffer.from(value), queue) : undefined
}

/**
 * Sends the handler's result to the caller of `request`, if the job came from such a call. Never rejects, because the
 * job itself has succeeded.
 */
export async function respondTo(client: Client, queue: string, job: Job<unknown>, result: unknown): Promise<void> {
  const replyTo = headerText(job.headers, 'reply-to')
  const correlationId = headerText(job.headers, 'correlation-id')
  if (!replyTo || !correlationId) return
  const response = { queue, replyTo, correlationId, ...encodeResult(result) }
  try {
    // Retrying is safe, because only the first response that arrives counts.
    await retrying(RESPONSE_RETRY_MS, undefined, () => client.call(QueuesService.answerJob, response))
  } catch (error) {
    client.notices.reportRecurring('the response to a job did not reach its caller', {
      code: 'JOB_RESULT_LOST',
      message: `the response to job ${job.id} of ${queue} did not reach its caller: ${messageOf(error)}`,
      hint: 'The job is done, but its request times out.',
      details: { queue, job: job.id, err: error },
    })
  }
}

function encodeResult(result: unknown): { readonly value?: Uint8Array; readonly failure?: string } {
  if (result === undefined) return {}
  try {
    const value = Buffer.from(plainJsonText(result))
    if (value.length <= RESPONSE_BYTES_MAX) return { value }
    return {
      failure: `${JOB_DONE} has ${value.length} bytes; the limit is ${RESPONSE_BYTES_MAX}`,
    }
  } catch (error) {
    return { failure: `${JOB_DONE} is not JSON: ${messageOf(error)}` }
  }
}

function rethrowWithHint(error: unknown): never {
  if (!isStratalogError(error) || error.code !== 'JOB_FAILED' || !error.message.startsWith(JOB_DONE)) throw error
  const hint =
    'Change what the handler returns. The job is not a dead letter, and another request would repeat its work.'
  throw new StratalogError('JOB_FAILED', error.message, { hint, metadata: error.metadata })
}
