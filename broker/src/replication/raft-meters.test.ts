import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RaftMeters } from './raft-meters.ts'

const [orders, payments] = [{}, {}]

test('one proposal at a time is timed until it is committed, regardless of other groups', () => {
  let nowMs = 0
  const meters = new RaftMeters({ monotonicMs: () => nowMs })
  meters.proposed(orders, 10)
  nowMs = 5
  meters.proposed(payments, 3)
  meters.committed(payments, 3)
  meters.committed(orders, 9)
  assert.equal(meters.commits.count, 0)
  nowMs = 20
  meters.committed(orders, 12)
  assert.deepEqual([meters.commits.count, meters.commits.sum], [1, 0.02])
  meters.proposed(payments, 4)
  meters.entered(payments, { role: 'follower', leaderId: null, term: 2 }, 'leader')
  meters.committed(payments, 4)
  assert.equal(meters.commits.count, 1, 'its leader was deposed')
})

test('a proposal that is never committed counts after a while, and does not keep others from being timed', () => {
  let nowMs = 0
  const meters = new RaftMeters({ monotonicMs: () => nowMs })
  meters.proposed(orders, 10)
  nowMs = 60_000
  meters.proposed(payments, 1)
  assert.equal(meters.commits.sum, 30)
  nowMs = 60_010
  meters.committed(payments, 1)
  assert.equal(meters.commits.count, 2)
})

test('elections count once, also those that a single replica decides in one step', () => {
  const meters = new RaftMeters({ monotonicMs: () => 0 })
  const state = (role: 'candidate' | 'leader' | 'follower') => ({ role, leaderId: null, term: 1 })
  meters.entered(orders, state('candidate'), 'follower')
  meters.entered(orders, state('leader'), 'candidate')
  meters.entered(payments, state('leader'), 'follower')
  meters.entered(payments, state('follower'), 'leader')
  meters.entered(orders, state('leader'), 'leader')
  assert.deepEqual([meters.campaignCount, meters.winCount], [2, 2])
})
