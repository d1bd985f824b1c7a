/** Serves the Iceberg REST catalog over HTTP, under `/iceberg` and with that API's error format. */
import { assertAuthorized } from '../../service/request-context.ts'
import { assertBrowserAllowed } from '../http/browser-restrictions.ts'
import type { CallPipeline, HttpServerOptions } from '../http/call-pipeline.ts'
import type { HttpCall } from '../http/http-call.ts'
import { catalogErrorResponse, oauthErrorResponse } from './catalog-errors.ts'
import { assertNamespaceExists, findRoute } from './catalog-routes.ts'
import { authenticateCatalogCall, issueToken } from './catalog-tokens.ts'

export async function serveCatalog(call: HttpCall, pipeline: CallPipeline, options: HttpServerOptions): Promise<void> {
  const { method = '', url = '' } = call.request
  const { login, consoleSessions, quotas, tables } = options.services
  const tokenServices = { login, consoleSessions, authenticator: pipeline.authenticator }
  // A client whose URI ends in a slash may send two.
  const path = call.path.replace(/^\/iceberg\/*/, '/').replace(/(?<=.)\/$/, '')
  if (method === 'POST' && path === '/v1/oauth/tokens') {
    call.errorFormat = oauthErrorResponse
    pipeline.admit(call, { id: 'icebergToken', isPublic: false })
    assertBrowserAllowed(call, { id: 'icebergToken', method, area: 'tables', isPublic: true }, options)
    call.sendJson(200, await issueToken(call, tokenServices))
    return
  }
  call.errorFormat = catalogErrorResponse
  const { id, namespace, name, serve } = findRoute(method, path)
  pipeline.admit(call, { id, isPublic: false })
  await authenticateCatalogCall(call, tokenServices)
  // No route changes anything, so each is treated as a read.
  assertBrowserAllowed(call, { id, method: 'GET', area: 'tables', isPublic: false }, options)
  if (method === 'POST') await call.readBody('encoded')
  if (namespace !== null) assertNamespaceExists(namespace)
  const request = { context: call, tables: tables.api, name, query: new URLSearchParams(url.slice(call.path.length)) }
  const body = await pipeline.withoutStallTimeout(call, () =>
    quotas.meterRead(
      call,
      () => serve(request),
      (text) => text?.length ?? 0,
    ),
  )
  assertAuthorized(call)
  if (body === null) call.send(204, {})
  else call.send(200, { 'content-type': 'application/json; charset=utf-8' }, body)
}
