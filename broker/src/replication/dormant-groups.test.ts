import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { TickLoop } from '../runtime/tick-loop.ts'
import { type DormantGroup, DormantGroups } from './dormant-groups.ts'

test('dormant groups are woken gradually, those with the preferred replica first', async () => {
  const clock = new ManualClock()
  const dormant = new DormantGroups(new TickLoop(clock, 100), () => 100, 99)
  const woken: number[] = []
  const groups = Array.from({ length: 100 }, (_, i): DormantGroup => {
    return { isPreferred: i % 2 === 1, wakeUp: () => woken.push(i) }
  })
  for (const group of groups) dormant.add(group)
  assert.equal(dormant.remove(groups[1]!), true)
  assert.equal(dormant.has(groups[1]!), false)

  await clock.advance(1000, turn)
  assert.equal(woken.length, 0, 'background wake-ups are delayed in favour of clients')
  await clock.advance(200, turn)
  assert.ok(woken.length > 0 && woken.length < 50)
  await clock.advance(5000, turn)
  assert.equal(woken.length, 99, 'all groups are woken except the one that was no longer dormant')
  assert.ok(woken.slice(0, 49).every((i) => i % 2 === 1))
  assert.equal(clock.timerCount, 0, 'no timer remains')
})

test('a broker with few groups defers no elections', () => {
  const dormant = new DormantGroups(new TickLoop(new ManualClock(), 100), () => 100, 100)
  assert.equal(dormant.add({ isPreferred: true, wakeUp: () => undefined }), false)
})

test('each group that a client wakes replaces one background wake-up', async () => {
  const clock = new ManualClock()
  const dormant = new DormantGroups(new TickLoop(clock, 100), () => 100, 0)
  const woken: number[] = []
  const groups = Array.from({ length: 100 }, (_, i): DormantGroup => {
    return { isPreferred: false, wakeUp: () => woken.push(i) }
  })
  for (const group of groups) dormant.add(group)
  await clock.advance(1000, turn)
  for (const group of [...groups.slice(80), groups[99]!]) dormant.wakeOnDemand(group)
  await clock.advance(200, turn)
  assert.deepEqual([woken.length, Math.min(...woken)], [20, 80])
  await clock.advance(100, turn)
  assert.equal(woken.length, 30)
})
