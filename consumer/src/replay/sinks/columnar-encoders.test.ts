/** Parquet and Arrow read back by other code: values, types, nulls, several row groups. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gunzipSync, zstdDecompressSync } from 'node:zlib'
import type { LogRecord } from '@stratalog/proto/records'
import { tableFromIPC } from '@uwdata/flechette'
import { parquetMetadata, parquetReadObjects } from 'hyparquet'
import { encodeAll, record } from '../test/sink-records.ts'
import { type OutputSchema, parseFields } from './columns.ts'
import { encoderFactory, type FileCompression, type FileFormat } from './file-format.ts'

const JSON_SCHEMA: OutputSchema = {
  mode: 'json',
  fields: parseFields('i:int64,n:int32,d:double,b:boolean,s:string,j:json,t:timestamp'),
  place: true,
}
const PLACE = { topic: 't', partition: 3 }
const RAW: OutputSchema = { mode: 'raw', fields: [], place: true }

const GIVEN = [
  record({
    offset: 10,
    timestamp: 1_700_000_000_123,
    key: 'k',
    value: '{"i":9223372036854775807,"n":-1,"d":0.1,"b":true,"s":"é","j":{"x":[1]},"t":1700000000005}',
  }),
  record({ offset: 11, key: null, value: '{}', headers: [{ key: 'h', value: Buffer.from('v') }] }),
  record({ offset: 12, key: '', value: '{"i":-5,"s":"","b":false,"d":-0.0,"j":"text","t":"2026-01-31T00:00:00Z"}' }),
]
const EXPECTED = [
  {
    _partition: 3,
    _offset: 10n,
    _timestamp: 1_700_000_000_123,
    _key: 'k',
    _headers: null,
    i: 9223372036854775807n,
    n: -1,
    d: 0.1,
    b: true,
    s: 'é',
    j: { x: [1] },
    t: 1_700_000_000_005,
  },
  {
    _partition: 3,
    _offset: 11n,
    _timestamp: null,
    _key: null,
    _headers: [{ key: 'h', value: 'v' }],
    i: null,
    n: null,
    d: null,
    b: null,
    s: null,
    j: null,
    t: null,
  },
  {
    _partition: 3,
    _offset: 12n,
    _timestamp: null,
    _key: '',
    _headers: null,
    i: -5n,
    n: null,
    d: -0,
    b: false,
    s: '',
    j: 'text',
    t: Date.UTC(2026, 0, 31),
  },
]

async function encode(
  format: FileFormat,
  compression: FileCompression,
  schema: OutputSchema,
  records: Iterable<LogRecord>,
) {
  const make = await encoderFactory({ format, compression, schema })
  return encodeAll((target) => make(target, PLACE, true), records)
}

async function parquet(schema: OutputSchema, records: Iterable<LogRecord>, codec: FileCompression = 'zstd') {
  const { bytes, reasons } = await encode('parquet', codec, schema, records)
  const file = new Uint8Array(bytes).buffer
  const compressors = {
    ZSTD: (input: Uint8Array) => new Uint8Array(zstdDecompressSync(input)),
    GZIP: (input: Uint8Array) => new Uint8Array(gunzipSync(input)),
  }
  const rows = await parquetReadObjects({ file, compressors, utf8: false })
  return { rows, metadata: parquetMetadata(file), reasons }
}

/** Rows with times as ms, JSON text parsed, and no nulls that are undefined. */
function plain(row: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(row).map(([name, value]) => {
      if (value instanceof Date) return [name, value.getTime()]
      // Arrow has JSON as text; the reader of Parquet parses it.
      if ((name === 'j' || name === '_headers') && typeof value === 'string' && value !== 'text') {
        return [name, JSON.parse(value)]
      }
      return [name, value ?? null]
    }),
  )
}

test('Parquet holds every type, and nulls', async () => {
  for (const codec of ['none', 'snappy', 'gzip', 'zstd'] as const) {
    const { rows } = await parquet(JSON_SCHEMA, GIVEN, codec)
    assert.deepEqual(rows.map(plain), EXPECTED, codec)
  }
})

