import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import {
  applyRevocationText,
  formatRevocation,
  isRevocationText,
  parseRevocation,
  REVOKED_CHARS_MAX,
  RevocationList,
  RevokedCertificates,
} from './revoked-certificates.ts'

const KEY = 'ab'.repeat(32)
const CERTIFICATE = { serial: 'a01', keyHash: KEY, commonName: 'orders, eu', notBeforeS: 100 }

test('an entry matches by key, by serial number, or by name up to a time', () => {
  const revokes = (text: string, changes = {}): boolean =>
    new RevocationList(text).revokes({ ...CERTIFICATE, ...changes })
  assert.ok(revokes(`key:${KEY.toUpperCase()}:note`, { serial: 'b', notBeforeS: 999 }))
  assert.ok(revokes('serial:000A01'))
  assert.ok(revokes('name:orders%2C%20eu:100,name:orders%2C%20eu:5'))
  assert.ok(!revokes('name:orders%2C%20eu:99'))
  assert.ok(!revokes(`serial:a010,key:${'cd'.repeat(32)},name:orders:100`))
})

test('malformed values are rejected', () => {
  const malformed = [
    'serial:',
    'serial:xy',
    'key:ab',
    'name:a',
    'name:%zz:1',
    'serial:1,',
    'serial:1,+serial:2',
    '+serial:1,serial:2',
  ]
  for (const text of [...malformed, 'serial:1,'.repeat(REVOKED_CHARS_MAX / 9).concat('serial:123456789')]) {
    assert.equal(isRevocationText(text), false, text.slice(0, 40))
  }
  for (const text of ['', 'serial:1', '-serial:1,+name:a:1']) assert.ok(isRevocationText(text), text)
})

test('a change is applied to the present list, and a list replaces it', () => {
  assert.equal(
    applyRevocationText('serial:1:kept,serial:2', '+serial:01,-serial:02:any,+serial:3'),
    'serial:1:kept,serial:3',
  )
  assert.equal(applyRevocationText('serial:1', 'serial:2,serial:02'), 'serial:2')
})

test('any common name survives formatting and parsing', () => {
  fc.assert(
    fc.property(fc.string({ minLength: 1, unit: 'grapheme' }), fc.nat(), (commonName, notBeforeS) => {
      const revocation = { kind: 'name', commonName, notBeforeS } as const
      assert.deepEqual(parseRevocation(formatRevocation(revocation)), revocation)
    }),
  )
})

test('a value that is set for the cluster does not lift the configured revocations', () => {
  let text = 'serial:a01'
  const revoked = new RevokedCertificates(text, () => text)
  text = 'serial:b'
  assert.ok(revoked.has(CERTIFICATE) && revoked.has({ ...CERTIFICATE, serial: 'b' }))
  text = ''
  assert.ok(!revoked.has({ ...CERTIFICATE, serial: 'b' }))
})
