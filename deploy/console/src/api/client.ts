/** Sends requests to the broker that served the console. */
import type { ApiError, ErrorAnswer } from '@stratalog/proto/http-api'
import { noteAnswer, noteSilence } from './connection.ts'
import { type Answer, type Body, type OperationId, type Parameters, requestLine } from './operations.ts'
import { ROOT } from './root.ts'
import { needLogin } from './session.ts'

const TIMEOUT_MS = 30_000
/** Identifies the console to the broker; over plain HTTP, browsers send no header that does. */
const CONSOLE_HEADERS = { 'x-requested-with': 'stratalog-console' }

/** An error response from the broker. */
export class RefusedError extends Error {
  readonly error: ApiError

  constructor(error: ApiError) {
    super(error.message)
    this.error = error
  }
}

/** No broker responded. */
export class SilenceError extends Error {}

export function addressOf<Id extends OperationId>(id: Id, parameters: Parameters<Id>): string {
  return new URL(requestLine(id, parameters).path, ROOT).href
}

/** Errors: {@link RefusedError}, {@link SilenceError}. */
export async function ask<Id extends OperationId>(
  id: Id,
  parameters: Parameters<Id>,
  body: Body<Id> | null = null,
  signal?: AbortSignal,
): Promise<Answer<Id>> {
  const { method, path } = requestLine(id, parameters)
  const limit = AbortSignal.timeout(TIMEOUT_MS)
  const init: RequestInit = {
    method,
    headers: body === null ? CONSOLE_HEADERS : { ...CONSOLE_HEADERS, 'content-type': 'application/json' },
    body: body === null ? null : JSON.stringify(body),
    signal: signal === undefined ? limit : AbortSignal.any([signal, limit]),
  }
  let response: Response
  let text: string
  try {
    response = await fetch(new URL(path, ROOT), init)
    text = await response.text()
  } catch (cause) {
    if (signal?.aborted) throw cause
    noteSilence()
    throw new SilenceError('No broker responds.', { cause })
  }
  return readAnswer(id, response, text)
}

function readAnswer<Id extends OperationId>(id: Id, response: Response, text: string): Answer<Id> {
  const answer = parse(text)
  if (response.ok) {
    noteAnswer(response.headers.get('date'))
    return answer as Answer<Id>
  }
  const error = (answer as Partial<ErrorAnswer> | null)?.error
  if (error === undefined) {
    // The response is from a proxy that cannot reach a broker.
    noteSilence()
    throw new SilenceError(`The response has status ${response.status} and is not from a broker.`)
  }
  noteAnswer(response.headers.get('date'))
  if (response.status === 401 && id !== 'logIn') needLogin()
  throw new RefusedError(error)
}

function parse(text: string): unknown {
  try {
    return text === '' ? null : JSON.parse(text)
  } catch {
    return null
  }
}
