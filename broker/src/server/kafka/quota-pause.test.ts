import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { QuotaPause } from './quota-pause.ts'

function start() {
  const clock = new ManualClock()
  const ends: number[] = []
  const startMs = clock.nowMs()
  const pause = new QuotaPause(clock, () => ends.push(clock.nowMs() - startMs))
  return { clock, ends, pause }
}

test('a client is paused for its throttle time, and the longest of several applies', async () => {
  const { clock, ends, pause } = start()
  assert.equal(pause.begin(0), 0)
  assert.equal(clock.timerCount, 0)
  assert.equal(pause.begin(5_000), 5_000)
  assert.equal(pause.begin(0), 5_000, 'a response to an earlier request reports the current pause')
  assert.equal(pause.begin(7_000), 7_000)
  assert.equal(pause.isPaused, true)
  await clock.advance(6_999)
  assert.equal(pause.isPaused, true)
  await clock.advance(1)
  assert.equal(pause.isPaused, false)
  assert.deepEqual(ends, [7_000])
  assert.equal(pause.begin(0), 0)
  assert.equal(clock.timerCount, 0)
})

test('a pause is split so that a group member can heartbeat in time', async () => {
  const { clock, ends, pause } = start()
  pause.setSessionTimeout(0)
  assert.equal(pause.begin(5_000), 2_000)
  await clock.advance(1_000)
  assert.equal(pause.begin(0), 1_000, 'further responses do not extend the pause')
  await clock.advance(1_000)
  assert.equal(pause.isPaused, false)
  // The heartbeat is answered.
  await clock.advance(500)
  assert.equal(pause.begin(0), 2_000)
  await clock.advance(2_000)
  assert.equal(pause.begin(0), 500)
  await clock.advance(500)
  assert.equal(pause.begin(0), 0)
  assert.deepEqual(ends, [2_000, 4_500, 5_000])
})

test('the session timeout that the member specified applies', () => {
  const { pause } = start()
  pause.setSessionTimeout(30_000)
  pause.setSessionTimeout(0)
  assert.equal(pause.begin(50_000), 10_000)
})

test('a closed connection leaves no timer', () => {
  const { clock, pause } = start()
  pause.begin(5_000)
  pause.close()
  assert.equal(clock.timerCount, 0)
})
