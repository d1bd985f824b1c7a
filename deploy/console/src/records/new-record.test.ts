import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseNewRecord, withLineEndsOf } from './new-record.ts'

const EMPTY = { key: '', value: '', headers: '', partition: null }

test('empty inputs are omitted, but an empty value and partition 0 are kept', () => {
  assert.deepEqual(parseNewRecord(EMPTY), { value: '' })
  assert.deepEqual(parseNewRecord({ ...EMPTY, value: null, partition: 0 }), { value: null, partition: 0 })
})

test('headers may repeat, be empty and contain equals signs', () => {
  const headers = [
    { key: 'a', value: 'x=y' },
    { key: 'a', value: '' },
  ]
  assert.deepEqual(parseNewRecord({ ...EMPTY, headers: 'a=x=y\n\na=\n' }), { value: '', headers })
})

test('a header without a name or an equals sign is rejected with its line number', () => {
  for (const headers of ['a=1\nb', 'a=1\n=2']) {
    assert.equal(parseNewRecord({ ...EMPTY, headers }), 'Line 2 of Headers must be NAME=VALUE.')
  }
})

test('an edit keeps the line ends of the stored text', () => {
  assert.equal(withLineEndsOf('a\r\nb\nc\r\n', 'a\nB\nc\n'), 'a\r\nB\nc\r\n')
  assert.equal(withLineEndsOf('a\r\nb', 'a\nb\nc'), 'a\r\nb\r\nc')
  assert.equal(withLineEndsOf('', 'a\nb'), 'a\nb')
})
