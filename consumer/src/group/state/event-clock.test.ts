import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventClock } from './event-clock.ts'

const IDLE_MS = 1000

test('an outage is no idle time', () => {
  const clock = new EventClock(['t'], IDLE_MS, null, 5000)
  clock.observe('t', '', 5000, 5000)
  const [origin] = clock.origins
  assert.deepEqual([clock.idleTimeMs(9000), clock.hasSilentSource(origin!, 6000, 9000)], [8000, true])
  clock.onOutage(8500)
  clock.onReadToEnd(origin!, 9000, 8000)
  assert.deepEqual(
    [clock.timeMs, clock.idleTimeMs(9000), clock.hasSilentSource(origin!, 6000, 9000)],
    [5000, 4500, false],
  )
})

test('a group that appears first leaves others time to appear, but not again after a restore', () => {
  const clock = new EventClock(['t'], IDLE_MS, null, 5000)
  clock.observe('t', 'in-0@first', 100, 5000)
  assert.deepEqual([clock.timeMs, clock.origins[0]!.countableAtMs], [-Infinity, 6000])
  const { origins } = new EventClock(['t'], IDLE_MS, clock.snapshot, 7000)
  assert.deepEqual(
    origins.map(({ groups, countableAtMs }) => [groups, countableAtMs]),
    [[['first'], 7000]],
  )
})
