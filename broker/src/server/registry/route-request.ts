/** The path parameters, query and body of a registry request. Each is validated when a route reads it. */
import { messageOf, shortText } from '@stratalog/proto'
import { registryError, SUBJECT_CHARS_MAX } from '@stratalog/registry'
import { INT32_MAX, isPositiveInt32 } from '@stratalog/registry/state'
import type { VersionSelector } from '../../service/schemas/registry-parts.ts'
import type { Liveness } from '../../service/schemas/registry-reads.ts'
import { checkJsonEntries } from '../request-json.ts'

/** The prefix that qualifies a subject with the default context, the only one. */
const DEFAULT_CONTEXT = ':.:'
const ANY_CONTEXT = ':*:'
const GUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/

export class RouteRequest {
  readonly #parameters: ReadonlyMap<string, string>
  readonly query: URLSearchParams
  readonly #body: string

  constructor(parameters: ReadonlyMap<string, string>, query: URLSearchParams, body: string) {
    this.#parameters = parameters
    this.query = query
    this.#body = body
  }

  get subject(): string {
    return checkedSubject(this.#parameters.get('subject') ?? '')
  }

  /** The subject of a configuration or mode; null for the whole registry. */
  get scope(): string | null {
    return (this.#parameters.get('subject') ?? DEFAULT_CONTEXT) === DEFAULT_CONTEXT ? null : this.subject
  }

  get subjectPrefix(): string {
    const prefix = this.query.get('subjectPrefix') ?? ''
    return prefix.startsWith(ANY_CONTEXT) || prefix.startsWith(DEFAULT_CONTEXT)
      ? prefix.slice(ANY_CONTEXT.length)
      : prefix
  }

  get version(): VersionSelector {
    const text = this.#parameters.get('version')?.trim() ?? ''
    if (text.toLowerCase() === 'latest' || text === '-1') return 'latest'
    if (/^\d+$/.test(text) && isPositiveInt32(Number(text))) return Number(text)
    const allowed = `Allowed values are between [1, 2^31-1] and the string "latest"`
    throw registryError(
      'invalidVersion',
      `The specified version '${shortText(text, 50)}' is not a valid version id. ${allowed}`,
    )
  }

  get id(): number {
    const text = this.#parameters.get('id') ?? ''
    if (/^-?\d+$/.test(text) && Math.abs(Number(text)) <= INT32_MAX) return Number(text)
    throw registryError(404, `HTTP 404 Not Found: ${shortText(text, 50)} is not a schema id`)
  }

  get guid(): string {
    return shortText(this.#parameters.get('guid') ?? '', 50).toLowerCase()
  }

  get liveness(): Liveness {
    return this.flag('deletedOnly') ? 'deleted' : this.flag('deleted') ? 'all' : 'live'
  }

  /** The body as a JSON object. Properties that are null are omitted, because clients send null for unset fields. */
  get body(): Readonly<Record<string, unknown>> {
    checkJsonEntries(this.#body)
    let json: unknown
    try {
      json = JSON.parse(this.#body || 'null')
    } catch (error) {
      throw registryError(400, `The request body is not JSON: ${messageOf(error)}`)
    }
    if (!isObject(json)) throw registryError(json === null ? 422 : 400, 'The request body must be a JSON object')
    return Object.fromEntries(Object.entries(json).filter(([, value]) => value !== null))
  }

  flag(name: string): boolean {
    const text = (this.query.get(name) ?? '').toLowerCase()
    if (text === 'true' || text === 'false' || text === '') return text === 'true'
    throw registryError(400, `The query parameter ${name} is '${shortText(text, 50)}'; it must be true or false`)
  }

  /** Applies the query parameters `offset` and `limit`. A limit of 0 or less means none. */
  page<Item>(items: readonly Item[]): Item[] {
    const [offset, limit] = [this.#integer('offset'), this.#integer('limit')]
    const rest = items.slice(Math.max(0, offset))
    return limit > 0 ? rest.slice(0, limit) : rest
  }

  #integer(name: string): number {
    const text = this.query.get(name) || '0'
    if (/^-?\d+$/.test(text)) return Number(text)
    throw registryError(400, `The query parameter ${name} is '${shortText(text, 50)}'; it must be an integer`)
  }
}

/** Removes the default context from a subject's name. Errors: SCHEMA_REQUEST_REJECTED. */
export function checkedSubject(name: string): string {
  const subject = name.startsWith(DEFAULT_CONTEXT) ? name.slice(DEFAULT_CONTEXT.length) : name
  const fault = subjectFault(subject)
  if (fault === null) return subject
  throw registryError(
    'invalidSubject',
    `The specified subject '${shortText(name, 100)}' is not a valid subject: ${fault}`,
  )
}

function subjectFault(subject: string): string | null {
  if (subject === '' || subject.length > SUBJECT_CHARS_MAX) return `it must have 1 to ${SUBJECT_CHARS_MAX} characters`
  if (/[\p{Cc}\p{Surrogate}]/u.test(subject)) return 'it contains a control character or invalid Unicode'
  if (subject === '.' || subject === '..' || subject === '__GLOBAL' || subject === '__EMPTY')
    return 'the name is reserved'
  return subject.startsWith(':.') ? 'this registry has only the default context' : null
}

export function isGuid(text: unknown): text is string {
  return typeof text === 'string' && GUID.test(text)
}

export function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === 'object' && json !== null && !Array.isArray(json)
}
