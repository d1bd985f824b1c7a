/** Chosen fields in every format: paths, absent fields, and times with more digits than milliseconds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TimeUnit, tableFromIPC } from '@uwdata/flechette'
import { parquetMetadata, parquetReadObjects } from 'hyparquet'
import { TimePrecisionInference } from '../engine/sample-columns.ts'
import { encodeAll, record } from '../test/sink-records.ts'
import { checkSchema, type OutputSchema, parseFields } from './columns.ts'
import { absentInAll } from './field-path.ts'
import { encoderFactory, type FileFormat } from './file-format.ts'
import { RowShaper } from './row-shaper.ts'

const PLACE = { topic: 't', partition: 0 }

function chosen(fields: string, place = false): OutputSchema {
  return { mode: 'json', fields: parseFields(fields, 'string'), place, rest: place, chosen: true }
}

async function encoded(format: FileFormat, schema: OutputSchema, values: readonly (string | null)[]): Promise<Buffer> {
  const make = await encoderFactory({ format, compression: 'none', schema })
  const records = values.map((value, offset) => record({ value, offset }))
  return encodeAll((target) => make(target, PLACE, false), records).bytes
}

test('a selected field resolves to the top-level key of that name, or else to a path', () => {
  const shaper = new RowShaper(chosen('a.b:int64'), PLACE)
  const cellOf = (value: string): unknown => [shaper.shape(record({ value })), shaper.row[0]]
  assert.deepEqual(cellOf('{"a":{"b":1}}'), [null, 1])
  assert.deepEqual(cellOf('{"a":{"b":1},"a.b":2}'), [null, 2])
  assert.deepEqual(cellOf('{"a":null}'), [null, null])
  assert.deepEqual(cellOf('{"a":{"b":"x"}}'), ['field a.b is "x", the column is int64', null])
  assert.deepEqual(cellOf('{"a":{"b":1,"b":2}}'), ['field a, or a name inside it, occurs more than once', 2])
  const deeper = new RowShaper(chosen('items.1.sku,tags.http.method'), PLACE)
  deeper.shape(record({ value: '{"items":[{},{"sku":"s"}],"tags":{"http":{},"http.method":"GET"}}' }))
  assert.deepEqual(deeper.row, ['s', 'GET'])
})

test('an inferred column is never a path', () => {
  const shaper = new RowShaper({ mode: 'json', fields: parseFields('a.b:string'), place: false }, PLACE)
  assert.equal(shaper.shape(record({ value: '{"a":{"b":1}}' })), 'field a is not in the schema')
})

test('a field is absent if no record of any split has it, not even as null', () => {
  const shaper = new RowShaper(chosen('id,amuont,note,user.city'), PLACE)
  for (const value of ['{"id":1,"note":null}', '{"user":{"city":"Porto"}}', 'text']) shaper.shape(record({ value }))
  assert.deepEqual(shaper.absentFields, ['amuont'])
  assert.deepEqual(absentInAll([['a', 'b'], undefined, ['b', 'c']]), ['b'])
  assert.deepEqual(absentInAll([undefined]), [])
})

test('NDJSON has only the chosen fields, with their JSON types', async () => {
  const values = ['{"id":1.10,"user":{"city":"Porto"},"at":0,"other":1}', '{"at":"soon"}', null]
  const lines = String(await encoded('ndjson', chosen('id,user.city,at:timestamp', true), values)).split('\n')
  assert.deepEqual(
    lines.map((line) => line.split('"key":null,')[1]),
    [
      '"value":{"id":1.10,"user.city":"Porto","at":"1970-01-01T00:00:00.000Z"}}',
      '"value":{"_rest":{"at":"soon"},"id":null,"user.city":null,"at":null}}',
      '"value":null}',
      undefined,
    ],
  )
  assert.equal(String(await encoded('ndjson', chosen('user.city'), values.slice(0, 1))), '{"user.city":"Porto"}\n')
})

test('CSV keeps every digit of a timestamp in any RFC 3339 notation', async () => {
  const times = [
    ['2026-01-31T12:00:00.123456Z', '2026-01-31T12:00:00.123456Z'],
    ['2026-01-31t12:00:00.000000001z', '2026-01-31T12:00:00.000000001Z'],
    ['2026-01-31 12:00:00.1234567+05:30', '2026-01-31T06:30:00.123456700Z'],
    ['2026-01-31 12:00:00,5-02', '2026-01-31T14:00:00.500Z'],
    ['2026-01-31T12:00:00.120000-00:00', '2026-01-31T12:00:00.120Z'],
    ['1969-12-31T23:59:59.9999Z', '1969-12-31T23:59:59.999900Z'],
  ]
  const csv = await encoded(
    'csv',
    chosen('at:timestamp'),
    times.map(([at]) => JSON.stringify({ at })),
  )
  assert.deepEqual(
    String(csv).trimEnd().split('\n'),
    times.map(([, written]) => written),
  )
})

const FINE_SCHEMA = chosen('e.us:timestamp(6),e.ns:timestamp(9)')
const FINE_VALUES = [
  '{"e":{"us":"1969-12-31T23:59:59.999999Z","ns":"2026-01-31T12:00:00.123456789Z"}}',
  '{"e":{"us":1700000000005}}',
]
const FINE_ROWS = [
  { 'e.us': -1n, 'e.ns': BigInt(Date.UTC(2026, 0, 31, 12)) * 1_000_000n + 123_456_789n },
  { 'e.us': 1_700_000_000_005_000n, 'e.ns': null },
]

test('Parquet holds microseconds and nanoseconds exactly', async () => {
  const file = new Uint8Array(await encoded('parquet', FINE_SCHEMA, FINE_VALUES)).buffer
  const parsers = {
    timestampFromMicroseconds: (units: bigint) => units,
    timestampFromNanoseconds: (units: bigint) => units,
  }
  assert.deepEqual(await parquetReadObjects({ file, parsers }), FINE_ROWS)
  assert.deepEqual(
    parquetMetadata(file)
      .schema.slice(1)
      .map(({ logical_type }) => logical_type),
    ['MICROS', 'NANOS'].map((unit) => ({ type: 'TIMESTAMP', isAdjustedToUTC: true, unit })),
  )
})

test('Arrow holds microseconds and nanoseconds exactly', async () => {
  const table = tableFromIPC(await encoded('arrow', FINE_SCHEMA, FINE_VALUES))
  assert.deepEqual(
    table.schema.fields.map(({ type }) => ('unit' in type ? type.unit : null)),
    [TimeUnit.MICROSECOND, TimeUnit.NANOSECOND],
  )
  const unitsOf = (name: string): unknown[] => [...table.getChild(name).data[0]!.values]
  assert.deepEqual([unitsOf('e.us'), unitsOf('e.ns')[0]], [[-1n, 1_700_000_000_005_000n], FINE_ROWS[0]!['e.ns']])
  assert.equal(table.getChild('e.ns').at(1), null)
})

test('a time that its column truncates or cannot hold is counted, and kept in _rest', () => {
  const shaper = new RowShaper(chosen('ms:timestamp,ns:timestamp(9)', true), PLACE, 3)
  const value = '{"ms":"1970-01-01T00:00:00.0019Z","ns":"9999-12-31"}'
  shaper.shape(record({ value }))
  assert.deepEqual(shaper.row.slice(-3), [value, 1, null])
  assert.deepEqual(
    shaper.misfits.all.map(({ reason, field, count }) => [reason, field, count]),
    [
      ['precision', 'ms', 1],
      ['type', 'ns', 1],
    ],
  )
  assert.throws(() => checkSchema(chosen('at:timestamp(4)')), {
    code: 'INVALID_CONFIG',
    message: /column at .* 3, 6 or 9/,
  })
})

test('timestamp columns without an explicit precision infer it from a sample', () => {
  const inference = new TimePrecisionInference(
    parseFields('ms:timestamp,us:timestamp,ns:timestamp,far:timestamp,set:timestamp(3)'),
  )
  const at = (fraction: string): string => `2026-01-31T12:00:00.${fraction}Z`
  inference.add({ ms: at('123000'), us: at('1234'), ns: at('1234567'), far: at('1234567'), set: at('1234') })
  inference.add({ ms: 5, us: at('1'), ns: 'never', far: '9999-12-31' })
  assert.deepEqual(
    inference.columns().map(({ precision }) => precision),
    [undefined, 6, 9, 6, 3],
  )
})
