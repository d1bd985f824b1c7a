/**
 * Propagates a request's W3C Trace Context headers to the records that it writes, so that consumers continue the
 * sender's trace.
 */
import type { IncomingHttpHeaders } from 'node:http'
import type { RecordHeader } from '@stratalog/proto/records'
import type { PlainRecord } from '../../../../service/plain-records/record-types.ts'

const TRACEPARENT = /^(?!ff)[\da-f]{2}-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}(-.*)?$/

/**
 * Returns the trace headers to add to a record; none if the record already has a trace context. An invalid
 * `traceparent` is ignored, as the standard requires.
 * @param recordHeaders the record's existing headers.
 */
export function traceHeaders(
  headers: IncomingHttpHeaders,
  recordHeaders: readonly RecordHeader[] = [],
): RecordHeader[] {
  const { traceparent, tracestate } = headers
  if (typeof traceparent !== 'string' || !TRACEPARENT.test(traceparent) || hasTrace(recordHeaders)) return []
  const trace = [{ key: 'traceparent', value: Buffer.from(traceparent) }]
  if (tracestate !== undefined) trace.push({ key: 'tracestate', value: Buffer.from(String(tracestate)) })
  return trace
}

function hasTrace(headers: Readonly<NonNullable<PlainRecord['headers']>>): boolean {
  return headers.some(({ key }) => key === 'traceparent')
}

/** Adds the request's trace context to each record that does not have one. */
export function withTraceContext(
  records: readonly PlainRecord[],
  headers: IncomingHttpHeaders,
): readonly PlainRecord[] {
  const trace = traceHeaders(headers)
  if (trace.length === 0) return records
  return records.map((record) => {
    const recordHeaders = record.headers ?? []
    return hasTrace(recordHeaders) ? record : { ...record, headers: [...recordHeaders, ...trace] }
  })
}
