/** Tests members that stop sending heartbeats while processing records, one rule per test. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CrashRange } from './group-records.ts'
import {
  assertRejected,
  commitAt,
  ok,
  ShardFixture,
  subscriptionTo,
  topic,
  topicAssignment,
} from './test/shard-fixture.ts'

const ORDERS = topic('orders', 1, 2)
const SESSION_MS = 45_000
/** An interruption whose records are unknown. */
const ONCE: CrashRange = { count: 1, endOffset: 0, underWay: false }

function interruptions(fixture: ShardFixture): (CrashRange | undefined)[] {
  return ok(fixture.shard.offsets.fetch('g', null, topicAssignment(1, 0, 1))).response.map(
    ({ interruption }) => interruption,
  )
}

/** A member that has both partitions and has committed them. */
function begin(fixture: ShardFixture, memberId: string): { memberId: string; memberEpoch: number } {
  const { memberEpoch } = fixture.join(memberId, ['orders'])
  const caller = { memberId, memberEpoch }
  ok(fixture.commit(caller, commitAt(1, 0, 10), commitAt(1, 1, 20)))
  return caller
}

test('repeated session timeouts count as one interruption until the records are processed', () => {
  const fixture = new ShardFixture([ORDERS])
  begin(fixture, 'a')
  fixture.advanceTime(SESSION_MS)
  assert.deepEqual(interruptions(fixture), [ONCE, ONCE])
  fixture.join('b', ['orders'])
  fixture.advanceTime(SESSION_MS)
  assert.deepEqual(interruptions(fixture), [ONCE, ONCE])
  fixture.failOver()
  assert.deepEqual(interruptions(fixture), [ONCE, ONCE])
})

test('each session timeout counts for the records that the member reported as in progress', () => {
  const fixture = new ShardFixture([ORDERS])
  begin(fixture, 'a')
  fixture.advanceTime(SESSION_MS)
  for (const count of [1, 2, 3]) {
    const memberId = `b${count}`
    const { memberEpoch } = fixture.join(memberId, ['orders'])
    const interruption = { count, endOffset: 11, underWay: true }
    ok(fixture.commit({ memberId, memberEpoch }, commitAt(1, 0, 10, { interruption })))
    assert.deepEqual(interruptions(fixture), [interruption, ONCE])
    fixture.advanceTime(SESSION_MS)
    assert.deepEqual(interruptions(fixture), [{ count: count + 1, endOffset: 11, underWay: false }, ONCE])
  }
})

test('a clean leave is no interruption, and a commit without one clears it', () => {
  const fixture = new ShardFixture([ORDERS])
  begin(fixture, 'a')
  fixture.leave('a')
  assert.deepEqual(interruptions(fixture), [undefined, undefined])
  begin(fixture, 'b')
  fixture.advanceTime(SESSION_MS)
  const { memberEpoch } = fixture.join('c', ['orders'])
  ok(fixture.commit({ memberId: 'c', memberEpoch }, commitAt(1, 0, 11)))
  assert.deepEqual(interruptions(fixture), [undefined, ONCE])
})

test('the interruptions of a member that rejoins are withdrawn', () => {
  const fixture = new ShardFixture([ORDERS])
  begin(fixture, 'a')
  fixture.advanceTime(SESSION_MS)
  const { memberEpoch } = fixture.join('b', ['orders'])
  ok(fixture.commit({ memberId: 'b', memberEpoch }, commitAt(1, 1, 21, { interruption: ONCE })))
  fixture.join('a', ['orders'])
  assert.deepEqual(interruptions(fixture), [undefined, ONCE], 'a later commit is kept')
})

test('a static member that is replaced without having left was interrupted', () => {
  const fixture = new ShardFixture([ORDERS])
  const { memberEpoch } = fixture.join('a', ['orders'], {}, 'one')
  ok(fixture.commit({ memberId: 'a', memberEpoch }, commitAt(1, 0, 10)))
  fixture.nowMs += 10_000
  fixture.join('b', ['orders'], {}, 'one')
  assert.deepEqual(interruptions(fixture), [ONCE, undefined])
  fixture.leave('b', -2)
  fixture.join('c', ['orders'], {}, 'one')
  assert.deepEqual(interruptions(fixture), [ONCE, undefined])
})

test('a static member that left temporarily and never returned was not interrupted', () => {
  const fixture = new ShardFixture([ORDERS])
  const { memberEpoch } = fixture.join('a', ['orders'], {}, 'one')
  ok(fixture.commit({ memberId: 'a', memberEpoch }, commitAt(1, 0, 10)))
  fixture.leave('a', -2)
  fixture.advanceTime(SESSION_MS)
  assertRejected(fixture.heartbeat('a', { memberEpoch }), 'UNKNOWN_MEMBER_ID')
  assert.deepEqual(interruptions(fixture), [undefined, undefined])
})

test('a commit with an end offset that could not be decoded again is rejected', () => {
  const fixture = new ShardFixture([ORDERS])
  const caller = begin(fixture, 'a')
  for (const endOffset of [-1, 2 ** 53]) {
    const { response } = ok(fixture.commit(caller, commitAt(1, 0, 10, { interruption: { ...ONCE, endOffset } })))
    assert.match(String(response[0]?.error), /interruption\.end_offset of partition 0 is -?\d+; it must be 0/)
  }
  assert.deepEqual(interruptions(fixture), [undefined, undefined])
})

test('the withdrawable interruptions are bounded, and the latest are always kept', () => {
  const { shard, nowMs, ...fixture } = new ShardFixture([topic('many', 1, 6000)])
  const partitions = Array.from({ length: 6000 }, (_, partition) => partition)
  const join = (memberId: string) => {
    const { groupId } = fixture
    const request = { groupId, memberId, memberEpoch: 0, instanceId: '', subscription: subscriptionTo(['many']) }
    const { memberEpoch } = ok(shard.heartbeat({ ...request, owned: null, stalls: [], address: '' }, nowMs)).response
    return { memberId, memberEpoch }
  }
  const interruptedCount = () =>
    ok(shard.offsets.fetch('g', null, topicAssignment(1, ...partitions))).response.filter(
      ({ interruption }) => interruption,
    ).length
  for (const [round, memberId] of ['a', 'b'].entries()) {
    const commits = partitions.map((partition) => commitAt(1, partition, round + 1))
    ok(shard.offsets.commit('g', join(memberId), commits, nowMs))
    shard.tick(nowMs + SESSION_MS)
    assert.equal(interruptedCount(), 6000)
  }
  join('a')
  assert.equal(interruptedCount(), 6000)
  join('b')
  assert.equal(interruptedCount(), 0)
})
