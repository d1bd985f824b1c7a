import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { authorityIdOf, identityOf } from '../runtime/certificate-identity.ts'
import { newCertificateAuthority, newClientCertificate } from '../testing/certificates.ts'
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
const CERTIFICATE = { serial: 'a01', keyHash: KEY, commonName: 'orders, eu', notBeforeS: 100, issuer: '1'.repeat(24) }

test('an entry matches by key, by serial number, or by name up to a time', () => {
  const revokes = (text: string, changes = {}): boolean =>
    new RevocationList(text).revokes({ ...CERTIFICATE, ...changes })
  assert.ok(revokes(`key:${KEY.toUpperCase()}:note`, { serial: 'b', notBeforeS: 999 }))
  assert.ok(revokes('serial:000A01'))
  assert.ok(revokes('name:orders%2C%20eu:100,name:orders%2C%20eu:5'))
  assert.ok(!revokes('name:orders%2C%20eu:99'))
  assert.ok(!revokes(`serial:a010,key:${'cd'.repeat(32)},name:orders:100`))
})

test('an entry with an issuer does not match under another CA, even one of the same name', () => {
  const authorities = [
    newCertificateAuthority('ours'),
    newCertificateAuthority('ours'),
    newCertificateAuthority('theirs'),
  ]
  const certificates = authorities.map((authority) => {
    return { ...identityOf(new X509Certificate(newClientCertificate(authority, 'alice').certificate)), serial: '1' }
  })
  const issuer = authorityIdOf(new X509Certificate(authorities[0]!.certificate))
  assert.equal(certificates[0]!.issuer, issuer)
  const withoutKeyIds = certificates.map((each) => ({ ...each, issuer: each.issuer.slice(0, 12) }))
  for (const entry of [`name:alice@${issuer}:99999999999`, `serial:1@${issuer}:note`]) {
    const list = new RevocationList(entry)
    assert.deepEqual(
      certificates.map((each) => list.revokes(each)),
      [true, false, false],
    )
    assert.deepEqual(
      withoutKeyIds.map((each) => list.revokes(each)),
      [true, true, false],
    )
  }
})

test('malformed values are rejected', () => {
  const malformed = [
    'serial:',
    'serial:xy',
    'key:ab',
    'name:a',
    'name:a@:1',
    'serial:1@abc',
    `key:${KEY}@${CERTIFICATE.issuer}`,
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

test('a +/- change edits the current list, and a plain list replaces it', () => {
  assert.equal(
    applyRevocationText('serial:1:kept,serial:2', '+serial:01,-serial:02:any,+serial:3'),
    'serial:1:kept,serial:3',
  )
  assert.equal(applyRevocationText('serial:1', 'serial:2,serial:02'), 'serial:2')
})

test('any common name survives formatting and parsing', async () => {
  await fc.assert(
    fc.property(fc.string({ minLength: 1, unit: 'grapheme' }), fc.nat(), (commonName, notBeforeS) => {
      const revocation = { kind: 'name', commonName, issuer: CERTIFICATE.issuer, notBeforeS } as const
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
