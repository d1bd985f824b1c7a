/**
 * Request-reply over a queue: the caller waits for the result of the worker's handler.
 *
 * ```
 *  caller ─► any broker ── job with `reply-to` (this broker) and `correlation-id` ──► queue ──► worker
 *              ▲ waits                                                                            │
 *              └──── that broker ◄───────────── any broker ◄────────── response ──────────────────┘
 * ```
 * The broker that received the request keeps the waiting caller in memory under an unguessable correlation id. The
 * caller receives the first response with that id. Responses are not stored: if that broker fails, the call fails, but
 * the job is still processed. If the job is dead-lettered, the caller receives the reason.
 *
 * Every reader of the topic sees the correlation id, so knowing it does not authorize a response. The id ends with the
 * name of the queue that the request was sent to, and only a user who is authorized for that queue's own group (the
 * group with the queue's name) may respond.
 */

import { randomBytes } from 'node:crypto'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { RecordHeader } from '@stratalog/proto/records'
import { whenAborted } from '@stratalog/proto/waiting'
import { atCapacity } from '../../runtime/capacities.ts'
import { sleepOn } from '../../runtime/clock.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { assertAtMost, invalidField } from '../invalid-field.ts'
import { LEADERSHIP_ERRORS } from '../leader-errors.ts'
import type { PlainProduceRequest, PlainRecord } from '../plain-records/record-types.ts'
import type { ProduceApi } from '../produce/produce-api.ts'
import type { RequestContext } from '../request-context.ts'
import type { Quotas } from '../security/quotas.ts'
import type { ServiceContext } from '../service-context.ts'
import { headerText } from './delayed-job-check.ts'
import { FORWARD_JOB_RESPONSE, type JobResponse } from './response-messages.ts'

export interface JobRequest {
  readonly queue: string
  readonly job: PlainRecord
  /** Time to wait for the response; 0 = 30 s. */
  readonly timeoutMs: number
}

export interface JobResponsesOptions extends ServiceContext {
  readonly produce: Pick<ProduceApi, 'appendRecords'>
}

type Caller = Pick<PromiseWithResolvers<Buffer | null>, 'resolve' | 'reject'>

const REPLY_TO = 'reply-to'
const CORRELATION_ID = 'correlation-id'
const BROKER_ADDRESS = /^broker:(\d{1,10})$/
/** Matches a correlation id that ends with the queue's name. Stored jobs may have ids without one. */
const ID_WITH_QUEUE = /^[0-9a-f]{32}:(.+)$/
const TIMEOUT_MS = { default: 30_000, max: 3_600_000 }
const RESPONSE_BYTES_MAX = 1024 * 1024
/** Maximum waiting callers per broker. */
const CALLER_COUNT_MAX = 10_000
/** Forwarding is retried because the connection between the brokers may be reconnecting. */
const FORWARD_ATTEMPTS = 5
const FORWARD_BACKOFF_MS = 500
const LEADER_RETRY_MS = 100

export class JobResponses {
  readonly #options: JobResponsesOptions
  readonly #callers = new Map<string, Caller>()

