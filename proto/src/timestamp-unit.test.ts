import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unitHint } from './timestamp-unit.ts'

const NOW_MS = Date.UTC(2026, 0, 31)

test('a unit is suggested if the timestamp is a plausible date only in that unit', () => {
  assert.match(unitHint(NOW_MS / 1000)!, /looks like seconds.*multiply it by 1,000/)
  assert.match(unitHint(NOW_MS * 1000)!, /looks like microseconds.*divide it by 1,000\./)
  assert.match(unitHint(NOW_MS * 1e6)!, /looks like nanoseconds/)
  assert.match(unitHint(Date.UTC(1980, 0, 1) / 1000)!, /seconds/)
})

test('other dates pass, however old', () => {
  for (const date of [0, 1_000, NOW_MS, Date.UTC(1980, 5, 1), Date.UTC(2000, 11, 31), Date.UTC(2150, 0, 1)]) {
    assert.equal(unitHint(date), null, String(date))
  }
})
