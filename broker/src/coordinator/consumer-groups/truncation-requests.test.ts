/** Group state after a recovery has truncated a partition. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { writeAssignment } from '../classic-groups/consumer-protocol.ts'
import { ClassicFixture, consumerJoinFields, expectJoined } from '../classic-groups/test/classic-fixture.ts'
import { JobLedger } from '../queues/job-ledger.ts'
import { PartitionMap } from './partition-map.ts'
import { assertRejected, commitAt, ok, ShardFixture, topic, topicId } from './test/shard-fixture.ts'
import { NO_TOPICS, topicCatalogOf, topicsDelta } from './topic-catalog.ts'
import type { LogEnds, LoweredPosition } from './truncation-requests.ts'

const TOPICS = [topic('orders', 1, 4), topic('other', 2, 1)]

/** The ends of the first partitions of `orders`. */
function endsAt(...endOffsets: readonly number[]): LogEnds {
  const ends = new PartitionMap<number>()
  for (const [partition, endOffset] of endOffsets.entries()) ends.set(topicId(1), partition, endOffset)
  return ends
}

/** Lowers the group, checks that a repetition writes nothing, and fails over to show that the result is durable. */
function lower(fixture: ShardFixture, ends: LogEnds): readonly (readonly number[])[] {
  const { records, response } = ok(fixture.shard.truncations.lower('g', ends, fixture.nowMs))
  fixture.log.push(...records)
  fixture.shard.checkInvariants()
  assert.deepEqual(ok(fixture.shard.truncations.lower('g', ends, fixture.nowMs)).records, [])
  fixture.failOver()
  return response.map(({ partition, from, to }: LoweredPosition) => [partition, from, to])
}

function committed({ shard }: ShardFixture) {
  return ok(shard.offsets.fetch('g', null, null)).response
}

test('only offsets beyond the end are lowered, and they lose their leader epoch', () => {
  const fixture = new ShardFixture(TOPICS)
  const commits = [
    commitAt(1, 0, 100, { metadata: 'kept' }),
    commitAt(1, 1, 80),
    commitAt(1, 2, 100),
    commitAt(2, 0, 100),
  ]
  ok(fixture.commit(null, ...commits))
  assert.deepEqual(lower(fixture, endsAt(80, 80)), [[0, 100, 80]])
  assert.deepEqual(
    committed(fixture).map(({ offset, leaderEpoch, metadata }) => [offset, leaderEpoch, metadata]),
    [
      [80, -1, 'kept'],
      [80, 1, ''],
      [100, 1, ''],
      [100, 1, ''],
    ],
  )
})

test('new records are not suspected of the crashes that lost records caused', () => {
  const fixture = new ShardFixture(TOPICS)
  const interruption = { count: 3, endOffset: 95, underWay: true }
  ok(fixture.commit(null, ...[90, 80, 70].map((offset, partition) => commitAt(1, partition, offset, { interruption }))))
  lower(fixture, endsAt(80, 80, 80))
  assert.deepEqual(
    committed(fixture).map((each) => each.interruption),
    [undefined, undefined, { ...interruption, endOffset: 80 }],
  )
})

test('an offset that a transaction has staged commits as the end', () => {
  const fixture = new ShardFixture(TOPICS)
  ok(fixture.commit(null, commitAt(1, 0, 50)))
  ok(fixture.commitInTransaction(null, 0, commitAt(1, 0, 100), commitAt(1, 1, 100)))
  assert.deepEqual(lower(fixture, endsAt(80)), [[0, 100, 80]])
  fixture.endTransaction(0, 'commit')
  assert.deepEqual(
    committed(fixture).map(({ offset }) => offset),
    [80, 100],
  )
})

test('a member that reads a truncated partition cannot commit its position again', () => {
  const fixture = new ShardFixture(TOPICS)
  const reader = { memberId: 'reader', memberEpoch: fixture.join('reader', ['orders']).memberEpoch }
  fixture.join('bystander', ['other'])
  ok(fixture.commit(reader, commitAt(1, 0, 70)))
  const { wakes } = ok(fixture.shard.truncations.removeReaders('g', endsAt(80), fixture.nowMs))
  assert.ok(wakes.includes('reader'))
  assertRejected(fixture.commit(reader, commitAt(1, 0, 100)), 'UNKNOWN_MEMBER_ID')
  assert.deepEqual(
    fixture.describe().members.map(({ memberId }) => memberId),
    ['bystander'],
  )
  assert.equal(committed(fixture)[0]!.interruption, undefined, 'the removal does not count as a crash')
})

