import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replay } from '../../metadata/apply-records.ts'
import { EMPTY_IMAGE } from '../../metadata/metadata-image.ts'
import { type MetadataRecord, newPartition } from '../../metadata/metadata-records.ts'
import { MetadataChanges } from './metadata-changes.ts'

const ID = 'a'.repeat(32)
const partitions = (from: number, count: number) => Array.from({ length: count }, (_, i) => newPartition(from + i, [1]))
const CREATED: MetadataRecord = {
  type: 'topic-created',
  name: 'orders',
  topicId: ID,
  partitions: partitions(0, 3),
  configs: { 'retention.ms': '5' },
}
const ALTERED: MetadataRecord = {
  type: 'topic-config-changed',
  topicId: ID,
  set: { 'retention.ms': '7', 'segment.ms': '9' },
  unset: [],
}

test('each change is reported with its user, old and new values, and resource', () => {
  const changes = new MetadataChanges(EMPTY_IMAGE)
  changes.apply([CREATED], { atMs: 1, user: 'mara' })
  changes.apply([ALTERED], { atMs: 2, user: null })
  changes.apply([{ type: 'topic-config-changed', topicId: ID, set: {}, unset: ['retention.ms'] }], {
    atMs: 3,
    user: null,
  })
  changes.apply([{ type: 'partitions-added', topicId: ID, partitions: partitions(3, 3) }], { atMs: 4, user: null })
  changes.apply([{ type: 'topic-deleted', topicId: ID }], { atMs: 5, user: 'bot' })
  const place = { topic: 'orders' }
  assert.deepEqual(changes.recent.all, [
    { atMs: 1, text: 'orders: created with 3 partitions', user: 'mara', place },
    { atMs: 2, text: 'orders: retention.ms 5 → 7', user: null, place },
    { atMs: 2, text: 'orders: segment.ms default → 9', user: null, place },
    { atMs: 3, text: 'orders: retention.ms 7 → default', user: null, place },
    { atMs: 4, text: 'orders: 3 → 6 partitions', user: null, place },
    { atMs: 5, text: 'orders: deleted', user: 'bot', place: {} },
  ])
})

test('a topic created before the first record read has its current name and no old value', () => {
  const now = replay(EMPTY_IMAGE, [CREATED, ALTERED])
  const changes = new MetadataChanges(now)
  changes.apply([ALTERED], { atMs: 2, user: null })
  assert.deepEqual(
    changes.recent.all.map(({ text }) => text),
    ['orders: retention.ms → 7', 'orders: segment.ms → 9'],
  )
  changes.resetTo(now)
  changes.apply([{ ...ALTERED, set: { 'retention.ms': '8' } }], { atMs: 3, user: null })
  assert.equal(changes.recent.all.at(-1)!.text, 'orders: retention.ms 7 → 8')
})

test('records without a timestamp are not reported, and reassignments within a minute are aggregated', () => {
  const changes = new MetadataChanges(EMPTY_IMAGE)
  changes.apply([CREATED], { atMs: null, user: null })
  const move = (partition: number): MetadataRecord => ({
    type: 'partition-reassigned',
    topicId: ID,
    partition,
    target: [],
  })
  changes.apply([move(0)], { atMs: 10, user: 'mara' })
  assert.deepEqual(changes.recent.all, [
    { atMs: 10, text: 'orders-0 is moved to other brokers', user: 'mara', place: { topic: 'orders', partition: 0 } },
  ])
  changes.apply([move(1), move(2)], { atMs: 20, user: 'mara' })
  changes.apply([move(0)], { atMs: 90_000, user: 'mara' })
  assert.deepEqual(
    changes.recent.all.map(({ text }) => text),
    ['3 partitions are moved to other brokers', 'orders-0 is moved to other brokers'],
  )
})

test('a password change is reported once for all mechanisms, without the credentials', () => {
  const changes = new MetadataChanges(EMPTY_IMAGE)
  const secret = { user: 'alice', salt: 'x', storedKey: 'secret', serverKey: 'secret', iterations: 1 }
  const records = (['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const).map(
    (mechanism): MetadataRecord => ({ type: 'credential-set', mechanism, ...secret }),
  )
  changes.apply(records, { atMs: 1, user: 'admin' })
  assert.deepEqual(changes.recent.all, [{ atMs: 1, text: 'User alice: password set', user: 'admin', place: {} }])
})