  constructor(options: JobResponsesOptions) {
    this.#options = options
    options.requests.serve(FORWARD_JOB_RESPONSE, (response) => this.#receive(response))
  }

  /**
   * Enqueues the job and resolves with the worker's response. Errors: JOB_FAILED with the worker's reason;
   * REQUEST_TIMED_OUT and CANCELLED, after which the job is still processed; OVERLOADED; any error from
   * ProduceApi.appendRecords.
   * @param partition the job's partition; if null, it is chosen by key, or freely for a job without a key.
   */
  async request(
    context: RequestContext,
    { queue, job, timeoutMs }: JobRequest,
    partition: number | null,
  ): Promise<Buffer | null> {
    assertAtMost('timeout_ms', timeoutMs, TIMEOUT_MS.max)
    const callerHeaders = job.headers ?? []
    const reservedHeader = callerHeaders.find(({ key }) => key === REPLY_TO || key === CORRELATION_ID)
    if (reservedHeader !== undefined)
      throw invalidField('headers', `the header ${reservedHeader.key} is reserved for the broker`)
    if (this.#callers.size >= CALLER_COUNT_MAX) {
      throw atCapacity(
        'waiting-requests',
        new StratalogError('OVERLOADED', `${CALLER_COUNT_MAX} callers are already waiting for workers on this broker`),
      )
    }
    const { brokerId, clock } = this.#options
    const { promise, resolve, reject } = Promise.withResolvers<Buffer | null>()
    const id = `${randomBytes(16).toString('hex')}:${queue}`
    const limitMs = timeoutMs || TIMEOUT_MS.default
    const stopTimer = clock.schedule(limitMs, () => {
      reject(new StratalogError('REQUEST_TIMED_OUT', `no worker of ${queue} responded within ${limitMs} ms`))
    })
    const stopListening = whenAborted(context.signal, () => reject(new StratalogError('CANCELLED')))
    this.#callers.set(id, { resolve, reject })
    const headers = [...callerHeaders, headerOf(REPLY_TO, `broker:${brokerId}`), headerOf(CORRELATION_ID, id)]
    const request = { topic: queue, partition, acks: 'all', timeoutMs: 0, records: [{ ...job, headers }] } as const
    this.#put(context, request, () => this.#callers.has(id)).catch(reject)
    try {
      return await promise
    } finally {
      this.#callers.delete(id)
      stopTimer()
      stopListening()
    }
  }

  /**
   * Delivers a worker's response. Resolves when the caller has received it or has disconnected.
   * Errors: TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, INVALID_REQUEST; any error from
   * {@link Quotas.admitWrite}.
   */
  async respond(context: RequestContext, queue: string, response: JobResponse): Promise<void> {
    const { access, quotas } = this.#options
    const requestQueue = queueOf(response.correlationId) ?? queue
    access.assert(context, 'read', 'topic', requestQueue)
    access.assert(context, 'read', 'group', requestQueue)
    if ((response.value?.length ?? 0) > RESPONSE_BYTES_MAX) {
      throw invalidField(
        'value',
        `the response has ${response.value?.length} bytes; at most ${RESPONSE_BYTES_MAX} are allowed`,
      )
    }
    await quotas.admitWrite(context, () => (response.value?.length ?? 0) + Buffer.byteLength(response.failure ?? ''))
    await this.#forward(response)
  }

  /** Reports a job's permanent failure to the caller that is waiting for its response, if any. */
  async reportFailure(queue: string, headers: readonly RecordHeader[], reason: string): Promise<void> {
    const [replyTo, correlationId] = [REPLY_TO, CORRELATION_ID].map((name) => headerText(headers, name))
    if (!replyTo || !correlationId) return
    // Ignore failures in another queue: any writer could copy these headers into a job there and fail it.
    if (this.#options.access.isEnforced && (queueOf(correlationId) ?? queue) !== queue) return
    await this.#forward({ replyTo, correlationId, value: null, failure: reason })
  }

  /** Enqueues the job, waiting for a partition leader as long as the caller is waiting. */
  async #put(context: RequestContext, request: PlainProduceRequest, isAwaited: () => boolean): Promise<void> {
    const { produce, clock } = this.#options
    for (;;) {
      const [result] = await produce.appendRecords(context, request)
      const error = result?.error ?? null
      if (error === null) return
      if (!LEADERSHIP_ERRORS.has(error.code) || !isAwaited()) throw error
      await sleepOn(clock, LEADER_RETRY_MS)
    }
  }

  async #forward(response: JobResponse): Promise<void> {
    const { requests, clock } = this.#options
    const [, brokerId] = BROKER_ADDRESS.exec(response.replyTo) ?? []
    // A `reply-to` header that names no broker was set by an application for its own purposes, and is ignored.
    if (brokerId === undefined) return
    for (let attempt = 1; ; attempt++) {
      const result = await resultOrError(() => requests.send(Number(brokerId), FORWARD_JOB_RESPONSE, response))
      // If that broker is down, its caller has already received an error.
      if (!isStratalogError(result, 'BROKER_NOT_AVAILABLE') || attempt === FORWARD_ATTEMPTS) return
      await sleepOn(clock, FORWARD_BACKOFF_MS)
    }
  }

  #receive({ correlationId, value, failure }: JobResponse): null {
    const caller = this.#callers.get(correlationId)
    if (failure === null) caller?.resolve(value)
    else caller?.reject(new StratalogError('JOB_FAILED', failure))
    return null
  }
}

function queueOf(correlationId: string): string | null {
  return ID_WITH_QUEUE.exec(correlationId)?.[1] ?? null
}

function headerOf(key: string, text: string): RecordHeader {
  return { key, value: Buffer.from(text) }
}
