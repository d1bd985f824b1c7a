/**
 * Converts errors to and from `stratalog.v1.ErrorDetail`. When a whole call fails, the detail is sent in the trailer
 * `grpc-status-details-bin`.
 */
import { google, stratalog } from '../../generated/messages.js'
import { ERRORS, type ErrorName, type GrpcStatusName } from '../error-codes.ts'
import { shortText } from '../short-text.ts'
import { type LeaderHint, StratalogError, type StratalogErrorOptions } from '../stratalog-error.ts'

export const STATUS_DETAILS_KEY = 'grpc-status-details-bin'

const ERROR_DETAIL_TYPE_URL = 'type.googleapis.com/stratalog.v1.ErrorDetail'

/** Numbers of gRPC status codes (grpc/grpc doc/statuscodes.md). */
export const GRPC_STATUS: Readonly<Record<GrpcStatusName, number>> = {
  CANCELLED: 1,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
}

export type ErrorDetailProperties = stratalog.v1.ErrorDetail.$Properties

/** The maximum length of an error's message or hint on the wire, in characters. */
export const ERROR_TEXT_LENGTH_MAX = 2_000
/** The maximum length of a metadata value. Valid resource names are shorter, so they are not truncated. */
const METADATA_LENGTH_MAX = 500

/**
 * Converts an error to its wire form. Long texts, which may quote user input, are visibly truncated.
 * @param textLengthMax the limit for each text.
 */
export function toErrorDetail(
  error: StratalogError,
  textLengthMax: number = ERROR_TEXT_LENGTH_MAX,
): ErrorDetailProperties {
  const metadata: Record<string, string> = {}
  for (const [name, value] of Object.entries(error.metadata)) {
    metadata[name] = shortText(value, Math.min(textLengthMax, METADATA_LENGTH_MAX))
  }
  if (error.topic !== null) metadata['topic'] = shortText(error.topic, METADATA_LENGTH_MAX)
  if (error.partition !== null) metadata['partition'] = String(error.partition)
  return {
    code: error.number,
    reason: error.code,
    message: shortText(error.message, textLengthMax),
    retriable: error.retriable,
    hint: shortText(error.hint, textLengthMax),
    leader: error.leader === null ? null : toLeaderHintMessage(error.leader),
    metadata,
  }
}

/** Decodes an error. An error name that this release does not know becomes UNKNOWN_SERVER_ERROR, with its text kept. */
export function fromErrorDetail(detail: ErrorDetailProperties, options: StratalogErrorOptions = {}): StratalogError {
  const reason = detail.reason ?? ''
  const isKnownError = Object.hasOwn(ERRORS, reason)
  const { topic, partition, ...metadata } = detail.metadata ?? {}
  return new StratalogError(
    isKnownError ? (reason as ErrorName) : 'UNKNOWN_SERVER_ERROR',
    isKnownError ? detail.message || undefined : `${reason} (${detail.code}): ${detail.message}`,
    {
      metadata,
      ...(topic === undefined ? {} : { topic }),
      ...(partition === undefined ? {} : { partition: Number(partition) }),
      ...(detail.hint ? { hint: detail.hint } : {}),
      ...(detail.leader ? { leader: fromLeaderHintMessage(detail.leader) } : {}),
      ...options,
    },
  )
}

/** Encodes the trailer `grpc-status-details-bin` for a call that fails with this error. */
export function encodeStatusDetails(error: StratalogError, textLengthMax: number = ERROR_TEXT_LENGTH_MAX): Buffer {
  const detail = toErrorDetail(error, textLengthMax)
  const status = google.rpc.Status.encode({
    code: GRPC_STATUS[ERRORS[error.code].grpcStatus],
    message: detail.message ?? '',
    details: [{ typeUrl: ERROR_DETAIL_TYPE_URL, value: stratalog.v1.ErrorDetail.encode(detail).finish() }],
  }).finish()
  return Buffer.from(status.buffer, status.byteOffset, status.byteLength)
}

/** Decodes the trailer `grpc-status-details-bin`; returns `null` if it has no Stratalog error. */
export function decodeStatusDetails(bytes: Uint8Array): StratalogError | null {
  try {
    const status = google.rpc.Status.decode(bytes)
    const packedDetail = status.details.find((detail) => detail.typeUrl === ERROR_DETAIL_TYPE_URL)
    return packedDetail?.value ? fromErrorDetail(stratalog.v1.ErrorDetail.decode(packedDetail.value)) : null
  } catch {
    return null
  }
}

function toLeaderHintMessage({ leaderId, leaderEpoch, host, port }: LeaderHint): stratalog.v1.LeaderHint.$Properties {
  const brokerId = leaderId ?? -1
  return { leaderId: brokerId, leaderEpoch, endpoint: host === null || port === null ? null : { brokerId, host, port } }
}

function fromLeaderHintMessage(message: stratalog.v1.LeaderHint.$Properties): LeaderHint {
  const leaderId = message.leaderId ?? -1
  return {
    leaderId: leaderId < 0 ? null : leaderId,
    leaderEpoch: message.leaderEpoch ?? 0,
    host: message.endpoint?.host ?? null,
    port: message.endpoint?.port ?? null,
  }
}
