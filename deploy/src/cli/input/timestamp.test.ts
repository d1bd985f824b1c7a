import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { formatTimestamp, parseTimestamp } from './timestamp.ts'

const zoneBefore = process.env['TZ']
after(() => {
  if (zoneBefore === undefined) delete process.env['TZ']
  else process.env['TZ'] = zoneBefore
})

test('a date and a time without a zone are both local, and are printed with their zone', () => {
  for (const [zone, offset] of [
    ['Asia/Tokyo', '+09:00'],
    ['America/St_Johns', '-03:30'],
    ['UTC', 'Z'],
  ] as const) {
    process.env['TZ'] = zone
    const midnight = Date.parse(`2026-01-31T00:00:00${offset}`)
    for (const text of ['2026-01-31', '2026-01-31T00:00', '2026-01-31 00:00:00', '2026-01-31T00:00:00.000']) {
      assert.equal(parseTimestamp(text), midnight, `${text} in ${zone}`)
    }
    assert.equal(formatTimestamp(midnight), `2026-01-31T00:00:00${offset}`)
  }
})

test('an explicit time zone is applied', () => {
  const noon = Date.parse('2026-01-31T12:00:00.250Z')
  for (const text of [
    '2026-01-31T12:00:00.250Z',
    '2026-01-31T14:00:00,25+02:00',
    '2026-01-31 21:00:00.25 +0900',
    '2026-01-31T13:00:00.25+01',
    String(noon),
  ]) {
    assert.equal(parseTimestamp(text), noon, text)
  }
})

test('invalid dates and times are rejected', () => {
  for (const text of [
    '',
    'soon',
    '2026-1-31',
    '2026-02-30',
    '2026-13-01',
    '2026-00-10',
    '2026-01-00',
    '2026-01-31T24:00',
    '2026-01-31T12:60',
    '2026-01-31T12:00 (noon)',
    '2026-01-31Z',
    '1969-12-31T00:00Z',
    '9'.repeat(20),
  ]) {
    assert.equal(parseTimestamp(text), null, text)
  }
})
