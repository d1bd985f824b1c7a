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
  type StratalogError,
  toErrorDetail,
} from '@stratalog/proto'

/** Limit for message and details together. The rest of the 8 KiB is for their header names and other headers. */
const TRAILER_BYTES_MAX = 7 * 1024
/** Truncation lengths to try, in order. At the shortest, even twenty metadata values of multi-byte characters fit. */
const TEXT_LENGTHS = [2_000, 1_000, 400, 150, 60] as const

/** The status of a call that fails with this error. The hint travels in the details only. */
export function statusOf(error: StratalogError): StatusObject {
  const code = GRPC_STATUS[ERRORS[error.code].grpcStatus] ?? status.UNKNOWN
  let details = ''
  let packed: Buffer = Buffer.alloc(0)
  for (const lengthMax of TEXT_LENGTHS) {
    details = `${error.code}: ${toErrorDetail(error, lengthMax).message}`
    packed = encodeStatusDetails(error, lengthMax)
    if (trailerBytes(details, packed) <= TRAILER_BYTES_MAX) break
  }
  const metadata = new Metadata()
  metadata.set(STATUS_DETAILS_KEY, packed)
  return { code, details, metadata }
}

/** Returns the size as grpc-js encodes it: the message percent-encoded, the details in base64. */
function trailerBytes(details: string, packed: Buffer): number {
  return encodeURI(details).length + Math.ceil(packed.length / 3) * 4
}
