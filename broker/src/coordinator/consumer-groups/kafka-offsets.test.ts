import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Outcome } from '../transactions/transaction-types.ts'
import type { GroupRecord } from './group-records.ts'
import type { OffsetCommit } from './group-types.ts'
import { decodeRecord, encodeRecord } from './record-codec.ts'
import { assertRejected, commitAt, ok, ShardFixture, topic, topicAssignment } from './test/shard-fixture.ts'

const ORDERS = topic('orders', 1, 2)
const TRANSACTION = { producerId: 7, producerEpoch: 0 }

function commit({ shard, nowMs }: ShardFixture, groupId: string, ...commits: OffsetCommit[]) {
  return shard.classic.commit(groupId, null, commits, nowMs)
}

function fetched({ shard }: ShardFixture, groupId = 'g'): number[][] {
  const { response } = ok(shard.classic.fetch(groupId, null, null, false))
  return response.map(({ offset, leaderEpoch }) => [offset, leaderEpoch])
}

test('any offset and leader epoch survive a failover', () => {
  for (const offset of [-1, -2, -1001, Number.MAX_SAFE_INTEGER, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]) {
    const fixture = new ShardFixture([ORDERS])
    const { records } = ok(commit(fixture, '', commitAt(1, 0, offset, { leaderEpoch: -7 })))
    const decoded = records.map(encodeRecord).map(({ key, value }) => decodeRecord(key, value))
    assert.deepEqual(decoded, records)
    fixture.failOver(records)
    assert.deepEqual(fetched(fixture, ''), [[offset, -7]])
  }
})

test('our own protocols see a negative offset as none, and can commit over it', () => {
  const fixture = new ShardFixture([ORDERS])
  ok(commit(fixture, 'g', commitAt(1, 0, 5), commitAt(1, 0, -2, { leaderEpoch: -7 })))
  const [own] = fixture.describe().offsets
  assert.deepEqual([own?.offset, own?.leaderEpoch], [-1, -1])
  ok(fixture.commit(null, commitAt(1, 0, 0)))
  assert.deepEqual(fetched(fixture), [[0, 1]])
})

function stage({ shard, nowMs }: ShardFixture, offset: number, transaction = TRANSACTION) {
  return ok(shard.classic.commit('g', null, [commitAt(1, 0, offset)], nowMs, transaction))
}

/** @returns the committed offset afterwards. */
function end(fixture: ShardFixture, outcome: Outcome, { producerId, producerEpoch } = TRANSACTION): number | undefined {
  ok(fixture.shard.offsets.endStaged('g', producerId, producerEpoch + 1, outcome, fixture.nowMs))
  return fetched(fixture)[0]?.[0]
}

test('a transaction moves an offset back when it commits, also after a failover', () => {
  for (const [outcome, expected] of [['commit', 5] as const, ['abort', 99] as const]) {
    const fixture = new ShardFixture([ORDERS])
    const records = [...ok(commit(fixture, 'g', commitAt(1, 0, 99))).records, ...stage(fixture, 8).records]
    records.push(...stage(fixture, 5).records)
    fixture.failOver(records.map(encodeRecord).map(({ key, value }) => decodeRecord(key, value) as GroupRecord))
    assert.deepEqual(fetched(fixture), [[99, 1]])
    assert.equal(end(fixture, outcome), expected)
  }
})

test('a transaction moves back the offset of its predecessor, whose end arrives late', () => {
  const fixture = new ShardFixture([ORDERS])
  const next = { ...TRANSACTION, producerEpoch: 1 }
  stage(fixture, 10)
  stage(fixture, 3, next)
  assert.equal(end(fixture, 'commit'), 10)
  assert.equal(end(fixture, 'commit', next), 3)
  assert.equal(end(fixture, 'commit'), 3, 'a repeated end changes nothing')
})

