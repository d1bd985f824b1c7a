import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { onCapacityReached } from '../runtime/capacities.ts'
import { type ArrivingRequest, RequestMemory } from './request-memory.ts'

const MIB = 1024 * 1024

class Arriving implements ArrivingRequest {
  isPausedByBroker = false
  resumeCount = 0
  closeReason: string | null = null

  resume(): void {
    this.resumeCount++
  }

  close(reason: string): void {
    this.closeReason = reason
  }
}
const three = (): [Arriving, Arriving, Arriving] => [new Arriving(), new Arriving(), new Arriving()]

test('above the limit only the oldest request is read, until it releases its memory', () => {
  const memory = new RequestMemory(10 * MIB, new ManualClock())
  const [first, second, third] = three()
  memory.setUsage(first, 4 * MIB)
  memory.setUsage(second, 4 * MIB)
  assert.ok(![first, second, third].some((request) => memory.mustWait(request)))
  memory.setUsage(first, 8 * MIB)
  assert.ok(memory.isOverLimit)
  assert.ok(!memory.mustWait(first))
  assert.ok(memory.mustWait(second))
  assert.ok(!memory.mustWait(third), 'a request that holds no memory does not wait')
  memory.setUsage(first, 100 * MIB)
  assert.equal(second.resumeCount, 0)
  memory.setUsage(first, 0)
  assert.equal(second.resumeCount, 1)
  assert.ok(!memory.mustWait(second))
  memory.setUsage(second, 0)
  assert.equal(memory.usedBytes, 0)
})

test('while others wait, a request that arrives too slowly loses its connection', async () => {
  const clock = new ManualClock()
  const memory = new RequestMemory(10 * MIB, clock)
  const [slow, paused, waiting] = three()
  paused.isPausedByBroker = true
  memory.setUsage(slow, 5 * MIB)
  memory.setUsage(paused, 5 * MIB)
  memory.setUsage(waiting, MIB)
  await clock.advance(200_000)
  assert.equal(slow.closeReason, null)
  assert.ok(memory.mustWait(waiting))
  await clock.advance(5_000)
  assert.notEqual(slow.closeReason, null)
  assert.equal(paused.closeReason, null)
  assert.equal(waiting.closeReason, null)
})

test('a request that has stopped arriving is closed within seconds, and the wait is reported', async (t) => {
  const reached: string[] = []
  t.after(onCapacityReached((name) => reached.push(name)))
  const clock = new ManualClock()
  const memory = new RequestMemory(10 * MIB, clock)
  const [first, waiting] = three()
  memory.setUsage(first, 10 * MIB)
  memory.setUsage(waiting, MIB)
  assert.ok(memory.mustWait(waiting))
  for (let second = 1; second <= 10; second++) {
    memory.setUsage(first, 10 * MIB + second)
    await clock.advance(1000)
  }
  assert.equal(first.closeReason, null)
  await clock.advance(3000)
  assert.notEqual(first.closeReason, null)
  assert.equal(reached[0], 'produce-memory')
})
