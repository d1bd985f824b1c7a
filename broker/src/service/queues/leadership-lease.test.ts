import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '../../testing/manual-clock.ts'
import { LeadershipLease } from './leadership-lease.ts'

test('the lease is valid briefly after a majority confirms it, and not after a stall', async () => {
  const clock = new ManualClock()
  const questions: (() => void)[] = []
  let certainCount = 0
  const lead = new LeadershipLease(
    (confirmed) => questions.push(confirmed),
    clock,
    () => certainCount++,
  )
  assert.equal(lead.isValid(), false)
  assert.equal(lead.isValid(), false)
  assert.equal(questions.length, 1)
  questions.pop()!()
  assert.deepEqual([lead.isValid(), certainCount], [true, 1])
  await clock.advance(60, turn)
  assert.equal(lead.isValid(), true)
  assert.equal(questions.length, 1, 'it asks in time')
  // The response belongs to a request that was sent before the pause.
  await clock.advance(2000, turn)
  questions.pop()!()
  assert.equal(lead.isValid(), false)
  assert.equal(questions.length, 1)
})

test('on a slow network each confirmation allows one step', async () => {
  const clock = new ManualClock()
  const questions: (() => void)[] = []
  const steps: boolean[] = []
  const lead: LeadershipLease = new LeadershipLease(
    (confirmed) => questions.push(confirmed),
    clock,
    () => steps.push(lead.isValid()),
  )
  for (let step = 1; step <= 3; step++) {
    assert.equal(lead.isValid(), false)
    await clock.advance(300, turn)
    questions.pop()!()
    assert.deepEqual(steps, Array(step).fill(true))
  }
})

test('a confirmation request without a response is retried', async () => {
  const clock = new ManualClock()
  let askedCount = 0
  const lead: LeadershipLease = new LeadershipLease(
    () => askedCount++,
    clock,
    () => lead.isValid(),
  )
  lead.isValid()
  await clock.advance(2100, turn)
  assert.equal(askedCount, 5)
})
