/** Tests the embedded consumer protocol: it round-trips, and arbitrary bytes from other programs are harmless. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { topic, topicAssignment } from '../consumer-groups/test/shard-fixture.ts'
import { topicCatalogOf } from '../consumer-groups/topic-catalog.ts'
import { readAssignment, readSubscription, writeAssignment, writeSubscription } from './consumer-protocol.ts'

const TOPICS = topicCatalogOf(1, [topic('orders', 1, 4)])

test('subscriptions and assignments of every version are read', () => {
  const owned = topicAssignment(1, 0, 3)
  for (const version of [0, 1, 2, 3]) {
    const subscription = { version, topics: ['orders', 'other'], owned, generation: 7, rack: 'r1' }
    const read = readSubscription(writeSubscription(subscription, TOPICS), TOPICS)
    assert.deepEqual(read?.topics, subscription.topics)
    assert.deepEqual(read?.owned, version === 0 ? new Map() : owned, `version ${version}`)
    assert.equal(read?.generation, version >= 2 ? 7 : -1)
    assert.equal(read?.rack, version === 3 ? 'r1' : '')
    assert.deepEqual(readAssignment(writeAssignment(owned, version, TOPICS), TOPICS), owned)
  }
})

test('a later version is read as the latest known one', () => {
  const bytes = writeSubscription(
    { version: 3, topics: ['orders'], owned: topicAssignment(1, 2), generation: 1, rack: '' },
    TOPICS,
  )
  bytes.writeInt16BE(9)
  const read = readSubscription(Buffer.concat([bytes, Buffer.from('more')]), TOPICS)
  assert.deepEqual([read?.version, read?.topics, read?.owned], [9, ['orders'], topicAssignment(1, 2)])
})

test('property: arbitrary bytes are decoded or ignored without an exception', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), fc.boolean(), (random, isPlausible) => {
      const bytes = isPlausible ? Buffer.concat([Buffer.alloc(2), random]) : Buffer.from(random)
      readSubscription(bytes, TOPICS)
      readAssignment(bytes, TOPICS)
    }),
  )
})
