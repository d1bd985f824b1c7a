/** The requests to an Iceberg REST catalog that a writer needs. The caller retries. */
import { parseMetadata, type TableMetadata } from '@stratalog/iceberg'
import type { CatalogCommit } from '@stratalog/iceberg/write'
import { messageOf, StratalogError, shortText } from '@stratalog/proto'
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import type { CatalogOptions } from './catalog-options.ts'

export interface TableName {
  readonly namespace: readonly string[]
  readonly name: string
}

interface CatalogResponse {
  readonly status: number
  readonly body: Readonly<Record<string, unknown>>
}

const TIMEOUT_MS = 30_000
const NOT_FOUND = 404
const CONFLICT = 409
/** The second is the status of an expired token. */
const UNAUTHENTICATED = [401, 419]

export class CatalogClient {
  readonly #options: CatalogOptions
  readonly #url: string
  /** With the prefix; null until the catalog's configuration is read. */
  #base: string | null = null
  /** Between the levels of a namespace in a URL. */
  #separator = '%1F'
  #token: string | undefined

  constructor(options: CatalogOptions) {
    this.#options = options
    this.#url = versioned(options.url)
    this.#token = options.token
  }

  /** Returns null if there is no such table. Errors here and below: CATALOG_UNAVAILABLE, CATALOG_REQUEST_REJECTED. */
  async load(table: TableName, signal: AbortSignal): Promise<TableMetadata | null> {
    const url = await this.#tableUrl(table, signal)
    const { status, body } = await this.#call(url, null, signal, NOT_FOUND)
    return status === NOT_FOUND ? null : parseMetadata(JSON.stringify(body['metadata'] ?? null), url)
  }

  /** Creates the namespace if necessary. Returns the error of a conflict, as when the table exists. */
  async register(
    { namespace, name }: TableName,
    metadataLocation: string,
    signal: AbortSignal,
  ): Promise<StratalogError | null> {
    const base = await this.#baseUrl(signal)
    const create = async (levels: readonly string[]): Promise<StratalogError | null> => {
      if (levels.length === 0) return null
      const { status } = await this.#call(base + this.#namespacePath(levels), null, signal, NOT_FOUND)
      if (status !== NOT_FOUND) return null
      return (await create(levels.slice(0, -1))) ?? this.#change(`${base}/namespaces`, { namespace: levels }, signal)
    }
    const conflict = await create(namespace)
    if (conflict !== null) return conflict
    const request = { name, 'metadata-location': metadataLocation }
    return await this.#change(`${base}${this.#namespacePath(namespace)}/register`, request, signal)
  }

  /** Returns the error of a conflict, as when a requirement has failed. */
  async update(
    table: TableName,
    { requirements, updates }: CatalogCommit,
    signal: AbortSignal,
  ): Promise<StratalogError | null> {
    return await this.#change(await this.#tableUrl(table, signal), { identifier: table, requirements, updates }, signal)
  }

