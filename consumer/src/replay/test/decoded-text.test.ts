/** NDJSON, CSV and filters on records with a schema, and the loading of their schemas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { parseWhere } from '../engine/record-filter.ts'
import { parseFields } from '../sinks/columns.ts'
import { avroDecimal, avroRecord, exportRecords, misfitsOf, TestSchemas } from './schema-export.ts'

const schemas = new TestSchemas()
const order = await schemas.add(
  'AVRO',
  avroRecord('Order', { id: 'long', sum: avroDecimal(6, 2), to: avroRecord('To', { city: 'string' }) }),
)
const text = await schemas.add('AVRO', '"string"')
const second = await schemas.add(
  'PROTOBUF',
  'syntax = "proto3"; package p; message A {} message B { int32 n = 1; }',
  'B',
)
const ORDERS = [
  { key: text('a'), value: order({ id: 2n ** 53n + 1n, sum: '-1.50', to: { city: 'Porto' } }) },
  { key: text('b'), value: order({ id: 2n ** 53n, sum: '2.00', to: { city: 'Faro' } }) },
]
const FIRST_ORDER = '{"id":9007199254740993,"sum":-1.50,"to":{"city":"Porto"}}'

/** Returns each line from its key on. */
function linesOf(bytes: Buffer): string[] {
  return String(bytes).match(/"key.*(?=\}$)/gm) ?? []
}

test('NDJSON has decoded keys and values with their schema ids, and other data as before', async () => {
  const headers = [{ key: '__value_schema_id', value: text('').subarray(0, 5) }]
  const records = ['plain', ORDERS[0]!, second({ n: 1 }), text('abc').subarray(0, 7), Buffer.from([0, 0, 0, 0, 9])]
  const exported = await exportRecords(schemas, [...records, { value: '\u0002x', headers }], { format: 'ndjson' })
  assert.deepEqual(linesOf(exported.bytes), [
    '"key":null,"value":"plain"',
    `"key":"a","keySchemaId":2,"value":${FIRST_ORDER},"valueSchemaId":1`,
    '"key":null,"value":{"n":1},"valueSchemaId":3,"valueMessage":"p.B"',
    '"key":null,"valueBase64":"AAAAAAIGYQ=="',
    '"key":null,"valueBase64":"AAAAAAk="',
    '"key":null,"value":"x","valueSchemaId":2,"headers":[{"key":"__value_schema_id","valueBase64":"AAAAAAI="}]',
  ])
  assert.deepEqual(misfitsOf(exported), ['undecodable value 1', 'unknown-schema value 1'])
})

test('CSV and chosen fields have the decoded values with all their digits', async () => {
  const output = async (options: Parameters<typeof exportRecords>[2]): Promise<string> =>
    String((await exportRecords({ resolve: (key) => schemas.resolve(key) }, ORDERS.slice(0, 1), options)).bytes)
  assert.equal(
    await output({ format: 'csv', place: false }),
    'id,sum,to\n9007199254740993,-1.50,"{""city"":""Porto""}"\n',
  )
  assert.match(await output({ format: 'csv', columns: 'text' }), /Z,a,"\{""id"":9007199254740993,/)
  assert.match(await output({ format: 'csv', columns: 'raw' }), /Z,AAAAAAICYQ==,AAAAAAG/)
  const fields = parseFields('sum,to.city', 'auto')
  assert.equal(await output({ format: 'ndjson', fields, place: false }), '{"sum":-1.50,"to.city":"Porto"}\n')
})

test('filters see decoded keys and values, and count each record once', async () => {
  const records = [Buffer.from('{"id":1}'), ...ORDERS, text('abc').subarray(0, 7)]
  const filters = [
    { keys: ['a'] },
    { keyPattern: '^a$' },
    ...['id=9007199254740993', 'sum<0', 'to.city~^P'].map((each) => ({ where: [parseWhere(each)] })),
  ]
  for (const filter of filters) {
    const exported = await exportRecords(schemas, records, { format: 'ndjson', filter })
    assert.deepEqual(linesOf(exported.bytes), [`"key":"a","keySchemaId":2,"value":${FIRST_ORDER},"valueSchemaId":1`])
    assert.equal(exported.result.filteredCount, 3)
    assert.deepEqual(misfitsOf(exported), 'where' in filter ? ['undecodable value 1'] : [])
  }
})

test('plain records need no registry, and binary data causes a bounded number of requests', async () => {
  const counted = new TestSchemas()
  const encode = await counted.add('AVRO', '"int"')
  await exportRecords(counted, ['{"a":1}'], { format: 'parquet' })
  assert.equal(counted.requestCount, 0)
  const binary = Array.from({ length: 2000 }, (_, n) => Buffer.from([0, 0, 1, n >> 8, n & 255]))
  const { bytes } = await exportRecords(counted, [...binary, encode(5)], { format: 'ndjson' })
  assert.equal(linesOf(bytes).at(-1), '"key":null,"value":5,"valueSchemaId":1')
  assert.equal(counted.requestCount, 257)
})

test('an unavailable registry fails the export, but a schema that is not authorized does not', async () => {
  const failing = (code: 'SCHEMA_REGISTRY_UNAVAILABLE' | 'TOPIC_AUTHORIZATION_FAILED') =>
    exportRecords({ resolve: () => Promise.reject(new StratalogError(code)) }, ORDERS, { format: 'csv' })
  await assert.rejects(failing('SCHEMA_REGISTRY_UNAVAILABLE'), {
    code: 'SCHEMA_REGISTRY_UNAVAILABLE',
    hint: /decode: false/,
  })
  assert.equal((await failing('TOPIC_AUTHORIZATION_FAILED')).result.recordCount, 2)
})

test('inferred raw columns report every schema id, and chosen ones none', async () => {
  const binary = new Array<Buffer>(20).fill(Buffer.from([255, 1]))
  const records = [...binary, ORDERS[0]!, Buffer.from([0, 0, 0, 0, 9]), text('abc').subarray(0, 7)]
  for (const format of ['parquet', 'arrow', 'csv'] as const) {
    const inferred = await exportRecords(schemas, records, { format })
    const chosen = await exportRecords(schemas, records, { format, columns: 'raw' })
    const expected = ['raw-column key 1', 'raw-column value 1', 'undecodable value 1', 'unknown-schema value 1']
    assert.deepEqual([misfitsOf(inferred), misfitsOf(chosen)], [expected, []])
    assert.deepEqual(inferred.bytes, chosen.bytes)
  }
  const resolve = () => Promise.reject(new StratalogError('TOPIC_AUTHORIZATION_FAILED', 'no permission'))
  const denied = await exportRecords({ resolve }, ORDERS, { format: 'csv' })
  assert.deepEqual(misfitsOf(denied), ['undecodable key 2', 'undecodable value 2'])
  assert.match(denied.result.misfits![0]!.detail, /no permission/)
})

test('inferred text columns decode a minority of records, and report the others with a schema id', async () => {
  const records = [...new Array<string>(30).fill('line'), ORDERS[0]!, Buffer.from([0, 0, 0, 0, 9])]
  const exported = await exportRecords(schemas, records, { format: 'csv' })
  assert.equal(exported.form.schema.mode, 'text')
  assert.match(String(exported.bytes), /Z,a,"\{""id"":9007199254740993,/)
  assert.deepEqual(misfitsOf(exported), ['not-utf8 value 1', 'unknown-schema value 1'])
})

test('filters compare times and decimals by value, in decoded records and in plain JSON', async () => {
  const own = new TestSchemas()
  const types = { t: { type: 'long', logicalType: 'timestamp-millis' }, sum: avroDecimal(30, 2) }
  const encode = await own.add('AVRO', avroRecord('R', types))
  const t = '2026-01-01T00:00:00.000Z'
  const records = [encode({ t, sum: '12345678901234567890.10' }), `{"t":"${t}","sum":12345678901234567890.10}`]
  const cases = {
    't>=2026-01-01T00:00:00Z': [0, 1],
    't=2026-01-01': [0, 1],
    't!=2026-01-01': undefined,
    't<2026-01-01T00:00:00Z': undefined,
    't>2026-01-01T00:30:00+01:00': [0, 1],
    't>2025-12': [0, 1],
    'sum=12345678901234567890.1': [0, 1],
    'sum=12345678901234567890.11': undefined,
    'sum<12345678901234567890.11': [0, 1],
    'sum<12345678901234567890': undefined,
  }
  for (const [condition, offsets] of Object.entries(cases)) {
    const { bytes } = await exportRecords(own, records, {
      format: 'ndjson',
      filter: { where: [parseWhere(condition)] },
    })
    assert.deepEqual(
      String(bytes)
        .match(/(?<="offset":)\d+/g)
        ?.map(Number),
      offsets,
      condition,
    )
  }
})

test('a Kafka Connect envelope with a null payload is a tombstone, and an invalid one has its own reason', async () => {
  for (const [schema, payload] of [
    [{ type: 'struct', fields: [{ field: 'value', type: 'int32' }] }, { value: 1 }],
    [{ type: 'int32' }, 1],
  ]) {
    const envelopes = [payload, null, 'x'].map((each) => JSON.stringify({ schema, payload: each }))
    const exported = await exportRecords(schemas, [...envelopes, { value: null }], { format: 'csv' })
    const rows = String(exported.bytes)
      .split('\n')
      .map((line) => line.split('Z,')[1])
    assert.deepEqual([rows[1], rows[2], rows[4]], [',,,1,', ',,null,,', ',,null,,'])
    assert.deepEqual(misfitsOf(exported), ['invalid-envelope value 1'])
  }
})
