/** Parquet and Arrow exports of records with a schema, read back by other code. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tableFromIPC } from '@uwdata/flechette'
import { describeType } from '../columnar/table-type.ts'
import { parseFields } from '../sinks/columns.ts'
import {
  avroDecimal,
  avroRecord,
  type Exported,
  exportRecords,
  misfitsOf,
  parquetRows,
  TestSchemas,
} from './schema-export.ts'

const PARQUET = { format: 'parquet' } as const
const LONG = 2n ** 63n - 1n
const logical = (type: string, logicalType: string): object => ({ type, logicalType })
const optional = (type: unknown): unknown[] => ['null', type]

function typesOf({ form }: Exported): string {
  return form.schema.fields
    .filter(({ role }) => role === undefined)
    .map(({ name, type, dataType }) => `${name}:${dataType ? describeType(dataType) : type}`)
    .join()
}

function arrowColumn({ bytes }: Exported, name: string): unknown[] {
  const options = { useBigInt: true, useDecimalInt: true, useBigIntTimestamp: true }
  return [...tableFromIPC(new Uint8Array(bytes), options).getChild(name)]
}

test('three Avro versions share widened columns, with exact values', async () => {
  const schemas = new TestSchemas()
  const version = (types: object) => schemas.add('AVRO', avroRecord('Order', { id: 'long', ...types }))
  const v1 = await version({ n: 'int', x: 'float', at: logical('long', 'timestamp-millis'), sum: avroDecimal(6, 2) })
  const v2 = await version({ n: 'long', x: 'double', at: logical('long', 'timestamp-micros'), sum: avroDecimal(30, 4) })
  const v3 = await version({ day: logical('int', 'date'), clock: logical('int', 'time-millis'), raw: 'bytes' })
  const records = [
    v1({ id: 2n ** 53n + 1n, n: -1, x: 0.5, at: -1n, sum: '-9999.99' }),
    v2({ id: LONG, n: -LONG, x: 0.1, at: 1n, sum: '12345678901234567890123456.7891' }),
    v3({ id: -LONG - 1n, day: -1, clock: 86_399_999n, raw: Buffer.from([0, 255]) }),
  ]
  const parquet = await exportRecords(schemas, records, PARQUET)
  const types = 'id:int64,n:int64,x:double,at:timestamp(6),sum:decimal(30,4),day:date,clock:time(3),raw:binary'
  assert.equal(typesOf(parquet), types)
  assert.deepEqual(misfitsOf(parquet), [])
  const nulls = { _rest: null, n: null, x: null, at: null, sum: null, day: null, clock: null, raw: null }
  const sums = [-99_999_900n, 123456789012345678901234567891n]
  assert.deepEqual(await parquetRows(parquet.bytes), [
    { ...nulls, id: 2n ** 53n + 1n, n: -1n, x: 0.5, at: -1000n, sum: sums[0] },
    { ...nulls, id: LONG, n: -LONG, x: 0.1, at: 1n, sum: sums[1] },
    { ...nulls, id: -LONG - 1n, day: -1, clock: 86_399_999, raw: new Uint8Array([0, 255]) },
  ])
  const arrow = await exportRecords(schemas, records, { format: 'arrow' })
  assert.deepEqual(arrowColumn(arrow, 'sum'), [...sums, null])
  assert.deepEqual(arrowColumn(arrow, 'id'), [2n ** 53n + 1n, LONG, -LONG - 1n])
  assert.deepEqual(arrowColumn(arrow, 'at'), [-1000n, 1n, null])
})

test('nested values keep nulls and empty collections at every level', async () => {
  const schemas = new TestSchemas()
  const item = avroRecord('Item', {
    tags: optional({ type: 'array', items: optional('string') }),
    u: ['null', 'int', 'string'],
  })
  const encode = await schemas.add(
    'AVRO',
    avroRecord('R', {
      items: optional({ type: 'array', items: optional(item) }),
      m: optional({ type: 'map', values: optional('double') }),
    }),
  )
  const items = [null, { tags: null, u: null }, { tags: [], u: { int: 1 } }, { tags: [null, ''], u: { string: 's' } }]
  const records = [
    encode({ items: null, m: null }),
    encode({ items: [], m: {} }),
    encode({ items, m: { a: null, b: 1.5 } }),
  ]
  const expectedItems = [null, [], [null, items[1], { tags: [], u: '1' }, { tags: [null, ''], u: 's' }]]
  const rows = await parquetRows((await exportRecords(schemas, records, PARQUET)).bytes)
  assert.deepEqual(
    rows.map((row) => row['items']),
    expectedItems,
  )
  assert.deepEqual(
    rows.map((row) => row['m']),
    [null, {}, { a: null, b: 1.5 }],
  )
  const arrow = await exportRecords(schemas, records, { format: 'arrow' })
  assert.deepEqual(arrowColumn(arrow, 'items'), expectedItems)
  assert.deepEqual(arrowColumn(arrow, 'm'), [
    null,
    [],
    [
      ['a', null],
      ['b', 1.5],
    ],
  ])
})

test('negative zero survives among repeated values', async () => {
  const schemas = new TestSchemas()
  const encode = await schemas.add('AVRO', '"double"')
  const values = [...new Array(50).fill(0), -0]
  const rows = await parquetRows((await exportRecords(schemas, values.map(encode), PARQUET)).bytes)
  assert.deepEqual(
    rows.map(({ value }) => value),
    values,
  )
})

test('a version that the sample misses has columns, but does not turn one into text', async () => {
  const schemas = new TestSchemas()
  const v1 = await schemas.add('AVRO', avroRecord('R', { id: 'int', s: avroRecord('S', { a: 'int' }) }))
  const v2 = await schemas.add(
    'AVRO',
    avroRecord('R', { id: 'string', s: avroRecord('S', { a: 'int', b: 'int' }), c: 'int' }),
  )
  const records = [v1({ id: 1, s: { a: 1 } }), v2({ id: 'x', s: { a: 2, b: 3 }, c: 4 })]
  const listed = await exportRecords(schemas, records, { ...PARQUET, sampledCount: 1 })
  assert.deepEqual((await parquetRows(listed.bytes))[1], { _rest: { id: 'x' }, id: null, s: { a: 2, b: 3 }, c: 4 })
  const unlisted = await exportRecords({ resolve: (key) => schemas.resolve(key) }, records, {
    ...PARQUET,
    sampledCount: 1,
  })
  const rest = { id: 'x', s: { a: 2, b: 3 }, c: 4 }
  assert.deepEqual((await parquetRows(unlisted.bytes))[1], { _rest: rest, id: null, s: { a: 2 } })
  assert.deepEqual(misfitsOf(unlisted), ['no-column c 1', 'no-column s 1', 'type id 1'])
  const sampled = await exportRecords(schemas, records, PARQUET)
  assert.deepEqual(
    (await parquetRows(sampled.bytes)).map(({ id }) => id),
    ['1', 'x'],
  )
  assert.deepEqual(misfitsOf(sampled), ['text id 1'])
})

test('Protobuf: a time beyond the column goes to _rest, and wide decimals and recursion become text', async () => {
  const schemas = new TestSchemas()
  const proto = `syntax = "proto3"; import "google/protobuf/timestamp.proto";
    message Other { bool b = 1; } message Node { google.protobuf.Timestamp at = 1; Node next = 2; }`
  const node = await schemas.add('PROTOBUF', proto, 'Node')
  const wide = await schemas.add('AVRO', avroRecord('R', { big: avroDecimal(50, 2) }))
  const farFuture = Buffer.concat([node({}), Buffer.from('0a070880e0cbffaf07', 'hex')])
  const big = `-${'9'.repeat(48)}.01`
  const records = [node({ at: '1970-01-01T00:00:00.000000001Z', next: {} }), farFuture, wide({ big })]
  const exported = await exportRecords(schemas, records, PARQUET)
  assert.deepEqual(await parquetRows(exported.bytes), [
    { _rest: null, at: 1n, next: { at: null, next: null }, big: null },
    { _rest: { at: '9999-12-31T00:00:00.000000000Z' }, at: null, next: null, big: null },
    { _rest: null, at: null, next: null, big },
  ])
  assert.deepEqual(misfitsOf(exported), ['text big 1', 'text next 1', 'type at 1'])
})

test('JSON Schema gives the declared types; plain JSON, tombstones and undecodable records are rows too', async () => {
  const schemas = new TestSchemas()
  const properties = {
    id: { type: 'integer' },
    at: { type: 'string', format: 'date-time' },
    l: { type: 'array', items: { type: 'number' } },
  }
  const encode = await schemas.add('JSON', { type: 'object', properties })
  const records = [
    Buffer.concat([
      encode({}).subarray(0, 5),
      Buffer.from(`{"id":${LONG},"at":"1970-01-01T01:00:00.000002+01:00","l":[1.5],"extra":1}`),
    ]),
    '{"id":7,"plain":true}',
    { value: null },
    encode({}).subarray(0, 6),
  ]
  const exported = await exportRecords(schemas, records, PARQUET)
  const nulls = { _rest: null, id: null, at: null, l: null, plain: null }
  assert.deepEqual(await parquetRows(exported.bytes), [
    { ...nulls, _rest: { extra: 1 }, id: LONG, at: 2n, l: [1.5] },
    { ...nulls, id: 7n, plain: true },
    nulls,
    { ...nulls, _rest: 'data:application/octet-stream;base64,AAAAAAF7' },
  ])
  assert.deepEqual(misfitsOf(exported), ['no-column extra 1', 'undecodable value 1'])
})

test('chosen fields are typed from the schema unless they name a type', async () => {
  const schemas = new TestSchemas()
  const item = avroRecord('Item', { price: avroDecimal(5, 2) })
  const encode = await schemas.add(
    'AVRO',
    avroRecord('R', { id: 'long', items: { type: 'array', items: item }, m: { type: 'map', values: 'int' } }),
  )
  const fields = parseFields('id:string,items.0.price:double,items.1.price,m.a.b,typo', 'auto')
  const record = encode({ id: LONG, items: [{ price: '1.50' }, { price: '2.25' }], m: { 'a.b': 3 } })
  const exported = await exportRecords(schemas, [record], { format: 'arrow', fields })
  assert.equal(typesOf(exported), 'id:string,items.0.price:double,items.1.price:decimal(5,2),m.a.b:int32,typo:string')
  assert.deepEqual(
    fields.map(({ name }) => arrowColumn(exported, name)[0]),
    [String(LONG), 1.5, 225n, 3, null],
  )
  assert.deepEqual(exported.result.absentFields, ['typo'])
})

test('Kafka Connect envelopes get typed columns, unless the export addresses the envelope', async () => {
  const day = { field: 'day', type: 'int32', name: 'io.debezium.time.Date' }
  const schema = {
    type: 'struct',
    fields: [
      { field: 'after', type: 'struct', optional: true, fields: [day] },
      { field: 'op', type: 'string' },
    ],
  }
  const key = JSON.stringify({ schema: { type: 'string' }, payload: 'k' })
  const records = [{ key, value: JSON.stringify({ schema, payload: { after: { day: 3 }, op: 'c' } }) }]
  const schemas = new TestSchemas()
  const typed = await exportRecords(schemas, records, { format: 'arrow' })
  assert.equal(typesOf(typed), 'after:struct,op:string')
  assert.deepEqual(arrowColumn(typed, '_key'), ['k'])
  assert.equal(
    typesOf(await exportRecords(schemas, records, { ...PARQUET, columns: 'json' })),
    'schema:json,payload:json',
  )
  for (const [path, text] of [
    ['after.day', '1970-01-04'],
    ['payload.after.day', '3'],
  ] as const) {
    const filter = {
      keys: [path.startsWith('payload') ? key : 'k'],
      where: [{ path: path.split('.'), comparison: '!=', operand: null }],
    } as const
    const { bytes } = await exportRecords(schemas, records, {
      format: 'csv',
      fields: parseFields(path, 'string'),
      place: false,
      filter,
    })
    assert.equal(String(bytes), `${path}\n${text}\n`)
  }
})
