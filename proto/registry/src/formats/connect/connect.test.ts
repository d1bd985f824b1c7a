/** Tests the decoding of Kafka Connect's JSON envelopes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { toJsonText } from '../../values/to-json.ts'
import { ValueError } from '../../values/value-error.ts'
import { ConnectEnvelopes } from './index.ts'

const envelope = (schema: unknown, payload: string): Buffer =>
  Buffer.from(`{"schema":${JSON.stringify(schema)},"payload":${payload}}`)
const decode = (schema: unknown, payload: string) => new ConnectEnvelopes().decode(envelope(schema, payload))
const struct = (...fields: object[]) => ({ type: 'struct', fields })
const debezium = (type: string, name: string) => ({ type, name: `io.debezium.${name}` })
const connect = (type: string, name: string) => ({ type, name: `org.apache.kafka.connect.data.${name}` })
const decimal = (parameters: object) => ({ ...connect('bytes', 'Decimal'), parameters })
const map = (keys: string) => ({ type: 'map', keys: { type: keys }, values: { type: 'int32' } })

/** A schema, a payload, the kind of the type, and the decoded value as JSON. */
const CASES: [object, string, string, string][] = [
  [{ type: 'int8' }, '-128', 'int32', '-128'],
  [{ type: 'int64' }, '9223372036854775807', 'int64', '9223372036854775807'],
  [{ type: 'float' }, '1.10', 'float', '1.1'],
  [{ type: 'double' }, '"NaN"', 'double', '"NaN"'],
  [{ type: 'boolean' }, 'false', 'boolean', 'false'],
  [{ type: 'bytes' }, '"AQI="', 'binary', '"AQI="'],
  [{ type: 'array', items: { type: 'string', optional: true } }, '["é",null]', 'list', '["é",null]'],
  [map('string'), '{"__proto__":1}', 'map', '{"__proto__":1}'],
  [map('int64'), '[[9007199254740993,1]]', 'map', '{"9007199254740993":1}'],
  [decimal({ scale: '2' }), '"/wA="', 'decimal', '-2.56'],
  [decimal({ scale: '2' }), '12345678901234567890.10', 'decimal', '12345678901234567890.10'],
  [decimal({ scale: '-2' }), '"BQ=="', 'decimal', '500'],
  [connect('int32', 'Date'), '365', 'date', '"1971-01-01"'],
  [connect('int32', 'Time'), '1500', 'time', '"00:00:01.500"'],
  [connect('int64', 'Timestamp'), '1', 'timestamp', '"1970-01-01T00:00:00.001Z"'],
  [debezium('int32', 'time.Date'), '-1', 'date', '"1969-12-31"'],
  [debezium('int32', 'time.Time'), '1', 'time', '"00:00:00.001"'],
  [debezium('int64', 'time.MicroTime'), '1', 'time', '"00:00:00.000001"'],
  [debezium('int64', 'time.NanoTime'), '1', 'time', '"00:00:00.000000001"'],
  [debezium('int64', 'time.Timestamp'), '1', 'timestamp', '"1970-01-01T00:00:00.001"'],
  [debezium('int64', 'time.MicroTimestamp'), '1', 'timestamp', '"1970-01-01T00:00:00.000001"'],
  [debezium('int64', 'time.NanoTimestamp'), '1700000000000000001', 'timestamp', '"2023-11-14T22:13:20.000000001"'],
  [
    debezium('string', 'time.ZonedTimestamp'),
    '"2026-01-01T02:00:00.5+02:00"',
    'timestamp',
    '"2026-01-01T00:00:00.500000Z"',
  ],
  [debezium('string', 'time.ZonedTimestamp'), '"infinity"', 'timestamp', '9223372036854775807'],
  [debezium('string', 'data.Json'), '"[1.0]"', 'json', '[1.0]'],
  [debezium('string', 'data.Json'), '"unavailable"', 'json', '"unavailable"'],
  [debezium('struct', 'data.VariableScaleDecimal'), '{"scale":3,"value":"AQA="}', 'number', '0.256'],
  [decimal({ scale: '1' }), '0.25', 'decimal', '0.25'],
  [debezium('int32', 'time.Year'), '2026', 'int32', '2026'],
]

