/** The error bodies of the Iceberg REST catalog. Clients choose their exception by the status and by `type`. */
import type { ErrorName, StratalogError } from '@stratalog/proto'
import { type ErrorResponse, errorHeaders, HttpError, httpStatusOf } from '../http/error-response.ts'

/** An error with its own `type`. */
export class CatalogError extends HttpError {
  readonly type: string

  constructor(status: number, type: string, message: string) {
    super(status, message)
    this.type = type
  }
}

const STATUS_AND_TYPE_BY_CODE: Readonly<Partial<Record<ErrorName, readonly [number, string]>>> = {
  UNKNOWN_TOPIC_OR_PARTITION: [404, 'NoSuchTableException'],
  TABLE_NOT_FOUND: [404, 'NoSuchTableException'],
  // Not 404, for which engines replace the message, and not 409, which means that a table already exists.
  TABLE_MISMATCH: [422, 'ValidationException'],
  // These concern the broker's access to the storage, not the client's request.
  BUCKET_REQUEST_REJECTED: [500, 'ServiceFailureException'],
  OBJECT_NOT_FOUND: [503, 'ServiceUnavailableException'],
  INVALID_CONFIG: [500, 'ServiceFailureException'],
}

const TYPE_BY_STATUS: Readonly<Record<number, string>> = {
  401: 'NotAuthorizedException',
  403: 'ForbiddenException',
  404: 'NotFoundException',
  429: 'SlowDownException',
  503: 'ServiceUnavailableException',
}

export function catalogErrorResponse(error: StratalogError): ErrorResponse {
  const [status = httpStatusOf(error), type] = STATUS_AND_TYPE_BY_CODE[error.code] ?? []
  const fallbackType = TYPE_BY_STATUS[status] ?? (status < 500 ? 'BadRequestException' : 'ServiceFailureException')
  // The format has no member for a hint. That of an HttpError is only the general one of INVALID_REQUEST.
  const message = error instanceof HttpError ? error.message : `${error.message.replace(/\.$/, '')}. ${error.hint}`
  const body = { message, type: error instanceof CatalogError ? error.type : (type ?? fallbackType), code: status }
  return { status, headers: errorHeaders(error), body: { error: body } }
}

/** The format of RFC 6749, for the token endpoint. */
export function oauthErrorResponse(error: StratalogError): ErrorResponse {
  const status = httpStatusOf(error)
  const usualCode = status === 401 ? 'invalid_client' : 'invalid_request'
  const body = { error: error instanceof CatalogError ? error.type : usualCode, error_description: error.message }
  return { status, headers: errorHeaders(error), body }
}