test('a transaction does not undo a commit that followed its offset', () => {
  const other = { producerId: 8, producerEpoch: 0 }
  const laterCommits: ((fixture: ShardFixture, memberEpoch: number) => unknown)[] = [
    (fixture, memberEpoch) => ok(fixture.commit({ memberId: 'a', memberEpoch }, commitAt(1, 0, 15))),
    ({ shard, nowMs }, generation) =>
      ok(shard.classic.commit('g', { memberId: 'a', instanceId: null, generation }, [commitAt(1, 0, 15)], nowMs)),
    (fixture) => [stage(fixture, 15, other), end(fixture, 'commit', other)],
  ]
  for (const commitLater of laterCommits) {
    const fixture = new ShardFixture([ORDERS])
    const { memberEpoch } = fixture.join('a', ['orders'])
    stage(fixture, 10)
    commitLater(fixture, memberEpoch)
    assert.equal(end(fixture, 'commit'), 15)
  }
})

test('a negative epoch may commit with any member id, but only while the group has no members', () => {
  const fixture = new ShardFixture([ORDERS])
  const commitAs = (generation: number) => {
    const identity = { memberId: 'generated', instanceId: 'static', generation }
    return fixture.shard.classic.commit('g', identity, [commitAt(1, 0, 1)], fixture.nowMs)
  }
  assertRejected(commitAs(0), 'GROUP_ID_NOT_FOUND')
  ok(commitAs(-1))
  assertRejected(commitAs(0), 'UNKNOWN_MEMBER_ID')
  fixture.join('a', ['orders'])
  assertRejected(commitAs(-1), 'UNKNOWN_MEMBER_ID')
  fixture.leave('a')
  ok(commitAs(-1))
})

test('a group without offsets exists for ten minutes, or until it is deleted', () => {
  const fixture = new ShardFixture([ORDERS])
  const { shard } = fixture
  ok(commit(fixture, 'g', commitAt(1, 0, 1)))
  ok(shard.offsets.delete('g', topicAssignment(1, 0), fixture.nowMs, true))
  fixture.advanceTime(599_999)
  assert.equal(fixture.state, 'empty')
  fixture.advanceTime(1)
  assert.equal(shard.groupCount, 0)
  ok(commit(fixture, 'g', commitAt(1, 0, 1)))
  ok(shard.offsets.delete('g', topicAssignment(1, 0), fixture.nowMs, true))
  assert.equal(fixture.state, 'empty')
  ok(shard.deleteGroup('g', fixture.nowMs, true))
  assert.equal(shard.groupCount, 0)
})

test('a commit whose partitions are all refused creates no group', () => {
  const fixture = new ShardFixture([ORDERS])
  const { response } = ok(commit(fixture, 'g', commitAt(1, 0, 1, { metadata: 'x'.repeat(4097) })))
  assertRejected(response[0]?.error, 'OFFSET_METADATA_TOO_LARGE')
  assertRejected(fixture.shard.classic.describe('g'), 'GROUP_ID_NOT_FOUND')
  assert.equal(fixture.shard.groupCount, 0)
})

test('a long group id limits the offsets of a commit, because each record repeats it', () => {
  const fixture = new ShardFixture([ORDERS])
  const commits = Array.from({ length: 2049 }, () => commitAt(1, 0, 1))
  assertRejected(commit(fixture, 'g'.repeat(32_767), ...commits), 'INVALID_GROUP_ID', /2049 offsets; the limit is 2048/)
  ok(commit(fixture, 'g', ...commits))
})

test('a backup has every group once, whatever its id, and restores negative offsets', () => {
  const [source, target] = [new ShardFixture([ORDERS]), new ShardFixture([ORDERS])]
  const groupIds = ['', 'a', 'a\0', 'a\0b', 'a\x01', 'ab']
  for (const groupId of groupIds) ok(commit(source, groupId, commitAt(1, 0, -2)))
  const exported = []
  for (let after: string | null = ''; after !== null;) {
    const page = source.shard.backup.export(after, 1)
    exported.push(...page.entries)
    after = page.after
  }
  assert.deepEqual(
    exported.map(({ groupId }) => groupId),
    groupIds,
  )
  for (const { groupId, state } of exported) {
    assert.equal(ok(target.shard.backup.import(groupId, state, target.nowMs)).response, true)
    assert.equal(ok(target.shard.backup.import(groupId, state, target.nowMs)).response, false)
    assert.deepEqual(fetched(target, groupId), [[-2, 1]])
  }
})
