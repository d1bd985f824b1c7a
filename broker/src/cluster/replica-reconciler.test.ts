import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import { type ReconciledPartition, ReplicaReconciler } from './replica-reconciler.ts'

test('a leader promotes a new replica only after the approval, and then completes the move', async () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  const topicId = cluster.createOn('t', [[1, 2]])
  cluster.run({ type: 'move-partition', topic: 't', partition: 0, brokerIds: [1, 3] })
  const events: string[] = []
  const report =
    (type: 'approve-promotion' | 'complete-reassignment') =>
    async (_: string, partition: number, target: readonly ReplicaId[]): Promise<void> => {
      events.push(type)
      cluster.run({ type, topicId, partition, target })
    }
  const partition: ReconciledPartition = {
    topic: 't',
    topicId: Buffer.from(topicId, 'hex'),
    partition: 0,
    reconcile: (_voters, _learners, unapproved) => {
      events.push(`unapproved: [${unapproved.map(({ brokerId }) => brokerId)}]`)
      return unapproved.length > 0 ? 'unapproved' : 'done'
    },
  }
  let tick = (): void => undefined
  const every = (_: number, task: () => void) => {
    tick = task
    return () => undefined
  }
  const context = { clock: { every }, image: () => cluster.image } as unknown as ConstructorParameters<
    typeof ReplicaReconciler
  >[0]
  const controller = {
    approvePromotion: report('approve-promotion'),
    completeReassignment: report('complete-reassignment'),
  }
  new ReplicaReconciler(context, () => controller).schedule(partition)
  for (let count = 0; count < 2; count++) {
    tick()
    await new Promise(setImmediate)
  }
  assert.deepEqual(events, ['unapproved: [3]', 'approve-promotion', 'unapproved: []', 'complete-reassignment'])
})
