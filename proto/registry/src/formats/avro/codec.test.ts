/** Tests the encoding, decoding and schema resolution of Avro payloads. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { fromInput } from '../../values/from-input.ts'
import { JsonBytes } from '../../values/json-bytes.ts'
import { toJsonText } from '../../values/to-json.ts'
import { toNative } from '../../values/to-native.ts'
import { ValueError } from '../../values/value-error.ts'
import type { ParsedSchema, PayloadCodec } from '../format.ts'
import { parseAvro } from './index.ts'

function parse(schema: unknown): ParsedSchema {
  return parseAvro({ schemaType: 'AVRO', schema: JSON.stringify(schema), dependencies: [] }, { isStrict: false })
}

const record = (name: string, ...fields: object[]): object => ({ type: 'record', name, fields })
const field = (name: string, type: unknown, rest: object = {}): object => ({ name, type, ...rest })
const array = (items: unknown): object => ({ type: 'array', items })
const enumOf = (...symbols: string[]): object => ({ type: 'enum', name: 'E', symbols })
const decimal = (scale: number): object => ({ type: 'bytes', logicalType: 'decimal', precision: 30, scale })
const bytes = (size?: number) => fc.uint8Array({ minLength: size ?? 0, maxLength: size ?? 20 }).map(Buffer.from)

const LONG = fc.tuple(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), fc.bigInt(0n, 63n)).map(([long, shift]) => long >> shift)
const KEY = fc.oneof(fc.string(), fc.constantFrom('__proto__', 'constructor'))
const COLUMNS: [type: unknown, values: fc.Arbitrary<unknown>][] = [
  ['boolean', fc.boolean()],
  ['int', fc.integer()],
  ['long', LONG],
  ['float', fc.float()],
  ['double', fc.double()],
  ['string', fc.string({ unit: 'binary' })],
  ['bytes', bytes()],
  [enumOf('A', 'b-c'), fc.constantFrom('A', 'b-c')],
  [{ type: 'fixed', name: 'Z', size: 0 }, bytes(0)],
  [{ type: 'fixed', name: 'U', size: 16, logicalType: 'uuid' }, fc.uuid()],
  [{ type: 'fixed', name: 'D', size: 5, logicalType: 'decimal', precision: 11 }, fc.integer().map(BigInt)],
  [decimal(4), LONG],
  [{ type: 'int', logicalType: 'date' }, fc.integer()],
  [{ type: 'int', logicalType: 'time-millis' }, fc.integer().map(BigInt)],
  [{ type: 'long', logicalType: 'timestamp-millis' }, LONG],
  [{ type: 'long', logicalType: 'local-timestamp-nanos' }, LONG],
  [array(['long', 'null']), fc.array(fc.option(LONG))],
  [{ type: 'map', values: 'int' }, fc.array(fc.tuple(KEY, fc.integer())).map(Object.fromEntries)],
  [['null', 'string', 'E'], fc.constantFrom(null, { string: 'A' }, { E: 'A' })],
]
const WIDE = parse(record('W', ...COLUMNS.map(([type], index) => field(`c${index}`, type)))).codec()
const WIDE_VALUE = fc
  .tuple(...COLUMNS.map(([, values]) => values))
  .map((values) => Object.fromEntries(values.map((value, index) => [`c${index}`, value])))

test('values survive encoding, and conversion to native values', async () => {
  await fc.assert(
    fc.property(WIDE_VALUE, (value) => {
      assert.deepEqual(WIDE.decode(WIDE.encode(value)), value)
      assert.deepEqual(fromInput(WIDE.type, toNative(WIDE.type, value)), value)
    }),
  )
})

test('a corrupt payload decodes to a valid value, or throws a ValueError', async () => {
  await fc.assert(
    fc.property(WIDE_VALUE, fc.nat(), bytes(), (value, position, garbage) => {
      const payload = WIDE.encode(value)
      garbage.copy(payload, position % payload.length)
      let decoded: unknown
      try {
        JSON.parse(toJsonText(WIDE.type, WIDE.decode(payload)))
        WIDE.validate(payload)
        decoded = WIDE.decode(payload)
      } catch (error) {
        return assert.ok(error instanceof ValueError, String(error))
      }
      assert.deepEqual(WIDE.decode(WIDE.encode(decoded)), decoded)
    }),
    { numRuns: 300 },
  )
})

test('payloads have the bytes of the specification, and top-level bytes have no length', () => {
  const cases: [unknown, unknown, string][] = [
    ['long', -(2n ** 63n), 'ffffffffffffffffff01'],
    ['long', 2n ** 53n + 1n, '8280808080808020'],
    ['bytes', Buffer.from('ab'), '6162'],
    [array('int'), [1, -1], '04020100'],
    [['null'], null, '00'],
  ]
  for (const [schema, value, hex] of cases) {
    const codec = parse(schema).codec()
    assert.equal(codec.encode(value).toString('hex'), hex)
    assert.deepEqual(codec.decode(Buffer.from(hex, 'hex')), value)
  }
  assert.deepEqual(parse(array('int')).codec().decode(Buffer.from('03040201020600', 'hex')), [1, -1, 3])
})

test('an invalid payload is rejected with the field and the reason', () => {
  let empty = record('L0')
  for (let i = 1; i < 40; i++) empty = record(`L${i}`, field('a', empty), field('b', `L${i - 1}`))
  const cases: [unknown, string, RegExp][] = [
    [array('int'), 'feffffff0f', /field x: the item count/],
    [array(array('null')), `7e${'80800400'.repeat(63)}00`, /field x\[2\]: .*records and nulls/],
    [empty, '', /records and nulls/],
    ['string', '01', /field x: negative length/],
    ['string', '02ff', /field x: .*UTF-8/],
    ['bytes', '0400', /field x: .*truncated/],
    ['boolean', '02', /invalid boolean/],
    ['int', 'ffffffff1f', /32 bits/],
    ['long', 'ffffffffffffffffff02', /64 bits/],
    [array(enumOf('A')), '040002', /field x\[1\]: invalid enum index 1/],
    [['null', 'int'], '01', /invalid union index -1/],
    [['null', 'R'], '02'.repeat(5000), /nested more than 200/],
    [decimal(0), `28${'7f'.repeat(20)}`, /at most 30 digits/],
    ['int', '0000', /trailing bytes/],
  ]
  for (const [type, hex, message] of cases) {
    const codec = parse(record('R', field('x', type))).codec()
    assert.throws(() => codec.validate(Buffer.from(hex, 'hex')), { name: 'ValueError', message })
  }
})

test('an invalid value is rejected with the field and the reason', () => {
  const cycle: Record<string, unknown> = {}
  cycle.x = cycle
  const cases: [unknown, unknown, RegExp][] = [
    ['int', undefined, /field x: the field is missing/],
    [array('string'), ['a', null], /field x\[1\]: expected string, got null/],
    [enumOf('A'), 'B', /one of the symbols A, got "B"/],
    [{ type: 'fixed', name: 'F', size: 2 }, Buffer.alloc(3), /expected 2 bytes, got 3 bytes/],
    [['int', 'string'], null, /union's branches/],
    [[], null, /union's branches/],
    ['R', cycle, /nested more than 200/],
  ]
  for (const [type, x, message] of cases) {
    const codec = parse(record('R', field('x', type))).codec()
    assert.throws(() => codec.encode({ x }), { name: 'ValueError', message })
  }
})

test('absent fields take their defaults, and any name is safe', () => {
  const names = ['__proto__', 'constructor', 'toString', 'clone', '"}; throw 1 //\u2028\\', '']
  const fields = names.map((name) => field(name, 'long', { default: 7 }))
  const codec = parse(
    record('a-b.R(){}', ...fields, field('n', ['int', 'null']), field('d', decimal(1), { default: 'ÿ' })),
  ).codec()
  const expected = Object.fromEntries([...names.map((name) => [name, 7n]), ['n', null], ['d', -1n]])
  assert.deepEqual(codec.decode(codec.encode({})), expected)
  assert.deepEqual(codec.decode(codec.encode(expected)), expected)
})

test('a wide record round-trips, and its deep recursion does not overflow the stack', () => {
  const fields = Array.from({ length: 3000 }, (_, index) => field(`f${index}`, 'int', { default: index }))
  const codec = parse(record('R', field('next', ['null', 'R']), ...fields)).codec()
  const expected = Object.fromEntries([['next', null], ...fields.map((_, index) => [`f${index}`, index])])
  assert.deepEqual(codec.decode(codec.encode({})), expected)
  assert.throws(() => codec.decode(Buffer.alloc(300, 2)), { name: 'ValueError', message: /nested more than 200/ })
})

test("Debezium's time types are mapped, and invalid logical types are ignored", () => {
  const typeOf = (schema: object): unknown => parse(schema).codec().type
  const micros = { type: 'long', 'connect.name': 'io.debezium.time.MicroTimestamp' }
  assert.deepEqual(typeOf(micros), { kind: 'timestamp', digits: 6, isLocal: true })
  assert.deepEqual(typeOf(decimal(31)), { kind: 'binary' })
  assert.deepEqual(typeOf({ type: 'long', logicalType: 'date' }), { kind: 'int64' })
})

function resolve(reader: unknown, writer: unknown, value: unknown): unknown {
  const written = parse(writer)
  return parse(reader).resolvingCodec!(written).decode(written.codec().encode(value))
}

test('resolution applies defaults, aliases, promotions and enum defaults, and drops fields', () => {
  const writer = record('a.R', field('gone', array('string')), field('old', 'int'), field('e', enumOf('A', 'B')))
  const reader = record(
    'b.R',
    field('e', { ...enumOf('A'), default: 'A' }),
    field('renamed', ['string', 'long'], { aliases: ['old'] }),
    field('added', { type: 'map', values: 'float' }, { default: { k: 0.5 } }),
  )
  const value = { gone: ['x'], old: 5, e: 'B' }
  assert.deepEqual(resolve(reader, writer, value), { e: 'A', renamed: { long: 5n }, added: { k: 0.5 } })
  assert.equal(resolve('string', 'bytes', Buffer.from('raw')), 'raw')
})

test('resolution fails only the values that the reader cannot represent', () => {
  assert.equal(resolve('double', ['null', 'long'], 3n), 3)
  assert.throws(() => resolve('double', ['null', 'long'], null), /double cannot read the writer's null/)
  assert.equal(resolve(enumOf('B'), enumOf('A', 'B'), 'B'), 'B')
  assert.throws(() => resolve(enumOf('B'), enumOf('A', 'B'), 'A'), /no symbol A/)
  assert.equal(resolve(decimal(1), decimal(2), 150n), 15n)
  assert.throws(() => resolve(decimal(1), decimal(2), 151n), /1 fractional digits/)
  assert.throws(() => resolve(record('R', field('x', 'int')), record('R'), {}), /field x: .*no default/)
})

/** The JSON of a payload through its value, and written directly; null for an invalid payload. */
function bothJsonTexts(codec: PayloadCodec, payload: Buffer): (string | null)[] {
  const throughValue = (): string => toJsonText(codec.type, codec.decode(payload))
  const direct = (): string => {
    const output = new JsonBytes(1)
    codec.writeJson!(payload, output)
    return output.bytes.toString()
  }
  return [throughValue, direct].map((write) => {
    try {
      return write()
    } catch (error) {
      assert.ok(error instanceof ValueError)
      return null
    }
  })
}

