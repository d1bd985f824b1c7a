/** Errors of requests to peers, shared by all implementations of the peer network. */
import { InvariantError, isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import type { Rejection } from './handshake.ts'
import type { PeerAddress } from './peer-network.ts'

/** The error of a request whose connection was refused or failed. */
export function unreachableError(
  peerName: string,
  { reason, code }: Rejection,
  address: PeerAddress | null,
): StratalogError {
  const metadata = address === null ? {} : { host: address.host, port: String(address.port) }
  const outcome = code === 'BROKER_DECOMMISSIONED' ? 'refused the connection' : 'is unreachable'
  return new StratalogError(code, `${peerName} ${outcome}: ${reason}`, { metadata })
}

/** The connection closed before the response arrived: the request may have taken effect. */
export class ResponseLostError extends StratalogError {
  constructor(peerName: string, rejection: Rejection, address: PeerAddress | null) {
    const { code, message, metadata } = unreachableError(peerName, rejection, address)
    super(code, message, { metadata })
  }
}

/** The error of a request that timed out: it may have taken effect. */
export function timeoutError(peerName: string, kind: string, timeoutMs: number): StratalogError {
  return new StratalogError('REQUEST_TIMED_OUT', `${peerName} did not respond to ${kind} within ${timeoutMs} ms`, {
    hint: 'The request may have taken effect. Retry it; if this persists, check that broker.',
    metadata: { timeoutMs: String(timeoutMs) },
  })
}

/** Converts a handler's error to the error sent to the peer. Rethrows an InvariantError. */
export function errorToSend(error: unknown, request: string): StratalogError {
  if (error instanceof InvariantError) throw error
  if (isStratalogError(error)) return error
  const text = messageOf(error)
  return new StratalogError('UNKNOWN_SERVER_ERROR', `${request} failed: ${text}`)
}

export function bodyTooLargeError(subject: string, bytes: number, limitBytes: number): StratalogError {
  const text = `${subject} is ${bytes} bytes; the limit is ${limitBytes}`
  return new StratalogError('MESSAGE_TOO_LARGE', text, { metadata: { limit: String(limitBytes) } })
}
