import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { DecisionContext } from '../controller/commands.ts'
import { decideEnsureTopic } from '../controller/coordinator-topics.ts'
import { planCluster } from '../controller/planner/planner.ts'
import { decideAddPartitions, decideAlterTopicConfig, decideDeleteTopic } from '../controller/topic-decisions.ts'
import { replay } from './apply-records.ts'
import { type BrokerImage, EMPTY_IMAGE, type MetadataImage } from './metadata-image.ts'
import { OFFSETS_TOPIC } from './offsets-topic.ts'

const PARTITION_COUNT = 5

function broker(brokerId: number, changes: Partial<BrokerImage> = {}): BrokerImage {
  return {
    brokerId,
    host: 'h',
    port: 1,
    rack: '',
    peerHost: 'h',
    peerPort: 2,
    directoryId: `d${brokerId}`,
    run: 'r',
    formerRuns: [],
    storageLost: false,
    metadataGeneration: 0,
    isDrained: false,
    isDecommissioning: false,
    ...changes,
  }
}

function imageOf(brokers: readonly BrokerImage[], before: MetadataImage = EMPTY_IMAGE): MetadataImage {
  return {
    ...before,
    controllers: [{ brokerId: 1, generation: 0 }],
    brokers: new Map(brokers.map((each) => [each.brokerId, each])),
  }
}

function contextOf(down: readonly number[] = []): DecisionContext {
  return {
    isBrokerUp: ({ brokerId }) => !down.includes(brokerId),
    isRegisteredProcessUp: () => false,
    hasLeader: () => true,
    hasLostStorage: () => false,
    featureLevelMaxOf: () => 6,
    newTopicId: () => 'c'.repeat(32),
  }
}

function ensured(image: MetadataImage, context = contextOf()): MetadataImage {
  const decision = decideEnsureTopic(image, { type: 'ensure-offsets-topic', partitionCount: PARTITION_COUNT }, context)
  assert.ok(!isStratalogError(decision))
  return replay(image, decision.records, image.metadataOffset + decision.records.length)
}

function replicasOf(image: MetadataImage): number[][] {
  const topic = image.topicsByName.get(OFFSETS_TOPIC)
  assert.ok(topic)
  return topic.partitions.map(({ replicas, target }) => (target ?? replicas).map(({ brokerId }) => brokerId))
}

test('the topic is created once, with at most three replicas, on live brokers that are not drained', () => {
  const brokers = [broker(1), broker(2), broker(3), broker(4), broker(5, { isDrained: true })]
  const image = ensured(imageOf(brokers), contextOf([4]))
  assert.deepEqual(
    replicasOf(image).map((each) => each.toSorted()),
    Array(PARTITION_COUNT).fill([1, 2, 3]),
  )
  assert.equal(new Set(replicasOf(image).map(([leader]) => leader)).size, 3, 'leaders are spread')
  assert.equal(ensured(image, contextOf([4])).topicsByName.get(OFFSETS_TOPIC), image.topicsByName.get(OFFSETS_TOPIC))
  assert.equal(image.topicsByName.get(OFFSETS_TOPIC)?.configs.get('retention.ms'), '-1')
})

test('the topic is not created if no broker accepts replicas', () => {
  const command = { type: 'ensure-offsets-topic', partitionCount: PARTITION_COUNT } as const
  const decision = decideEnsureTopic(imageOf([broker(1)]), command, contextOf([1]))
  assert.ok(decision instanceof StratalogError)
  assert.equal(decision.code, 'INVALID_REPLICATION_FACTOR')
})

test('a topic created on a single broker gets more replicas once there are more brokers', () => {
  const planned = (image: MetadataImage): MetadataImage => replay(image, planCluster(image, contextOf()).records)
  const alone = planned(ensured(imageOf([broker(1)])))
  assert.deepEqual(replicasOf(alone), Array(PARTITION_COUNT).fill([1]))
  const grown = planned(imageOf([broker(1), broker(2), broker(3), broker(4)], alone))
  for (const placed of replicasOf(grown)) {
    assert.equal(placed.length, 3)
    assert.equal(placed[0], 1, 'the existing replica stays first')
  }
  assert.equal(planned(grown).topicsByName.get(OFFSETS_TOPIC), grown.topicsByName.get(OFFSETS_TOPIC))
})

test('clients cannot alter, expand or delete the topic', () => {
  const image = ensured(imageOf([broker(1)]))
  const refusals = [
    decideAlterTopicConfig(image, { type: 'alter-topic-config', name: OFFSETS_TOPIC, set: {}, unset: [] }),
    decideAddPartitions(image, { type: 'add-partitions', name: OFFSETS_TOPIC, partitionCount: 9 }, contextOf()),
    decideDeleteTopic(image, { type: 'delete-topic', name: OFFSETS_TOPIC }),
  ]
  for (const refusal of refusals) assert.ok(isStratalogError(refusal, 'INVALID_TOPIC'))
})
