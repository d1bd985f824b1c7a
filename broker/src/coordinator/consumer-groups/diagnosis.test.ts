/** Tests the diagnosis messages for each state in which a group makes no progress. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { diagnoseGroup, type PartitionIssue } from './diagnosis.ts'
import { ok, ShardFixture, topic, topicAssignment, topicId } from './test/shard-fixture.ts'

function reasons(fixture: ShardFixture, troubles: readonly PartitionIssue[] = []): string[] {
  const name = (id: string): string => fixture.topics.byId.get(id)?.name ?? id
  return diagnoseGroup(fixture.describe(), troubles, name, fixture.config.heartbeatIntervalMs)
}

test('a healthy group has no findings; an empty group has one', () => {
  const fixture = new ShardFixture([topic('orders', 1, 2)])
  fixture.join('a', ['orders'])
  assert.deepEqual(reasons(fixture), [])
  fixture.leave('a')
  assert.deepEqual(reasons(fixture), ['The group has no members.'])
})

test('reports which member is releasing which partitions, for how long, and who is waiting', () => {
  const fixture = new ShardFixture([topic('orders', 1, 8)])
  const a = fixture.join('a', ['orders'])
  fixture.join('b', ['orders'], { clientId: '' })
  fixture.heartbeatOk('a', a.memberEpoch)
  fixture.nowMs += 2500
  assert.deepEqual(reasons(fixture), [
    'Rebalancing: Member a (test) has been releasing orders-4, orders-5, orders-6 and 1 more for 2.5 s; Member b waits for it. It is removed in 57.5 s unless it is done by then.',
  ])
})

test('reports a stalled handler, missed heartbeats and a temporary leave', () => {
  const fixture = new ShardFixture([topic('orders', 1, 2)])
  const a = fixture.join('a', ['orders'], {}, 'inst')
  const stalls = [{ topicId: topicId(1), partition: 1, offset: 77, forMs: 95_000 }]
  ok(fixture.heartbeat('a', { memberEpoch: a.memberEpoch, stalls }))
  assert.deepEqual(reasons(fixture), ['Member inst (test) has been at offset 77 of orders-1 for 1 min 35 s.'])
  ok(fixture.heartbeat('a', { memberEpoch: a.memberEpoch }))
  fixture.nowMs += 20_000
  assert.deepEqual(reasons(fixture), [
    'Member inst (test) has sent no heartbeat for 20 s and holds 2 partitions; it is removed in 25 s.',
  ])
  fixture.leave('a', -2)
  fixture.nowMs += 500
  assert.deepEqual(reasons(fixture), [
    'Member inst (test) has left temporarily; 2 partitions are reserved for it for another 44.5 s.',
  ])
})

test('partition problems are listed first', () => {
  const fixture = new ShardFixture([topic('orders', 1, 3)])
  fixture.join('a', ['orders'])
  const place = { topicId: topicId(1) }
  assert.deepEqual(
    reasons(fixture, [
      { kind: 'no-leader', ...place, partition: 0 },
      { kind: 'offset-out-of-range', ...place, partition: 1, offset: 5, logStartOffset: 10, visibleEnd: 20 },
      { kind: 'offset-out-of-range', ...place, partition: 1, offset: 25, logStartOffset: 10, visibleEnd: 20 },
    ]),
    [
      'Partition orders-0 has no leader.',
      'Partition orders-1 is committed at offset 5, and the records before 10 are deleted: members with onOutOfRange=fail stop there until the group is reset.',
      'Partition orders-1 is committed at offset 25, which is out of range: the log has 10 to 20.',
    ],
  )
})

test('a group without members shows the problems that its next member will have', () => {
  const fixture = new ShardFixture([topic('orders', 1, 1)])
  fixture.join('a', ['orders'])
  fixture.leave('a')
  assert.deepEqual(reasons(fixture, [{ kind: 'no-leader', topicId: topicId(1), partition: 0 }]), [
    'The group has no members.',
    'Partition orders-0 has no leader.',
  ])
})

test('a group whose topics do not exist', () => {
  const fixture = new ShardFixture([])
  fixture.join('a', ['orders'])
  assert.deepEqual(reasons(fixture), ['No member subscribes to a topic that exists.'])
})

test('no member is reported as waiting for a partition without a new owner', () => {
  const fixture = new ShardFixture([topic('orders', 1, 2)])
  const a = fixture.join('a', ['orders'])
  fixture.setTopics()
  fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1))
  assert.match(reasons(fixture)[0]!, /releasing .*-0, .*-1 for 0 ms\. It is removed/)
})
