import assert from 'node:assert/strict'
import { test } from 'node:test'
import { protocolOf } from './protocol-detection.ts'

test('the protocol is detected from the first bytes of a connection', () => {
  const of = (text: string) => protocolOf(Buffer.from(text, 'latin1'))
  assert.equal(of('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), 'grpc')
  assert.equal(of('\0'), 'kafka')
  assert.equal(of('\x06\x40\0\0'), 'kafka')
  assert.equal(of('data/1\n'), 'data')
  for (const start of ['', 'P', 'PR', 'PRI', 'd', 'data/1']) assert.equal(of(start), 'unclear', start)
  assert.equal(of('\x16\x03\x01'), 'tls')
  for (const start of ['POST / HTTP/1.1', 'PROPFIND', 'GET /']) assert.equal(of(start), 'http', start)
  for (const start of ['get /', 'data/2', '\x07', '\xff']) assert.equal(of(start), null, start)
})
