import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ForeignPeer } from '../peer/peer-network.ts'
import { FOREIGN_BROKER_REPORT_MS, ForeignBrokers, REPLACED_AFTER_MS } from './foreign-brokers.ts'

function setUp() {
  const time = { nowMs: 0 }
  const brokers = new ForeignBrokers({ monotonicMs: () => time.nowMs })
  const add = (brokerId: number, fields: Partial<ForeignPeer> = {}): void =>
    brokers.add({ brokerId, reason: 'why', isDialled: true, hasOtherFoundingId: true, ...fields })
  return { time, brokers, add }
}

test('a foreign broker is reported until a member connects under its id or the report expires', () => {
  const { time, brokers, add } = setUp()
  add(2)
  add(3)
  brokers.remove(2)
  assert.deepEqual(brokers.problems(), ['broker 3 belongs to another cluster and is refused: why'])
  time.nowMs += FOREIGN_BROKER_REPORT_MS
  assert.deepEqual(brokers.problems(), [])
  for (let id = 0; id < 1000; id++) add(id)
  assert.equal(brokers.problems().length, 20)
})

test('the quorum is replaced only if a foreign broker keeps responding at the addresses of too many controllers', () => {
  const replacedAfter = (
    ids: readonly number[],
    forMs: number,
    fields: Partial<ForeignPeer> = {},
    isStarting = false,
  ) => {
    const { time, brokers, add } = setUp()
    for (const id of ids) add(id, fields)
    time.nowMs += forMs
    for (const id of ids) add(id, fields)
    return brokers.replacedQuorumError([1, 2, 3], isStarting ? 'starting' : 'running')
  }
  assert.equal(replacedAfter([2, 3], REPLACED_AFTER_MS)?.message, 'controllers 2, 3 were replaced: why')
  assert.equal(replacedAfter([2, 3], REPLACED_AFTER_MS - 1), null)
  assert.equal(replacedAfter([3, 4], REPLACED_AFTER_MS), null)
  assert.equal(replacedAfter([2, 3], REPLACED_AFTER_MS, { isDialled: false }), null)
  assert.equal(replacedAfter([2, 3], REPLACED_AFTER_MS, { hasOtherFoundingId: false }), null)
  assert.ok(replacedAfter([2, 3], REPLACED_AFTER_MS, { hasOtherFoundingId: false }, true))
})
