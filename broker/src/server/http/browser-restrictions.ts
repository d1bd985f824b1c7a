/** Enforces the settings that restrict requests from web pages: `console.records`, `console.mode`, `http.origins`. */

import { StratalogError } from '@stratalog/proto'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { Operation } from './api-description.ts'
import { isFromBrowser, isOriginAllowed } from './browser-guard.ts'
import type { HttpServerOptions } from './call-pipeline.ts'
import { isReadOnly } from './http-authenticator.ts'
import type { HttpCall } from './http-call.ts'

/**
 * The areas, and the operations of other areas, that return no record contents. With `console.records=false`, web pages
 * are refused everything else, so a new operation is hidden until it is listed here.
 */
const AREAS_WITHOUT_RECORDS = new Set([
  'access',
  'balance',
  'broker',
  'bucket',
  'cluster',
  'controls',
  'groups',
  'schemas',
  'settings',
  'sites',
  'tables',
  'topics',
  'transactions',
])
const OPERATIONS_WITHOUT_RECORDS = new Set([
  'describeKeyIndex',
  'describeQueue',
  'putJob',
  'cancelJob',
  'purgeQueue',
  'endJob',
  'retryJob',
  'failJob',
  'extendJob',
  'reportProgress',
  'redriveJobs',
  'removeJob',
])

/** Errors: CLUSTER_AUTHORIZATION_FAILED. */
export function assertBrowserAllowed(
  call: HttpCall,
  { id, method, area, isPublic }: { readonly method: string } & Pick<Operation, 'id' | 'area' | 'isPublic'>,
  { settings, browsers }: Pick<HttpServerOptions, 'settings' | 'browsers'>,
): void {
  if (!isFromBrowser(call.request)) return
  const hasRecords = !AREAS_WITHOUT_RECORDS.has(area) && !OPERATIONS_WITHOUT_RECORDS.has(id)
  if (hasRecords) {
    const check = (): StratalogError | null =>
      settings['console.records']
        ? null
        : browserDeniedError('console.records is false: this broker shows no records to web pages')
    orThrow(check())
    call.authorization?.require('console.records', check)
  }
  // Browsers hide a cross-origin GET response from the page, but not WebSocket messages.
  if (method === 'GET' && call.openWebSocket === null) return
  if (!isOriginAllowed(call.request.headers, browsers)) {
    const action = method === 'GET' ? 'open WebSockets' : 'make changes'
    throw browserDeniedError(`cross-origin pages may not ${action} unless http.origins lists them`)
  }
  if (method === 'GET') return
  // `isPublic` marks an operation that needs no authentication. Such an operation is allowed in read-only mode too.
  const mode = settings['console.mode']
  if (!isPublic && isReadOnly(mode, call)) {
    const reason = mode === 'auto' ? 'log in to make changes' : `console.mode is ${mode}`
    throw browserDeniedError(`web pages may only read here: ${reason}`)
  }
}

export function browserDeniedError(text: string): StratalogError {
  return new StratalogError('CLUSTER_AUTHORIZATION_FAILED', text, {
    hint: 'See docs/http.md, and the settings http.origins and console.mode.',
  })
}
