/** Tests how a record's Protobuf message is selected. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseProtobuf } from '../formats/protobuf/index.ts'
import { RecordSchema } from './record-schema.ts'

const TEXT = 'syntax = "proto3"; message First { int32 a = 1; string b = 2; } message Second { int32 c = 1; }'
const schema = new RecordSchema(
  'PROTOBUF',
  parseProtobuf({ schemaType: 'PROTOBUF', schema: TEXT, dependencies: [] }, { isStrict: true }),
)

function decode(...afterId: number[]): unknown {
  return schema.decode(Buffer.from([0, 0, 0, 0, 7, ...afterId]), [], 'value').value
}

test('a Protobuf value without message indexes is the first message', () => {
  assert.deepEqual(decode(), { a: 0, b: '' })
  assert.deepEqual(decode(0x08, 2), { a: 2, b: '' })
  assert.deepEqual(decode(0x08, 2, 0x12, 2, 0x62, 0x64), { a: 2, b: 'bd' })
})

test('message indexes select the message, and must denote one', () => {
  assert.deepEqual(decode(0, 0x08, 2), { a: 2, b: '' })
  assert.deepEqual(decode(2, 2, 0x08, 2), { c: 2 })
  assert.throws(() => decode(2, 4, 0x08, 2), /no message with the indexes \[2\]/)
})
