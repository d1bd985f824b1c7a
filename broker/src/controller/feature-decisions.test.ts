import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import { replay } from '../metadata/apply-records.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import { assertReadableByFirstRelease } from '../testing/first-release-schema.ts'
import type { Accepted, Command, DecisionContext } from './commands.ts'
import { decideOnce } from './decide.ts'
import { BOOTSTRAP_WAIT_MS, checkRecordFeatures, initialFeatureLevel } from './feature-decisions.ts'

/** Brokers of several releases, with the feature level that each live one supports, by id. */
class Brokers {
  image: MetadataImage = EMPTY_IMAGE
  readonly up = new Map<number, number>()
  #serial = 0
  readonly #context: DecisionContext = {
    isBrokerUp: ({ brokerId }) => this.up.has(brokerId),
    isRegisteredProcessUp: () => false,
    hasLeader: () => true,
    hasLostStorage: () => false,
    featureLevelMaxOf: ({ brokerId }) => this.up.get(brokerId) ?? null,
    newTopicId: () => 'a'.repeat(32),
  }

  /** Three controllers, founded at a level. */
  constructor(featureLevel: number) {
    const controllers = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
    this.accept({ type: 'found-cluster', clusterId: 'c', controllers, featureLevel })
  }

  accept(command: Command): Accepted {
    const decision = this.#decide(command)
    if (decision instanceof StratalogError) throw decision
    this.image = replay(this.image, decision.records)
    return decision
  }

  refuse(command: Command, code: string, text: RegExp): void {
    const decision = this.#decide(command)
    assert.ok(decision instanceof StratalogError, `${command.type} was accepted`)
    assert.equal(decision.code, code)
    assert.match(decision.message, text)
  }

  #decide(command: Command): ReturnType<typeof decideOnce> {
    return decideOnce(this.image, `command-${++this.#serial}`, command, this.#context)
  }

  register(brokerId: number, featureLevelMax: number): void {
    this.accept(registration(brokerId, featureLevelMax))
    this.up.set(brokerId, featureLevelMax)
  }
}

function registration(brokerId: number, featureLevelMax?: number): Command {
  const address = { host: 'h', port: 9400, rack: '', peerHost: 'h', peerPort: 9500 }
  const identity = { brokerId, clusterId: 'c', directoryId: `d${brokerId}`, runs: ['first'] }
  return { type: 'register-broker', registration: { ...address, ...identity }, featureLevelMax }
}

const upgrade = (featureLevel = 0): Command => ({ type: 'upgrade-cluster', featureLevel })

test('the level is raised permanently once every broker supports it', () => {
  const brokers = new Brokers(1)
  for (const id of [1, 2, 3]) brokers.register(id, 2)
  const { records, result } = brokers.accept(upgrade())
  assert.deepEqual(records[0], { type: 'feature-level-raised', featureLevel: 2 })
  assert.deepEqual(result, { featureLevel: 2, previousFeatureLevel: 1 })
  assert.throws(
    () => assertReadableByFirstRelease(records, []),
    /release 0.1.0 .*not read the record feature-level-raised/,
  )
  assert.deepEqual(brokers.accept(upgrade(2)), { records: [], result: { featureLevel: 2, previousFeatureLevel: 2 } })
  brokers.refuse(upgrade(1), 'FEATURE_UPDATE_FAILED', /at feature level 2; a level is never lowered/)
  brokers.refuse(
    upgrade(99),
    'FEATURE_UPDATE_FAILED',
    new RegExp(`feature level is 99; .* supports 1 to ${FEATURE_LEVEL_MAX}`),
  )
})

test('a cluster at level 2 stays there until its last broker of release 0.2.0 is upgraded', () => {
  const brokers = new Brokers(2)
  for (const id of [1, 2]) brokers.register(id, 3)
  brokers.register(3, 2)
  assert.deepEqual(brokers.accept(upgrade()).records, [])
  brokers.refuse(
    upgrade(3),
    'FEATURE_UPDATE_FAILED',
    /broker 3 supports levels up to 2: install release 0.3.0 or later/,
  )
  brokers.register(3, 3)
  assert.deepEqual(brokers.accept(upgrade()).result, { featureLevel: 3, previousFeatureLevel: 2 })
  brokers.refuse(registration(4, 2), 'INVALID_REQUEST', /at feature level 3, and broker 4 supports levels up to 2/)
})

test('the error names the brokers that are down or do not support the level', () => {
  const brokers = new Brokers(1)
  brokers.register(1, 2)
  brokers.register(2, 1)
  // Broker 3 is a controller that has not come yet: it will read the metadata log as well.
  brokers.refuse(
    upgrade(2),
    'FEATURE_UPDATE_FAILED',
    /broker 2 supports levels up to 1: install release 0.2.0 or later on it/,
  )
  brokers.refuse(upgrade(2), 'FEATURE_UPDATE_FAILED', /broker 3, a controller, has never been up: start it/)
  // The highest that all know is the present one.
  assert.deepEqual(brokers.accept(upgrade()), { records: [], result: { featureLevel: 1, previousFeatureLevel: 1 } })
  brokers.register(2, 2)
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /broker 3, a controller/)
  brokers.register(3, 2)
  brokers.register(4, 2)
  brokers.up.delete(4)
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /^feature level 2 cannot be enabled yet: broker 4 is not up/)
  // One that is being emptied still follows; it counts until it has left.
  brokers.accept({ type: 'decommission-broker', brokerId: 4, decommissioning: true })
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /broker 4 is not up/)
  brokers.accept({ type: 'maybe-remove-broker', brokerId: 4 })
  assert.equal(brokers.accept(upgrade()).result['featureLevel'], 2)
})

