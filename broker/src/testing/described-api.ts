/** Validates HTTP responses against the OpenAPI description: each must have all documented fields and no others. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { type Schema, validate } from '@cfworker/json-schema'
import { type HttpRequest, requestHttp, type TestHttpResponse } from './clients/http-request.ts'

interface Response {
  readonly $ref?: string
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>
}

interface Operation {
  readonly operationId: string
  readonly responses: Readonly<Record<string, Response>>
}

interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: {
    readonly schemas: Readonly<Record<string, Schema>>
    readonly responses: Readonly<Record<string, Response>>
  }
}

const { paths, components } = JSON.parse(
  readFileSync(fileURLToPath(import.meta.resolve('@stratalog/proto/schema/openapi.json')), 'utf8'),
) as OpenApiDocument
const SCHEMAS = Object.fromEntries(
  Object.entries(components.schemas).map(([name, schema]) => [`#/components/schemas/${name}`, toStrictSchema(schema)]),
)

export interface Route {
  readonly method: string
  /** The path template, with parameters in braces. */
  readonly path: string
  /** The status of a successful response. */
  readonly status: number
}

/** The routes, by operation id. */
export const ROUTES: ReadonlyMap<string, Route> = new Map(
  Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { operationId, responses }]) => {
      return [operationId, { method: method.toUpperCase(), path, status: Number(Object.keys(responses)[0]) }] as const
    }),
  ),
)

/**
 * Sends a request and checks the response's status and body against the description.
 * @param path The request path, including its query string.
 */
export async function callAndValidate(
  bootstrap: string,
  path: string,
  request: HttpRequest = {},
): Promise<TestHttpResponse> {
  const received = await requestHttp(bootstrap, path, request)
  checkDescribed(request.method ?? 'GET', path, received)
  return received
}

/** Throws an AssertionError if the response differs from the description. The error names the operation and field. */
export function checkDescribed(method: string, path: string, { status, text, json }: TestHttpResponse): void {
  const operation = operationOf(method, path)
  const { responses } = operation
  const ofError = responses[`${Math.floor(status / 100)}XX`] ?? responses['default']
  const described = responses[status] ?? (status < 400 ? undefined : ofError)
  assert.ok(
    described,
    `${operation.operationId} responds with the undocumented status ${status}: ${text.slice(0, 500)}`,
  )
  const response = described.$ref === undefined ? described : components.responses[described.$ref.split('/').at(-1)!]!
  const schema = response.content?.['application/json']?.schema
  if (schema === undefined) {
    if (response.content === undefined)
      assert.equal(text, '', `${operation.operationId} has a body that is not described`)
    return
  }
  const { errors } = validate(json, schema, '2020-12', SCHEMAS, true)
  const violations = errors.map(({ instanceLocation, error }) => `${instanceLocation}: ${error}`)
  assert.deepEqual(violations, [], `${operation.operationId} does not respond as documented: ${text.slice(0, 1000)}`)
}

/** Returns the schema with its `allOf` parts merged in, and with additional properties forbidden by default. */
function toStrictSchema(schema: Schema): Schema {
  const { allOf = [], ...schemaWithoutAllOf } = schema
  const parts = allOf.map(({ $ref = '' }) => toStrictSchema(components.schemas[$ref.split('/').at(-1)!]!))
  const properties: Schema['properties'] = Object.assign(
    {},
    ...parts.map((part) => part.properties),
    schemaWithoutAllOf.properties,
  )
  const required = [...parts.flatMap((part) => part.required ?? []), ...(schemaWithoutAllOf.required ?? [])]
  if (Object.keys(properties ?? {}).length === 0) return schema
  return {
    ...schemaWithoutAllOf,
    properties: properties ?? {},
    required,
    additionalProperties: schemaWithoutAllOf.additionalProperties ?? false,
  }
}

function operationOf(method: string, path: string): Operation {
  const parts = path.replace(/\?.*/s, '').split('/')
  const matchesTemplate = (template: string): boolean => {
    const names = template.split('/')
    return names.length === parts.length && names.every((name, i) => name === parts[i] || name.startsWith('{'))
  }
  // A literal path takes precedence over one with parameters.
  const [template] = Object.keys(paths)
    .filter((each) => matchesTemplate(each) && paths[each]![method.toLowerCase()] !== undefined)
    .sort((a, b) => a.split('{').length - b.split('{').length)
  assert.ok(template, `${method} ${path} is not described`)
  return paths[template]![method.toLowerCase()]!
}
