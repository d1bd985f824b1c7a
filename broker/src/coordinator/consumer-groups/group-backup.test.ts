import assert from 'node:assert/strict'
import { test } from 'node:test'
import { finishedAheadEntry } from '../queues/stored-job.ts'
import type { GroupStateEntry, QueueState } from './group-backup.ts'
import { GroupShard } from './group-shard.ts'
import { assertRejected, commitAt, ok, ShardFixture, topic, topicId } from './test/shard-fixture.ts'

const JOBS = topic('jobs', 1, 4)

function progress(endOffset: number, openOffsets: readonly number[] = []): QueueState {
  const openJobs = openOffsets.map((offset) => ({ offset, attempts: 2, notBeforeMs: 7 }))
  return { kind: 'queue', topicId: topicId(1), partition: 0, endOffset, openJobs }
}

function exportAll(shard: GroupShard, pageBytes?: number, between = (): void => undefined): GroupStateEntry[] {
  const entries: GroupStateEntry[] = []
  for (let after: string | null = ''; after !== null; between()) {
    const page = shard.backup.export(after, pageBytes)
    entries.push(...page.entries)
    after = page.after
  }
  return entries
}

test('pages contain every entry once, although groups are added between them', () => {
  const { shard } = new ShardFixture([JOBS])
  for (const groupId of ['a', 'a b', 'ab', 'ü']) {
    ok(shard.offsets.commit(groupId, null, [commitAt(1, 0, 5), commitAt(1, 1, 6)], 0))
    ok(shard.backup.import(groupId, { kind: 'settings', settings: { name: groupId } }, 0))
  }
  const whole = exportAll(shard)
  assert.equal(whole.length, 12)
  let addedCount = 0
  const paged = exportAll(
    shard,
    1,
    () => void ok(shard.offsets.commit(`A${addedCount++}`, null, [commitAt(1, 0, 1)], 0)),
  )
  assert.deepEqual(paged, whole)
})

test('jobs that were removed before delivery stay removed', () => {
  const { shard } = new ShardFixture([JOBS])
  const state = { ...progress(10), openJobs: [...progress(10, [3]).openJobs, finishedAheadEntry(2000)] }
  ok(shard.backup.import('workers', state, 0))
  assert.deepEqual(exportAll(shard), [{ groupId: 'workers', state }])
})

test('imported queue progress is exported unchanged, across pages of open jobs', () => {
  const { shard } = new ShardFixture([JOBS])
  const state = progress(5000, [3, 1023, 1024, 4999])
  assert.equal(ok(shard.backup.import('workers', state, 0)).response, true)
  assert.deepEqual(exportAll(shard), [{ groupId: 'workers', state }])
  shard.checkInvariants()
})

test('an import replaces earlier queue progress, and never moves a group back', () => {
  const { shard } = new ShardFixture([JOBS])
  ok(shard.backup.import('workers', progress(10, [1]), 0))
  ok(shard.backup.import('workers', progress(3000, [2000]), 0))
  assert.equal(ok(shard.backup.import('workers', progress(3000, [5, 2000]), 0)).response, false)
  assert.deepEqual(exportAll(shard), [{ groupId: 'workers', state: progress(3000, [2000]) }])
})

test('after any prefix of an import, no open job counts as done', () => {
  const { records } = ok(new ShardFixture([JOBS]).shard.backup.import('workers', progress(3000, [5, 2000]), 0))
  const follower = new GroupShard(new ShardFixture([JOBS]).config)
  for (const record of records) {
    follower.apply(record)
    for (const { state } of exportAll(follower)) assert.deepEqual(state, progress(3000, [5, 2000]))
  }
})

test('queue progress is refused for a consumer group, and for a partition that does not exist', () => {
  const { shard } = new ShardFixture([JOBS])
  ok(shard.offsets.commit('readers', null, [commitAt(1, 0, 5)], 0))
  assertRejected(shard.backup.import('readers', progress(1), 0), 'INCONSISTENT_GROUP_PROTOCOL', /readers/)
  assertRejected(shard.backup.import('workers', { ...progress(1), partition: 4 }, 0), 'UNKNOWN_TOPIC_OR_PARTITION', /4/)
  assertRejected(
    shard.backup.import('workers', { ...progress(1), topicId: topicId(9) }, 0),
    'UNKNOWN_TOPIC_ID',
    /no topic/,
  )
  assert.deepEqual(shard.groupIds(), ['readers'])
})

test('a group keeps its own settings and its own protocol', () => {
  const fixture = new ShardFixture([JOBS])
  const { shard } = fixture
  fixture.join('a', ['jobs'])
  ok(shard.queues.changeSettings('g', { set: { lock: 'own' }, unset: [] }, 0))
  ok(shard.backup.import('g', { kind: 'settings', settings: { lock: 'saved', reset: 'saved' } }, 0))
  ok(shard.backup.import('g', { kind: 'protocol', isClassic: true, protocolType: 'connect' }, 0))
  assert.deepEqual(
    exportAll(shard).map(({ state }) => state),
    [
      { kind: 'protocol', isClassic: false, protocolType: 'consumer' },
      { kind: 'settings', settings: { lock: 'own', reset: 'saved' } },
    ],
  )
})
