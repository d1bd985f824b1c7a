/** Responds to requests that Node's HTTP parser rejects or that time out, with an error in the API's format. */
import { STATUS_CODES } from 'node:http'
import type { Duplex } from 'node:stream'
import { apiErrorOf, HttpError } from './error-response.ts'
import type { HttpCall } from './http-call.ts'

export const HEADER_BYTES_MAX: number = 16 * 1024
/**
 * How long further input is discarded after the error response. Closing with unread input would reset the connection
 * before the client has read the response.
 */
const LINGER_MS_MAX = 2_000

/** @param calls the requests in flight on this connection. */
export function rejectMalformed(cause: NodeJS.ErrnoException, socket: Duplex, calls: readonly HttpCall[]): void {
  // After a parse error the parser accepts no more input, so no request is served while the socket stays open.
  const mayLinger = cause.code?.startsWith('HPE_') === true && calls.length === 0
  if (socket.writable && !calls.some(({ response }) => response.headersSent)) {
    socket.end(responseText(errorOf(cause)))
    if (mayLinger) setTimeout(() => socket.destroy(), LINGER_MS_MAX).unref()
  }
  if (!mayLinger) socket.destroy()
}

function errorOf({ code, message }: NodeJS.ErrnoException): HttpError {
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return new HttpError(408, 'the request was not completed in time')
  if (code !== 'HPE_HEADER_OVERFLOW') return new HttpError(400, `the request is not valid HTTP: ${message}`)
  return new HttpError(431, `the URL and headers have more than ${HEADER_BYTES_MAX} bytes, which is the limit`)
}

function responseText(error: HttpError): string {
  const body = `${JSON.stringify({ error: apiErrorOf(error) })}\n`
  return [
    `HTTP/1.1 ${error.status} ${STATUS_CODES[error.status]}`,
    'content-type: application/json; charset=utf-8',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
    '',
    body,
  ].join('\r\n')
}