test('a payload that is written as JSON directly gives the text of its value, also if it is damaged', async () => {
  await fc.assert(
    fc.property(WIDE_VALUE, fc.nat(), fc.nat(255), (value, position, byte) => {
      const payload = WIDE.encode(value as never)
      assert.deepEqual(bothJsonTexts(WIDE, payload), Array(2).fill(toJsonText(WIDE.type, WIDE.decode(payload))))
      payload[position % payload.length] = byte
      const [throughValue, direct] = bothJsonTexts(WIDE, payload)
      assert.equal(direct, throughValue)
    }),
  )
})

test('empty, nested and recursive values are written as JSON directly', () => {
  const node = record('N', field('é"', 'string'), field('e', record('Empty')), field('n', array(['null', 'N', 'int'])))
  const codec = parse(node).codec()
  const leaf = { 'é"': 'x'.repeat(70_000), e: {}, n: [] }
  const value = { 'é"': 'a"\\\n€', e: {}, n: [null, { N: leaf }, { int: 1 }] }
  assert.deepEqual(bothJsonTexts(codec, codec.encode(value)), Array(2).fill(JSON.stringify(value)))
  assert.deepEqual(bothJsonTexts(parse('bytes').codec(), Buffer.of(1, 2)), ['"AQI="', '"AQI="'])
})
