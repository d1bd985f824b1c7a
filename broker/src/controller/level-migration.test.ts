import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settled } from '@stratalog/test-support/manual-clock'
import { encodeRecords } from '../metadata/metadata-log.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { ControllerCluster } from '../testing/controller-cluster.ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { changedTopicDefaults } from './level-migration.ts'

const RETENTION = 'topic.defaults.retention.ms'

test('below the lowest level, every change waits for the migration, which happens once', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.rewindTo(2)
  assert.throws(() => cluster.create('t', 1, 3), { retriable: true, message: /raise the feature level from 2 to 6/ })
  assert.throws(() => cluster.register(4), { retriable: true })
  assert.deepEqual(cluster.run({ type: 'migrate-level' }), ['feature-level-raised', 'cluster-intent-changed'])
  assert.equal(cluster.image.featureLevel, 6)
  assert.deepEqual(cluster.run({ type: 'migrate-level' }), [])
  cluster.create('t', 1, 3)
})

test('the migration from level 5 keeps the desired state', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.image = { ...cluster.image, featureLevel: 5 }
  const { intent } = cluster.image
  assert.deepEqual(cluster.run({ type: 'migrate-level' }), ['feature-level-raised'])
  assert.deepEqual(cluster.image.intent, intent)
})

test('the migration marks the topics that have grown, also if the controller has not applied that yet', async () => {
  const cluster = new ControllerCluster()
  const { metadataLog, controller } = await cluster.start(1, new MemoryStore())
  cluster.log.elect(1)
  const replicas = [{ brokerId: 1, generation: 0 }]
  const placement = { replicas, target: null, moved: false, retiredGeneration: 0 }
  const append = (...records: MetadataRecord[]): Promise<unknown> =>
    metadataLog.append(
      encodeRecords(records).map((value) => ({ value, user: null })),
      0,
    ).committed
  const created = (name: string): MetadataRecord => ({
    type: 'topic-created',
    name,
    topicId: name.repeat(32),
    configs: {},
    partitions: [{ partition: 0, ...placement }],
  })
  const grown = (name: string): MetadataRecord => ({
    type: 'partitions-added',
    topicId: name.repeat(32),
    partitions: [{ partition: 1, ...placement }],
  })
  await append({ type: 'cluster-founded', clusterId: 'c', controllers: replicas, featureLevel: 5 })
  await append(...['a', 'b', 'c', 'd'].map(created), grown('a'), grown('b'), {
    type: 'topic-deleted',
    topicId: 'b'.repeat(32),
  })
  await settled()
  await Promise.all([append(grown('c')), controller.migrateLevel()])
  const { featureLevel, topicsByName } = controller.image
  const marked = [...topicsByName.values()].filter(({ configs }) => configs.get('keys.moved') === 'true')
  assert.deepEqual([featureLevel, marked.map(({ name }) => name).sort()], [6, ['a', 'c']])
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
