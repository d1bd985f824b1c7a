import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stratalog } from '@stratalog/proto'
import { toTopicMetadata } from './topic-metadata.ts'

test('a topic id keeps no other memory alive', () => {
  const topic = toTopicMetadata(
    stratalog.v1.TopicInfo.create({ name: 'orders', topicId: Buffer.alloc(1000, 7).subarray(0, 16) }),
  )
  assert.ok('topicId' in topic)
  assert.deepEqual([topic.topicId, topic.topicId.buffer.byteLength], [Buffer.alloc(16, 7), 16])
})
