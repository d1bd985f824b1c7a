import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MonotonicClock } from './monotonic-clock.ts'

const HOUR_MS = 3_600_000

test('time advances steadily when the system time is set, and dates follow the system time', (context) => {
  let [setByMs, passedMs] = [0, 0]
  const [dateMs, monotonicMs] = [Date.now(), performance.now()]
  context.mock.method(Date, 'now', () => dateMs + passedMs + setByMs)
  context.mock.method(performance, 'now', () => monotonicMs + passedMs)
  const time = new MonotonicClock()
  for (const by of [0, HOUR_MS, -HOUR_MS, -HOUR_MS, 0, 60]) {
    setByMs = by
    for (const ms of [0, 1, 49, 700, 90_000]) {
      passedMs += ms
      assert.equal(time.now(), dateMs + passedMs)
      assert.equal(time.toSystemTime(time.now()), Date.now())
    }
  }
})
