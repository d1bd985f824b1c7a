import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { TickLoop } from './tick-loop.ts'

test('members are ticked until they are done; with no members left there is no timer', async () => {
  const clock = new ManualClock(0)
  const ticks = new TickLoop(clock, 100)
  const seen: string[] = []
  const member = (name: string, count: number) => ({
    tick: (nowMs: number) => {
      seen.push(`${name}@${nowMs}`)
      return --count > 0
    },
  })
  assert.equal(clock.timerCount, 0)
  ticks.add(member('a', 2))
  ticks.add(member('b', 1))
  await clock.advance(1000)
  assert.deepEqual(seen, ['a@100', 'b@100', 'a@200'])
  assert.deepEqual([ticks.memberCount, clock.timerCount], [0, 0])
  ticks.add(member('c', 1))
  await clock.advance(100)
  assert.equal(seen.at(-1), 'c@1100')
})

test('a tick can be brought forward, and later ticks follow at the usual interval', async () => {
  const clock = new ManualClock(0)
  const ticks = new TickLoop(clock, 100)
  ticks.tickWithin(10)
  assert.equal(clock.timerCount, 0, 'there are no members to tick')
  const seen: number[] = []
  ticks.add({ tick: (nowMs) => seen.push(nowMs) < 5 })
  await clock.advance(120)
  ticks.tickWithin(10)
  ticks.tickWithin(50)
  await clock.advance(175)
  ticks.tickWithin(40)
  await clock.advance(100)
  assert.deepEqual(seen, [100, 130, 230, 330])
  await clock.advance(1000)
  assert.deepEqual([seen.at(-1), ticks.memberCount, clock.timerCount], [430, 0, 0])
})
