import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseTime } from './read-position.ts'

test('every form of RFC 3339 is accepted, and truncated to milliseconds', () => {
  for (const [text, expected] of [
    ['2026-01-14T03:07:00.1Z', '2026-01-14T03:07:00.100Z'],
    ['2026-01-14T03:07:00.123456+00:00', '2026-01-14T03:07:00.123Z'],
    ['2026-01-14T03:07:00.999999999999Z', '2026-01-14T03:07:00.999Z'],
    ['2026-01-14t03:07:00z', '2026-01-14T03:07:00.000Z'],
    ['2026-01-14 03:07:00-02:30', '2026-01-14T05:37:00.000Z'],
    ['2026-01-14T03:07:00 02:00', '2026-01-14T01:07:00.000Z'],
    ['2016-12-31T23:59:60Z', '2016-12-31T23:59:59.999Z'],
    ['2026-01-14T03:07Z', '2026-01-14T03:07:00.000Z'],
    ['2026-01-14', '2026-01-14T00:00:00.000Z'],
  ] as const) {
    assert.equal(new Date(parseTime('from', text)).toISOString(), expected, text)
  }
})

test('a time without a zone, or one that does not exist, is rejected', () => {
  for (const text of [
    '2026-01-14T03:07:00.123456',
    '2026-01-14T03:07:00.Z',
    '2026-01-14T03:07:61Z',
    '2026-01-14T25:00:00Z',
    '2026-01-14T03:07:00+25:00',
    '2026-02-30T00:00:00Z',
    '',
  ]) {
    assert.throws(() => parseTime('from', text), { code: 'INVALID_REQUEST', metadata: { field: 'from' } }, text)
  }
})
