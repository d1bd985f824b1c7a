import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import type { PartitionLeader } from '../cluster/cluster-types.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { LeaderErrors } from './leader-errors.ts'

/** The error that broker 1 sends to clients for an error of `t-0`, whose replicas are on brokers 1..replicaCount. */
function errorFor(code: ErrorName, leader: PartitionLeader, replicaCount = 3): StratalogError {
  const replicas = Array.from({ length: replicaCount }, (_, index) => index + 1)
  const topic = { name: 't', topicId: 'id', partitions: [{ partition: 0, replicas }] }
  const brokers = new Map([1, 2, 3].map((id) => [id, { brokerId: id, host: `host-${id}`, port: 9400 + id, rack: '' }]))
  const image = { topicsByName: new Map([['t', topic]]), brokers } as unknown as MetadataImage
  const errors = new LeaderErrors({ brokerId: 1, image: () => image, cluster: { leaderOf: () => leader } })
  return errors.of(new StratalogError(code, 'what happened', { topic: 't', partition: 0 }))
}

const ELSEWHERE = { leaderId: 2, leaderEpoch: 7 }
const NOBODY = { leaderId: null, leaderEpoch: 7 }

test('a request to the wrong broker gets the id and address of the leader', () => {
  for (const code of [
    'NOT_LEADER_OR_FOLLOWER',
    'LEADER_NOT_AVAILABLE',
    'PARTITION_DAMAGED',
    'SHUTTING_DOWN',
    'DISK_FULL',
  ] as const) {
    const error = errorFor(code, ELSEWHERE)
    assert.equal(error.code, 'NOT_LEADER_OR_FOLLOWER')
    assert.deepEqual(error.leader, { leaderId: 2, leaderEpoch: 7, host: 'host-2', port: 9402 })
    assert.match(error.message, /broker 1 does not lead t-0; broker 2 does/)
  }
})

test('without a leader the error is retriable, even if the local replica is corrupt', () => {
  for (const code of ['NOT_LEADER_OR_FOLLOWER', 'PARTITION_DAMAGED', 'STORAGE_ERROR'] as const) {
    const error = errorFor(code, NOBODY)
    assert.equal(error.code, 'LEADER_NOT_AVAILABLE')
    assert.equal(error.retriable, true)
    assert.equal(error.leader?.leaderId, null)
  }
  assert.match(
    errorFor('PARTITION_DAMAGED', NOBODY).message,
    /the replica on broker 1 has failed \(PARTITION_DAMAGED\)/,
  )
})

test('corruption of the only replica, and errors unrelated to leadership, are returned unchanged', () => {
  assert.equal(errorFor('PARTITION_DAMAGED', NOBODY, 1).code, 'PARTITION_DAMAGED')
  assert.equal(errorFor('MESSAGE_TOO_LARGE', ELSEWHERE).code, 'MESSAGE_TOO_LARGE')
  assert.equal(errorFor('SHUTTING_DOWN', NOBODY).code, 'SHUTTING_DOWN')
  assert.equal(errorFor('DISK_FULL', { leaderId: 1, leaderEpoch: 7 }).code, 'DISK_FULL')
})
