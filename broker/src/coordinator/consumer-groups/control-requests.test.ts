/** The controls of a group on a queue: their records, limits and life cycle. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isCheckpointMark } from '../applied-position.ts'
import { type GroupControls, NO_CONTROLS } from '../queues/queue-types.ts'
import type { ControlsChange } from './group-controls.ts'
import type { GroupRecord } from './group-records.ts'
import type { Result } from './group-types.ts'
import { decodeRecord, encodeRecord } from './record-codec.ts'
import {
  assertRejected,
  CONFIG,
  commitAt,
  ok,
  ShardFixture,
  subscriptionTo,
  topic,
  topicId,
} from './test/shard-fixture.ts'

const JOBS = topic('jobs', 1, 2)
const ID = topicId(1)
const HEADERS = [
  { key: 'binary', value: Buffer.of(0xff) },
  { key: 'empty', value: Buffer.alloc(0) },
  { key: 'any', value: null },
]
const CONTROLS: GroupControls = {
  isPaused: true,
  rateLimit: { max: 5, periodMs: 1000 },
  bindings: [{ keyPattern: 'orders.#', headers: HEADERS }],
}

function alter({ shard, nowMs }: ShardFixture, change: ControlsChange): Result<GroupControls> {
  return shard.controls.alter('g', ID, change, nowMs)
}

function throughCodec(record: GroupRecord): GroupRecord {
  const { key, value } = encodeRecord(record)
  const decoded = decodeRecord(key, value)
  assert.ok(!isCheckpointMark(decoded))
  return decoded
}

test('controls survive a failover from the log and from a checkpoint, and omitted fields keep their values', () => {
  const fixture = new ShardFixture([JOBS])
  const log = [...ok(alter(fixture, CONTROLS)).records, ...ok(alter(fixture, { isPaused: false })).records]
  const { stateBytes } = fixture.shard
  for (const records of [log, [...fixture.shard.checkpoint()]]) {
    fixture.failOver(records.map(throughCodec))
    assert.deepEqual(fixture.shard.controls.get('g', ID), { ...CONTROLS, isPaused: false })
    assert.equal(fixture.shard.stateBytes, stateBytes)
  }
})

test('a change without effect writes nothing, and bindings start the group', () => {
  const fixture = new ShardFixture([JOBS])
  assert.deepEqual(ok(alter(fixture, { isPaused: false, rateLimit: null })).records, [])
  assert.equal(fixture.shard.groupCount, 0)
  ok(alter(fixture, { bindings: [] }))
  assert.deepEqual(fixture.shard.firstOpenOffsets(ID, 2), [[0, 0]])
  ok(alter(fixture, CONTROLS))
  assert.deepEqual(ok(alter(fixture, CONTROLS)).records, [])
  assert.deepEqual(ok(alter(fixture, NO_CONTROLS)).records, [
    { type: 'queue-controls', groupId: 'g', topicId: ID, value: null },
  ])
})

test('controls are removed with the topic, the group and its progress, but not by a seek', () => {
  const removals: readonly ((fixture: ShardFixture) => unknown)[] = [
    (fixture) => fixture.setTopics(),
    ({ shard }) => ok(shard.deleteGroup('g', 0)),
    ({ shard }) => ok(shard.queues.resetProgress('g', ID, null, 0)),
  ]
  for (const remove of removals) {
    const fixture = new ShardFixture([JOBS])
    ok(alter(fixture, CONTROLS))
    ok(fixture.shard.queues.resetProgress('g', ID, new Map([[0, 7]]), 0))
    assert.deepEqual(fixture.shard.controls.get('g', ID), CONTROLS)
    remove(fixture)
    assert.deepEqual([fixture.shard.groupCount, fixture.shard.stateBytes], [0, 0])
  }
})

test('changes beyond a limit or for a consumer group are rejected', () => {
  const fixture = new ShardFixture([JOBS])
  const bound = (keyPattern: string, headers = HEADERS.slice(0, 0), count = 1): ControlsChange => ({
    bindings: Array.from({ length: count }, () => ({ keyPattern, headers })),
  })
  const cases: readonly (readonly [ControlsChange, RegExp])[] = [
    [{ rateLimit: { max: 1, periodMs: 0 } }, /rate_limit.period_ms is 0; it must be 1 to 86400000/],
    [{ rateLimit: { max: 2e9, periodMs: 1 } }, /rate_limit.max/],
    [bound('a', [], 101), /number of bindings is 101; it must be 0 to 100/],
    [bound('ü'.repeat(128)), /key pattern of bindings\[0\] is 256/],
    [bound('#.a.'.repeat(15)), /words .* is 31/],
    [bound('', Array(17).fill(HEADERS[0])), /headers .* is 17/],
    [bound('', [{ key: 'k', value: Buffer.alloc(65_536) }]), /all bindings in bytes is 65537/],
  ]
  for (const [change, message] of cases) assertRejected(alter(fixture, change), 'INVALID_REQUEST', message)
  assert.equal(fixture.shard.groupCount, 0)
  ok(fixture.commit(null, commitAt(1, 0, 1)))
  assertRejected(alter(fixture, CONTROLS), 'INCONSISTENT_GROUP_PROTOCOL')
})

test('an import keeps the controls that a group already has', () => {
  const fixture = new ShardFixture([JOBS])
  const state = { kind: 'controls', topicId: ID, controls: CONTROLS } as const
  assert.equal(ok(fixture.shard.backup.import('g', state, 0)).response, true)
  assert.deepEqual(fixture.shard.backup.export('').entries[0], { groupId: 'g', state })
  ok(alter(fixture, { isPaused: false }))
  assert.equal(ok(fixture.shard.backup.import('g', state, 0)).response, false)
})

test('queue progress never expires, although the group once had members', () => {
  const fixture = new ShardFixture([JOBS])
  ok(fixture.heartbeat('m', { subscription: subscriptionTo(['jobs']) }))
  fixture.leave('m')
  const end = { type: 'queue-end', groupId: 'g', topicId: ID, partition: 0, value: { endOffset: 9 } } as const
  fixture.log.push(...ok(fixture.shard.queues.save('g', [end], fixture.nowMs)).records)
  for (const change of [() => undefined, () => fixture.failOver()]) {
    change()
    fixture.advanceTime(2 * CONFIG.offsetsRetentionMs)
    assert.deepEqual(fixture.shard.firstOpenOffsets(ID, 1), [[9]])
    assert.ok((fixture.shard.nextDeadlineMs() ?? Number.POSITIVE_INFINITY) > fixture.nowMs)
  }
  fixture.setTopics()
  fixture.advanceTime(2 * CONFIG.offsetsRetentionMs)
  assert.equal(fixture.state, 'gone')
})
