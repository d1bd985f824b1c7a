import assert from 'node:assert/strict'
import { test } from 'node:test'
import { axisTimes, currentValue, gridValues, hasValues, largest, linePath, withoutUnknownStart } from './scale.ts'

test('grid lines are at round values', () => {
  assert.deepEqual(gridValues(32_000, 2, 'count'), [0, 20_000])
  assert.deepEqual(gridValues(9.7, 2, 'count'), [0, 5])
  assert.deepEqual(gridValues(45, 2, 'count'), [0, 20, 40])
  assert.deepEqual(gridValues(692_000, 2, 'ms'), [0, 300_000, 600_000])
  assert.deepEqual(gridValues(90 * 1024 ** 2, 2, 'bytes'), [0, 50 * 1024 ** 2])
  assert.deepEqual(gridValues(0, 2, 'count'), [0])
})

test('time axis ticks are round times, as many as fit', () => {
  const end = Date.UTC(2027, 0, 14, 3, 19)
  const times = axisTimes(end - 6 * 3_600_000, end, 8, 'UTC').map((ms) => new Date(ms).toISOString().slice(11, 16))
  assert.deepEqual(times, ['22:00', '23:00', '00:00', '01:00', '02:00', '03:00'])
})

test('a line is interrupted where a value is unknown', () => {
  const path = linePath(
    [1, 2, null, 3, null, null, 4, 5],
    (index) => index,
    (value) => value,
  )
  assert.equal(path, 'M0.0 1.0L1.0 2.0M3.0 3.0h3M6.0 4.0L7.0 5.0')
  assert.equal(largest([1, null, 7]), 7)
  assert.equal(hasValues([1, 7, null]), true)
  assert.equal(hasValues([null]), false)
})

test('only the last minute of a recent series is current', () => {
  assert.equal(currentValue([1, 7], 30_000), 7)
  assert.equal(currentValue([1, 7, null], 30_000), null)
  assert.equal(currentValue([1, 7], 600_000), null)
})

test('series begin at the first known value of any of them', () => {
  const series = { endAtMs: 5, a: [null, null, null, 1, 2], b: [null, null, 0, null, null] }
  assert.deepEqual(withoutUnknownStart(series), { endAtMs: 5, a: [null, 1, 2], b: [0, null, null] })
})