  async #change(url: string, body: object, signal: AbortSignal): Promise<StratalogError | null> {
    const response = await this.#call(url, body, signal, CONFLICT)
    return response.status === CONFLICT ? errorOf(url, response) : null
  }

  async #tableUrl({ namespace, name }: TableName, signal: AbortSignal): Promise<string> {
    return `${await this.#baseUrl(signal)}${this.#namespacePath(namespace)}/tables/${encodeURIComponent(name)}`
  }

  #namespacePath(levels: readonly string[]): string {
    return `/namespaces/${levels.map(encodeURIComponent).join(this.#separator)}`
  }

  async #baseUrl(signal: AbortSignal): Promise<string> {
    if (this.#base === null) {
      const { warehouse } = this.#options
      const query = warehouse === undefined ? '' : `?${new URLSearchParams({ warehouse })}`
      const { body } = await this.#call(`${this.#url}/config${query}`, null, signal)
      const config: Record<string, string> = { ...(body['defaults'] as object), ...(body['overrides'] as object) }
      // Nessie moves the branch from the path into the prefix. Another origin must not get the credentials.
      const path = (body['overrides'] as typeof config | undefined)?.['uri']?.replace(/^\w+:\/\/[^/]*/, '')
      const isAbove = path !== undefined && new URL(this.#url).pathname.startsWith(path.replace(/\/*$/, '/'))
      const url = isAbove && path.length > 1 ? versioned(new URL(this.#url).origin + path) : this.#url
      this.#base = config['prefix'] ? `${url}/${config['prefix']}` : url
      this.#separator = config['namespace-separator'] ?? this.#separator
    }
    return this.#base
  }

  /** @param body null for a GET request. */
  async #call(
    url: string,
    body: object | null,
    signal: AbortSignal,
    expectedStatus?: number,
  ): Promise<CatalogResponse> {
    const attempt = (): Promise<CatalogResponse> => {
      const headers = {
        'content-type': 'application/json',
        ...(this.#token && { authorization: `Bearer ${this.#token}` }),
      }
      return send(url, { headers, signal, ...(body && { method: 'POST', body: JSON.stringify(body) }) })
    }
    const hasCredential = this.#options.credential !== undefined
    let response = hasCredential && this.#token === undefined ? null : await attempt()
    if (response === null || (hasCredential && UNAUTHENTICATED.includes(response.status))) {
      this.#token = await this.#fetchToken(signal)
      response = await attempt()
    }
    if (response.status < 300 || response.status === expectedStatus) return response
    throw errorOf(url, response)
  }

  async #fetchToken(signal: AbortSignal): Promise<string> {
    const { credential = '', tokenUrl = `${this.#url}/oauth/tokens`, scope = 'catalog' } = this.#options
    const colon = credential.indexOf(':')
    const client = { client_id: credential.slice(0, colon), client_secret: credential.slice(colon + 1) }
    const body = new URLSearchParams({ grant_type: 'client_credentials', ...client, scope })
    const response = await send(tokenUrl, { method: 'POST', body, signal })
    const token = response.body['access_token']
    if (typeof token !== 'string') throw errorOf(tokenUrl, response)
    return token
  }
}

function versioned(url: string): string {
  return `${url.replace(/(\/v1)?\/*$/, '')}/v1`
}

/** A redirect is not followed, because it could take the credentials elsewhere. */
async function send(url: string, request: RequestInit & { readonly signal: AbortSignal }): Promise<CatalogResponse> {
  const timeout = AbortSignal.timeout(TIMEOUT_MS)
  try {
    const response = await fetch(url, {
      ...request,
      redirect: 'manual',
      signal: AbortSignal.any([request.signal, timeout]),
    })
    const text = await response.text()
    const isJson = text !== '' && response.headers.get('content-type')?.includes('json')
    const parsed = isJson ? parseVerbatim(text) : { error: text.trim() }
    return { status: response.status, body: isJsonObject(parsed) ? parsed : {} }
  } catch (error) {
    const reason = timeout.aborted ? `no response within ${TIMEOUT_MS} ms` : messageOf((error as Error).cause ?? error)
    throw new StratalogError('CATALOG_UNAVAILABLE', `the catalog at ${new URL(url).origin} is unavailable: ${reason}`)
  }
}

function errorOf(url: string, { status, body }: CatalogResponse): StratalogError {
  const { error, error_description: description } = body
  const detail = isJsonObject(error) ? error['message'] : (description ?? error)
  const message = `the catalog returned status ${status} for ${url}${detail ? `: ${shortText(String(detail), 500)}` : ''}`
  const hint = "Set the catalog's scope, which for Polaris is PRINCIPAL_ROLE:ALL."
  const code = status >= 500 || status === 429 ? 'CATALOG_UNAVAILABLE' : 'CATALOG_REQUEST_REJECTED'
  return new StratalogError(code, message, error === 'invalid_scope' ? { hint } : {})
}
