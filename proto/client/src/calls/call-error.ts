/** Turns errors of grpc-js into StratalogErrors: the broker's own error if it sent one, otherwise by status. */
import { type Metadata, type ServiceError, status } from '@grpc/grpc-js'
import { decodeStatusDetails, STATUS_DETAILS_KEY, StratalogError } from '@stratalog/proto'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'

/** How grpc-js describes a stream that was reset with ENHANCE_YOUR_CALM. It has the status of a size error. */
const OVERLOAD_RESET = 'Bandwidth exhausted'

export function fromCallError(error: ServiceError, address: BrokerAddress): StratalogError {
  const encodedDetails = detailsOf(error.metadata)
  const brokerError = encodedDetails === null ? null : decodeStatusDetails(encodedDetails)
  if (brokerError !== null) return brokerError
  const addressText = formatAddress(address)
  const details = error.details || error.message
  switch (error.code) {
    case status.DEADLINE_EXCEEDED:
      return new StratalogError('REQUEST_TIMED_OUT', `broker ${addressText} did not respond in time`, { cause: error })
    case status.CANCELLED:
    case status.UNAVAILABLE:
    case status.INTERNAL:
      return new StratalogError('NETWORK_EXCEPTION', `the connection to broker ${addressText} was lost: ${details}`, {
        cause: error,
      })
    case status.RESOURCE_EXHAUSTED:
      // Not OVERLOADED, because the broker may have handled earlier messages of the call.
      if (details.startsWith(OVERLOAD_RESET)) {
        const message = `broker ${addressText} reset the call, because it has too many calls or bytes in flight`
        return new StratalogError('NETWORK_EXCEPTION', message, { cause: error })
      }
      return new StratalogError(
        'MESSAGE_TOO_LARGE',
        `a message from or to broker ${addressText} is too large: ${details}`,
        {
          cause: error,
          hint: 'Request or send less at a time. Responses are limited by the client option receiveMessageBytesMax.',
        },
      )
    case status.UNIMPLEMENTED:
      return new StratalogError('INVALID_REQUEST', `broker ${addressText} does not support this call: ${details}`, {
        cause: error,
        hint: 'The broker is older than this client, or the address is not a Stratalog broker.',
      })
    default:
      return new StratalogError('UNKNOWN_SERVER_ERROR', `broker ${addressText}: ${details}`, { cause: error })
  }
}

const CLOSED_AFTER_HANDSHAKE_HINT =
  "The broker may have rejected the client certificate, for example because it is revoked. See the broker's log."
const UNREACHABLE_HINT =
  'Check that the brokers are running, that the addresses are correct (option bootstrap, or STRATALOG_BOOTSTRAP), and whether they require TLS (option tls, or --tls-ca in the CLI).'

/**
 * A connection that closed right after the TLS handshake. A broker does this, without reporting a reason, when it
 * rejects a client certificate that TLS itself accepted.
 */
export class ClosedAfterHandshakeError extends Error {
  constructor(cause: Error) {
    super(`the connection ended after the TLS handshake: ${cause.message}`, { cause })
  }
}

/** @param causes why each broker was not reached. */
export function unreachableHint(causes: readonly unknown[]): string {
  const isRejected = causes.some((cause) => cause instanceof ClosedAfterHandshakeError)
  return isRejected ? CLOSED_AFTER_HANDSHAKE_HINT : UNREACHABLE_HINT
}

export function unreachableError(address: BrokerAddress, cause: unknown): StratalogError {
  const reason = cause instanceof Error ? cause.message || String((cause as NodeJS.ErrnoException).code) : String(cause)
  return new StratalogError('BROKER_NOT_AVAILABLE', `broker ${formatAddress(address)} cannot be reached: ${reason}`, {
    cause,
    hint: unreachableHint([cause]),
  })
}

function detailsOf(metadata: Metadata | undefined): Uint8Array | null {
  const value = metadata?.get(STATUS_DETAILS_KEY)[0]
  return value instanceof Uint8Array ? value : null
}
