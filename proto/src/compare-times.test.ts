/** Tests the comparison of dates, times and timestamps by value. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { timeComparer } from './compare-times.ts'

test('times are compared by value, in any zone and with all digits', () => {
  const cases = [
    ['2026-01-01T00:00:00.000Z', '2026-01-01T00:00:00Z', 0],
    ['2026-01-01T00:00:00.000Z', '2026-01-01', 0],
    ['2026-01-01T00:00:00.000Z', '2026-01-01T00:30:00+01:00', 1],
    ['2026-01-01T00:00:00.000Z', '2026-01-01 01:00+01', 0],
    ['2026-01-01T00:00:00.000Z', '2025-12-31t18:30:00-0530', 0],
    ['2026-01-01T00:00:00.000000001Z', '2026-01-01T00:00:00.0000000011Z', -1],
    ['2026-01-01T00:00:00.000000', '2026-01-01T00:00', 0],
    ['1969-12-31T23:59:59.900Z', '1969-12-31T23:59:59.1Z', 1],
    ['+010000-01-01T00:00:00.000Z', '9999-12-31', 1],
    ['-000002-01-01', '-000001-01-01', -1],
    ['2026-01-01', '2026-01-01T00:00:00.001Z', -1],
    ['12:30:00.000', '12:30', 0],
    ['12:30:00.000001', '12:30:00', 1],
    ['12:30:00.000', '2026-01-01', null],
    ['soon', '2026-01-01', null],
  ] as const
  for (const [text, operand, order] of cases) assert.equal(timeComparer(operand)!(text), order, `${text} ${operand}`)
})

test('other operands are not times', () => {
  for (const operand of ['', '2026', '2026-01', '2026-02-30', '2026-01-01*', '24:00', '2026-01-01T00:00+25:00'])
    assert.equal(timeComparer(operand), null, operand)
})
