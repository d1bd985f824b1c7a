/** Serves the Confluent Schema Registry API over HTTP, at the root of the client port and with that API's error format. */
import type { StratalogError } from '@stratalog/proto'
import { httpStatusOfCode, registryCodeOf } from '@stratalog/registry/client'
import { loadModule } from '../../runtime/load-module.ts'
import { assertAuthorized } from '../../service/request-context.ts'
import { assertBrowserAllowed } from './browser-restrictions.ts'
import type { CallPipeline, HttpServerOptions } from './call-pipeline.ts'
import { type ErrorResponse, errorHeaders, HttpError, httpStatusOf } from './error-response.ts'
import type { HttpCall } from './http-call.ts'

/** Includes the parts of the API that are not supported, so that their clients get a clear error. */
const REGISTRY_PATH =
  /^\/+(?:subjects|schemas|compatibility|config|mode|contexts|associations|exporters|dek-registry|v1\/metadata)(?:\/|$)/
const MEDIA_TYPES = [
  'application/vnd.schemaregistry.v1+json',
  'application/vnd.schemaregistry+json',
  'application/json',
]
const REQUEST_MEDIA_TYPES = [...MEDIA_TYPES, 'application/octet-stream']

/** The root belongs to the console, unless the client asks for JSON and not for HTML. */
export function isRegistryRequest({ path, request }: HttpCall): boolean {
  const { accept = '' } = request.headers
  if (request.method === 'OPTIONS') return false
  return path === '/' ? accept.includes('json') && !accept.includes('html') : REGISTRY_PATH.test(path)
}

export async function serveRegistry(call: HttpCall, pipeline: CallPipeline, options: HttpServerOptions): Promise<void> {
  const { method = '', url = '', headers } = call.request
  const mediaType = responseTypeOf(headers.accept)
  call.errorFormat = (error) => errorResponse(error, mediaType ?? MEDIA_TYPES[0]!)
  const { findRoute } = await loadModule(() => import('../registry/registry-router.ts'))
  const route = findRoute(method === 'HEAD' ? 'GET' : method, url)
  const operation = { id: route.id, method: route.method, area: 'schemas', isPublic: false }
  await pipeline.begin(call, operation)
  assertBrowserAllowed(call, operation, options)
  if (mediaType === null) throw new HttpError(406, `HTTP 406 Not Acceptable: responses are ${MEDIA_TYPES.join(' or ')}`)
  const hasBody = method === 'POST' || method === 'PUT'
  if (hasBody) assertRequestType(headers['content-type'])
  const body = hasBody ? await readBodyText(call) : ''
  assertAuthorized(call)
  const response = await pipeline.withoutStallTimeout(call, () => route.serve(options.services, call, body))
  call.send(200, { 'content-type': mediaType }, response)
}

/** Like Confluent's registry, accepts UTF-16 as well as UTF-8. */
async function readBodyText(call: HttpCall): Promise<string> {
  const charset = /;\s*charset="?(utf-16(?:le|be)?)\b/i.exec(call.request.headers['content-type'] ?? '')?.[1]
  if (charset === undefined) return await call.readText()
  const bytes = await call.readJsonBytes()
  // JSON begins with an ASCII character or a byte order mark, and either reveals the byte order.
  const isBigEndian = bytes[0] === 0 || bytes[0] === 0xfe
  try {
    return new TextDecoder(isBigEndian ? 'utf-16be' : 'utf-16le', { fatal: true }).decode(bytes)
  } catch {
    throw new HttpError(400, `The request body is not valid ${charset}`)
  }
}

/** Returns the acceptable media type with the highest quality; null if there is none. */
function responseTypeOf(accept: string | undefined): string | null {
  if (accept === undefined || accept.trim() === '') return MEDIA_TYPES[0]!
  const ranges = accept.split(',').map((range) => {
    const name = mediaTypeOf(range)
    const isWildcard = name.startsWith('*/') || name === '*' || name === 'application/*'
    return { type: isWildcard ? MEDIA_TYPES[0]! : name, quality: Number(/;\s*q=([\d.]+)/.exec(range)?.[1] ?? 1) }
  })
  const acceptable = ranges.filter(({ type, quality }) => quality > 0 && MEDIA_TYPES.includes(type))
  return acceptable.sort((a, b) => b.quality - a.quality)[0]?.type ?? null
}

/** `curl -d` declares a form although it sends JSON. That is accepted here, as in the rest of the HTTP API. */
function assertRequestType(contentType: string | undefined): void {
  const type = mediaTypeOf(contentType ?? '')
  if (type === '' || type === 'application/x-www-form-urlencoded' || REQUEST_MEDIA_TYPES.includes(type)) return
  throw new HttpError(415, `HTTP 415 Unsupported Media Type: use one of ${REQUEST_MEDIA_TYPES.join(', ')}`)
}

function mediaTypeOf(header: string): string {
  return header.replace(/;.*/s, '').trim().toLowerCase()
}

function errorResponse(error: StratalogError, mediaType: string): ErrorResponse {
  const status = httpStatusOf(error)
  const code = registryCodeOf(error) ?? (status === 403 ? 40301 : status)
  const headers = { ...errorHeaders(error), 'content-type': mediaType }
  return { status: httpStatusOfCode(code), headers, body: { error_code: code, message: error.message } }
}
