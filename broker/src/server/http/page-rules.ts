/** The restrictions on requests from web pages: `console.records`, `console.mode` and `http.origins`. */
import { StratalogError } from '@stratalog/proto'
import type { Operation } from './api-description.ts'
import { isFromBrowser, mayChange } from './browser-guard.ts'
import type { HttpServerOptions } from './call-pipeline.ts'
import type { HttpCall } from './http-call.ts'
import { isReadOnly } from './http-logins.ts'

/** Operations outside the area `records` that return the contents of records. */
const JOB_READS = new Set(['listSchedules', 'listDelayedJobs', 'peekJobs', 'takeJobs', 'listJobs', 'getJob'])

/** Errors: CLUSTER_AUTHORIZATION_FAILED. */
export function assertPageMay(
  call: HttpCall,
  { id, method, area, isOpen }: Operation,
  { settings, browsers }: Pick<HttpServerOptions, 'settings' | 'browsers'>,
): void {
  if (!isFromBrowser(call.request)) return
  if (!settings.showsRecords && (area === 'records' || JOB_READS.has(id))) {
    throw refusedPage('console.records is false: this broker shows no records to web pages')
  }
  // A browser hides other responses from a foreign page, but not the messages of a WebSocket.
  if (method === 'GET' && call.openWebSocket === null) return
  if (!mayChange(call.request.headers, browsers)) {
    const what = method === 'GET' ? 'open no WebSocket' : 'change nothing'
    throw refusedPage(`pages of other origins may ${what} here, unless http.origins lists them`)
  }
  if (method === 'GET') return
  if (!isOpen && isReadOnly(settings.console, call)) {
    const reason = settings.console === 'auto' ? 'log in to make changes' : `console = ${settings.console}`
    throw refusedPage(`web pages may only read here: ${reason}`)
  }
}

export function refusedPage(text: string): StratalogError {
  return new StratalogError('CLUSTER_AUTHORIZATION_FAILED', text, {
    hint: 'See docs/http.md, and the settings http.origins and console.mode.',
  })
}
