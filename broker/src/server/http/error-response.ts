/** Maps errors to HTTP responses: a status, and the error's code, message and hint as JSON. */
import { ERRORS, StratalogError } from '@stratalog/proto'
import type { ApiError } from '@stratalog/proto/http-api'
import { etagHeader } from './preconditions.ts'

type GrpcStatus = (typeof ERRORS)[StratalogError['code']]['grpcStatus']

const HTTP_STATUS_BY_GRPC_STATUS: Readonly<Partial<Record<GrpcStatus, number>>> = {
  INVALID_ARGUMENT: 400,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  NOT_FOUND: 404,
  OUT_OF_RANGE: 404,

  ABORTED: 409,
  ALREADY_EXISTS: 409,
  FAILED_PRECONDITION: 409,
  RESOURCE_EXHAUSTED: 429,

  UNAVAILABLE: 503,
  DEADLINE_EXCEEDED: 504,
}

/** An INVALID_REQUEST for which HTTP has a more specific status than 400. */
export class HttpError extends StratalogError {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>

  constructor(
    status: number,
    message: string,
    { headers = {}, ...options }: { readonly headers?: Readonly<Record<string, string>>; readonly hint?: string } = {},
  ) {
    super('INVALID_REQUEST', message, options)
    this.status = status
    this.headers = headers
  }
}

export interface ErrorResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: object
}

/** The response of Stratalog's own API. */
export function apiErrorResponse(error: StratalogError): ErrorResponse {
  return { status: httpStatusOf(error), headers: errorHeaders(error), body: { error: apiErrorOf(error) } }
}

/**
 * The HTTP status for an error.
 * @param isPartial whether some records were written. The status is then never 413, because clients react to 413 by
 * resending all records in smaller requests.
 */
export function httpStatusOf(error: StratalogError, isPartial = false): number {
  if (error instanceof HttpError) return error.status
  if (error.code === 'MESSAGE_TOO_LARGE' && !isPartial) return 413
  if (error.code === 'VERSION_CONFLICT') return 412
  // Not 503: the broker is available, but the partition cannot change its leader now (or ever, with one replica).
  if (error.code === 'ELIGIBLE_LEADERS_NOT_AVAILABLE') return 409
  return HTTP_STATUS_BY_GRPC_STATUS[ERRORS[error.code].grpcStatus] ?? 500
}

export function errorHeaders(error: StratalogError): Readonly<Record<string, string>> {
  if (error.code === 'VERSION_CONFLICT')
    return etagHeader(error.metadata['currentVersion'] ?? 'absent', error.metadata['tagSuffix'] ?? '')
  if (error instanceof HttpError) return error.headers
  const status = httpStatusOf(error)
  if (status !== 429 && status !== 503) return {}
  // In whole seconds.
  return { 'retry-after': String(Math.max(1, Math.ceil(Number(error.metadata['throttleMs'] ?? 0) / 1000))) }
}

/** Converts an error to JSON. If it names a request field, that name is converted from snake case to camel case. */
export function apiErrorOf(error: StratalogError): ApiError {
  const { code, hint, retriable, topic, partition, metadata } = error
  const { field } = metadata
  const jsonField = field === undefined ? undefined : camelCase(field)
  const details = jsonField === undefined ? metadata : { ...metadata, field: jsonField }
  return {
    code,
    message:
      field === undefined || jsonField === undefined ? error.message : error.message.replaceAll(field, jsonField),
    hint,
    retriable,
    ...(topic === null ? {} : { topic }),
    ...(partition === null ? {} : { partition }),
    ...(Object.keys(details).length === 0 ? {} : { details }),
  }
}

function camelCase(name: string): string {
  return name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase())
}
