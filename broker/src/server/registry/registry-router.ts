/** Routes a request of the Confluent Schema Registry API, whether it came over HTTP or over gRPC. */

import { shortText } from '@stratalog/proto'
import { registryError } from '@stratalog/registry'
import type { ClientServices } from '../../service/client-services.ts'
import { assertAuthorized, type RequestContext } from '../../service/request-context.ts'
import type { RegistryRoute } from './registry-routes.ts'
import { REGISTRY_ROUTES } from './registry-routes.ts'
import { RouteRequest } from './route-request.ts'

export interface MatchedRoute {
  /** Labels the request's metrics. */
  readonly id: string
  /** GET for a request that changes nothing, even if it is sent as POST. */
  readonly method: string
  /** Returns the body of the response. */
  serve(services: Pick<ClientServices, 'schemas' | 'quotas'>, context: RequestContext, body: string): Promise<string>
}

const UNSUPPORTED_PATH = /^\/(associations|exporters|dek-registry)\b|^\/(contexts)\/|\/versions\/[^/]+\/(tags)$/
/** Ignoring these query parameters would return a wrong result. */
const UNSUPPORTED_PARAMETERS = ['findTags', 'ruleType']

/**
 * Errors: SCHEMA_REQUEST_REJECTED with the status 400, 404 or 405.
 * @param url the path and the query.
 */
export function findRoute(method: string, url: string): MatchedRoute {
  const [, rawPath = '', query = ''] = /^([^?]*)\??(.*)$/s.exec(url)!
  // Clients that join a base URL and a path often double a slash, or leave one at the end.
  const segments = rawPath.split('/').filter((segment) => segment !== '')
  const matching = REGISTRY_ROUTES.filter(({ pattern }) => matches(pattern, segments))
  const route = matching.find((each) => each.method === method)
  if (route === undefined) throw noSuchRoute(method, `/${segments.join('/')}`, matching)
  const values = segments.filter((_, index) => route.pattern[index]!.startsWith(':')).map(decodeSegment)
  const names = route.pattern.filter((part) => part.startsWith(':')).map((part) => part.slice(1))
  const parameters = new Map(names.map((name, index) => [name, values[index]!]))
  return {
    id: route.id,
    method: route.isQuery ? 'GET' : method,
    async serve({ schemas, quotas }, context, body) {
      const services = await schemas.load()
      const request = new RouteRequest(parameters, new URLSearchParams(query), body)
      const unsupported = UNSUPPORTED_PARAMETERS.find((name) => request.query.get(name))
      if (unsupported !== undefined)
        throw registryError('notPermitted', `This registry does not support ${unsupported}`)
      const respond = async (): Promise<string> => {
        const result = await route.handle(services, context, request)
        // A query may have waited for the registry's leader. A change checks before it is sent.
        if (route.isQuery) assertAuthorized(context)
        return typeof result === 'string' ? result : JSON.stringify(result)
      }
      if (body !== '') await quotas.admitWrite(context, () => Buffer.byteLength(body))
      return await quotas.meterRead(context, respond, (response) => response.length)
    },
  }
}

function matches(pattern: readonly string[], segments: readonly string[]): boolean {
  return (
    pattern.length === segments.length &&
    pattern.every((part, index) => part.startsWith(':') || part === segments[index])
  )
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    throw registryError(400, `${shortText(segment, 100)} is not valid percent-encoding`)
  }
}

function noSuchRoute(method: string, path: string, matching: readonly RegistryRoute[]): Error {
  const allowedMethods = matching.map((route) => route.method)
  const feature = UNSUPPORTED_PATH.exec(path)
    ?.slice(1)
    .find((name) => name !== undefined)
  if (feature !== undefined) return registryError(404, `This registry does not support ${feature}`)
  const request = shortText(`${method} ${path}`, 200)
  if (allowedMethods.length === 0) return registryError(404, `HTTP 404 Not Found: ${request}`)
  return registryError(405, `HTTP 405 Method Not Allowed: ${request}; use ${allowedMethods.join(' or ')}`)
}
