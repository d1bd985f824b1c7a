/** Tests the estimate of when a record was committed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ArrivalTimes } from './arrival-times.ts'

const UNKNOWN = { afterMs: null, notAfterMs: null }
const DAY_MS = 86_400_000

test('a burst on an idle topic is dated to the interval in which it was seen', () => {
  const times = new ArrivalTimes(10, 0)
  times.sample(10, 10, DAY_MS)
  times.sample(5000, 5000, DAY_MS + 2000)
  assert.ok(times.estimate(10, { afterMs: 0, notAfterMs: null }) >= DAY_MS)
})

test('records from before the first sample are dated by what the table and the log know', () => {
  const bounds = { afterMs: 1000, notAfterMs: 9 * DAY_MS }
  assert.equal(new ArrivalTimes(11, 10 * DAY_MS).estimate(10, bounds), 9 * DAY_MS)
  assert.ok(new ArrivalTimes(1e9, 10 * DAY_MS).estimate(10, bounds) < 2000)
  assert.equal(new ArrivalTimes(1e9, 10 * DAY_MS).estimate(10, UNKNOWN), 10 * DAY_MS)
})

test('after a day of samples, every age is still roughly right', () => {
  const times = new ArrivalTimes(0, 0)
  const count = DAY_MS / 2000
  for (let end = 1; end <= count; end++) times.sample(end, end, end * 2000)
  for (let offset = 0; offset < count - 1; offset += 7) {
    const ratio = (DAY_MS - times.estimate(offset, UNKNOWN)) / (DAY_MS - (offset + 1) * 2000)
    assert.ok(ratio > 0.6 && ratio < 1.6, `${ratio} at ${offset}`)
  }
})

test('offsets that are reused after a truncation get their new time', () => {
  const times = new ArrivalTimes(100, 0)
  times.sample(50, 50, 2000)
  times.sample(51, 51, 4000)
  assert.deepEqual([times.estimate(49, UNKNOWN), times.estimate(50, UNKNOWN)], [0, 4000])
})
