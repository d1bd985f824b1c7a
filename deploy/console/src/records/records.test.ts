import assert from 'node:assert/strict'
import { test } from 'node:test'
import { linesOf } from '@stratalog/proto/json-text'
import { bytesOfBase64, hexRows } from './bytes.ts'
import { columnsOf, typeMismatches } from './columns.ts'
import { fieldsOf, isObjectText } from './json-text.ts'
import { keyTerm, parseRecordPosition, parseTopicPosition, partitionOf, withPartition } from './record-position.ts'

const PAYMENT =
  '{"id":"P-7EHN47NH-1","order":900719925474706325,"amount":4.10,"depot":{"city":"Porto","gates":[1,{"a":2}]},"ok":true}'

test('fields keep all digits, and arrays are one value', () => {
  assert.deepEqual(
    [...fieldsOf(PAYMENT)].map(([path, { kind, text }]) => `${path} ${kind} ${text}`),
    [
      'id string "P-7EHN47NH-1"',
      'order number 900719925474706325',
      'amount number 4.10',
      'depot.city string "Porto"',
      'depot.gates array [1,{"a":2}]',
      'ok boolean true',
    ],
  )
})

test('a truncated JSON value is parsed up to the truncation', () => {
  const cut = PAYMENT.slice(0, 60)
  assert.ok(isObjectText(cut))
  assert.deepEqual([...fieldsOf(cut).keys()].slice(0, 2), ['id', 'order'])
  assert.deepEqual([...fieldsOf('{"a":1,"note":"order 12 is true').keys()], ['a'], 'a string has no fields')
  assert.ok(!isObjectText('[1]') && !isObjectText('{broken'))
})

test('JSON is printed one field per line, and empty brackets stay together', () => {
  const print = (text: string): string[] =>
    linesOf(text).map(({ depth, tokens }) => ' '.repeat(depth) + tokens.map((token) => token.text).join(''))
  assert.deepEqual(print('{"a":{"b":[1,2],"c":{}},"d":[]}'), [
    '{',
    ' "a": {',
    '  "b": [',
    '   1,',
    '   2',
    '  ],',
    '  "c": {}',
    ' },',
    ' "d": []',
    '}',
  ])
  assert.deepEqual(
    linesOf(PAYMENT).flatMap(({ path }) => path ?? []),
    ['id', 'order', 'amount', 'depot', 'depot.city', 'depot.gates', 'depot.gates.a', 'ok'],
  )
})

test('fields that vary become columns, ids last', () => {
  const records = Array.from({ length: 20 }, (_, i) =>
    fieldsOf(`{"id":"payment-${i * 7919}","currency":"EUR","amount":${i % 3},"method":"${i % 2 ? 'card' : 'cash'}"}`),
  )
  assert.deepEqual(columnsOf(records), [
    { path: 'amount', kind: 'number' },
    { path: 'method', kind: 'string' },
    { path: 'id', kind: 'string' },
  ])
  assert.deepEqual(columnsOf([null, null, records[0]!]), [], 'no columns if most records are plain text')
  assert.deepEqual(columnsOf([]), [])
})

test('a field whose type differs from that of all neighbours is flagged', () => {
  const neighbours = ['{"amount":1,"note":null}', '{"amount":2,"note":"x"}'].map(fieldsOf)
  assert.deepEqual(typeMismatches(fieldsOf('{"amount":"41,90","note":1,"more":1}'), neighbours), [
    { path: 'amount', typeInRecord: 'a string', typeInNeighbours: 'a number' },
  ])
})

test('bytes are shown sixteen per row', () => {
  assert.equal(hexRows(bytesOfBase64(btoa('{"a"\n'))), `0000  7b 22 61 22 0a${' '.repeat(35)}{"a"·`)
})

test('record positions are parsed in the formats that logs use', () => {
  const place = { topic: 'payments.settled', partition: 7, offset: 48_211_907 }
  for (const text of ['payments.settled 7@48211907', 'payments.settled-7@48,211,907', 'payments.settled/7@48211907']) {
    assert.deepEqual(parseTopicPosition(text), place, text)
  }
  assert.equal(parseRecordPosition('7@x'), null)
  assert.equal(parseTopicPosition('payments'), null)
})

test('the partition is read from and written to the p= term of the filter', () => {
  assert.equal(partitionOf('key=a p=7'), 7)
  assert.equal(partitionOf('sp=7'), null)
  assert.equal(withPartition('key=a p=7 b', 3), 'p=3 key=a b')
  assert.equal(withPartition('p=7', null), '')
})

test('a key is quoted if the filter would otherwise misparse it', () => {
  assert.equal(keyTerm('C-20@x'), 'key=C-20@x')
  assert.equal(keyTerm('say "a*"'), 'key="say \\"a*\\""')
})
