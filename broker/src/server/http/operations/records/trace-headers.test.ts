import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withTraceContext } from './trace-headers.ts'

const TRACE = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`
const headersOf = (records: ReturnType<typeof withTraceContext>) =>
  records.map(({ headers }) => (headers ?? []).map(({ key, value }) => `${key}=${value}`))

test('records get the trace of their request, unless they have one', () => {
  const own = { key: 'traceparent', value: Buffer.from('mine') }
  const records = [{ headers: [{ key: 'type', value: Buffer.from('x') }] }, {}, { headers: [own] }]
  const traced = withTraceContext(records, { traceparent: TRACE, tracestate: 'shop=1' })
  const trace = [`traceparent=${TRACE}`, 'tracestate=shop=1']
  assert.deepEqual(headersOf(traced), [['type=x', ...trace], trace, ['traceparent=mine']])
})

test('without a valid trace records stay as they are', () => {
  const records = [{}]
  const invalid = [undefined, '', 'x', TRACE.replace('00-', 'ff-'), TRACE.replaceAll('a', '0'), TRACE.toUpperCase()]
  for (const traceparent of invalid) {
    assert.equal(
      withTraceContext(records, { ...(traceparent === undefined ? {} : { traceparent }), tracestate: 'a=1' }),
      records,
    )
  }
})
