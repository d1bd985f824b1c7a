import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_IMAGE, type PartitionImage } from '../metadata/metadata-image.ts'
import { imageOfRows, rowChanges } from '../metadata/metadata-rows.ts'
import { unapprovedReplicas } from '../metadata/promotions.ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'

const NAME = { topic: 't', partition: 0 }
const FINISHING = { code: 'REASSIGNMENT_IN_PROGRESS', message: /the move of t-0 is finishing/ }

/** Moves t-0 from brokers 2 and 3 to brokers 2 and 4. */
class Move {
  readonly cluster: DecisionCluster

  constructor(featureLevel?: number) {
    this.cluster = new DecisionCluster(['a', 'b', 'c', 'd', 'e'], featureLevel)
    this.cluster.createOn('t', [[2, 3]])
    this.cluster.run({ type: 'move-partition', ...NAME, brokerIds: [2, 4] })
  }

  get partition(): PartitionImage {
    return this.cluster.topic('t').partitions[0]!
  }

  get unapprovedIds(): number[] {
    return unapprovedReplicas(this.cluster.image, this.partition).map(({ brokerId }) => brokerId)
  }

  approve(target = this.partition.target!): this {
    this.cluster.run({ type: 'approve-promotion', topicId: this.cluster.topic('t').topicId, partition: 0, target })
    return this
  }
}

test('a new replica needs an approval for the current target, which ends with the move', () => {
  const move = new Move()
  assert.deepEqual(move.approve(move.partition.replicas).unapprovedIds, [4])
  assert.deepEqual(move.approve().unapprovedIds, [])
  move.cluster.completeMoves('t')
  assert.equal(move.partition.approvedBrokerIds, undefined)
})

test('below feature level 3, no approval is needed or recorded', () => {
  const move = new Move(2)
  assert.deepEqual(move.unapprovedIds, [])
  assert.equal(move.approve().partition.approvedBrokerIds, undefined)
})

test('no command removes an approved replica from the target', () => {
  const { cluster } = new Move().approve()
  assert.throws(() => cluster.run({ type: 'cancel-move', ...NAME }), FINISHING)
  for (const brokerId of [3, 4]) {
    for (const decommissioning of [true, false]) cluster.run({ type: 'decommission-broker', brokerId, decommissioning })
  }
  cluster.run({ type: 'request-balancing' })
  assert.throws(() => cluster.run({ type: 'move-partition', ...NAME, brokerIds: [2, 5] }), FINISHING)
  assert.deepEqual(cluster.brokerIdsOf('t'), [[2, 4]])
})

test('an approved move can be cancelled if its new broker is down', () => {
  const move = new Move().approve()
  move.cluster.downIds.add(4)
  move.cluster.run({ type: 'cancel-move', ...NAME })
  assert.deepEqual([move.partition.target, move.partition.approvedBrokerIds], [null, undefined])
})

test('an approval is stored with the metadata', () => {
  const { image } = new Move().approve().cluster
  const rows = rowChanges(EMPTY_IMAGE, image).flatMap((each): [string, Buffer][] =>
    each.kind === 'put' ? [[each.key, each.value]] : [],
  )
  assert.deepEqual(imageOfRows(rows).topicsByName.get('t')!.partitions[0]!.approvedBrokerIds, [4])
})
