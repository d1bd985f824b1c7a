/**
 * Encodes the failure of a call: gRPC status, message, and the packed error in `grpc-status-details-bin`.
 *
 * The message and the details are sent as trailers. By default, Python, Java and C++ clients accept 8 KiB of trailers,
 * and report a size error instead of the real one beyond that. Above 64 KiB, nghttp2 closes the connection with all its
 * calls. Texts are therefore truncated until the encoded trailers fit.
 */

import { Metadata, type StatusObject, status } from '@grpc/grpc-js'
import {
  ERRORS,
  encodeStatusDetails,
  GRPC_STATUS,
  STATUS_DETAILS_KEY,
  StratalogError,
  toErrorDetail,
} from '@stratalog/proto'
import { restating } from '../../service/error-options.ts'
import type { ClientConnection } from '../../service/request-context.ts'

/** Limit for message and details together. The rest of the 8 KiB is for their header names and other headers. */
const TRAILER_BYTES_MAX = 7 * 1024
/** Truncation lengths to try, in order. At the shortest, even twenty metadata values of multi-byte characters fit. */
const TEXT_LENGTHS = [2_000, 1_000, 400, 150, 60] as const

/**
 * Returns the gRPC status for an error. The error's hint is sent only in the binary details, not in the message. Note
 * that grpc-js calls the message field `details`.
 */
export function statusOf(error: StratalogError): StatusObject {
  const code = GRPC_STATUS[ERRORS[error.code].grpcStatus] ?? status.UNKNOWN
  let message = ''
  let binaryDetails: Buffer = Buffer.alloc(0)
  for (const lengthMax of TEXT_LENGTHS) {
    message = `${error.code}: ${toErrorDetail(error, lengthMax).message}`
    binaryDetails = encodeStatusDetails(error, lengthMax)
    if (trailerBytes(message, binaryDetails) <= TRAILER_BYTES_MAX) break
  }
  const metadata = new Metadata()
  metadata.set(STATUS_DETAILS_KEY, binaryDetails)
  return { code, details: message, metadata }
}

/** Returns the size as grpc-js encodes it: the message percent-encoded, the details in base64. */
function trailerBytes(message: string, binaryDetails: Buffer): number {
  return encodeURI(message).length + Math.ceil(binaryDetails.length / 3) * 4
}

/** Replaces the leader address in an error with that leader's address on the listener that the client uses. */
export function errorForClient({ listener }: ClientConnection, error: StratalogError): StratalogError {
  const { leader, code, message } = error
  const address = leader?.leaderId == null ? null : listener.addressOf(leader.leaderId)
  if (leader === null || address === null) return error
  return StratalogError.withoutStack(code, message, {
    ...restating(error),
    leader: { ...leader, host: address.host, port: address.port },
  })
}

/** The error as the details of a response, with the address at which this client reaches the leader. */
export function errorDetailFor(connection: ClientConnection, error: StratalogError): ReturnType<typeof toErrorDetail> {
  return toErrorDetail(errorForClient(connection, error))
}
