/** Inferred and explicit columns, and the values that fit them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { JsonOutline } from '@stratalog/proto/json-outline'
import { record } from '../test/sink-records.ts'
import { type Column, checkSchema, columnsOf, nameColumns, type OutputSchema, parseFields } from './columns.ts'
import type { Cell } from './field-cell.ts'
import { MisfitLog, mergeMisfits } from './misfits.ts'
import { RowShaper } from './row-shaper.ts'
import { SchemaInference } from './schema-inference.ts'

const PLACE = { topic: 't', partition: 7 }

function inferred(...values: string[]): Record<string, string> {
  const inference = new SchemaInference()
  for (const value of values) inference.add(parseVerbatim(value))
  return Object.fromEntries(inference.fields().map(({ name, type }) => [name, type]))
}

function shape(fields: readonly Column[], value: string | null): { reason: string | null; row: readonly Cell[] } {
  const shaper = new RowShaper({ mode: 'json', fields, place: false }, PLACE)
  const reason = shaper.shape(record({ value }))
  return { reason, row: shaper.row.map((cell) => (Buffer.isBuffer(cell) ? cell.toString() : cell)) }
}

test('each field gets the narrowest type that holds its values, in order of first appearance', () => {
  const first = '{"i":1,"d":1.5,"s":"x","b":true,"l":[1],"o":{},"n":null}'
  const all = { i: 'int64', d: 'double', s: 'string', b: 'boolean', l: 'json', o: 'json', n: 'string' }
  assert.deepEqual(inferred(first), all)
  assert.deepEqual(Object.keys(inferred(first, '{"z":1,"i":2}')), ['i', 'd', 's', 'b', 'l', 'o', 'n', 'z'])
  assert.deepEqual(inferred('{"a":1}', '{"a":1.5}', '{"a":null}'), { a: 'double' })
  assert.deepEqual(inferred('{"a":1}', '{"a":"x"}'), { a: 'string' })
  assert.deepEqual(inferred('{"a":"1.50"}', '{"a":"n/a"}', '{"a":2}'), { a: 'double' })
  assert.deepEqual(inferred('{"a":"1"}', '{"a":"2"}'), { a: 'string' })
  assert.deepEqual(inferred('{"a":1}', '{"a":"007"}'), { a: 'string' })
  assert.deepEqual(inferred('{"a":1}', '{"a":"x"}', '{"a":[]}'), { a: 'string' })
  assert.deepEqual(inferred('{"a":5.0}', '{"a":5}'), { a: 'double' }, 'a number with a decimal point is not an integer')
  assert.deepEqual(inferred('{"a":null}', '{"a":"x"}'), { a: 'string' })
  assert.deepEqual(inferred('{"a":9007199254740993}'), { a: 'int64' })
  assert.deepEqual(inferred('{"a":9007199254740993}', '{"a":0.5}'), { a: 'string' }, 'a double would lose a digit')
  assert.deepEqual(inferred('{"a":99999999999999999999}'), { a: 'string' }, 'beyond 64 bits')
})

test('an outline gives the same order of fields as a parsed object', () => {
  const [inference, outline] = [new SchemaInference(), new JsonOutline()]
  assert.ok(outline.scan(Buffer.from('{"country":"PT","2024":1,"2023":2}')))
  inference.add(outline)
  assert.deepEqual(
    inference.fields().map(({ name }) => name),
    ['2023', '2024', 'country'],
  )
})

test('every field gets a column name that is unique, ignoring case', () => {
  const fields = ['', 'part', 'Part', '_offset', 'name', 'NAME', 'a.b, "c"', '__proto__', '\ud800', 'x'.repeat(5_000)]
  const named = nameColumns(
    fields.map((name) => ({ name, type: 'string' })),
    ['topic', 'part', '_offset'],
  )
  assert.deepEqual(
    named.map(({ name }) => name),
    ['_', 'part_', 'Part__', '_offset_', 'name', 'NAME_', 'a.b, "c"', '__proto__', '\ufffd', 'x'.repeat(5_000)],
  )
  const value = JSON.stringify(Object.fromEntries(fields.map((name, index) => [name, `v${index}`])))
  const { row, reason } = shape(named, value)
  assert.deepEqual([row, reason], [fields.map((_, index) => `v${index}`), null])
})

test('field names can be quoted', () => {
  assert.deepEqual(parseFields(' id : int64 ,"a,b: \\"c\\"":double, name'), [
    { name: 'id', type: 'int64' },
    { name: 'a,b: "c"', type: 'double' },
    { name: 'name', type: 'auto' },
  ])
  assert.throws(() => parseFields('a,"b'), { code: 'INVALID_CONFIG' })
})

test('a number keeps its source text if its column type would change it', () => {
  const fields = parseFields('s:string,j:json,d:double,i:int64')
  const { row, reason } = shape(fields, '{"s":1.10,"j":[1.10,-0,1E5,0.1234567890123456789],"d":1.10,"i":5e3}')
  assert.deepEqual([row, reason], [['1.10', '[1.10,-0,1E5,0.1234567890123456789]', 1.1, 5_000], null])
  assert.deepEqual(shape(fields, '{"s":true,"d":0.10000000000000001}').row, ['true', null, 0.1, null])
  assert.equal(shape(fields, '{"j":[0.00000010]}').row[1], '[0.00000010]')
  assert.match(shape(fields, '{"d":0.12345678901234567891}').reason ?? '', /field d is 0.12345678901234567891/)
})

test('data that fits no column goes to _rest, and is reported with its count and first position', () => {
  const shaper = new RowShaper(
    { mode: 'json', fields: parseFields('a:int64,b:string'), place: true, rest: true },
    PLACE,
  )
  const values = ['{"a":1,"b":2}', '{"a":"x","late":[1.10]}', null, 'text', '{"a":1.5}', Buffer.from([0xff])]
  const rows = values.map((value, offset) => {
    assert.equal(shaper.shape(record({ offset, value })) !== null, [1, 4].includes(offset), 'a null is a loss')
    return shaper.row.slice(5)
  })
  assert.deepEqual(rows, [
    [null, 1, '2'],
    ['{"a":"x","late":[1.10]}', null, null],
    ['null', null, null],
    ['"text"', null, null],
    ['{"a":1.5}', null, null],
    ['"data:application/octet-stream;base64,/w=="', null, null],
  ])
  assert.deepEqual(
    shaper.misfits.all.map(({ reason, field, count, firstOffset }) => [reason, field, count, firstOffset]),
    [
      ['type', 'a', 2, 1],
      ['no-column', 'late', 1, 1],
      ['no-object', null, 2, 3],
    ],
  )
})

test('only chosen fields are written, and a missing field is null', () => {
  const schema: OutputSchema = { mode: 'json', fields: parseFields('a:int64'), place: false, chosen: true }
  const shaper = new RowShaper(schema, PLACE)
  const shaped = ['{"a":1,"b":2}', '{"b":2}'].map((value) => [shaper.shape(record({ value })), ...shaper.row])
  assert.deepEqual(shaped, [
    [null, 1],
    [null, null],
  ])
  assert.deepEqual(shaper.misfits.all, [])
})

test('one invalid byte changes the encoding of only that value', () => {
  const shaper = new RowShaper({ mode: 'text', fields: [], place: true }, PLACE)
  const values = ['caf\u00e9', Buffer.from('caf\xe9', 'latin1'), 'data:application/octet-stream;base64,AA==']
  const cells = values.map((value, offset) => {
    shaper.shape(record({ offset, value }))
    return String(shaper.row[4])
  })
  const encoded = Buffer.from(values[2] ?? '').toString('base64')
  const mark = 'data:application/octet-stream;base64,'
  assert.deepEqual(
    cells,
    ['caf\u00e9', `${mark}Y2Fm6Q==`, `${mark}${encoded}`],
    'text that starts with the base64 prefix is itself base64-encoded',
  )
  assert.deepEqual(
    shaper.misfits.all.map(({ reason, field, count, firstOffset }) => [reason, field, count, firstOffset]),
    [['not-utf8', 'value', 1, 1]],
  )
})

test('the list of schema mismatches is bounded, and lists of several splits are merged', () => {
  const log = new MisfitLog(PLACE)
  for (let index = 0; index < 5_000; index++) log.add('no-column', `f${index}`, index, () => '')
  assert.equal(log.all.length, 101)
  assert.deepEqual([log.all[100]?.field, log.all[100]?.count], [null, 4_900])
  const merged = mergeMisfits([log.all, log.all])
  assert.deepEqual([merged.length, merged[0]?.count, merged[100]?.count], [101, 2, 9_800])
  const others = new MisfitLog(PLACE)
  for (let index = 0; index < 50; index++) others.add('no-column', `g${index}`, index, () => '')
  assert.deepEqual([mergeMisfits([log.all, others.all]).length, others.all.length], [101, 50])
})

test('integers keep every digit', () => {
  const fields = parseFields('a:int64,b:json,c:double')
  assert.deepEqual(
    shape(fields, '{"a":9223372036854775807,"b":{"x":[12345678901234567890]},"c":9007199254740992}').row,
    [9223372036854775807n, '{"x":[12345678901234567890]}', 9007199254740992],
  )
  assert.match(shape(fields, '{"a":9223372036854775808}').reason ?? '', /field a is 9223372036854775808, .* int64/)
  assert.match(shape(fields, '{"c":9007199254740993}').reason ?? '', /field c .* double/)
})

test('data that fits no column is reported with the reason', () => {
  const fields = parseFields('a:int64,b:boolean,t:timestamp,n:int32')
  const reasons: [string | null, RegExp][] = [
    ['{"a"', /not JSON/],
    ['[1]', /not an object/],
    ['5', /not an object/],
    ['{"a":1.5}', /field a is 1.5, the column is int64/],
    ['{"a":"01"}', /field a is "01"/],
    ['{"b":0}', /field b is 0, the column is boolean/],
    ['{"a":1,"extra":2}', /field extra is not in the schema/],
    ['{"t":"yesterday"}', /field t/],
    ['{"t":"2026-01-01T00:00:00"}', /field t/],
    ['{"t":"2026-02-30"}', /field t/],
    ['{"t":"2026-02-29T10:00:00Z"}', /field t/],
    ['{"n":2147483648}', /field n is 2147483648, the column is int32/],
  ]
  for (const [value, reason] of reasons) assert.match(shape(fields, value).reason ?? 'it fits', reason)
  const fitting = shape(fields, '{"t":"2026-01-01T00:00:00Z","n":-5,"b":null}')
  assert.deepEqual(fitting, { reason: null, row: [null, null, Date.UTC(2026, 0, 1), -5] })
})

test('times with a space, a fraction or a short zone are parsed correctly', () => {
  const fields = parseFields('t:timestamp')
  const times = ['2026-01-31 12:00:00.5+0200', '2026-01-31T12:00-01:00', '0010-01-01 10:00Z', '2026-01-31']
  assert.deepEqual(
    times.map((text) => new Date(Number(shape(fields, JSON.stringify({ t: text })).row[0])).toISOString()),
    ['2026-01-31T10:00:00.500Z', '2026-01-31T13:00:00.000Z', '0010-01-01T10:00:00.000Z', '2026-01-31T00:00:00.000Z'],
  )
})

test('all values of a duplicate JSON key are kept', () => {
  const fields = parseFields('a:int64,b:json,c:string')
  const shaper = new RowShaper(
    { mode: 'json', fields: fields.map((field) => ({ ...field, isInferred: false })), place: true, rest: true },
    PLACE,
  )
  const rest = (value: string): unknown => {
    assert.equal(shaper.shape(record({ value })), null)
    return shaper.row[5]
  }
  assert.equal(rest('{"a":1,"b":{"x":1},"a" : 2.50}'), '{"a":1,"a":2.50}')
  assert.deepEqual(shaper.row.slice(6), [null, '{"x":1}', null])
  assert.equal(rest('{"b":[{"x":1,"x":2}],"a":3,"late":1}'), '{"late":1,"b":[{"x":1,"x":2}]}')
  const looksLike = JSON.stringify({ c: '":":', b: { x: 'a": 1', y: 1 } })
  assert.equal(rest(looksLike), null, 'key-like text inside a string is not a key')
  assert.deepEqual(
    shaper.misfits.all.map(({ reason, field, count }) => [reason, field, count]),
    [
      ['type', 'a', 1],
      ['repeated', 'a', 1],
      ['no-column', 'late', 1],
      ['repeated', 'b', 1],
    ],
  )
  assert.match(shape(fields, '{"a":1,"a":2}').reason ?? '', /field a, or a name inside it, occurs more than once/)
  const chosen = new RowShaper({ mode: 'json', fields: parseFields('c:string'), place: false, chosen: true }, PLACE)
  assert.equal(chosen.shape(record({ value: '{"a":1,"a":2,"c":"x"}' })), null)
})

test('a value nested too deeply for the stack is kept as text', () => {
  const schema: OutputSchema = { mode: 'json', fields: parseFields('a:json'), place: true, rest: true }
  const shaper = new RowShaper(schema, PLACE)
  const value = `{"a":${'['.repeat(50_000)}1.0${']'.repeat(50_000)}}`
  assert.equal(shaper.shape(record({ value })), null)
  assert.deepEqual(shaper.row.slice(5), [JSON.stringify(value), null])
  assert.match(shaper.misfits.all[0]?.detail ?? '', /nested too deeply/)
})

test('inherited properties are not fields', () => {
  const fields = parseFields('constructor:string,__proto__:string,toString:string')
  assert.deepEqual(shape(fields, '{}'), { reason: null, row: [null, null, null] })
  assert.deepEqual(shape(fields, '{"constructor":"a","__proto__":"b"}').row, ['a', 'b', null])
})

test('position columns come first, and headers are JSON', () => {
  const schema: OutputSchema = { mode: 'json', fields: parseFields('a:string'), place: true }
  const shaper = new RowShaper(schema, PLACE)
  const headers = [
    { key: 'h', value: Buffer.from('v') },
    { key: 'b', value: Buffer.from([0xff]) },
    { key: 'n', value: null },
  ]
  assert.equal(shaper.shape(record({ offset: 5, timestamp: 9, key: 'k', value: '{"a":"x"}', headers })), null)
  const expected = '[{"key":"h","value":"v"},{"key":"b","valueBase64":"/w=="},{"key":"n","value":null}]'
  assert.deepEqual(shaper.row, [7, 5, 9, Buffer.from('k'), expected, 'x'])
  assert.deepEqual(
    columnsOf(schema).map(({ name }) => name),
    ['_partition', '_offset', '_timestamp', '_key', '_headers', 'a'],
  )
})

test('an invalid schema is rejected, naming the column', () => {
  const check =
    (fields: readonly Column[], place = true) =>
    () =>
      checkSchema({ mode: 'json', fields, place })
  assert.throws(check(parseFields('a:int64,a:string')), { code: 'INVALID_CONFIG', message: /two columns a/ })
  assert.throws(check(parseFields('_offset:string')), { code: 'INVALID_CONFIG', message: /two columns _offset/ })
  assert.throws(check(parseFields('a:number')), { code: 'INVALID_CONFIG', message: /column a has the type number/ })
  assert.throws(check(parseFields('')), { code: 'INVALID_CONFIG', message: /no name/ })
  assert.throws(check([], false), { code: 'INVALID_CONFIG', message: /no columns/ })
})
