/** Tests the prefix and the headers by which a key or value names its schema. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { ValueError } from '../values/value-error.ts'
import { readFrame, SCHEMA_ID_HEADERS, schemaKeyOf, schemaPrefix } from './wire-format.ts'

const GUID = '00112233-4455-6677-8899-aabbccddeeff'
const PAYLOAD = Buffer.from('payload')

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex')

test('a prefix is a magic byte, the id or GUID, and zigzag message indexes', () => {
  assert.deepEqual(schemaPrefix(258, undefined), hex('00 00000102'))
  assert.deepEqual(schemaPrefix(1, [0]), hex('00 00000001 00'))
  assert.deepEqual(schemaPrefix(1, [1, 0, 64]), hex('00 00000001 06 02 00 8001'))
  assert.deepEqual(schemaPrefix(GUID, [1]), hex(`01 ${GUID.replaceAll('-', '')} 02 02`))
})

test('every id and path of message indexes is read back', async () => {
  const indexes = fc.array(fc.nat(100_000), { minLength: 1 })
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 2 ** 31 - 1 }), indexes, (id, messageIndexes) => {
      const bytes = Buffer.concat([schemaPrefix(id, messageIndexes), PAYLOAD])
      assert.equal(schemaKeyOf(bytes, [], 'value'), id)
      assert.deepEqual(readFrame(bytes, [], 'value', 'PROTOBUF'), { messageIndexes, payload: PAYLOAD })
    }),
  )
})

test('data that is too short, or has another magic byte or no positive id, names no schema', () => {
  for (const text of ['', '00 000001', '02 00000001', '00 00000000', '00 ffffffff', `01 ${'11'.repeat(16)}`]) {
    assert.equal(schemaKeyOf(hex(text), [], 'value'), null, text)
  }
  assert.equal(schemaKeyOf(null, [{ key: SCHEMA_ID_HEADERS.value, value: schemaPrefix(1, undefined) }], 'value'), null)
})

test("the last id header of a part takes precedence over the part's prefix", () => {
  const bytes = hex('00 00000009')
  const headers = [7, GUID].map((key) => ({ key: SCHEMA_ID_HEADERS.value, value: schemaPrefix(key, [2]) }))
  assert.equal(schemaKeyOf(bytes, headers, 'value'), GUID)
  assert.equal(schemaKeyOf(bytes, headers.slice(0, 1), 'value'), 7)
  assert.equal(schemaKeyOf(bytes, headers, 'key'), 9)
  assert.deepEqual(readFrame(bytes, headers, 'value', 'PROTOBUF'), { messageIndexes: [2], payload: bytes })
  assert.equal(schemaKeyOf(bytes, [{ key: SCHEMA_ID_HEADERS.value, value: hex('01 1122') }], 'value'), null)
})

test('message indexes that are missing, negative, overlong or too many are rejected', () => {
  for (const indexes of ['', '01', '02', '02 01', '02 80', '02 8080808002', 'feffff7f']) {
    assert.throws(() => readFrame(hex(`00 00000001 ${indexes}`), [], 'value', 'PROTOBUF'), ValueError, indexes)
  }
})
