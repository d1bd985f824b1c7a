import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DiskForecast } from './disk-forecast.ts'

const MINUTE_MS = 60_000

/** @param freeAt free bytes at each minute. */
function forecastOf(minutes: number, freeAt: (minute: number) => number): DiskForecast {
  const forecast = new DiskForecast()
  for (let minute = 0; minute <= minutes; minute++) forecast.add(minute * MINUTE_MS, freeAt(minute))
  return forecast
}

test('a disk that fills steadily is full when only the reserve is left', () => {
  const steady = (minute: number): number => 10_000 - minute * 10
  assert.equal(forecastOf(9, steady).msUntilFull(0), null, 'too few samples for a forecast')
  assert.equal(forecastOf(100, steady).msUntilFull(1000), 800 * MINUTE_MS)
  assert.equal(forecastOf(950, steady).msUntilFull(1000), 0)
})

test('space that retention frees again does not count as a trend', () => {
  const sawtooth = (minute: number): number => 10_000 - (minute % 90) * 10
  assert.equal(forecastOf(360, sawtooth).msUntilFull(0), null)
  assert.equal(forecastOf(120, () => 500).msUntilFull(0), null)
})

test('the slower of two rates counts, and samples of more than six hours ago do not', () => {
  const slowing = (minute: number): number => 100_000 - (minute < 100 ? minute * 100 : 10_000 + (minute - 100))
  assert.equal(forecastOf(200, slowing).msUntilFull(0), 89_900 * MINUTE_MS)
  const onceLarge = (minute: number): number => (minute < 10 ? 1_000_000 : 5000)
  assert.equal(forecastOf(400, onceLarge).msUntilFull(0), null)
})