test('Parquet has raw bytes, and several row groups', async () => {
  const count = 140_000
  const records = Array.from({ length: count }, (_, offset) =>
    record({ offset, value: Buffer.from([0xff, offset & 0xff]) }),
  )
  const { rows, metadata } = await parquet(RAW, records)
  assert.ok(metadata.row_groups.length > 1)
  assert.equal(rows.length, count)
  for (const offset of [0, 1, 131_072, count - 1]) {
    assert.deepEqual(plain(rows[offset]!), {
      partition: 3,
      offset: BigInt(offset),
      timestamp: null,
      key: null,
      value: new Uint8Array([0xff, offset & 0xff]),
      headers: null,
    })
  }
})

test('Parquet annotates JSON, text and UTC times with both logical and converted types', async () => {
  const { metadata } = await parquet(JSON_SCHEMA, GIVEN)
  const types = new Map(metadata.schema.map((each) => [each.name, [each.converted_type, each.logical_type]]))
  assert.deepEqual(types.get('j'), ['JSON', { type: 'JSON' }])
  assert.deepEqual(types.get('_headers'), ['JSON', { type: 'JSON' }])
  assert.deepEqual(types.get('s'), ['UTF8', { type: 'STRING' }])
  const utc = { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: 'MILLIS' }
  assert.deepEqual(types.get('t'), ['TIMESTAMP_MILLIS', utc])
  assert.deepEqual(types.get('_timestamp'), ['TIMESTAMP_MILLIS', utc])
})

test('Arrow annotates JSON and UTC times', async () => {
  const { bytes } = await encode('arrow', 'none', JSON_SCHEMA, GIVEN)
  const { fields } = tableFromIPC(new Uint8Array(bytes)).schema
  const found = new Map(fields.map((field) => [field.name, field]))
  assert.equal(found.get('j')?.metadata?.get('ARROW:extension:name'), 'arrow.json')
  assert.equal(found.get('s')?.metadata?.get('ARROW:extension:name'), undefined)
  assert.partialDeepStrictEqual(found.get('t')?.type, { timezone: 'UTC' })
})

test('Arrow holds every type, and nulls', async () => {
  for (const codec of ['none', 'zstd'] as const) {
    const { bytes } = await encode('arrow', codec, JSON_SCHEMA, GIVEN)
    const rows = tableFromIPC(new Uint8Array(bytes), { useBigInt: true }).toArray()
    assert.deepEqual(
      rows.map((row) => plain(row)),
      EXPECTED,
    )
  }
})

test('Arrow is one stream of several batches', async () => {
  const count = 140_000
  const records = Array.from({ length: count }, (_, offset) => record({ offset, value: String(offset) }))
  const { bytes } = await encode('arrow', 'none', { ...RAW, mode: 'text' }, records)
  const table = tableFromIPC(new Uint8Array(bytes))
  assert.equal(table.numRows, count)
  const values = table.getChild('value')
  for (const offset of [0, 131_071, 131_072, count - 1]) assert.equal(values.at(offset), String(offset))
  const empty = await encode('arrow', 'none', RAW, [])
  assert.equal(tableFromIPC(new Uint8Array(empty.bytes)).numRows, 0)
})

test('Feather is the Arrow stream with a footer that locates the schema and every batch', async () => {
  for (const codec of ['none', 'zstd'] as const) {
    const { bytes } = await encode('feather', codec, JSON_SCHEMA, GIVEN)
    const stream = (await encode('arrow', codec, JSON_SCHEMA, GIVEN)).bytes
    assert.deepEqual(bytes.subarray(0, 8 + stream.length), Buffer.concat([Buffer.from('ARROW1\0\0'), stream]))
    const rows = tableFromIPC(new Uint8Array(bytes), { useBigInt: true }).toArray()
    assert.deepEqual(
      rows.map((row) => plain(row)),
      EXPECTED,
    )
  }
  const records = Array.from({ length: 131_073 }, (_, offset) => record({ offset }))
  const offsets = tableFromIPC(new Uint8Array((await encode('feather', 'none', RAW, records)).bytes)).getChild('offset')
  assert.deepEqual([offsets.length, offsets.at(131_071), offsets.at(131_072)], [131_073, 131_071, 131_072])
  const empty = tableFromIPC(new Uint8Array((await encode('feather', 'none', RAW, [])).bytes))
  assert.deepEqual([empty.numRows, empty.numCols], [0, 6])
})
