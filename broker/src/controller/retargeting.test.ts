import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_IMAGE, type PartitionImage } from '../metadata/metadata-image.ts'
import { imageOfRows, rowChanges } from '../metadata/metadata-rows.ts'
import { unapprovedReplicas } from '../metadata/promotions.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'

const NAME = { topic: 't', partition: 0 }

/** Moves t-0 from brokers 2 and 3 to brokers 2 and 4. */
class Move {
  readonly cluster: DecisionCluster

  constructor() {
    this.cluster = new DecisionCluster(['a', 'b', 'c', 'd', 'e'])
    this.cluster.createOn('t', [[2, 3]])
    this.cluster.run({ type: 'move-partition', ...NAME, brokerIds: [2, 4] })
  }

  get partition(): PartitionImage {
    return this.cluster.topic('t').partitions[0]!
  }

  get unapprovedIds(): number[] {
    return unapprovedReplicas(this.partition).map(({ brokerId }) => brokerId)
  }

  /** The brokers of the replicas and of the target, such as `2,3 -> 2,4`. */
  get state(): string {
    const { replicas, target } = this.partition
    return [replicas, ...(target === null ? [] : [target])]
      .map((each) => each.map(({ brokerId }) => brokerId))
      .join(' -> ')
  }

  cancel(): this {
    this.cluster.run({ type: 'cancel-move', ...NAME })
    return this
  }

  decommission(brokerId: number, decommissioning = true): this {
    this.cluster.run({ type: 'decommission-broker', brokerId, decommissioning })
    return this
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

test('a move without approvals is cancelled at once', () => {
  const move = new Move().cancel()
  assert.deepEqual([move.state, move.partition.moved], ['2,3', false])
})

test('a move whose replicas may be voters is reversed with the same replicas', () => {
  const move = new Move().approve()
  const nodes = ({ replicas, target }: PartitionImage) => [replicas, target!].map((each) => each.map(nodeOfReplica))
  const before = nodes(move.partition)
  assert.deepEqual(nodes(move.cancel().partition), before.toReversed())
  assert.deepEqual(move.unapprovedIds, [])
  assert.deepEqual(nodes(move.cancel().partition), before)
  move.cancel().cluster.completeMoves('t')
  assert.equal(move.state, '2,3')
})

test('the migration approves the moves that began without approvals, and only those', () => {
  const stateAfterCancel = (featureLevel: number): string => {
    const move = new Move()
    move.cluster.rewindTo(featureLevel)
    move.cluster.run({ type: 'migrate-level' })
    return move.cancel().state
  }
  assert.deepEqual([1, 2, 3, 4].map(stateAfterCancel), ['2,4 -> 2,3', '2,4 -> 2,3', '2,3', '2,3'])
})

test('a replaced move keeps its possible voters until the new one is complete', () => {
  const move = new Move().approve()
  move.cluster.run({ type: 'request-balancing' })
  move.cluster.run({ type: 'move-partition', ...NAME, brokerIds: [2, 5] })
  assert.equal(move.state, '2,4,3 -> 2,5')
  move.cluster.completeMoves('t')
  assert.equal(move.state, '2,5')
})

test('a cancelled decommission reverses an approved move off the broker', () => {
  assert.equal(new Move().approve().decommission(3).decommission(3, false).state, '2,4 -> 2,3')
})

test('the decommission of a possible voter lets its move finish, or else reverses or replaces it', () => {
  const stateWith = (downIds: readonly number[]): string => {
    const move = new Move().approve().decommission(4)
    for (const id of downIds) move.cluster.downIds.add(id)
    move.cluster.reconcile()
    return move.state
  }
  assert.equal(stateWith([]), '2,3 -> 2,4')
  assert.equal(stateWith([4]), '2,4 -> 2,3')
  assert.match(stateWith([3, 4]), /^2,4,3 -> 2,[15]$/)
})

test('a drain, a decommission and a rebuild allow for the target being the voters', () => {
  const move = new Move().approve()
  const drain = { type: 'drain-broker', brokerId: 4, drained: true, force: false } as const
  assert.throws(() => move.cluster.run(drain), { code: 'QUORUM_WOULD_BE_LOST' })
  move.cluster.downIds.add(4)
  assert.throws(() => move.decommission(4), { code: 'QUORUM_WOULD_BE_LOST' })
  const topicId = move.cluster.createOn('sole', [[2, 3]])
  move.cluster.run({ type: 'move-partition', topic: 'sole', partition: 0, brokerIds: [3] })
  const renewal = { type: 'renew-replica', topicId, partition: 0, lost: { brokerId: 3, generation: 0 } } as const
  assert.throws(() => move.cluster.run(renewal), { code: 'PARTITION_DAMAGED' })
})

test('the refusal to decommission the target of a sole replica does not advise deleting its topic', () => {
  const { cluster } = new Move().cancel()
  const topicId = cluster.createOn('sole', [[2]])
  cluster.run({ type: 'move-partition', topic: 'sole', partition: 0, brokerIds: [5] })
  cluster.run({
    type: 'approve-promotion',
    topicId,
    partition: 0,
    target: cluster.topic('sole').partitions[0]!.target!,
  })
  cluster.downIds.add(5)
  assert.throws(() => cluster.run({ type: 'decommission-broker', brokerId: 5, decommissioning: true }), {
    message: 'broker 5 is down and may have the only current replica of sole-0: restart it',
    hint: /move-cancel/,
  })
})

test('an approval is stored with the metadata', () => {
  const { image } = new Move().approve().cluster
  const rows = rowChanges(EMPTY_IMAGE, image).flatMap((each): [string, Buffer][] =>
    each.kind === 'put' ? [[each.key, each.value]] : [],
  )
  assert.deepEqual(imageOfRows(rows).topicsByName.get('t')!.partitions[0]!.approvedBrokerIds, [4])
})

/** Returns a cluster whose t-0 has the default factor and lacks a replica, which a move has just caught up. */
function restoringCluster(): DecisionCluster {
  const cluster = new DecisionCluster(['a', 'b', 'b'])
  // Two brokers share a disk, so the cluster's growth alone would add no replica.
  for (const id of [1, 2, 3]) cluster.configure(id, { disk: 'sda' })
  cluster.downIds.add(2).add(3)
  const topicId = cluster.create('t', 1, null)
  cluster.downIds.clear()
  cluster.reconcile()
  const { replicas, target } = cluster.topic('t').partitions[0]!
  assert.deepEqual([replicas.length, target?.length], [1, 3])
  cluster.run({ type: 'approve-promotion', topicId, partition: 0, target: target! })
  return cluster
}

test('a partition still gets its missing replicas after the move that added them was cancelled late', () => {
  const cluster = restoringCluster()
  cluster.run({ type: 'cancel-move', ...NAME })
  cluster.converge()
  const { replicas, replicationFactor, wantedReplicaCount } = cluster.topic('t').partitions[0]!
  assert.deepEqual([replicas.length, replicationFactor, wantedReplicaCount], [3, 0, undefined])
})
