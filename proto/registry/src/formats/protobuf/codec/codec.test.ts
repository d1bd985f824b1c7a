/** Tests of the decoding, validation and encoding of Protobuf payloads. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import type { DataObject } from '../../../values/data-type.ts'
import { fromInput } from '../../../values/from-input.ts'
import { toNative } from '../../../values/to-native.ts'
import { ValueError } from '../../../values/value-error.ts'
import { parse, proto2, proto3 } from '../testing/parse.ts'

const ALL = parse(
  proto3(`message All {
    int32 i32 = 1; string text = 2; All next = 3; repeated sint64 deltas = 4; map<int64, All> children = 5;
    Color color = 6; optional bool flag = 7; uint64 u64 = 8; fixed32 f32 = 9; sfixed64 sf64 = 10; double real = 11;
    float small = 12; bytes raw = 13; int64 i64 = 14; repeated All items = 15; uint32 u32 = 18; sint32 s32 = 536870911;
    oneof choice { string left = 16; All right = 17; }
  }
  enum Color { NONE = 0; RED = 1; }`),
).codec()

const KNOWN = parse(
  proto3(`import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
  import "google/protobuf/struct.proto"; import "google/type/date.proto"; import "google/type/timeofday.proto";
  import "confluent/meta.proto"; import "confluent/type/decimal.proto";
  message Known {
    google.protobuf.Timestamp at = 1; google.type.Date day = 2; google.type.TimeOfDay time = 3;
    google.protobuf.Int32Value count = 4; google.protobuf.Struct extra = 5; repeated google.protobuf.Value values = 6;
    confluent.type.Decimal exact = 7;
    confluent.type.Decimal price = 8 [(confluent.field_meta) = {
      params: [{ key: "precision", value: "5" }, { key: "scale", value: "2" }] }];
  }`),
).codec()

const LEGACY = parse(
  proto2(`message Old {
    required int32 id = 1; optional E e = 2 [default = B]; repeated group Item = 3 { optional int32 n = 1; }
    repeated int32 list = 4; extensions 10; enum E { A = 1; B = 2; }
  }
  extend Old { optional string extra = 10; }`),
).codec()

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex')
const decodeAll = (text: string): DataObject => ALL.decode(hex(text)) as DataObject
const EMPTY = decodeAll('')

test('absent fields have their defaults, or are null if they have presence', () => {
  const { i32, text, next, deltas, children, color, flag, u64, left } = EMPTY
  assert.deepEqual(
    [i32, text, next, deltas, children, color, flag, u64, left],
    [0, '', null, [], {}, 'NONE', null, 0n, null],
  )
  assert.equal(ALL.encode(EMPTY).length, 0)
  assert.deepEqual(
    ALL.encode({ i32: -1, deltas: [-1n, 1n], color: '7', flag: false }),
    hex('08ffffffffffffffffff01 22020102 3007 3800'),
  )
  assert.equal(ALL.type.kind === 'struct' && ALL.type.fields[2]!.type, ALL.type)
})

test('repeated occurrences are merged, and the last member of a oneof wins', () => {
  assert.deepEqual(decodeAll('1a020801 1a03120178')['next'], { ...EMPTY, i32: 1, text: 'x' })
  assert.deepEqual(decodeAll('2001 22020203')['deltas'], [-1n, 1n, -2n])
  assert.deepEqual(decodeAll('8a0100 82010178'), { ...EMPTY, left: 'x' })
  assert.deepEqual(decodeAll('2a00')['children'], { 0: EMPTY })
})

test('decode keeps unknown fields for the encoder, and validate rejects them', () => {
  const unknown = hex('a00601 a3060801a406')
  assert.deepEqual(ALL.decode(unknown), { ...(EMPTY as object), '[unknown]': unknown })
  assert.deepEqual(ALL.encode(ALL.decode(unknown)), unknown)
  assert.throws(() => ALL.encode({ '[unknown]': hex('0801') }), /number 1 belongs to the field i32/)
  assert.throws(() => ALL.validate(hex('1a03a00601')), /field next: the schema has no field with number 100/)
})

test('an invalid payload is reported with the path of the field', () => {
  assert.throws(() => decodeAll('7a00 7a031201ff'), /field items\[1\]\.text: .*UTF-8/)
  assert.throws(() => decodeAll('2a06 0805 12021205'), /field children\.5\.text: .*truncated/)
  assert.throws(() => decodeAll('0d00000000'), /field i32: expected wire type 0, got 5/)
  assert.throws(() => decodeAll('a306'.repeat(10_000)), /nested more than 200/)
  let nested = Buffer.alloc(0)
  for (let depth = 0; depth < 300; depth++) {
    nested = Buffer.concat([Buffer.of(0x1a, (nested.length & 0x7f) | 0x80, nested.length >> 7), nested])
  }
  assert.throws(() => ALL.decode(nested), /nested more than 200/)
})

test('a small payload cannot expand to an unbounded number of fields', () => {
  const fields = Array.from({ length: 100 }, (_, index) => `int32 f${index} = ${index + 2};`)
  const codec = parse(proto3(`message Wide { repeated Wide items = 1; ${fields.join(' ')} }`)).codec()
  assert.throws(() => codec.decode(hex('0a00'.repeat(120_000))), /fields per byte/)
})

test('an invalid value is reported with the path of the field', () => {
  const cyclic: Record<string, unknown> = {}
  cyclic['next'] = cyclic
  const cases: [unknown, RegExp][] = [
    [{ next: { u32: -1n } }, /field next\.u32: expected an integer from 0 to 4294967295/],
    [{ color: 'BLUE' }, /field color: .*NONE, RED/],
    [{ left: '', right: {} }, /field right: left is also set/],
    [{ deltas: [1n, null] }, /field deltas\[1\]: .*null/],
    [{ children: { '01': {} } }, /field children\.01: expected an integer/],
    [{ other: 1 }, /field other: .*no such field/],
    [cyclic, /nested more than 200/],
    [null, /expected an object/],
  ]
  for (const [value, message] of cases) assert.throws(() => ALL.encode(value), { name: 'ValueError', message })
})

test('proto2 has required fields, groups, closed enums and extensions', () => {
  const value = { id: 0, e: null, list: [1, 2], item: [{ n: 5 }], '[extra]': 'x' }
  assert.deepEqual(LEGACY.encode(value), hex('0800 1b08051c 20012002 520178'))
  assert.deepEqual(LEGACY.decode(LEGACY.encode(value)), value)
  assert.throws(() => LEGACY.decode(hex('')), /field id: the required field is missing/)
  assert.throws(() => LEGACY.encode({}), /field id: the required field is missing/)
  assert.throws(() => LEGACY.validate(hex('0800 1009')), /field e: .*number 9/)
})

test('the features of an edition select presence and encoding', () => {
  const codec = parse(`edition = "2023"; message A {
    int32 a = 1; int32 b = 2 [features.field_presence = IMPLICIT]; A c = 3 [features.message_encoding = DELIMITED];
    repeated int32 d = 4 [features = { repeated_field_encoding: EXPANDED }]; }`).codec()
  assert.deepEqual(codec.encode({ a: 0, b: 0, c: {}, d: [1] }), hex('0800 1b1c 2001'))
})

test('well-known types convert without loss', () => {
  const input = {
    at: '1969-12-31T23:59:59.000000001Z',
    day: '2024-02-29',
    time: '23:59:01.500000000',
    count: 0,
    extra: { a: [1.5, null, { b: '' }], c: false },
    values: [null, 'x', []],
    exact: '-0.0100',
    price: '999.90',
  }
  assert.deepEqual(toNative(KNOWN.type, KNOWN.decode(KNOWN.encode(fromInput(KNOWN.type, input)))), input)
  assert.equal((KNOWN.decode(hex('4205 0a0105 1801')) as DataObject)['price'], 50n)
  assert.throws(() => KNOWN.validate(hex('4205 0a0105 1803')), /field price: .*0\.005/)
  assert.throws(() => KNOWN.validate(hex('3a06 18ffffffff07')), /field exact: .*1000 digits/)
  const withoutDay = hex('1205 08e80f 1002')
  KNOWN.validate(withoutDay)
  assert.deepEqual(KNOWN.encode(KNOWN.decode(withoutDay)), withoutDay)
})

test('names of Object.prototype are ordinary field names and keys', () => {
  const codec = parse(proto3('message __proto__ { map<string, string> __proto__ = 1; int32 toString = 2; }')).codec()
  const value = JSON.parse('{"__proto__": {"__proto__": "x"}, "toString": 0}')
  assert.deepEqual(codec.decode(codec.encode(value)), value)
  assert.equal(codec.encode({}).length, 0)
})

const signed64 = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)
const scalars = fc
  .record({
    i32: fc.integer(),
    s32: fc.integer(),
    text: fc.string({ unit: 'binary' }),
    deltas: fc.array(signed64),
    color: fc.constantFrom('NONE', 'RED', '-9'),
    flag: fc.option(fc.boolean()),
    u64: fc.bigInt(0n, 2n ** 64n - 1n),
    u32: fc.bigInt(0n, 2n ** 32n - 1n),
    f32: fc.bigInt(0n, 2n ** 32n - 1n),
    sf64: signed64,
    i64: signed64,
    real: fc.double(),
    small: fc.float(),
    raw: fc.uint8Array().map((bytes) => Buffer.from(bytes)),
    left: fc.option(fc.string()),
  })
  .map((fields) => ({ ...EMPTY, ...fields }))
const values = fc
  .tuple(scalars, fc.option(scalars), fc.array(scalars, { maxLength: 2 }), signed64)
  .map(([own, next, items, key]) => ({ ...own, next, items, children: { [String(key)]: own } }))

test('every value survives a round trip', async () => {
  await fc.assert(
    fc.property(values, (value) => {
      const payload = ALL.encode(value)
      ALL.validate(payload)
      assert.deepEqual(ALL.decode(payload), value)
    }),
  )
})

test('garbage either decodes to a value that can be encoded, or is a ValueError', async () => {
  const corrupted = fc.tuple(values, fc.nat(), fc.nat(255)).map(([value, at, byte]) => {
    const payload = ALL.encode(value)
    payload[at % payload.length] = byte
    return payload
  })
  const random = fc
    .array(fc.constantFrom(0, 1, 2, 4, 8, 10, 16, 18, 24, 26, 27, 28, 42, 50, 58, 66, 255))
    .map((bytes) => Buffer.from(bytes))
  await fc.assert(
    fc.property(fc.oneof(corrupted, random), fc.constantFrom(ALL, KNOWN, LEGACY), (payload, codec) => {
      let value: unknown
      try {
        value = codec.decode(payload)
      } catch (error) {
        assert.ok(error instanceof ValueError, String(error))
        return
      }
      assert.deepEqual(codec.decode(codec.encode(value)), value)
    }),
  )
})
