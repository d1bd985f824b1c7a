import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseRecordPosition, resolvedTimeText } from './record-position.ts'

test('reads every form', () => {
  assert.deepEqual(parseRecordPosition('--from', 'earliest'), { kind: 'earliest' })
  assert.deepEqual(parseRecordPosition('--from', 'latest'), { kind: 'latest' })
  assert.deepEqual(parseRecordPosition('--from', '0'), { kind: 'offset', offset: 0 })
  assert.deepEqual(parseRecordPosition('--from', '@1769860800000'), { kind: 'timestamp', timestampMs: 1769860800000 })
  assert.deepEqual(parseRecordPosition('--from', '@2026-01-31T12:00:00Z'), {
    kind: 'timestamp',
    timestampMs: 1769860800000,
  })
})

test('a date needs no @, and the resolved time is printed with its zone', () => {
  const position = parseRecordPosition('--from', '2026-01-31T12:00:00+02:00')
  assert.deepEqual(position, { kind: 'timestamp', timestampMs: Date.parse('2026-01-31T10:00:00Z') })
  assert.match(resolvedTimeText('--from', position) ?? '', /^--from is 2026-\d\d-\d\dT\d\d:\d\d:00(Z|[+-]\d\d:\d\d)$/)
  assert.equal(resolvedTimeText('--from', { kind: 'earliest' }), null)
})

test('an invalid position is rejected with the option and the value', () => {
  for (const text of [
    '',
    'first',
    '-1',
    '1.5',
    '@',
    '@5th',
    '@soon',
    '99999999999999999999',
    '@2026-13-01',
    '2026-02-30',
  ]) {
    assert.throws(() => parseRecordPosition('--until', text), {
      code: 'USAGE',
      message: `--until ${JSON.stringify(text)} is not a position`,
    })
  }
})
