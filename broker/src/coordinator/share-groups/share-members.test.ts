import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { type AssignedTopic, type ShareHeartbeat, type ShareMember, ShareMembers } from './share-members.ts'

const LIMITS = { groupSizeMax: 2, sessionTimeoutMs: 1000, sessionTimeoutMinMs: 1, sessionTimeoutMaxMs: 5000 }
const ORDERS: AssignedTopic = { name: 'orders', topicId: 'a'.repeat(32), partitionCount: 2 }

function beat(memberId: string, memberEpoch = 0, rest: Partial<ShareHeartbeat> = {}): ShareHeartbeat {
  const topics = memberEpoch === 0 ? ['orders'] : null
  return { groupId: 'g', memberId, memberEpoch, topics, rack: null, clientId: 'c', address: '127.0.0.1:1', ...rest }
}

function codeOf(response: ShareMember | Error | null): string | null {
  return isStratalogError(response) ? response.code : null
}

test('the epoch of a member changes with its partitions only', () => {
  const members = new ShareMembers(LIMITS)
  members.heartbeat(beat('m'), 0)
  const first = members.assign('m', [ORDERS])!
  assert.equal(first.epoch, 1)
  const known = members.heartbeat(beat('m', 1), 10) as ShareMember
  assert.deepEqual([known.epoch, known.topics], [1, ['orders']])
  assert.equal(members.assign('m', [{ ...ORDERS }])!.epoch, 1)
  assert.equal(members.assign('m', [{ ...ORDERS, partitionCount: 3 }])!.epoch, 2)
})

test('a member that has timed out or left must rejoin', () => {
  const members = new ShareMembers(LIMITS)
  members.heartbeat(beat('silent'), 0)
  members.heartbeat(beat('left'), 500)
  assert.equal(members.heartbeat(beat('left', -1), 500), null)
  members.expire(999)
  assert.equal(members.size, 1)
  members.expire(1000)
  assert.equal(members.size, 0)
  assert.equal(codeOf(members.heartbeat(beat('silent', 1), 1001)), 'UNKNOWN_MEMBER_ID')
})

test('an invalid heartbeat is rejected and changes nothing', () => {
  const members = new ShareMembers(LIMITS)
  assert.equal(codeOf(members.heartbeat(beat('m', -2), 0)), 'INVALID_REQUEST')
  assert.equal(codeOf(members.heartbeat(beat('m', 0, { topics: [] }), 0)), 'INVALID_REQUEST')
  assert.equal(codeOf(members.heartbeat(beat(''), 0)), 'INVALID_REQUEST')
  assert.equal(codeOf(members.heartbeat(beat('m'.repeat(37)), 0)), 'INVALID_REQUEST')
  assert.equal(codeOf(members.heartbeat(beat('', -1), 0)), 'INVALID_REQUEST')
  assert.equal(codeOf(members.heartbeat(beat('m', 0, { groupId: ' ' }), 0)), 'INVALID_REQUEST')
  assert.equal(codeOf(members.heartbeat(beat('m', 0, { rack: '' }), 0)), 'INVALID_REQUEST')
  assert.equal(members.size, 0)
  for (const id of ['a', 'b']) members.heartbeat(beat(id), 0)
  assert.equal(codeOf(members.heartbeat(beat('c'), 0)), 'GROUP_MAX_SIZE_REACHED')
  assert.equal(codeOf(members.heartbeat(beat('a'), 0)), null)
  assert.equal(codeOf(members.heartbeat(beat('a', 7), 0)), 'FENCED_MEMBER_EPOCH')
})

test('names that no topic can have are ignored', () => {
  const member = new ShareMembers(LIMITS).heartbeat(beat('m', 0, { topics: ['', 'orders', 'x'.repeat(250)] }), 0)
  assert.deepEqual((member as ShareMember).topics, ['orders'])
})
