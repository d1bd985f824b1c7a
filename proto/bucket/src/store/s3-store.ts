/**
 * An object store on S3 or a compatible server. Each call makes one attempt; retrying-store.ts adds retries.
 *
 * The AWS SDK is loaded by the first request. It waits indefinitely for a stalled body, so each request has a watchdog
 * that aborts it when no bytes move. Uploads carry `Content-MD5`, the only checksum that all common servers verify.
 */
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import type { GetObjectCommandOutput, ListObjectsV2CommandOutput, S3Client } from '@aws-sdk/client-s3'
import { isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { displayUrl, type Environment, type S3Location } from './bucket-location.ts'
import type {
  ByteRange,
  GetOptions,
  ListedObject,
  ListOptions,
  ListPage,
  ObjectStore,
  PutOptions,
  RequestKind,
  RequestOptions,
} from './object-store.ts'
import { credentialsProvider } from './s3-credentials.ts'
import type { RequestStyle } from './s3-request-style.ts'
import {
  assertKey,
  assertPrefix,
  isValidKey,
  objectCorrupt,
  objectExists,
  objectNotFound,
  rangeExceedsObject,
  requestCancelled,
} from './store-errors.ts'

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
])
/** S3 passes on the throttling of KMS with status 400, and so do STS and some other stores. */
const THROTTLING_CODE = /Throttl|SlowDown|TooManyRequests|(Request|Bandwidth)LimitExceeded/
const TRANSIENT_STATUSES: ReadonlySet<number> = new Set([408, 409, 429])
/** Not Implemented and Insufficient Storage. */
const PERMANENT_SERVER_STATUSES: ReadonlySet<number> = new Set([501, 507])
/** Matches Node's codes for a failed TLS handshake, such as an untrusted certificate or a port without TLS. */
const TLS_ERROR = /CERT|^ERR_SSL|^ERR_TLS|^EPROTO$|^UNABLE_TO_/

