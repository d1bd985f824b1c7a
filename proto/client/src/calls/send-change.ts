/**
 * Sends requests that change the cluster ("changes"), such as creating a topic. A change is retried if its response is
 * lost because the connection breaks or the broker stops.
 *
 * A change is retried on any broker until it gets a response or times out. A non-idempotent change carries an id that
 * the cluster uses for deduplication. Brokers of release 0.1.0 ignore the id, so a retry may fail on them, for example
 * because the topic already exists.
 */
import { randomUUID } from 'node:crypto'
import { isStratalogError, type RpcMethod } from '@stratalog/proto'
import { delay } from '../abort.ts'
import { backoffDelayMs, RETRY_BACKOFF } from '../backoff.ts'
import type { ClientCallOptions, RpcCaller } from './rpc-caller.ts'

/** Errors after which it is unknown whether the change was made. */
const RESPONSE_LOST_ERRORS: ReadonlySet<string> = new Set(['NETWORK_EXCEPTION', 'SHUTTING_DOWN'])
/** The error that may follow a lost response while the only known broker restarts. */
const BROKER_RESTARTING_ERROR = 'BROKER_NOT_AVAILABLE'

/** Sends an idempotent change. Errors: the same as for Client.call. */
export async function sendChange<RequestIn, RequestOut, ResponseIn, ResponseOut>(
  client: RpcCaller,
  method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
  request: RequestIn,
  options: ClientCallOptions = {},
): Promise<ResponseOut> {
  const deadlineMs = performance.now() + (options.timeoutMs ?? client.options.requestTimeoutMs)
  let lostResponseError: unknown = null
  for (let failureCount = 0; ; failureCount++) {
    await delay(backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random), options.signal)
    try {
      return await client.call(method, request, { ...options, timeoutMs: Math.max(1, deadlineMs - performance.now()) })
    } catch (error) {
      if (!isStratalogError(error)) throw error
      if (RESPONSE_LOST_ERRORS.has(error.code)) lostResponseError = error
      else if (lostResponseError === null || error.code !== BROKER_RESTARTING_ERROR) throw error
      if (performance.now() + RETRY_BACKOFF.maxMs >= deadlineMs) throw lostResponseError
    }
  }
}

/** Sends a change that is applied only once, however often it is retried. Errors: the same as for Client.call. */
export function sendChangeOnce<RequestIn extends { commandId?: string | null }, RequestOut, ResponseIn, ResponseOut>(
  client: RpcCaller,
  method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
  request: RequestIn,
  options: ClientCallOptions = {},
): Promise<ResponseOut> {
  return sendChange(client, method, { ...request, commandId: randomUUID() }, options)
}
