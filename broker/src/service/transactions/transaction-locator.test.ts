import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DecisionCluster } from '../../testing/decision-cluster.ts'
import { TransactionLocator } from './transaction-locator.ts'

test('a deleted topic counts as missing, which ends the retries of its commit markers, only once it is purged', () => {
  const cluster = new DecisionCluster(['a'])
  const topicId = cluster.create('orders', 1, 1)
  const locator = new TransactionLocator({
    image: () => cluster.image,
    cluster: { leaderOf: () => ({ leaderId: null, leaderEpoch: 0 }), onChange: () => () => undefined },
    locator: { locate: () => null },
  })
  const participant = { kind: 'partition', topicId, partition: 0 } as const
  cluster.run({ type: 'retain-topic', name: 'orders', deletedAtMs: 0, expiresAtMs: 1000 })
  assert.equal(locator.isMissing(participant), false)
  cluster.run({ type: 'purge-topic', topicId })
  assert.equal(locator.isMissing(participant), true)
})
