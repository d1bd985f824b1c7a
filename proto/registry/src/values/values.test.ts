/** Tests the conversions between decoded values, JSON text and native values. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import * as fc from '@stratalog/test-support/fast-check'
import type { DataField, DataType } from './data-type.ts'
import { bytesOfInteger, integerOfBytes } from './decimal-text.ts'
import { fromInput } from './from-input.ts'
import { toJsonText } from './to-json.ts'
import { toNative } from './to-native.ts'

const LONG = fc.tuple(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), fc.bigInt(0n, 63n)).map(([long, shift]) => long >> shift)
const NANOS: DataType = { kind: 'timestamp', digits: 9, isLocal: false }

test('fromInput reverses toJsonText and toNative', async () => {
  const cases: [DataType, fc.Arbitrary<unknown>][] = [
    [{ kind: 'int64' }, LONG],
    [{ kind: 'float' }, fc.float()],
    [{ kind: 'double' }, fc.double()],
    [{ kind: 'binary' }, fc.uint8Array().map(Buffer.from)],
    [{ kind: 'decimal', precision: 19, scale: 8 }, LONG],
    [{ kind: 'decimal', precision: 19, scale: 0 }, LONG],
    [{ kind: 'date' }, fc.integer()],
    [{ kind: 'time', digits: 6 }, LONG],
    [{ kind: 'timestamp', digits: 3, isLocal: false }, LONG],
    [{ kind: 'timestamp', digits: 6, isLocal: true }, LONG],
    [NANOS, LONG],
  ]
  for (const [element, values] of cases) {
    const type: DataType = { kind: 'struct', fields: [{ name: '__proto__', type: { kind: 'list', element } }] }
    await fc.assert(
      fc.property(fc.array(fc.option(values)), (list) => {
        const value = { ['__proto__']: list }
        assert.deepEqual(fromInput(type, parseVerbatim(toJsonText(type, value))), value)
        assert.deepEqual(fromInput(type, toNative(type, value)), value)
      }),
      { numRuns: 30 },
    )
  }
})

test("integers survive conversion to two's complement", async () => {
  await fc.assert(fc.property(LONG, fc.nat(16), (long, size) => integerOfBytes(bytesOfInteger(long, size)) === long))
})

test('fromInput applies time zones, and rejects input that does not fit', () => {
  assert.equal(fromInput(NANOS, '1970-01-01T01:00:00.000000001+01:00'), 1n)
  const cases: [DataType, unknown, RegExp][] = [
    [{ kind: 'int64' }, 2 ** 53, /64-bit integer/],
    [{ kind: 'decimal', precision: 4, scale: 1 }, '1.25', /decimal/],
    [{ kind: 'date' }, '2026-02-30', /date/],
    [NANOS, '2026-01-01T00:00:00', /timestamp/],
    [{ kind: 'map', value: { kind: 'int32' } }, { '\ud800': 1 }, /valid Unicode/],
    [{ kind: 'struct', fields: [{ name: 'price', type: NANOS }] }, { prise: 1 }, /field prise: .*did you mean price/],
  ]
  for (const [type, input, message] of cases)
    assert.throws(() => fromInput(type, input), { name: 'ValueError', message })
})

test('bare values of a recursive union are matched without exponential work', () => {
  const branches: DataField[] = []
  const union: DataType = { kind: 'union', fields: branches }
  for (const name of ['a', 'b']) {
    const fields = [
      { name: 'next', type: union },
      { name, type: NANOS },
    ]
    branches.push({ name: name.toUpperCase(), type: { kind: 'struct', fields } })
  }
  let input: unknown = null
  let expected: unknown = null
  for (let level = 0; level < 150; level++) {
    input = { next: input, b: 1 }
    expected = { B: { next: expected, b: 1n } }
  }
  assert.deepEqual(fromInput(union, input), expected)
})

test('an integer beyond 2^53 in a JSON value is a bigint in both directions', () => {
  const text = '{"id":9007199254740993,"small":1,"large":1e+21,"text":"9007199254740993"}'
  const native = { id: 9007199254740993n, small: 1, large: 1e21, text: '9007199254740993' }
  assert.deepEqual(toNative({ kind: 'json' }, text), native)
  assert.equal(fromInput({ kind: 'json' }, native), text)
})

test('a bigint is rounded to a double, unless a union has an exact branch for it', () => {
  const double: DataType = { kind: 'double' }
  assert.equal(fromInput(double, 9007199254740993n), fromInput(double, parseVerbatim('9007199254740993')))
  const fields: DataField[] = [
    { name: 'double', type: double },
    { name: 'long', type: { kind: 'int64' } },
  ]
  assert.deepEqual(fromInput({ kind: 'union', fields }, 5n), { long: 5n })
})

test("the error for Avro's JSON encoding of a nullable value says what to write", () => {
  const string: DataType = { kind: 'string' }
  const cases: [DataType, unknown][] = [
    [string, { string: 'w' }],
    [{ kind: 'list', element: string }, { array: ['w'] }],
    [{ kind: 'map', value: string }, { map: { a: 'w' } }],
    [{ kind: 'struct', fields: [{ name: 'a', type: string }] }, { 'shop.Item': { a: 'w' } }],
  ]
  for (const [type, input] of cases) assert.throws(() => fromInput(type, input), /write the value without the \{"/)
})

test('a getter that is not a field is ignored, and an empty generated message is accepted', () => {
  class Message {
    get oneof(): string {
      throw new Error('not a field')
    }
    toJSON(): object {
      return {}
    }
  }
  const type: DataType = { kind: 'struct', fields: [{ name: 'n', type: { kind: 'int32' } }] }
  assert.deepEqual(fromInput(type, new Message()), {})
  assert.deepEqual(fromInput(type, Object.assign(new Message(), { n: 1 })), { n: 1 })
})
