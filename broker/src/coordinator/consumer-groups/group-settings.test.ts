import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertRejected, CONFIG, ok, ShardFixture, subscriptionTo, topic } from './test/shard-fixture.ts'

const SETTINGS = { 'consumer.session.timeout.ms': '60000', 'consumer.heartbeat.interval.ms': '7000' }

function configure({ shard, nowMs }: ShardFixture, set: Readonly<Record<string, string>>): void {
  ok(shard.queues.changeSettings('g', { set, unset: [] }, nowMs))
}

function configured(): ShardFixture {
  const fixture = new ShardFixture([topic('orders', 1, 2)])
  configure(fixture, SETTINGS)
  return fixture
}

function memberIds(fixture: ShardFixture): string[] {
  return fixture.describe().members.map(({ memberId }) => memberId)
}

test("members get the group's heartbeat interval, and its session timeout unless they have their own", () => {
  const fixture = configured()
  assert.equal(fixture.join('default', []).heartbeatIntervalMs, 7000)
  assert.equal(fixture.join('own', [], { sessionTimeoutMs: 9000 }).heartbeatIntervalMs, 3000)
  fixture.advanceTime(59_999)
  assert.deepEqual(memberIds(fixture), ['default'])
  fixture.advanceTime(1)
  assert.deepEqual(memberIds(fixture), [])
})

test('a changed session timeout applies to a Kafka member from its next heartbeat, without a new epoch', () => {
  const fixture = configured()
  const { memberEpoch } = ok(fixture.heartbeat('a', { subscription: subscriptionTo([]), isKafka: true })).response
  configure(fixture, { 'consumer.session.timeout.ms': '30000' })
  assert.equal(ok(fixture.heartbeat('a', { memberEpoch, isKafka: true })).response.memberEpoch, memberEpoch)
  fixture.advanceTime(29_999)
  assert.deepEqual(memberIds(fixture), ['a'])
  fixture.advanceTime(1)
  assert.deepEqual(memberIds(fixture), [])
})

test('settings outlive the expiry of their group and its deletion by a Kafka client', () => {
  const fixture = configured()
  const { shard } = fixture
  fixture.join('a', [])
  fixture.leave('a')
  fixture.advanceTime(CONFIG.offsetsRetentionMs)
  assert.deepEqual([fixture.state, shard.queues.settings('g')], ['gone', SETTINGS])
  assertRejected(shard.deleteGroup('g', fixture.nowMs, true), 'GROUP_ID_NOT_FOUND')
  fixture.join('a', [])
  fixture.leave('a')
  ok(shard.deleteGroup('g', fixture.nowMs, true))
  assert.deepEqual([fixture.state, shard.queues.settings('g')], ['gone', SETTINGS])
  ok(shard.deleteGroup('g', fixture.nowMs))
  assert.equal(shard.groupCount, 0)
})
