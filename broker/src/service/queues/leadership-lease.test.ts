import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { LeadershipLease } from './leadership-lease.ts'

test('the lease is valid briefly after a majority confirms it, and not after a stall', async () => {
  const clock = new ManualClock()
  const queries: (() => void)[] = []
  let certainCount = 0
  const lead = new LeadershipLease(
    (confirmed) => queries.push(confirmed),
    clock,
    () => certainCount++,
  )
  assert.equal(lead.isValid(), false)
  assert.equal(lead.isValid(), false)
  assert.equal(queries.length, 1)
  queries.pop()!()
  assert.deepEqual([lead.isValid(), certainCount], [true, 1])
  await clock.advance(60, turn)
  assert.equal(lead.isValid(), true)
  assert.equal(queries.length, 1, 'the lease is renewed before it expires')
  // The response belongs to a request that was sent before the pause.
  await clock.advance(2000, turn)
  queries.pop()!()
  assert.equal(lead.isValid(), false)
  assert.equal(queries.length, 1)
})

test('on a slow network each confirmation allows one step', async () => {
  const clock = new ManualClock()
  const queries: (() => void)[] = []
  const steps: boolean[] = []
  const lead: LeadershipLease = new LeadershipLease(
    (confirmed) => queries.push(confirmed),
    clock,
    () => steps.push(lead.isValid()),
  )
  for (let step = 1; step <= 3; step++) {
    assert.equal(lead.isValid(), false)
    await clock.advance(300, turn)
    queries.pop()!()
    assert.deepEqual(steps, Array(step).fill(true))
  }
})

test('a confirmation request without a response is retried', async () => {
  const clock = new ManualClock()
  let requestCount = 0
  const lead: LeadershipLease = new LeadershipLease(
    () => requestCount++,
    clock,
    () => lead.isValid(),
  )
  lead.isValid()
  await clock.advance(2100, turn)
  assert.equal(requestCount, 5)
})