test('a removed member that rejoins at once finds its offset lowered', () => {
  const fixture = new ShardFixture(TOPICS)
  const reader = { memberId: 'reader', memberEpoch: fixture.join('reader', ['orders']).memberEpoch }
  ok(fixture.commit(reader, commitAt(1, 0, 100)))
  ok(fixture.shard.truncations.removeReaders('g', endsAt(80), fixture.nowMs))
  assert.equal(committed(fixture)[0]!.offset, 80)
})

test('classic consumers of a truncated topic are removed, and members of other protocols stay', () => {
  for (const [protocolType, expected] of [
    ['consumer', 'UNKNOWN_MEMBER_ID'],
    ['connect', null],
  ] as const) {
    const fixture = new ClassicFixture()
    const { memberId, generation } = expectJoined(fixture.join('', { ...consumerJoinFields(), protocolType }))
    fixture.sync(memberId, generation)
    ok(fixture.shard.truncations.removeReaders('g', endsAt(80), fixture.nowMs))
    assert.equal(fixture.commit(memberId, generation, 100), expected)
  }
})

test('classic consumers are removed if their topic is created again, but not if it is undeleted', () => {
  for (const [id, expected] of [
    [2, 'UNKNOWN_MEMBER_ID'],
    [1, null],
  ] as const) {
    const fixture = new ClassicFixture()
    const { memberId, generation } = expectJoined(fixture.join('', consumerJoinFields()))
    const assignment = writeAssignment(new Map([[topicId(1), [0]]]), 0, topicCatalogOf(1, TOPICS))
    fixture.sync(memberId, generation, { [memberId]: assignment })
    const [deleted, created] = [topicCatalogOf(2, [], [topicId(1)]), topicCatalogOf(3, [topic('orders', id, 4)])]
    for (const after of [deleted, created]) fixture.shard.topicsChanged(topicsDelta(NO_TOPICS, after), fixture.nowMs)
    assert.equal(fixture.heartbeat(memberId, generation), expected)
  }
})

test('a queue forgets lost jobs, whether finished, open, staged or removed ahead of the cursor', () => {
  const fixture = new ShardFixture(TOPICS)
  const key = { groupId: 'g', topicId: topicId(1), partition: 0 }
  const ledger = new JobLedger(key, null, 0)
  for (const offset of [5, 1030, 1040, 2050]) ledger.release(ledger.takeNew(offset, 0), 0)
  ledger.finishAheadOfCursor(4000)
  const jobs = [{ topicId: topicId(1), partition: 0, offsets: [1030, 1040], stagedAtMs: 1 }]
  const staged = [{ transaction: { producerId: 7, producerEpoch: 0 }, jobs }]
  fixture.log.push(...ok(fixture.shard.queues.save('g', ledger.takeChanges(), fixture.nowMs, staged)).records)

  assert.deepEqual(lower(fixture, endsAt(1040)), [[0, 2051, 1040]])
  const [progress] = ok(fixture.shard.queues.progress('g', topicId(1), 1)).response
  const restored = new JobLedger(key, progress!, 0)
  assert.deepEqual(
    [restored.nextOffset, restored.hasChanges, restored.isFinishedAheadOfCursor(4000)],
    [1040, false, false],
  )
  assert.deepEqual(
    [...restored.openJobs()].map(({ offset }) => offset),
    [5, 1030],
  )
  assert.deepEqual(fixture.shard.queues.staged.ofTopic('g', topicId(1))[0]!.jobs[0]!.offsets, [1030])
})

test('a group that has seen lost metadata is assigned again, and skips nothing in a lost partition', () => {
  const fixture = new ShardFixture(TOPICS)
  const { version } = fixture.topics
  fixture.setTopics(topic('orders', 1, 5))
  ok(fixture.commit(null, commitAt(1, 4, 100)))
  fixture.join('before', ['orders'])
  fixture.leave('before')
  fixture.topics = topicCatalogOf(version, TOPICS, [])
  fixture.failOver()
  assert.deepEqual(lower(fixture, endsAt(80)), [[4, 100, 0]])
  fixture.join('after', ['orders'])
  assert.equal(fixture.state, 'stable')
})
