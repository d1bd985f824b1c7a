/** Sends requests to the broker that served the console. */
import type { ApiError, ErrorAnswer } from '@stratalog/proto/http-api'
import { recordResponse, recordUnreachable } from './connection.ts'
import {
  type Body,
  type OperationId,
  type Parameters,
  type RequestLine,
  type ResponseBody,
  requestLine,
} from './operations.ts'
import { ROOT } from './root.ts'
import { requireLogin } from './session.ts'

const TIMEOUT_MS = 30_000
/**
 * CSRF protection: proves to the broker that a request comes from the console and not from another site. A custom
 * header is needed because, over plain HTTP, browsers do not always send a standard header that shows this.
 */
const CONSOLE_HEADERS = { 'x-requested-with': 'stratalog-console' }

/** The schema registry API has `error_code` and `message` in place of `error`. */
type ErrorBody = Partial<ErrorAnswer> & { readonly error_code?: number; readonly message: string }

/** An error response from the broker. */
export class ApiResponseError extends Error {
  readonly error: ApiError

  constructor(error: ApiError) {
    super(error.message)
    this.error = error
  }
}

/** No broker responded. */
export class UnreachableError extends Error {}

export function urlOf<Id extends OperationId>(id: Id, parameters: Parameters<Id>): string {
  return new URL(requestLine(id, parameters).path, ROOT).href
}

/** Errors: {@link ApiResponseError}, {@link UnreachableError}. */
export function callApi<Id extends OperationId>(
  id: Id,
  parameters: Parameters<Id>,
  body: Body<Id> | null = null,
  signal?: AbortSignal,
): Promise<ResponseBody<Id>> {
  const text = body === null ? null : JSON.stringify(body)
  return callPath(requestLine(id, parameters), text, signal) as Promise<ResponseBody<Id>>
}

/** Like {@link callApi}, for any path and with a body that is already JSON text. */
export async function callPath(
  { method, path, headers }: RequestLine & { readonly headers?: Readonly<Record<string, string>> },
  body: string | null,
  signal?: AbortSignal,
): Promise<unknown> {
  const timeoutSignal = AbortSignal.timeout(TIMEOUT_MS)
  const init: RequestInit = {
    method,
    headers: { ...CONSOLE_HEADERS, ...(body !== null && { 'content-type': 'application/json' }), ...headers },
    body,
    signal: signal === undefined ? timeoutSignal : AbortSignal.any([signal, timeoutSignal]),
  }
  let response: Response
  let text: string
  try {
    response = await fetch(new URL(path, ROOT), init)
    text = await response.text()
  } catch (cause) {
    if (signal?.aborted) throw cause
    recordUnreachable()
    throw new UnreachableError('No broker responds.', { cause })
  }
  return readResponse(method === 'POST' && path === 'v1/session', response, text)
}

function readResponse(isLogin: boolean, response: Response, text: string): unknown {
  const responseBody = parse(text)
  if (response.ok) {
    recordResponse(response.headers.get('date'))
    // A proxy that compresses the response marks the tag as weak.
    const etag = response.headers.get('etag')?.replace(/^W\//, '')
    return etag === undefined || Array.isArray(responseBody) ? responseBody : { ...(responseBody as object), etag }
  }
  const error = errorOf(responseBody as ErrorBody | null, response.status)
  if (error === undefined) {
    // The response is from a proxy that cannot reach a broker.
    recordUnreachable()
    throw new UnreachableError(`The response has status ${response.status} and is not from a broker.`)
  }
  recordResponse(response.headers.get('date'))
  if (response.status === 401 && !isLogin) requireLogin()
  throw new ApiResponseError(error)
}

function errorOf(body: ErrorBody | null, status: number): ApiError | undefined {
  if (body?.error_code === undefined) return body?.error
  return { code: String(body.error_code), message: body.message, hint: '', retriable: status >= 500 }
}

function parse(text: string): unknown {
  try {
    return text === '' ? null : JSON.parse(text)
  } catch {
    return null
  }
}
