import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import { changedTopicDefaults } from './level-migration.ts'

const RETENTION = 'topic.defaults.retention.ms'

test('below the lowest level, every change waits for the migration, which happens once', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.rewindTo(2)
  assert.throws(() => cluster.create('t', 1, 3), { retriable: true, message: /raise the feature level from 2 to 5/ })
  assert.throws(() => cluster.register(4), { retriable: true })
  assert.deepEqual(cluster.run({ type: 'migrate-level' }), ['feature-level-raised', 'cluster-intent-changed'])
  assert.equal(cluster.image.featureLevel, 5)
  assert.deepEqual(cluster.run({ type: 'migrate-level' }), [])
  cluster.create('t', 1, 3)
})

test('a topic default blocks the migration only if it would change for a replica', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  const files = new Map([1, 2, 3].map((id) => [id, { [RETENTION]: id === 3 ? '1000' : '5000' }]))
  const changes = (): string[] => changedTopicDefaults(cluster.image, files)
  const create = (name: string, brokerId: number, configs: Record<string, string>): unknown =>
    cluster.run({
      type: 'create-topic',
      name,
      partitionCount: 1,
      replicationFactor: 1,
      configs,
      assignments: [[brokerId]],
    })
  create('elsewhere', 1, {})
  create('explicit', 3, { 'retention.ms': '1' })
  assert.deepEqual(changes(), [])
  create('inheriting', 3, {})
  assert.deepEqual(changes(), [
    `${RETENTION} is 5000 on broker 1, 5000 on broker 2, 1000 on broker 3, and applies to inheriting`,
  ])
  cluster.run({ type: 'change-broker-settings', broker: 'all', set: { [RETENTION]: '7' }, unset: [] })
  assert.deepEqual(changes(), [])
})