const CREDENTIALS_HINT = 'Check the access key and the secret key.'
const REGION_HINT = "Set the bucket's region."
const HINTS: Readonly<Record<string, string>> = {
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
const VIRTUAL_HOST_HINT = 'With addressing=virtual-hosted, DNS must resolve the bucket as a subdomain of the endpoint.'
const ACCESS_HINT = 'Grant s3:ListBucket and s3:GetObject, and for writing s3:PutObject and s3:DeleteObject.'
/** A store does not report which condition of a policy has denied a write. */
const ENCRYPTION_HINTS: Readonly<Record<RequestStyle['encryption'], string>> = {
  none: 'If a policy requires encryption, set the URL parameter encryption (for tiered storage, remote.storage.encryption) to sse-s3 or sse-kms.',
  'sse-s3': 'Check that the policy allows encryption=sse-s3.',
  'sse-kms':
    'Also grant kms:GenerateDataKey, and check that the policy allows encryption=sse-kms with this kms.key.id.',
}

type Sdk = typeof import('@aws-sdk/client-s3')

export interface S3StoreOptions {
  /** A request is aborted after this many ms without progress. Default 20 s. */
  readonly stallTimeoutMs?: number | undefined
  /** The source of `env` credentials. Default: the process's environment. */
  readonly env?: Environment | undefined
}

/** The state of one request. */
interface Attempt {
  readonly sdk: Sdk
  readonly client: S3Client
  readonly abortSignal: AbortSignal
  /** Resets the watchdog. */
  readonly onProgress: () => void
}

const STALL_TIMEOUT_MS = 20_000
const UPLOAD_CHUNK_BYTES = 256 * 1024
/** Larger objects must be read in ranges. This bounds the memory that a wrong object can take. */
const WHOLE_OBJECT_BYTES_MAX = 512 * 1024 * 1024
const ENCRYPTION_HEADERS = { none: undefined, 'sse-s3': 'AES256', 'sse-kms': 'aws:kms' } as const
const PARTIAL_CONTENT = 206
const RANGE_NOT_SATISFIABLE = 416

export class S3Store implements ObjectStore {
  readonly url: string
  readonly #location: S3Location
  readonly #options: S3StoreOptions
  #connecting: Promise<Pick<Attempt, 'sdk' | 'client'>> | null = null

  constructor(location: S3Location, options: S3StoreOptions = {}) {
    this.url = displayUrl(location)
    this.#location = location
    this.#options = options
  }

  put(key: string, body: Buffer, options: PutOptions = {}): Promise<void> {
    assertKey(key)
    const { encryption, kmsKeyId, usesBucketKey } = this.#location
    const url = `${this.url}/${key}`
    return this.#request('put', key, options, async ({ sdk, client, abortSignal, onProgress }) => {
      const command = new sdk.PutObjectCommand({
        ...this.#addressOf(key),
        // A stream reports progress. The SDK also does not hash it for the signature, as it would a buffer.
        Body:
          body.length <= UPLOAD_CHUNK_BYTES ? body : Readable.from(chunksOf(body, onProgress), { objectMode: false }),
        ContentLength: body.length,
        ContentMD5: createHash('md5').update(body).digest('base64'),
        IfNoneMatch: options.ifAbsent === true ? '*' : undefined,
        ServerSideEncryption: ENCRYPTION_HEADERS[encryption],
        SSEKMSKeyId: kmsKeyId ?? undefined,
        BucketKeyEnabled: usesBucketKey || undefined,
      })
      const { ETag, ServerSideEncryption } = await client.send(command, { abortSignal })
      // A proxy or a web server may respond with status 200 and store nothing.
      if (!ETag) throw unavailable('put', url, 'the response has no ETag, so it is not from an S3 store')
      if (encryption !== 'none' && ServerSideEncryption !== ENCRYPTION_HEADERS[encryption]) {
        const message = `PUT ${url} failed: the store did not confirm encryption=${encryption}, so the object may be unencrypted`
        const hint = 'Configure server-side encryption in the store, or set encryption to none.'
        throw new StratalogError('BUCKET_REQUEST_REJECTED', message, { hint, metadata: { url } })
      }
    })
  }

  get(key: string, options: GetOptions = {}): Promise<Buffer> {
    assertKey(key)
    const { range } = options
    const url = `${this.url}/${key}`
    return this.#request('get', key, options, async (attempt) => {
      const { sdk, client, abortSignal } = attempt
      const header = range && `bytes=${range.start}-${range.start + range.length - 1}`
      const command = new sdk.GetObjectCommand({ ...this.#addressOf(key), Range: header })
      const response = await client.send(command, { abortSignal }).catch((error: unknown) => {
        throw range !== undefined && statusOf(error) === RANGE_NOT_SATISFIABLE ? rangeExceedsObject(url, range) : error
      })
      const body = response.Body as Readable
      const stopListening = whenAborted(abortSignal, () => void body.destroy(new Error('aborted')))
      try {
        if (range !== undefined) checkRange(url, range, response)
        return await readBody(url, body, range?.length ?? response.ContentLength ?? null, attempt.onProgress)
      } finally {
        stopListening()
        if (!body.readableEnded) body.destroy()
      }
    })
  }

  list(prefix: string, options: ListOptions = {}): Promise<ListPage> {
    assertPrefix(prefix)
    const { bucket, prefix: root } = this.#location
    return this.#request('list', prefix, options, async ({ sdk, client, abortSignal }) => {
      const command = new sdk.ListObjectsV2Command({
        Bucket: bucket,
        Prefix: root + prefix,
        Delimiter: options.isShallow === true ? '/' : undefined,
        ContinuationToken: options.token,
      })
      const page = listPageOf(await client.send(command, { abortSignal }), { root, prefix, token: options.token })
      if (page === null) throw unavailable('list', `${this.url}/${prefix}`, 'the response is not a complete S3 listing')
      return page
    })
  }

  async delete(key: string, options: RequestOptions = {}): Promise<void> {
    assertKey(key)
    try {
      await this.#request('delete', key, options, ({ sdk, client, abortSignal }) =>
        client.send(new sdk.DeleteObjectCommand(this.#addressOf(key)), { abortSignal }),
      )
    } catch (error) {
      if (!isStratalogError(error, 'OBJECT_NOT_FOUND')) throw error
    }
  }

  async close(): Promise<void> {
    const connection = await this.#connecting?.catch(() => null)
    connection?.client.destroy()
  }

  #addressOf(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#location.bucket, Key: this.#location.prefix + key }
  }

  async #request<Result>(
    kind: RequestKind,
    key: string,
    { signal }: RequestOptions,
    run: (attempt: Attempt) => Promise<Result>,
  ): Promise<Result> {
    this.#connecting ??= connect(this.#location, this.#options.env ?? process.env)
    const connection = await this.#connecting
    if (signal?.aborted) throw requestCancelled()
    const { stallTimeoutMs = STALL_TIMEOUT_MS } = this.#options
    const controller = new AbortController()
    const abort = (): void => controller.abort()
    const watchdog = setTimeout(abort, stallTimeoutMs)
    const stopListening = whenAborted(signal, abort)
    try {
      return await run({ ...connection, abortSignal: controller.signal, onProgress: () => void watchdog.refresh() })
    } catch (error) {
      const url = `${this.url}/${key}`
      if (signal?.aborted) throw requestCancelled()
      if (controller.signal.aborted) throw unavailable(kind, url, `no progress for ${stallTimeoutMs} ms`)
      // The store may have responded before the whole body was sent.
      controller.abort()
      throw isStratalogError(error) ? error : fromSdkError(error, kind, url, this.#location)
    } finally {
      clearTimeout(watchdog)
      stopListening()
    }
  }
}

