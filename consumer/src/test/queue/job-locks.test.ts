/** The timer that renews locks, on a manual clock. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type HeldJob, JobLocks } from '../../queue/job-locks.ts'

test('the shortest lock is renewed four times per period, until its job is released', (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const renew = t.mock.fn()
  const locks = new JobLocks(1000, renew)
  const job = { lose: assert.ifError } as HeldJob
  locks.hold(job)
  t.mock.timers.tick(1000)
  assert.equal(renew.mock.callCount(), 4)
  locks.release(job)
  t.mock.timers.tick(1000)
  assert.equal(renew.mock.callCount(), 4)
})
