import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { AsnObjectIdentifierConverter } from '@peculiar/asn1-schema'
import { newCertificateAuthority, newClientCertificate } from '../testing/certificates.ts'
import { CertificateNames, subjectName } from './certificate-names.ts'

const CN = '2.5.4.3'
const OU = '2.5.4.11'
const INTEGER = 0x02
const SET = 0x31
const VERSION = 0xa0
const UTF8 = 0x0c
const PRINTABLE = 0x13
const IA5 = 0x16
const BMP = 0x1e

type Part = readonly [type: string, text: string | Buffer, tag?: number]

/** Encodes a DER element with less than 256 bytes of content. */
function element(tag: number, ...content: readonly Buffer[]): Buffer {
  const body = Buffer.concat(content)
  return Buffer.of(tag, ...(body.length < 0x80 ? [] : [0x81]), body.length, ...body)
}

const sequence = (...elements: readonly Buffer[]): Buffer => element(0x30, ...elements)
const objectId = (id: string): Buffer => Buffer.from(AsnObjectIdentifierConverter.toASN(id).toBER())

/** Builds a minimal certificate with a subject. Each of `parts` is one name component with one or more attributes. */
function certificateOf(...parts: ReadonlyArray<readonly Part[]>): Buffer {
  const attribute = ([type, text, tag = UTF8]: Part): Buffer =>
    sequence(objectId(type), element(tag, Buffer.from(text as string)))
  const name = sequence(...parts.map((attributes) => element(SET, ...attributes.map(attribute))))
  const empty = sequence()
  return sequence(sequence(element(VERSION, element(INTEGER, Buffer.of(2))), empty, empty, empty, empty, name))
}

test('names are formatted as in Kafka', () => {
  const expected: ReadonlyArray<readonly [string, ReadonlyArray<readonly Part[]>]> = [
    ['CN=alice,OU=apps,O=test', [[['2.5.4.10', 'test']], [[OU, 'apps']], [[CN, 'alice', PRINTABLE]]]],
    ['', []],
    [
      'CN=a+OU=b,C=DE',
      [
        [['2.5.4.6', 'DE', PRINTABLE]],
        [
          [CN, 'a'],
          [OU, 'b'],
        ],
      ],
    ],
    [
      'UID=u,DC=example,STREET=s,ST=t,L=l',
      [
        [['2.5.4.7', 'l']],
        [['2.5.4.8', 't']],
        [['2.5.4.9', 's']],
        [['0.9.2342.19200300.100.1.25', 'example', IA5]],
        [['0.9.2342.19200300.100.1.1', 'u']],
      ],
    ],
    ['1.2.840.113549.1.9.1=#1603614062', [[['1.2.840.113549.1.9.1', 'a@b', IA5]]]],
    ['CN=\\ a\\=b\\,\\+\\<\\>\\#\\;\\"\\\\c\\ \\ ', [[[CN, ' a=b,+<>#;"\\c  ']]]],
    ['CN=Zoë \\00 Ж', [[[CN, 'Zoë \0 Ж']]]],
    ['CN=#1e020061', [[[CN, '\0a', BMP]]]],
    ['CN=#1401ff', [[[CN, Buffer.of(0xff), 0x14]]]],
  ]
  for (const [name, parts] of expected) assert.equal(subjectName(certificateOf(...parts)), name)
})

test('a comma within a component cannot impersonate another name', () => {
  const names = new CertificateNames('RULE:^CN=([^,]+),O=test$/$1/')
  const nameOf = (...parts: Part[]) => names.principalOf(certificateOf(...parts.map((part) => [part])))?.name
  assert.equal(nameOf(['2.5.4.10', 'test'], [CN, 'alice']), 'alice')
  assert.equal(nameOf([OU, 'x,CN=alice,O=test']), undefined)
  assert.equal(nameOf(['2.5.4.10', 'test'], [OU, 'CN=alice']), undefined)
  assert.equal(nameOf(['2.5.4.10', 'test'], [CN, 'alice'], [CN, 'bob']), undefined)
  assert.equal(nameOf(['2.5.4.10', 'test'], ['2.5.4.10', 'test'], [CN, 'alice']), undefined)
  assert.equal(nameOf([CN, 'alice'], ['2.5.4.10', 'test']), undefined)
  assert.equal(nameOf(['2.5.4.10', 'test'], [CN, 'alice,O=test']), undefined)
  assert.notEqual(nameOf([CN, 'alice,O=test']), 'alice')
})

test('the subject of a real certificate', () => {
  const { certificate } = newClientCertificate(newCertificateAuthority('CN=other'), 'alice')
  const principal = new CertificateNames('DEFAULT').principalOf(new X509Certificate(certificate).raw)
  assert.deepEqual(principal, { kind: 'User', name: 'CN=alice,O=test' })
})

test('bytes that are not a certificate cause an error', () => {
  for (const bytes of [Buffer.alloc(0), sequence(), sequence(sequence()), certificateOf([[CN, 'a']]).subarray(0, -1)]) {
    assert.throws(() => subjectName(bytes), RangeError)
  }
})