async function connect(location: S3Location, env: Environment): Promise<Pick<Attempt, 'sdk' | 'client'>> {
  const sdk = await import('@aws-sdk/client-s3').catch((cause: unknown) => {
    const isMissing = /Cannot find (package|module) '@aws-sdk\/client-s3'/.test(messageOf(cause))
    const reason = isMissing ? 'is not installed' : `cannot be loaded: ${messageOf(cause).split('\n')[0]}`
    const message = `s3:// URLs need the package @aws-sdk/client-s3, which ${reason}`
    const hint = 'Install Stratalog with its optional dependencies, or install that package.'
    throw new StratalogError('INVALID_CONFIG', message, { cause, hint, metadata: { package: '@aws-sdk/client-s3' } })
  })
  const { endpoint, region, addressing } = location
  const credentials = credentialsProvider(location.credentials, env)
  const ignore = (): void => undefined
  const client = new sdk.S3Client({
    region,
    ...(endpoint === null ? {} : { endpoint }),
    forcePathStyle: addressing === 'auto' ? endpoint !== null : addressing === 'path',
    ...(credentials === null ? {} : { credentials }),
    maxAttempts: 1,
    // Several compatible stores reject the checksums that the SDK adds by default.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
    // The default, `auto` in some AWS profiles, would query the instance metadata service.
    defaultsMode: 'standard',
    requestHandler: { httpAgent: { maxSockets: 256 }, httpsAgent: { maxSockets: 256 } },
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
  })
  return { sdk, client }
}

function* chunksOf(body: Buffer, onProgress: () => void): Generator<Buffer> {
  for (let start = 0; start < body.length; start += UPLOAD_CHUNK_BYTES) {
    onProgress()
    yield body.subarray(start, start + UPLOAD_CHUNK_BYTES)
  }
}

/** Verifies that the response has the requested range, because a proxy or a store may ignore the header. */
function checkRange(
  url: string,
  range: ByteRange,
  { ContentRange, ContentLength, $metadata }: GetObjectCommandOutput,
): void {
  const [, first, last, total] = /^bytes (\d+)-(\d+)\/(\d+|\*)$/.exec(ContentRange ?? '') ?? []
  const start = first === undefined ? 0 : Number(first)
  const length = last === undefined ? ContentLength : Number(last) - start + 1
  if (range.length < Number(total) && $metadata.httpStatusCode !== PARTIAL_CONTENT) {
    // Such a server is no object store. That of rclone also deletes an object if a PUT of its key is interrupted.
    const message = `GET ${url} returns a range with status ${$metadata.httpStatusCode} instead of ${PARTIAL_CONTENT}`
    throw new StratalogError('BUCKET_REQUEST_REJECTED', message, { hint: 'This store is not supported.' })
  }
  if (start === range.start && length === range.length) return
  const objectBytes = Number(ContentRange === undefined ? ContentLength : total)
  if (start === range.start && objectBytes < range.start + range.length) throw rangeExceedsObject(url, range)
  throw unavailable('get', url, `the response does not have the requested ${range.length} bytes from ${range.start}`)
}

/** @param length the expected number of bytes; null if unknown. */
async function readBody(url: string, body: Readable, length: number | null, onProgress: () => void): Promise<Buffer> {
  const tooLarge = (): StratalogError => objectCorrupt(url, `it is larger than ${WHOLE_OBJECT_BYTES_MAX} bytes`)
  if ((length ?? 0) > WHOLE_OBJECT_BYTES_MAX) throw tooLarge()
  const buffer = length === null ? null : Buffer.allocUnsafeSlow(length)
  const chunks: Buffer[] = []
  let receivedBytes = 0
  for await (const chunk of body as AsyncIterable<Buffer>) {
    onProgress()
    if (receivedBytes + chunk.length > WHOLE_OBJECT_BYTES_MAX) throw tooLarge()
    if (buffer === null) chunks.push(chunk)
    else if (receivedBytes < buffer.length) chunk.copy(buffer, receivedBytes)
    receivedBytes += chunk.length
  }
  if (buffer === null) return Buffer.concat(chunks)
  if (receivedBytes !== buffer.length) throw unavailable('get', url, `the body has ${receivedBytes} of ${length} bytes`)
  return buffer
}

