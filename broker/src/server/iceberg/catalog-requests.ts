/** Serves the Iceberg REST catalog over HTTP, under `/iceberg` and with that API's error format. */

import { StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { assertAuthorized } from '../../service/request-context.ts'
import { AuthenticationError } from '../../service/security/authentication-api.ts'
import type { Session } from '../../service/security/session.ts'
import { assertBrowserAllowed } from '../http/browser-restrictions.ts'
import type { CallPipeline, HttpServerOptions } from '../http/call-pipeline.ts'
import { HttpError } from '../http/error-response.ts'
import type { HttpAuthenticator } from '../http/http-authenticator.ts'
import type { HttpCall } from '../http/http-call.ts'
import { CatalogError, catalogErrorResponse, oauthErrorResponse } from './catalog-errors.ts'
import { assertNamespaceExists, findRoute } from './catalog-routes.ts'

interface TokenServices extends Pick<ClientServices, 'login' | 'consoleSessions'> {
  readonly authenticator: HttpAuthenticator
}

/** Distinguishes these tokens from those of an identity provider. */
const TOKEN_PREFIX = 'stratalog_iceberg_'
const TOKEN_EXCHANGE = 'urn:ietf:params:oauth:grant-type:token-exchange'
/** The form is read before the client is authenticated. */
const FORM_BYTES_MAX = 8192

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

/** Accepts a catalog token, and all credentials of the HTTP API. Errors: SASL_AUTHENTICATION_FAILED. */
async function authenticateCatalogCall(call: HttpCall, services: TokenServices): Promise<void> {
  const token = /^bearer +(\S+)$/i.exec(call.request.headers.authorization ?? '')?.[1]
  if (!token?.startsWith(TOKEN_PREFIX) || services.login.isOff) await services.authenticator.authenticate(call)
  else services.authenticator.accept(call, await sessionOfToken(call, token, services))
}

/**
 * OAuth2 for users with a password, because many Iceberg clients cannot send one in any other way. The client id is the
 * user's name, and the client secret is the password.
 *
 * A token is a signed session like the console's, but valid only for the catalog. Every broker accepts it until it
 * expires, the password changes or the user is removed.
 *
 * Returns the body of the response to `POST /v1/oauth/tokens`. Errors: SASL_AUTHENTICATION_FAILED, INVALID_REQUEST.
 */
async function issueToken(call: HttpCall, services: TokenServices): Promise<object> {
  const form = await readForm(call)
  const grantType = form.get('grant_type')
  if (grantType !== 'client_credentials' && grantType !== TOKEN_EXCHANGE) {
    throw new CatalogError(400, 'unsupported_grant_type', `grant_type must be client_credentials or ${TOKEN_EXCHANGE}`)
  }
  const types = { token_type: 'bearer', issued_token_type: 'urn:ietf:params:oauth:token-type:access_token' }
  if (services.login.isOff) return { access_token: `${TOKEN_PREFIX}anonymous`, ...types }
  const session = await sessionOfGrant(call, form, services)
  services.authenticator.accept(call, session)
  const { sessionEndMs } = services.login
  const { token, lifetimeMs } = services.consoleSessions.issue(session.credential!, sessionEndMs, 'iceberg')
  return { access_token: TOKEN_PREFIX + token, ...types, expires_in: Math.floor(lifetimeMs / 1000) }
}

/** The session always has a credential. */
async function sessionOfGrant(call: HttpCall, form: URLSearchParams, services: TokenServices): Promise<Session> {
  const { authenticator } = services
  const { authorization = '' } = call.request.headers
  const password = form.get('client_secret')
  if (password !== null) return await authenticator.sessionOfPassword(call, form.get('client_id') ?? '', password)
  if (/^basic /i.test(authorization)) return await authenticator.sessionOfHeader(call, authorization)
  // Iceberg's Java client renews a token by exchanging it for a new one.
  const token = form.get('subject_token')
  if (form.get('grant_type') === TOKEN_EXCHANGE && token?.startsWith(TOKEN_PREFIX)) {
    return await sessionOfToken(call, token, services)
  }
  const message = 'send a user name as client_id and its password as client_secret, or exchange a token of this catalog'
  throw new HttpError(401, message)
}

async function sessionOfToken(call: HttpCall, token: string, services: TokenServices): Promise<Session> {
  const session = await services.consoleSessions.resume(token.slice(TOKEN_PREFIX.length), 'iceberg')
  if (session !== null) return session
  const error = new AuthenticationError('the catalog token is invalid or has expired')
  await services.login.recordFailure(call, 'OAUTHBEARER', error)
  throw new StratalogError('SASL_AUTHENTICATION_FAILED', error.message)
}

async function readForm(call: HttpCall): Promise<URLSearchParams> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of call.body.encoded()) {
    length += chunk.length
    if (length > FORM_BYTES_MAX) throw new HttpError(413, `the form has more than ${FORM_BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  return new URLSearchParams(Buffer.concat(chunks).toString())
}
