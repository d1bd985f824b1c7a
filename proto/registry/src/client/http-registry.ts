/** Connects to a schema registry by URL: Confluent's, a compatible one, or that of a Stratalog cluster. */
import type { IncomingMessage } from 'node:http'
import type { ConnectionOptions } from 'node:tls'
import { checkOptions, messageOf, type OptionNames, StratalogError, shortText } from '@stratalog/proto'
import { httpStatusOfCode, registryError } from '../registry-error.ts'
import { SchemaRegistryClient } from './registry-client.ts'
import { invalidRegistryOption, retryRequest } from './retry-request.ts'
import type { RegistryRequest } from './transport.ts'

/** Plain data, so that it can be passed to a worker thread. It contains secrets. */
export interface SchemaRegistryOptions {
  /**
   * The registry's `http:` or `https:` URL, or several of one registry, separated by commas. A URL may contain a user
   * name and password, as `https://USER:PASSWORD@HOST`.
   */
  readonly url: string
  /** Credentials for basic authentication, or a bearer token. */
  readonly auth?: { readonly user: string; readonly password: string } | { readonly token: string } | undefined
  readonly tls?: RegistryTlsOptions | undefined
}

/** For an `https:` URL. Each is PEM text, or the bytes of a PEM file. */
export interface RegistryTlsOptions {
  /** The CA certificates that verify the registry. Default: Node's. */
  readonly ca?: string | Uint8Array | undefined
  /** The client certificate, and its private key without a passphrase. */
  readonly cert?: string | Uint8Array | undefined
  readonly key?: string | Uint8Array | undefined
}

interface Endpoint {
  /** Without credentials or a trailing slash. */
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
}

const OPTION_NAMES: OptionNames<SchemaRegistryOptions> = { url: true, auth: true, tls: true }
const TLS_OPTION_NAMES: OptionNames<RegistryTlsOptions> = { ca: true, cert: true, key: true }
const MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json'
const TIMEOUT_MS = 30_000
/** After this time without a response, the request is retried at the next URL. */
const ATTEMPT_TIMEOUT_MS = 15_000
const STATUS_HINTS: Readonly<Record<number, string>> = {
  401: "Check the registry's user name and password, or its token.",
  403: 'Grant this user access to the subject in that registry.',
  404: 'Check that the URL is that of a schema registry, including its path.',
}
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024

/**
 * Returns a client that connects on first use, and needs no closing. Errors: INVALID_CONFIG.
 * @param defaultTimeoutMs the timeout of calls that do not specify one.
 */
export function connectSchemaRegistry(
  urlOrOptions: string | SchemaRegistryOptions,
  defaultTimeoutMs: number = TIMEOUT_MS,
): SchemaRegistryClient {
  const options = typeof urlOrOptions === 'string' ? { url: urlOrOptions } : urlOrOptions
  checkOptions('a schema registry', options, OPTION_NAMES)
  return connectWithTls(options, { ...checkedPems(options.tls ?? {}), allowPartialTrustChain: true }, defaultTimeoutMs)
}

/** Like {@link connectSchemaRegistry}, but with any of Node's TLS options. */
export function connectWithTls(
  options: SchemaRegistryOptions,
  tls: ConnectionOptions,
  defaultTimeoutMs: number = TIMEOUT_MS,
): SchemaRegistryClient {
  const endpoints = String(options.url)
    .split(',')
    .map((url) => endpointOf(url.trim(), options))
  let preferredIndex = 0
  return new SchemaRegistryClient(
    async (request, { signal, timeoutMs = defaultTimeoutMs }) =>
      await retryRequest(request, { signal, timeoutMs }, async (remainingMs) => {
        const index = preferredIndex
        const endpoint = endpoints[index]!
        const timeout = AbortSignal.timeout(Math.min(remainingMs, ATTEMPT_TIMEOUT_MS))
        try {
          return await send(endpoint, tls, request, signal === undefined ? timeout : AbortSignal.any([signal, timeout]))
        } catch (cause) {
          const error = cause instanceof StratalogError ? cause : connectionError(endpoint, cause, timeout.aborted)
          // Concurrent requests that fail at one URL advance by only one.
          const hasFailed = error.retriable && signal?.aborted !== true
          if (hasFailed && preferredIndex === index) preferredIndex = (index + 1) % endpoints.length
          throw error
        }
      }),
  )
}

