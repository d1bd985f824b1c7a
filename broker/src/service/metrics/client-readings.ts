/** Produces the metric samples ("readings") for client requests and connections. */
import type { AuthenticationFailures } from '../../runtime/authentication-failures.ts'
import type { CallMeters } from '../../runtime/call-meter.ts'
import { type Reading, reading } from './reading.ts'

export interface ConnectionStatistics {
  /** Open connections by protocol. */
  readonly counts: ReadonlyMap<string, number>
  readonly openedCount: number
  readonly refusedCount: number
}

export function* callReadings(calls: CallMeters, produceErrorCounts: ReadonlyMap<string, number>): Generator<Reading> {
  for (const [code, count] of produceErrorCounts) yield reading('stratalog_produce_errors_total', count, { code })
  for (const { protocol, operation, latencies, errors, openStreamCount } of calls.all()) {
    const labels = { protocol, operation }
    if (latencies !== null) yield reading('stratalog_request_duration_seconds', latencies, labels)
    for (const [code, count] of errors) yield reading('stratalog_request_errors_total', count, { ...labels, code })
    if (openStreamCount !== null) yield reading('stratalog_streams_open', openStreamCount, { operation })
  }
}

export function* connectionReadings({ counts, openedCount, refusedCount }: ConnectionStatistics): Generator<Reading> {
  for (const [protocol, count] of counts) yield reading('stratalog_connections', count, { protocol })
  yield reading('stratalog_connections_opened_total', openedCount)
  yield reading('stratalog_connections_refused_total', refusedCount)
}

export function* authenticationReadings({ counts }: AuthenticationFailures): Generator<Reading> {
  for (const { protocol, mechanism, count } of counts) {
    yield reading('stratalog_authentication_failures_total', count, { protocol, mechanism })
  }
}
