/**
 * Keeps re-checking the authorization of open HTTP requests. Operations that stream or wait use `whileAuthorized` to
 * stop when their access is revoked.
 */

import { whenAborted } from '@stratalog/proto/waiting'
import { assertAuthorized } from '../../service/request-context.ts'
import type { Reauthorizer } from '../../service/security/reauthorizer.ts'
import type { Session } from '../../service/security/session.ts'
import type { HttpCall } from './http-call.ts'

type Handler = (call: HttpCall, parameters: object, body: unknown) => object | null | Promise<object | null>

/** Re-checks an authenticated request's authorization until it ends. Throws if its access is already revoked. */
export function watchAuthorization(reauthorizer: Reauthorizer, call: HttpCall, session: Session): void {
  const authorization = reauthorizer.watch(call, session.forRequest())
  call.authorization = authorization
  whenAborted(call.signal, () => authorization.release())
  assertAuthorized(call)
}

/**
 * Wraps handlers so that they check authorization again before they run. This is needed because a client is
 * authenticated before its request body is read, and its access can be revoked while it is still sending the body.
 */
export function onlyIfAuthorized(handlers: Readonly<Record<string, Handler>>): Readonly<Record<string, Handler>> {
  const guarded = Object.entries(handlers).map(([id, handler]): [string, Handler] => [
    id,
    (call, parameters, body) => {
      assertAuthorized(call)
      return handler(call, parameters, body)
    },
  ])
  return Object.fromEntries(guarded)
}
