import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReopenSchedule } from './reopen-schedule.ts'

/** Times of the attempts for a replica that never opens, polled every 100 ms. */
function attempts(schedule: ReopenSchedule, fromMs: number, untilMs: number): number[] {
  const times: number[] = []
  for (let nowMs = fromMs; nowMs < untilMs; nowMs += 100) if (schedule.isDue('a', nowMs)) times.push(nowMs - fromMs)
  return times
}

test('each delay is twice as long as the last, up to a minute', () => {
  const times = attempts(new ReopenSchedule(() => 0), 0, 300_000)
  assert.deepEqual(times, [1000, 3000, 7000, 15_000, 31_000, 63_000, 123_000, 183_000, 243_000])
})

test('a delay is shortened at random by half at most', () => {
  const times = attempts(new ReopenSchedule(() => 0.999), 0, 10_000)
  assert.deepEqual(times, [600, 1700, 3800, 7900])
})

test('the delay is 1 s again after ten minutes, after the clock was set back, and for a new replica', () => {
  const schedule = new ReopenSchedule(() => 0)
  attempts(schedule, 0, 100_000)
  assert.equal(attempts(schedule, 1_000_000, 1_005_000)[0], 1000)
  assert.equal(attempts(schedule, 500, 5000)[0], 1000)
  schedule.remove('a')
  assert.equal(attempts(schedule, 5000, 9000)[0], 1000)
})
