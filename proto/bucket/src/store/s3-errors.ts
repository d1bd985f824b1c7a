/** Classifies the errors of the AWS SDK. Only NoSuchKey means that an object is missing; a 403 or a bare 404 does not. */
import { messageOf, StratalogError } from '@stratalog/proto'
import type { RequestKind } from './object-store.ts'
import { objectExists, objectNotFound } from './store-errors.ts'

/** The fields of an SDK error, or of a system error that it passes on. */
interface SdkError {
  readonly name?: string
  readonly code?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
}

const NOT_FOUND = 404
const PRECONDITION_FAILED = 412
/** Errors with a 4xx status after which the same request may succeed. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'BadDigest',
  'IncompleteBody',
  'OperationAborted',
  'RequestTimeout',
  'SlowDown',
])
const TRANSIENT_STATUSES: ReadonlySet<number> = new Set([408, 409, 429])
/** Not Implemented and Insufficient Storage. */
const PERMANENT_SERVER_STATUSES: ReadonlySet<number> = new Set([501, 507])
/** Matches Node's codes for a failed TLS handshake, such as an untrusted certificate or a port without TLS. */
const TLS_ERROR = /CERT|^ERR_SSL|^ERR_TLS|^EPROTO$|^UNABLE_TO_/

const CREDENTIALS_HINT = 'Check the access key and the secret key.'
const REGION_HINT = "Set the bucket's region."
const HINTS: Readonly<Record<string, string>> = {
  AccessDenied: 'Grant s3:ListBucket and s3:GetObject, and for writing s3:PutObject and s3:DeleteObject.',
  AuthorizationHeaderMalformed: REGION_HINT,
  CredentialsProviderError: 'Configure an AWS profile or role, or choose another source of credentials.',
  ExpiredToken: 'Renew the session token.',
  InvalidAccessKeyId: CREDENTIALS_HINT,
  NoSuchBucket: 'Create the bucket, or check its name and the endpoint.',
  PermanentRedirect: REGION_HINT,
  RequestTimeTooSkewed: "Synchronize this host's clock.",
  SignatureDoesNotMatch: CREDENTIALS_HINT,
}
const TLS_HINT = "Check the endpoint's scheme. To trust a private CA, set NODE_EXTRA_CA_CERTS to its certificate."

export function statusOf(error: unknown): number | null {
  return (error as SdkError | null)?.$metadata?.httpStatusCode ?? null
}

/** @param url the object or prefix of the request. */
export function fromSdkError(cause: unknown, kind: RequestKind, url: string): StratalogError {
  const { name = 'Error', code } = (cause ?? {}) as SdkError
  const status = statusOf(cause)
  if (name === 'NoSuchKey' && status === NOT_FOUND && (kind === 'get' || kind === 'delete')) return objectNotFound(url)
  if (status === PRECONDITION_FAILED && kind === 'put') return objectExists(url)
  const storeCode = status === null ? (code ?? name) : name
  const detail = messageOf(cause).split('\n')[0]!.slice(0, 300)
  const origin = status === null ? storeCode : `${storeCode} (HTTP ${status})`
  const hint = TLS_ERROR.test(storeCode) ? TLS_HINT : HINTS[storeCode]
  const metadata = { url, storeCode, ...(status !== null && { status: String(status) }) }
  return new StratalogError(
    isTransient(storeCode, status) ? 'BUCKET_UNAVAILABLE' : 'BUCKET_REQUEST_REJECTED',
    `${kind.toUpperCase()} ${url} failed: ${origin}${detail === '' ? '' : `: ${detail}`}`,
    { cause, metadata, ...(hint === undefined ? {} : { hint }) },
  )
}

function isTransient(storeCode: string, status: number | null): boolean {
  if (status === null) return storeCode !== 'CredentialsProviderError' && !TLS_ERROR.test(storeCode)
  if (TRANSIENT_CODES.has(storeCode) || TRANSIENT_STATUSES.has(status)) return true
  // A response with status 200 can have an error or invalid XML in its body.
  return status < 300 || (status >= 500 && !PERMANENT_SERVER_STATUSES.has(status))
}
