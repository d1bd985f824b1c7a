import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BYTES_SERDE, jsonSerde, STRING_SERDE } from './serde.ts'

test('bytes and strings pass unchanged; other types are rejected by name', () => {
  const bytes = Buffer.from([1, 2])
  assert.equal(BYTES_SERDE.serialize(bytes, 't'), bytes)
  assert.equal(BYTES_SERDE.serialize('text', 't'), 'text')
  assert.throws(() => BYTES_SERDE.serialize(5 as unknown as string, 't'), /number/)
  assert.throws(() => STRING_SERDE.serialize(bytes as unknown as string, 't'), /object/)
  assert.equal(STRING_SERDE.deserialize(Buffer.from('grüße'), 't'), 'grüße')
})

test('JSON round-trips, and values without a JSON form are rejected', () => {
  const serde = jsonSerde<unknown>()
  const value = { a: [1, null, 'x'] }
  assert.deepEqual(serde.deserialize(Buffer.from(serde.serialize(value, 't') as string), 't'), value)
  assert.throws(() => serde.serialize(undefined, 't'), /no JSON form/)
  for (const field of [
    Buffer.from('hi'),
    Uint8Array.of(1),
    new Uint8Array(),
    Number.NaN,
    -Infinity,
    new Date(''),
    new Map(),
  ])
    for (const other of [1, 2n ** 60n]) assert.throws(() => serde.serialize({ other, list: [{ field }] }, 't'), /field/)
})

test('JSON keeps integers and numbers beyond 2^53', () => {
  const serde = jsonSerde<object>()
  const stored = serde.deserialize(Buffer.from('{"id":9007199254740993,"n":1}'), 't')
  assert.equal(serde.serialize({ ...stored, n: 2 }, 't'), '{"id":9007199254740993,"n":2}')
  const value = { large: 2 ** 60, digits: '12345678901234567890', none: null }
  assert.deepEqual(serde.deserialize(Buffer.from(serde.serialize(value, 't') as string), 't'), value)
})
