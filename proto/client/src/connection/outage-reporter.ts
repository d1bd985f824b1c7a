/** Warns once when no broker has been reached for some seconds, and logs when one can be reached again. */
import type { StratalogError } from '@stratalog/proto'
import type { Notices } from '../notices.ts'

const NOTICE_SUBJECT = 'cluster'
/** An outage is reported once it has lasted this long. */
const REPORT_AFTER_MS = 3_000

export class OutageReporter {
  readonly #notices: Notices
  #outage: { readonly sinceMs: number; failureCount: number; isReported: boolean } | null = null

  constructor(notices: Notices) {
    this.#notices = notices
  }

  onReached(): void {
    if (this.#outage === null) return
    this.#outage = null
    this.#notices.settle(NOTICE_SUBJECT, 'brokers can be reached again')
  }

  /** @param startedMs start of the failed call, by `performance.now()`. */
  onUnreachable(error: StratalogError, startedMs: number): void {
    this.#outage ??= { sinceMs: startedMs, failureCount: 0, isReported: false }
    const outage = this.#outage
    outage.failureCount++
    const outageDurationMs = performance.now() - outage.sinceMs
    if (outage.isReported || outage.failureCount < 2 || outageDurationMs < REPORT_AFTER_MS) return
    outage.isReported = true
    this.#notices.reportOnce(NOTICE_SUBJECT, {
      code: 'BROKERS_UNREACHABLE',
      message: `for ${Math.round(outageDurationMs / 1_000)} s ${error.message}; the client keeps trying`,
      hint: error.hint,
      details: { err: error },
    })
  }
}
