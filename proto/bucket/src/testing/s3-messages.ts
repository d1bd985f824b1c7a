/** The part of the S3 protocol that the test server speaks: requests in both addressing styles, and responses. */
import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { RequestKind } from '../store/object-store.ts'
import type { StoredObject } from './memory-store.ts'

export interface S3Request {
  readonly kind: RequestKind
  readonly bucket: string
  /** The whole key in the bucket; for a LIST, its prefix. */
  readonly key: string
  /** The `Range` header. */
  readonly range: string | null
  /** The access key id of the signature. */
  readonly accessKeyId: string | null
  readonly sessionToken: string | null
  readonly contentMd5: string | null
  readonly ifNoneMatch: string | null
  /** Whether the request was sent to `BUCKET.localhost`. */
  readonly isVirtualHosted: boolean
  /** The `x-amz-server-side-encryption` header. */
  readonly encryption: string | null
  readonly kmsKeyId: string | null
  readonly usesBucketKey: boolean
  readonly query: URLSearchParams
}

export interface S3Response {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Buffer
}

const ENCRYPTION_HEADER = 'x-amz-server-side-encryption'

export const NO_CONTENT: S3Response = { status: 204, headers: {}, body: Buffer.alloc(0) }

/** Returns null for an operation that the server does not support. */
export function parseRequest({ method, url, headers }: IncomingMessage): S3Request | null {
  const { pathname, searchParams: query } = new URL(url!, 'http://127.0.0.1')
  const subdomain = /^(.+)\.localhost:/.exec(headers.host ?? '')?.[1]
  const path = subdomain === undefined ? pathname : `/${subdomain}${pathname}`
  const [, bucket = '', ...segments] = path.split('/').map(decodeURIComponent)
  const key = segments.join('/')
  const isList = method === 'GET' && key === '' && query.get('list-type') === '2'
  const kind = isList
    ? 'list'
    : (['put', 'get', 'delete'] as const).find((each) => each.toUpperCase() === method?.replace('HEAD', 'GET'))
  if (kind === undefined || (key === '' && !isList)) return null
  return {
    kind,
    bucket,
    key: isList ? (query.get('prefix') ?? '') : key,
    range: headers.range ?? null,
    accessKeyId: /Credential=([^/]+)\//.exec(headers.authorization ?? '')?.[1] ?? null,
    sessionToken: headers['x-amz-security-token']?.toString() ?? null,
    contentMd5: headers['content-md5']?.toString() ?? null,
    ifNoneMatch: headers['if-none-match']?.toString() ?? null,
    isVirtualHosted: subdomain !== undefined,
    encryption: headers[ENCRYPTION_HEADER]?.toString() ?? null,
    kmsKeyId: headers[`${ENCRYPTION_HEADER}-aws-kms-key-id`]?.toString() ?? null,
    usesBucketKey: headers[`${ENCRYPTION_HEADER}-bucket-key-enabled`] === 'true',
    query,
  }
}

export function errorResponse(status: number, code: string, message: string): S3Response {
  return xmlResponse(status, `<Error>${element('Code', code)}${element('Message', message)}</Error>`)
}

/** Returns the error for a body without its `Content-MD5`, or null. Unlike S3, the server requires the header. */
export function digestError({ contentMd5 }: S3Request, body: Buffer): S3Response | null {
  if (contentMd5 === null) return errorResponse(400, 'InvalidRequest', 'Content-MD5 is missing.')
  if (contentMd5 === createHash('md5').update(body).digest('base64')) return null
  return errorResponse(400, 'BadDigest', 'Content-MD5 does not match the body.')
}

export function storedResponse({ contentMd5, encryption }: S3Request): S3Response {
  if (contentMd5 === null) return { ...NO_CONTENT, status: 200 }
  const digest = Buffer.from(contentMd5, 'base64')
  // With SSE-KMS, an ETag is not the MD5 digest.
  const etag = `"${(encryption === 'aws:kms' ? digest.reverse() : digest).toString('hex')}"`
  return {
    ...NO_CONTENT,
    status: 200,
    headers: { etag, ...(encryption !== null && { [ENCRYPTION_HEADER]: encryption }) },
  }
}

export function objectResponse(object: StoredObject | undefined, range: string | null): S3Response {
  if (object === undefined) return errorResponse(404, 'NoSuchKey', 'The key does not exist.')
  const { body } = object
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(range ?? '') ?? []
  if (first === undefined) return { status: 200, headers: {}, body }
  const start = Number(first)
  if (start >= body.length) return errorResponse(416, 'InvalidRange', 'The range is not satisfiable.')
  const end = last === '' ? body.length : Math.min(body.length, Number(last) + 1)
  const headers = { 'content-range': `bytes ${start}-${end - 1}/${body.length}` }
  return { status: 206, headers, body: body.subarray(start, end) }
}

/** Responds to ListObjectsV2. */
export function listResponse(
  objects: ReadonlyMap<string, StoredObject>,
  { key: prefix, query }: S3Request,
  { pageKeysMax, isDescending }: { readonly pageKeysMax: number; readonly isDescending: boolean },
): S3Response {
  const directories = new Set<string>()
  const keys: string[] = []
  for (const key of objects.keys()) {
    if (!key.startsWith(prefix)) continue
    const slash = query.has('delimiter') ? key.indexOf('/', prefix.length) : -1
    if (slash === -1) keys.push(key)
    else directories.add(key.slice(0, slash + 1))
  }
  const after = Buffer.from(query.get('continuation-token') ?? '', 'base64').toString()
  const names = [...keys, ...directories].sort()
  const remaining = isDescending
    ? names.reverse().filter((name) => after === '' || name < after)
    : names.filter((name) => name > after)
  const page = remaining.slice(0, pageKeysMax)
  const isTruncated = remaining.length > page.length
  const parts = [
    element('Prefix', prefix),
    element('KeyCount', page.length),
    element('IsTruncated', String(isTruncated)),
    isTruncated ? element('NextContinuationToken', Buffer.from(page.at(-1)!).toString('base64')) : '',
    ...page.map((name) =>
      directories.has(name)
        ? `<CommonPrefixes>${element('Prefix', name)}</CommonPrefixes>`
        : contentsOf(name, objects.get(name)!),
    ),
  ]
  return xmlResponse(200, `<ListBucketResult>${parts.join('')}</ListBucketResult>`)
}

function contentsOf(key: string, { body, modifiedMs }: StoredObject): string {
  const modified = element('LastModified', new Date(modifiedMs).toISOString())
  return `<Contents>${element('Key', key)}${modified}${element('Size', body.length)}</Contents>`
}

function element(name: string, value: string | number): string {
  const text = String(value).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
  return `<${name}>${text}</${name}>`
}

function xmlResponse(status: number, xml: string): S3Response {
  const body = Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>\n${xml}`)
  return { status, headers: { 'content-type': 'application/xml' }, body }
}
