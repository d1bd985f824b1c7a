import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LeaderTable } from './leader-table.ts'

const LEADER = { topicId: 'new', partition: 0, leaderId: 2, leaderEpoch: 1 }

test('the leader of a topic that is not in the local metadata yet is kept until the topic appears', () => {
  const table = new LeaderTable()
  table.update(LEADER)
  // Another topic has come in the meantime.
  table.dropDeletedTopics((topicId) => topicId === 'other', 0)
  assert.deepEqual(table.get('new', 0), { leaderId: 2, leaderEpoch: 1 })
  table.dropDeletedTopics(() => true, 1_000)
  table.dropDeletedTopics(() => true, 1e6)
  assert.equal(table.get('new', 0).leaderId, 2)
  table.dropDeletedTopics(() => false, 1e6)
  assert.equal(table.get('new', 0).leaderId, null)
})

test('leaders of topics that never appear in the metadata are dropped', () => {
  const table = new LeaderTable()
  table.update(LEADER)
  table.dropDeletedTopics(() => false, 1_000)
  table.dropDeletedTopics(() => false, 61_000)
  assert.equal(table.get('new', 0).leaderId, null)
})
