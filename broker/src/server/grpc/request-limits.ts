/**
 * Decodes a request within the limits of its method.
 *
 * Two encoded bytes can become a 100-byte object, so a 64 MiB message of empty list entries would exhaust the heap. The
 * decoders therefore count entries at every depth, and stop at the limit.
 */
import { decodeLimits, messageOf, StratalogError } from '@stratalog/proto'
import { handlingBytes } from '../handler-memory.ts'

export interface RequestLimits {
  /** Maximum encoded size, before and after decompression. */
  readonly bytesMax: number
  /** Maximum number of entries in all lists and maps together. */
  readonly entriesMax: number
}

export interface RequestType<Request> {
  readonly path: string
  readonly requestDeserialize: (bytes: Buffer) => Request
}

export interface DecodedRequest<Request> {
  readonly request: Request
  /** An estimate of the memory for handling it. */
  readonly neededBytes: number
}

/** The default limits, for methods that carry only names, numbers and settings. */
export const DEFAULT_REQUEST_LIMITS: RequestLimits = { bytesMax: 4 * 1024 * 1024, entriesMax: 100_000 }
/** More than any entry has. The limit bounds the time for a message that sets one field over and over. */
const FIELDS_PER_ENTRY_MAX = 16

/** Errors: INVALID_REQUEST. */
export function decodeRequest<Request>(
  { path, requestDeserialize }: RequestType<Request>,
  bytes: Buffer,
  { bytesMax, entriesMax }: RequestLimits,
): DecodedRequest<Request> {
  const invalid = (problem: string, cause?: unknown): StratalogError =>
    new StratalogError('INVALID_REQUEST', `the request to ${path} ${problem}`, { cause })
  if (bytes.length > bytesMax) throw invalid(`has ${bytes.length} bytes; the limit is ${bytesMax}`)
  const fieldsMax = entriesMax * FIELDS_PER_ENTRY_MAX
  decodeLimits.entriesLeft = entriesMax
  decodeLimits.fieldsLeft = fieldsMax
  try {
    const request = requestDeserialize(bytes)
    return { request, neededBytes: handlingBytes(bytes.length, entriesMax - decodeLimits.entriesLeft) }
  } catch (cause) {
    if (decodeLimits.entriesLeft < 0) throw invalid(`has more than ${entriesMax} list entries, which is the limit`)
    if (decodeLimits.fieldsLeft < 0) throw invalid(`has more than ${fieldsMax} fields, which is the limit`)
    throw invalid(`is not valid protobuf: ${messageOf(cause)}`, cause)
  } finally {
    decodeLimits.entriesLeft = Number.POSITIVE_INFINITY
    decodeLimits.fieldsLeft = Number.POSITIVE_INFINITY
  }
}
