import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type InputRecord, type InputRules, readInputRecord } from './input-record.ts'

const LINES: InputRules = { format: 'lines', keySeparator: null, keyField: null, headers: [], partition: undefined }
const JSONL: InputRules = { ...LINES, format: 'jsonl' }

function read(line: Buffer | string, shape: InputRules, lineNumber = 1): InputRecord {
  const record = readInputRecord(Buffer.from(line), { source: null, lineNumber }, shape)
  assert.ok(record !== null, 'expected a record')
  return record
}

test('a JSON line without a value is refused: only null is a tombstone', () => {
  assert.throws(() => read('{"key":"k"}', JSONL), /has no field "value"; a tombstone is written as "value": null/)
  assert.throws(() => read('{"key":"k","vaule":1}', JSONL), /unknown field "vaule"; did you mean "value"\?/)
  assert.equal(read('{"key":"k","value":null}', JSONL).value, null)
})

test('a plain line is the value, byte for byte', () => {
  const line = Buffer.from([0xff, 0x00, 0x0d])
  const record = read(line, LINES)
  assert.deepEqual(record.value, line)
  assert.equal(record.key, null)
  assert.deepEqual(read('', LINES).value, Buffer.alloc(0))
})

test('a line is split at the first separator, which may be several bytes', () => {
  const shape = { ...LINES, keySeparator: Buffer.from('::') }
  const record = read('k::v::w', shape)
  assert.equal(String(record.key), 'k')
  assert.equal(String(record.value), 'v::w')
  assert.throws(() => read('none', shape, 7), {
    code: 'INPUT_INVALID',
    message: 'line 7 has no key separator "::"',
  })
})

test('a key field is read from the line while the value keeps its bytes', () => {
  const line = '{ "origin":"ABQ",  "delay": 3 }'
  assert.equal(String(read(line, { ...LINES, keyField: 'origin' }).key), 'ABQ')
  assert.equal(String(read(line, { ...LINES, keyField: 'delay' }).key), '3')
  assert.equal(String(read(line, { ...LINES, keyField: 'origin' }).value), line)
  assert.throws(() => read(line, { ...LINES, keyField: 'gate' }, 2), /line 2 has no field "gate"/)
})

test('the key field may be a path, unless a top-level key has that name', () => {
  const keyOf = (line: string, keyField: string): string => String(read(line, { ...LINES, keyField }).key)
  assert.equal(keyOf('{"user": {"ids": [4, {"n": 1.10}]}}', 'user.ids.1.n'), '1.10')
  assert.equal(keyOf('{"user":{"id":1},"user.id":2}', 'user.id'), '2')
  assert.throws(() => keyOf('{"user":"x"}', 'user.id'), /has no field "user.id"/)
  assert.throws(() => keyOf('{"user":{"id":1,"id":2}}', 'user.id'), /twice/)
})

test('jsonl sets every field of a record', () => {
  const text = '{"key":"k","value":{"a":1},"headers":{"h":"x","n":null},"timestamp":5,"partition":2}'
  const record = read(text, JSONL)
  assert.equal(String(record.key), 'k')
  assert.equal(String(record.value), '{"a":1}')
  assert.deepEqual(record.headers, [
    { key: 'h', value: Buffer.from('x') },
    { key: 'n', value: null },
  ])
  assert.equal(record.timestamp, 5)
  assert.equal(record.partition, 2)
})

test('jsonl carries arbitrary bytes, tombstones and repeated headers', () => {
  const text = '{"keyBase64":"/w==","value":null,"headers":[{"key":"h","value":"1"},{"key":"h","valueBase64":"AA=="}]}'
  const record = read(text, JSONL)
  assert.deepEqual(record.key, Buffer.from([0xff]))
  assert.equal(record.value, null)
  assert.deepEqual(record.headers, [
    { key: 'h', value: Buffer.from('1') },
    { key: 'h', value: Buffer.from([0]) },
  ])
  assert.deepEqual(read('{"value":"","headers":{"b":"1","1":2,"b":1.10}}', JSONL).headers, [
    { key: 'b', value: Buffer.from('1') },
    { key: '1', value: Buffer.from('2') },
    { key: 'b', value: Buffer.from('1.10') },
  ])
})

test('JSON keeps its source text, except for the layout of a key', () => {
  for (const [text, key = text] of [
    ['653247040368672769'],
    ['1.10'],
    ['1e400'],
    ['-0'],
    ['12.0', '12'],
    ['{ "b":1,  "2":"\\u00e9", "b":1.0 }', '{"b":1,"2":"é","b":1}'],
    ['[1, 653247040368672769 ]', '[1,653247040368672769]'],
  ]) {
    const record = read(`{"key":${text},"value":${text}}`, JSONL)
    assert.deepEqual([String(record.key), String(record.value)], [key, text])
    assert.equal(String(read(`{"value":{"id":${text}}}`, { ...JSONL, keyField: 'id' }).key), key)
    assert.equal(String(read(`{"a":1,"a":2,"id":${text}}`, { ...LINES, keyField: 'id' }).key), key)
  }
  assert.equal(String(read('{"value":"\\u00e9\\n\\"x\\""}', JSONL).value), 'é\n"x"')
})

test('the key may be a field of a value that consume has printed as text', () => {
  const shape: InputRules = { ...JSONL, keyField: 'id' }
  const { key, value } = read('{"topic":"t","offset":5,"key":null,"value":"{\\"id\\":1.10}"}', shape)
  assert.deepEqual([String(key), String(value)], ['1.10', '{"id":1.10}'])
  assert.throws(() => read('{"value":"text"}', shape), /the value is not a JSON object/)
  assert.throws(() => read('{"value":"{id"}', shape), /is not JSON/)
})

test('an empty line is a record only in plain input without keys', () => {
  const place = { source: null, lineNumber: 1 }
  for (const shape of [JSONL, { ...LINES, keyField: 'id' }, { ...LINES, keySeparator: Buffer.from(':') }]) {
    assert.equal(readInputRecord(Buffer.alloc(0), place, shape), null)
  }
  assert.equal(readInputRecord(Buffer.from(' \t\r'), place, JSONL), null)
})

test('jsonl rejects ambiguous input', () => {
  const refused: [string, RegExp][] = [
    ['nonsense', /line 3 is not JSON/],
    ['[]', /not a JSON object/],
    ['{"vlaue":1}', /unknown field "vlaue"/],
    ['{"value":1,"value":2}', /the field "value" twice/],
    ['{"value":"\\ud800"}', /value with an unpaired surrogate/],
    ['{"value":"x","timestamp":"soon"}', /timestamp that is not an integer/],
    ['{"value":"x","timestamp":"5"}', /timestamp that is not an integer/],
    ['{"value":"x","partition":-1}', /partition that is not an integer/],
    ['{"valueBase64":"?"}', /valueBase64 that is not base64/],
    ['{"valueBase64":5}', /valueBase64 that is not base64/],
    ['{"value":"x","headers":[{"value":"x"}]}', /header without a string "key"/],
    ['{"value":"x","headers":[5]}', /a header is not a JSON object/],
    ['{"value":"x","headers":5}', /headers is not a JSON object/],
  ]
  for (const [text, complaint] of refused) assert.throws(() => read(text, JSONL, 3), complaint, text)
  assert.throws(() => read('{"id":1,"id":2}', { ...LINES, keyField: 'id' }), /the field "id" twice/)
})

test('a key from a CSV cell is trimmed', () => {
  assert.equal(String(read('{"id":" a 1 "}', { ...LINES, format: 'csv', keyField: 'id' }).key), 'a 1')
})