test('primitive and logical types are decoded exactly', () => {
  for (const [schema, payload, kind, json] of CASES) {
    const record = decode(schema, payload)
    assert.ok(record, payload)
    assert.deepEqual([record.type.kind, toJsonText(record.type, record.value)], [kind, json])
  }
  assert.deepEqual(decode(decimal({ scale: '2' }), '1')?.type, { kind: 'decimal', precision: 38, scale: 2 })
})

test('absent fields take their defaults, and an optional field keeps an explicit null', () => {
  const schema = struct(
    { field: 'a', type: 'int64', default: 7 },
    { field: 'b', type: 'string', optional: true, default: 'x' },
    { field: 'toString', type: 'string', optional: true },
  )
  assert.deepEqual(decode(schema, '{}')?.value, { a: 7n, b: 'x', toString: null })
  assert.deepEqual(decode(schema, '{"a":null,"b":null}')?.value, { a: 7n, b: null, toString: null })
})

test('a mismatch names the field', () => {
  const schema = struct({ field: 'rows', type: 'array', items: struct({ field: 'n', type: 'int8' }) })
  assert.throws(() => decode(schema, '{"rows":[{"n":1},{"n":128}]}'), /field rows\[1\]\.n: expected an integer of 8/)
  assert.throws(() => decode(schema, '{"rows":[{}]}'), /rows\[0\]\.n: a required value is missing/)
  assert.throws(() => decode(schema, '{"rows":[],"x":1}'), /field x: the schema has no such field/)
  assert.throws(() => decode({ type: 'int64' }, '9223372036854775808'), ValueError)
  assert.throws(() => decode(decimal({ scale: '1' }), 'true'), /expected an exact decimal/)
  assert.throws(() => decode(schema, '['.repeat(1000)), /nested more than 200/)
})

test('nested defaults cannot expand a record without bound', () => {
  let schema: object = { type: 'int8', default: 0 }
  for (let level = 0; level < 40; level++) {
    schema = { type: 'array', items: struct({ ...schema, field: 'a' }), default: [{}, {}] }
  }
  assert.throws(() => decode(schema, 'null'), /more than 64 times its size/)
})

test('other records are not envelopes', () => {
  const texts = [
    '',
    '{"id":1}',
    '{"schema":null,"payload":1}',
    '{"schema":{"type":"object"},"payload":{}}',
    '{"schema":{"type":"int8"}}',
    '{"schema":{"type":"int8"},"payload":1,"extra":2}',
    '{"schema":{"type":"int8"},"payload":1',
  ]
  for (const text of texts) assert.equal(new ConnectEnvelopes().decode(Buffer.from(text)), null, text)
  const spaced = Buffer.from(' { "schema" : { "type": "int8", "name": "}" } ,\n"payload" : 1 }\n')
  assert.deepEqual(new ConnectEnvelopes().decode(spaced), { type: { kind: 'int32' }, name: '}', value: 1 })
})

test('a schema yields the same type until it is evicted', () => {
  const envelopes = new ConnectEnvelopes()
  const typeOf = (id: number) => envelopes.decode(envelope({ ...struct(), name: `t${id}` }, '{}'))?.type
  const first = typeOf(0)
  assert.equal(typeOf(0), first)
  for (let id = 1; id < 50; id++) assert.notEqual(typeOf(id), first)
  assert.equal(typeOf(0), first)
  for (let id = 50; id < 1100; id++) typeOf(id)
  assert.notEqual(typeOf(0), first)
})

test('garbage is decoded to valid JSON, ignored, or rejected with a ValueError', async () => {
  const envelopes = new ConnectEnvelopes()
  const schemas = fc.oneof(fc.constantFrom(...CASES.map(([schema]) => schema)), fc.jsonValue())
  const payloads = fc.oneof(fc.constantFrom(...CASES.map(([, payload]) => payload)), fc.json())
  await fc.assert(
    fc.property(schemas, payloads, fc.nat(400), fc.nat(255), (schema, payload, offset, byte) => {
      const bytes = envelope(schema, payload)
      bytes[offset] = byte
      try {
        const record = envelopes.decode(bytes)
        if (record !== null) JSON.parse(toJsonText(record.type, record.value))
      } catch (error) {
        if (!(error instanceof ValueError)) throw error
      }
    }),
  )
})
