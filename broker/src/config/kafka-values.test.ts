import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatDouble, INT64_MAX, parseBoolean, parseDouble, parseInt32, parseList, parseLong } from './kafka-values.ts'

test('integers have the range and syntax of Java', () => {
  assert.deepEqual(['9223372036854775807', ' +1\n', '-0', `${'0'.repeat(30)}7`].map(parseLong), [INT64_MAX, 1n, 0n, 7n])
  for (const text of ['9223372036854775808', '', '1.0', '1e3', '0x10', '1 0', '1L', '\u00a01']) {
    assert.equal(parseLong(text), null, text)
  }
  assert.deepEqual(['2147483647', '2147483648'].map(parseInt32), [2147483647, null])
})

test('doubles are parsed and printed as in Java', () => {
  const texts = ['.5', '1e-2', '1', '0.5d', '0x1.8p-1', '0.0001', '-0', 'NaN', '12345678']
  assert.deepEqual(
    texts.map((text) => formatDouble(parseDouble(text)!)),
    ['0.5', '0.01', '1.0', '0.5', '0.75', '1.0E-4', '-0.0', 'NaN', '1.2345678E7'],
  )
  for (const text of ['', '.', '0,5', '0x1', 'nan', '1e']) assert.equal(parseDouble(text), null, text)
})

test('booleans ignore case, and lists ignore whitespace', () => {
  assert.deepEqual([' TRUE', 'False', '1', ''].map(parseBoolean), [true, false, null, null])
  assert.deepEqual([' ', 'a , b', 'a,'].map(parseList), [[], ['a', 'b'], ['a', '']])
})