function endpointOf(text: string, { url: allUrls, auth, tls }: SchemaRegistryOptions): Endpoint {
  const url = URL.parse(text)
  if (
    url === null ||
    !/^https?:$/.test(url.protocol) ||
    url.search !== '' ||
    url.hash !== '' ||
    url.pathname.includes('@')
  ) {
    const expected = 'an http: or https: URL without a query'
    // A password that contains a delimiter cannot be told from the rest of the URL, so none of it is shown.
    throw String(allUrls).includes('@')
      ? invalidRegistryOption('url', 'invalid', `${expected}, with its user name and password percent-encoded`)
      : invalidRegistryOption('url', text.replace(/([?#]).*/s, '$1(hidden)'), expected)
  }
  const base = `${url.origin}${url.pathname.replace(/\/+$/, '')}`
  if (tls !== undefined && url.protocol === 'http:')
    throw invalidRegistryOption('url', base, 'an https: URL if tls is set')
  if (url.username === '')
    return { url: base, headers: auth === undefined ? {} : { authorization: authorizationOf(auth) } }
  if (auth !== undefined) throw invalidRegistryOption('url', base, 'a URL without credentials if auth is set')
  const [user = '', password = ''] = [url.username, url.password].map(percentDecoded)
  return { url: base, headers: { authorization: authorizationOf({ user, password }) } }
}

function checkedPems(tls: RegistryTlsOptions): Record<string, Buffer> {
  checkOptions('tls of a schema registry', tls, TLS_OPTION_NAMES)
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw invalidRegistryOption('tls', 'incomplete', 'given both cert and key')
  const pems: Record<string, Buffer> = {}
  for (const [name, pem] of Object.entries(tls).filter(([, value]) => value !== undefined)) {
    pems[name] = Buffer.from(pem instanceof Uint8Array ? pem : String(pem))
    if (!pems[name].includes('-----BEGIN'))
      throw invalidRegistryOption(`tls.${name}`, 'invalid', "PEM text, not a file's path")
  }
  return pems
}

/** A `%` that begins no escape stands for itself. */
function percentDecoded(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll('%', ''), 'hex').toString())
}

function authorizationOf(auth: NonNullable<SchemaRegistryOptions['auth']>): string {
  const { user, password, token, ...others } = auth as Record<string, unknown>
  if (Object.keys(others).length === 0) {
    if (typeof token === 'string' && /^[!-~]+$/.test(token) && user === undefined) return `Bearer ${token}`
    const isBasic = typeof user === 'string' && typeof password === 'string' && token === undefined
    if (isBasic) return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
  }
  throw invalidRegistryOption('auth', 'invalid', 'an object with a user and a password, or with a token')
}

async function send(
  endpoint: Endpoint,
  tls: ConnectionOptions,
  { method, path, body }: RegistryRequest,
  signal: AbortSignal,
): Promise<string> {
  const { request } = endpoint.url.startsWith('https:') ? await import('node:https') : await import('node:http')
  const headers = {
    accept: `${MEDIA_TYPE}, application/json`,
    ...(body === '' ? {} : { 'content-type': MEDIA_TYPE }),
    ...endpoint.headers,
  }
  // The path is passed separately, because parsing it as a URL would resolve a subject named "." or "..".
  const { origin } = new URL(endpoint.url)
  const options = { ...tls, method, path: endpoint.url.slice(origin.length) + path, headers, signal }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(origin, options, resolve).on('error', reject).end(body)
  })
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response) {
    bytes += chunk.length
    if (bytes > RESPONSE_BYTES_MAX)
      throw registryError(413, `the response of ${endpoint.url} exceeds ${RESPONSE_BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  const text = Buffer.concat(chunks).toString()
  const { statusCode = 0 } = response
  if (statusCode >= 200 && statusCode < 300) return text
  throw responseError(endpoint, statusCode, text)
}

function responseError({ url }: Endpoint, status: number, text: string): StratalogError {
  let body: { error_code?: unknown; message?: unknown } | null = null
  try {
    body = JSON.parse(text)
  } catch {
    // A proxy's error page is reported as text.
  }
  const code = Number(body?.error_code)
  const message = shortText(typeof body?.message === 'string' ? body.message : text.trim(), 4000)
  const isApiCode = httpStatusOfCode(code) === status && (code >= 1000 || status === 409)
  if (isApiCode && status !== 401 && status !== 403) return registryError(code, message)
  return registryError(
    status,
    `the schema registry ${url} responded with status ${status}: ${shortText(message, 300)}`,
    STATUS_HINTS[status],
  )
}

function connectionError({ url }: Endpoint, cause: unknown, hasTimedOut: boolean): StratalogError {
  const code = String((cause as { code?: unknown }).code)
  const text = `the schema registry ${url} cannot be reached: ${hasTimedOut ? 'it did not respond in time' : messageOf(cause) || code}`
  if (!/CERT|ISSUER|SIGNATURE/.test(code)) return new StratalogError('SCHEMA_REGISTRY_UNAVAILABLE', text, { cause })
  return new StratalogError('SCHEMA_REQUEST_REJECTED', text, {
    cause,
    hint: "Check the registry's CA and host name, and the client certificate.",
  })
}