function unavailable(kind: RequestKind, url: string, reason: string): StratalogError {
  return new StratalogError('BUCKET_UNAVAILABLE', `${kind.toUpperCase()} ${url} failed: ${reason}`, {
    metadata: { url },
  })
}

function statusOf(error: unknown): number | null {
  return (error as SdkError | null)?.$metadata?.httpStatusCode ?? null
}

/**
 * Only NoSuchKey means that an object is missing; a 403 or a bare 404 does not.
 * @param url the object or prefix of the request.
 */
function fromSdkError(cause: unknown, kind: RequestKind, url: string, style: RequestStyle): StratalogError {
  const { name = 'Error', code } = (cause ?? {}) as SdkError
  const status = statusOf(cause)
  if (name === 'NoSuchKey' && status === NOT_FOUND && (kind === 'get' || kind === 'delete')) return objectNotFound(url)
  if (status === PRECONDITION_FAILED && kind === 'put') return objectExists(url)
  const storeCode = status === null ? (code ?? name) : name
  const detail = messageOf(cause).split('\n')[0]!.slice(0, 300)
  const origin = status === null ? storeCode : `${storeCode} (HTTP ${status})`
  const hint = hintOf(storeCode, kind, style)
  const metadata = { url, storeCode, ...(status !== null && { status: String(status) }) }
  return new StratalogError(
    isTransient(storeCode, status) ? 'BUCKET_UNAVAILABLE' : 'BUCKET_REQUEST_REJECTED',
    `${kind.toUpperCase()} ${url} failed: ${origin}${detail === '' ? '' : `: ${detail}`}`,
    { cause, metadata, ...(hint === undefined ? {} : { hint }) },
  )
}

function hintOf(storeCode: string, kind: RequestKind, { addressing, encryption }: RequestStyle): string | undefined {
  if (TLS_ERROR.test(storeCode)) return TLS_HINT
  if (storeCode === 'ENOTFOUND' && addressing === 'virtual-hosted') return VIRTUAL_HOST_HINT
  if (storeCode !== 'AccessDenied') return HINTS[storeCode]
  if (kind === 'put') return `${ACCESS_HINT} ${ENCRYPTION_HINTS[encryption]}`
  return kind === 'get' ? `${ACCESS_HINT} Objects with SSE-KMS also need kms:Decrypt.` : ACCESS_HINT
}

function isTransient(storeCode: string, status: number | null): boolean {
  if (status === null) return storeCode !== 'CredentialsProviderError' && !TLS_ERROR.test(storeCode)
  if (TRANSIENT_CODES.has(storeCode) || THROTTLING_CODE.test(storeCode) || TRANSIENT_STATUSES.has(status)) return true
  // A response with status 200 can have an error or invalid XML in its body.
  return status < 300 || (status >= 500 && !PERMANENT_SERVER_STATUSES.has(status))
}

/**
 * Validates a response to ListObjectsV2, because an incomplete one must not pass for an empty or a final page.
 * Returns null if the response is incomplete. Omits keys that no request could address, such as the directory markers
 * of other tools, which end in `/`.
 * @param request `root` is the store's prefix in the bucket, and `prefix` is relative to it.
 */
function listPageOf(
  response: ListObjectsV2CommandOutput,
  { root, prefix, token }: { readonly root: string; readonly prefix: string; readonly token: string | undefined },
): ListPage | null {
  const { IsTruncated, NextContinuationToken, Contents = [], CommonPrefixes = [] } = response
  if (IsTruncated === undefined) return null
  if (IsTruncated && (!NextContinuationToken || NextContinuationToken === token)) return null
  const isAddressable = (key: string): boolean => key.startsWith(root + prefix) && isValidKey(key.slice(root.length))
  const objects: ListedObject[] = []
  for (const { Key, Size, LastModified } of Contents) {
    // Sweeps delete by age, so a missing time has no safe default.
    if (Key === undefined || Size === undefined || LastModified === undefined) return null
    if (isAddressable(Key))
      objects.push({ key: Key.slice(root.length), bytes: Size, modifiedMs: LastModified.getTime() })
  }
  const directories: string[] = []
  for (const { Prefix } of CommonPrefixes) {
    if (Prefix === undefined) return null
    if (isAddressable(Prefix.slice(0, -1))) directories.push(Prefix.slice(root.length))
  }
  return { objects, directories, nextToken: IsTruncated ? NextContinuationToken! : null }
}
