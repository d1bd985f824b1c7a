import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScrubSchedule } from './scrub-schedule.ts'

const replica = (name: string, openedEmptyAtMs: number | null = null) => ({ name, inspection: { openedEmptyAtMs } })
const [a, b, c] = [replica('a'), replica('b'), replica('c')]

test('replicas that were never checked come first, then the one checked longest ago', () => {
  const schedule = new ScrubSchedule(100)
  assert.equal(schedule.next([a, b], 0), a)
  schedule.recordCheck(a, 10)
  assert.equal(schedule.next([a, b], 10), b)
  schedule.recordCheck(b, 20)
  assert.equal(schedule.next([a, b, c], 200), c)
  schedule.recordCheck(c, 200)
  assert.equal(schedule.next([b, c, a], 200), a)
})

test('nothing is due before the interval has passed, unless the clock was set back', () => {
  const schedule = new ScrubSchedule(100)
  schedule.recordCheck(a, 50)
  assert.equal(schedule.next([a], 149), null)
  assert.equal(schedule.next([a], 150), a)
  assert.equal(schedule.next([a], 49), a)
  assert.equal(schedule.next([], 150), null)
})

test('a replica that was found empty is due an interval later, behind those that were never checked', () => {
  const schedule = new ScrubSchedule(100)
  const made = replica('made', 50)
  assert.equal(schedule.next([made], 149), null)
  assert.equal(schedule.next([made, a], 150), a)
  schedule.recordCheck(a, 150)
  assert.equal(schedule.next([made, a], 150), made)
  schedule.recordCheck(made, 160)
  assert.equal(schedule.next([made], 259), null)
})