test('a broker of an older release joins before the level is raised, or not at all', () => {
  const brokers = new Brokers(1)
  for (const id of [1, 2, 3]) brokers.register(id, 2)
  const before = brokers.image
  brokers.accept(upgrade())
  const text = /at feature level 2, and broker 4 supports levels up to 1: install release 0.2.0 or later on it/
  brokers.refuse(registration(4, 1), 'INVALID_REQUEST', text)
  brokers.refuse(registration(4), 'INVALID_REQUEST', text)
  brokers.register(4, 2)
  // The other order: the broker is registered, so the raise waits although no broker is connected to it yet.
  brokers.image = before
  brokers.up.delete(4)
  brokers.accept(registration(4, 1))
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /broker 4 is not up/)
  brokers.up.set(4, 1)
  brokers.refuse(upgrade(2), 'FEATURE_UPDATE_FAILED', /broker 4 supports levels up to 1/)
})

test('a new cluster starts at the highest level that its founding controllers support', () => {
  assert.equal(initialFeatureLevel([2], 0), 2)
  assert.equal(initialFeatureLevel([2, 2, 2], 0), 2)
  assert.equal(initialFeatureLevel([2, 1, 2], 0), 1)
  assert.equal(initialFeatureLevel([3, 3, 3], 0), 3)
  assert.equal(initialFeatureLevel([3, 2, 3], 0), 2)
  assert.equal(initialFeatureLevel([3, null, 3], BOOTSTRAP_WAIT_MS), 3)
  assert.equal(initialFeatureLevel([99, 99], 0), FEATURE_LEVEL_MAX)
  assert.equal(initialFeatureLevel([2, null, 2], BOOTSTRAP_WAIT_MS - 1), null)
  assert.equal(initialFeatureLevel([2, null, 2], BOOTSTRAP_WAIT_MS), 2)
  assert.equal(initialFeatureLevel([2, null, null], BOOTSTRAP_WAIT_MS), null)
  assert.equal(initialFeatureLevel([2, null, 1], BOOTSTRAP_WAIT_MS), 1)
})

test('records wait for the level that allows them', () => {
  const { image } = new Brokers(1)
  const raised = { type: 'feature-level-raised', featureLevel: 2 } as const
  assert.equal(checkRecordFeatures(image, [raised]), null)
  const early = checkRecordFeatures(image, [{ ...raised, featureLevel: 1 }])
  assert.match(
    early!.message,
    /the metadata log needs feature level 2, and the cluster is at 1: see `stratalog cluster/,
  )
  const created = { type: 'topic-created', topicId: '0'.repeat(32), partitions: [], configs: {} } as const
  assert.equal(checkRecordFeatures(image, [{ ...created, name: '__consumer_offsets' }]), null)
  const heartbeats = { ...created, name: '__debezium-heartbeat.a' }
  assert.match(checkRecordFeatures(image, [heartbeats])!.message, /names begin with __ needs feature level 2/)
  assert.equal(checkRecordFeatures(image, [raised, heartbeats]), null)
})

test('names, settings and values that release 0.2.0 cannot read wait for level 3', () => {
  const created = { type: 'topic-created', name: 'a', topicId: '0'.repeat(32), partitions: [], configs: {} } as const
  const ofTopic = (key: string, value: string) => ({ ...created, configs: { [key]: value } })
  const ofBroker = (name: string, value: string) =>
    ({ type: 'broker-settings-changed', broker: 'all', set: { [name]: value }, unset: [] }) as const
  const [before, after] = [new Brokers(2).image, new Brokers(3).image]
  for (const record of [
    { ...created, name: '__strimzi_canary' },
    ofTopic('retention.ms', '9223372036854775807'),
    ofTopic('retention.bytes', '-2'),
    ofTopic('cleanup.policy', ''),
    ofTopic('min.cleanable.dirty.ratio', '1.0E-4'),
    ofTopic('max.message.bytes', '100'),
    ofTopic('index.interval.bytes', '0'),
    ofTopic('compression.type', 'lz4'),
    ofTopic('preallocate', 'true'),
    ofBroker('topic.defaults.retention.ms', '9223372036854775807'),
    ofBroker('limits.connections.max', '2147483647'),
    ofBroker('transaction.max.timeout.ms', '60000'),
    ofBroker('num.io.threads', '8'),
  ]) {
    assert.match(checkRecordFeatures(before, [record])?.message ?? '', /needs feature level 3/, JSON.stringify(record))
    assert.equal(checkRecordFeatures(after, [record]), null)
  }
  for (const record of [
    ofTopic('retention.ms', String(Number.MAX_SAFE_INTEGER)),
    ofTopic('cleanup.policy', 'delete,compact'),
    ofTopic('min.cleanable.dirty.ratio', '0.0001'),
    ofBroker('topic.defaults.partition.count', '3'),
    ofBroker('limits.connections.max', '10'),
  ]) {
    assert.equal(checkRecordFeatures(before, [record]), null, JSON.stringify(record))
  }
})
