import assert from 'node:assert/strict'
import { test } from 'node:test'
import { contactReplicaOf } from './cluster-view.ts'

const TOPIC_ID = '6f1c0d2ab94e4c7d8a35e07b41c9f2d3'
const COUNT = 1200

function placed(partition: number, brokerIds: readonly number[]) {
  return { partition, replicas: brokerIds.map((brokerId) => ({ brokerId, generation: 0 })) }
}

function assertShared(chosen: readonly (number | null)[], brokerIds: readonly number[]): void {
  const counts = brokerIds.map((brokerId) => chosen.filter((each) => each === brokerId).length)
  const even = chosen.length / brokerIds.length
  for (const count of counts) assert.ok(Math.abs(count - even) <= even / 5, `shares of ${counts.join(', ')}`)
}

test('clients are sent to the preferred replica while it is up', () => {
  for (let partition = 0; partition < 10; partition++) {
    assert.equal(
      contactReplicaOf(TOPIC_ID, placed(partition, [3, 1, 2]), (id) => id !== 1),
      3,
    )
  }
})

test('the partitions of a lost broker are shared among the other replicas, whatever the size of the cluster', () => {
  for (let brokerCount = 3; brokerCount <= 12; brokerCount++) {
    const replicas = brokerCount < 5 ? [1, 2, 3] : [1, 2, 3, 4, 5]
    const chosen = Array.from({ length: COUNT }, (_, i) =>
      contactReplicaOf(TOPIC_ID, placed(i * brokerCount, replicas), (id) => id !== 1),
    )
    assertShared(chosen, replicas.slice(1))
  }
})

test('single-partition topics of a lost broker are also shared among the other replicas', () => {
  const chosen = Array.from({ length: COUNT }, (_, i) =>
    contactReplicaOf((i * 7919).toString(16).padStart(32, '0'), placed(0, [1, 2, 3]), (id) => id !== 1),
  )
  assertShared(chosen, [2, 3])
})

test('no replica is selected without a majority', () => {
  assert.equal(
    contactReplicaOf(TOPIC_ID, placed(0, [1, 2, 3]), (id) => id === 1),
    null,
  )
  assert.equal(
    contactReplicaOf(TOPIC_ID, placed(0, [1, 2, 3, 4]), (id) => id > 2),
    null,
  )
})

test('a live replica that clients cannot reach counts for the majority, but is chosen last', () => {
  const partition = placed(0, [1, 2, 3])
  const isUp = (id: number): boolean => id !== 3
  assert.equal(
    contactReplicaOf(TOPIC_ID, partition, isUp, (id) => id !== 1),
    2,
  )
  assert.equal(
    contactReplicaOf(TOPIC_ID, partition, isUp, () => false),
    1,
  )
})
