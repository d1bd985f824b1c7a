import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RaftMeters } from './raft-meters.ts'

const [orders, payments] = [{}, {}]

test('one proposal at a time is timed until it is committed, regardless of other groups', () => {
  let nowMs = 0
  const meters = new RaftMeters({ monotonicMs: () => nowMs })
  meters.onProposed(orders, 10)
  nowMs = 5
  meters.onProposed(payments, 3)
  meters.onCommitted(payments, 3)
  meters.onCommitted(orders, 9)
  assert.equal(meters.commitLatency.count, 0)
  nowMs = 20
  meters.onCommitted(orders, 12)
  assert.deepEqual([meters.commitLatency.count, meters.commitLatency.sum], [1, 0.02])
  meters.onProposed(payments, 4)
  meters.onSoftState(payments, { role: 'follower', leaderId: null, term: 2 }, 'leader')
  meters.onCommitted(payments, 4)
  assert.equal(meters.commitLatency.count, 1, 'the proposal of a deposed leader is not timed')
})

test('a proposal that is never committed counts after a while, and does not keep others from being timed', () => {
  let nowMs = 0
  const meters = new RaftMeters({ monotonicMs: () => nowMs })
  meters.onProposed(orders, 10)
  nowMs = 60_000
  meters.onProposed(payments, 1)
  assert.equal(meters.commitLatency.sum, 30)
  nowMs = 60_010
  meters.onCommitted(payments, 1)
  assert.equal(meters.commitLatency.count, 2)
})

test('elections count once, also those that a single replica decides in one step', () => {
  const meters = new RaftMeters({ monotonicMs: () => 0 })
  const state = (role: 'candidate' | 'leader' | 'follower') => ({ role, leaderId: null, term: 1 })
  meters.onSoftState(orders, state('candidate'), 'follower')
  meters.onSoftState(orders, state('leader'), 'candidate')
  meters.onSoftState(payments, state('leader'), 'follower')
  meters.onSoftState(payments, state('follower'), 'leader')
  meters.onSoftState(orders, state('leader'), 'leader')
  assert.deepEqual([meters.campaignCount, meters.winCount], [2, 2])
})
