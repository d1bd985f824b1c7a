import assert from 'node:assert/strict'
import { test } from 'node:test'
import { certificateReadings } from './certificate-readings.ts'

test('a certificate shared by the client and peer listeners is one series, with the earlier expiry', () => {
  const readings = certificateReadings([
    { setting: 'tls.cert.file', expiresAtMs: 5000 },
    { setting: 'tls.cert.file', expiresAtMs: 2000 },
    { setting: 'peer.tls.cert.file', expiresAtMs: 9000 },
  ])
  assert.deepEqual(
    Array.from(readings, ({ labels, value }) => [labels['setting'], value]),
    [
      ['tls.cert.file', 2],
      ['peer.tls.cert.file', 9],
    ],
  )
})
